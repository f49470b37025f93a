// Where a model that the user names is: in a file, or with the coordinator.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "engine/signature.h"

namespace gradmill::client {

/// The file that `name` stands for without a coordinator: the model of this path, with or without
/// its ending. Throws Error(kNotFound).
[[nodiscard]] std::string local_model_file(const std::string& name);

/// That with a coordinator; nothing if it is a registered model. A path is its file. A name without
/// an ending is a file only if no model is registered by it, so that a file that lies about never
/// answers for a champion.
[[nodiscard]] std::optional<std::string> model_file_beside(CoordinatorClient& link,
                                                           const std::string& name);

/// As find_model() and find_served_model(); they tell the user if a name has no champion.
[[nodiscard]] wire::ModelDetails use_model(CoordinatorClient& link,
                                           const std::string& reference,
                                           const Console& console);
[[nodiscard]] ServedModel use_served_model(CoordinatorClient& link,
                                           const std::string& reference,
                                           const Console& console);

[[nodiscard]] BlobRef file_of(const wire::ModelDetails& model);
[[nodiscard]] formats::ModelFile fetch_model(CoordinatorClient& link, const BlobRef& file);
/// Fetches the file only if that has an encoder.
[[nodiscard]] engine::Signature signature_of(CoordinatorClient& link, const ServedModel& model);

/// NAME@VERSION, or the file of a model that has no version.
[[nodiscard]] std::string reference_of(const ServedModel& model);

/// The rows of these files or folders, adopted by the signature. Throws Error(kInvalidInput).
[[nodiscard]] table::Table read_rows_for(const engine::Signature& signature,
                                         const std::vector<std::string>& tables,
                                         engine::Rows* incomplete = nullptr);

/// For rows that are not said to be labelled: a line if a column is taken for the label by its
/// place alone; else empty.
[[nodiscard]] std::string label_notice(const engine::Signature& signature,
                                       const table::Table& table);

}  // namespace gradmill::client
