// Decides whether a model argument means a file or a registered version.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/sdk/link/coordinator_client.h"
#include "model/formats/model_file.h"
#include "protocol/prediction.h"

namespace gradmill::client {

/// What a model argument means.
struct ModelArgument {
  std::optional<std::string> file{};  ///< If unset, the argument is looked up in the registry.
  /// Whether the argument is a bare name whose champion is the model in `file`.
  bool is_champion = false;
};

/// Resolves the model argument of any command. A command that `is_local` has no registry, and gets
/// Error(kNotFound) if there is no such file.
///
/// A path or a name with a model extension means a file, and NAME@VERSION and NAME@ALIAS mean the
/// registry. A bare NAME means whichever exists. If both do, throws Error(kInvalidInput) with both
/// exact spellings, unless the file holds the champion. Also throws the errors of `link`.
[[nodiscard]] ModelArgument resolve_model_argument(const std::string& name,
                                                   bool is_local,
                                                   CoordinatorClient& link);

/// Returns ModelArgument::file, for a caller to which a file is as good as the same champion.
[[nodiscard]] std::optional<std::string> resolve_model_file(const std::string& name,
                                                            bool is_local,
                                                            CoordinatorClient& link);

/// Resolves a model argument for a caller that needs a registered version.
[[nodiscard]] ServedModel resolve_served_model(CoordinatorClient& link, const std::string& name);

/// Resolves a model argument, and reads or downloads the model.
[[nodiscard]] formats::ModelFile read_model_argument(const std::string& name,
                                                     bool is_local,
                                                     CoordinatorClient& link);

/// Returns the version that `reference` names, or nullopt if there is none or it is malformed.
[[nodiscard]] std::optional<ServedModel> find_registered(CoordinatorClient& link,
                                                         const std::string& reference);

/// Returns the versions of a model, newest first; none if the name is unknown or malformed.
[[nodiscard]] std::vector<wire::ModelSummary> find_versions(CoordinatorClient& link,
                                                            const std::string& model);

}  // namespace gradmill::client
