// Reading the images or texts that a command line names.
#pragma once

#include <string>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"
#include "engine/read/item_set.h"

namespace gradmill::client {

/// Returns whether an input of `model` is one image or text, and not a table row.
[[nodiscard]] bool takes_items(const ServedModel& model);

/// Throws Error(kInvalidInput) if `options`, or an .npy `output`, were given for a model on tables.
void reject_item_options(const ItemOptions& options,
                         const std::string& output,
                         const ServedModel& model);

/// Returns what read_items() needs to know of a registered model. The model file is downloaded only
/// if its column names are needed.
[[nodiscard]] model::Signature item_signature(CoordinatorClient& link,
                                              const ServedModel& model,
                                              const std::vector<std::string>& paths,
                                              const ItemOptions& options);

/// Lists the input of a model with a backbone. Throws Error(kInvalidInput) if the input is empty,
/// is of the wrong kind, or would be overwritten by `output`.
[[nodiscard]] engine::ItemSet read_items(const model::Signature& signature,
                                         const std::vector<std::string>& paths,
                                         const ItemOptions& options,
                                         const std::string& output,
                                         const Console& console);

/// Returns whether to report accuracy: if the user asked for it, or if the labels of the items are
/// the model's classes. Throws Error(kInvalidInput) if it was requested but cannot be computed.
[[nodiscard]] bool should_score(const engine::ItemSet& items,
                                const ServedModel& model,
                                bool is_requested);

}  // namespace gradmill::client
