// Resolving a model argument to a local file or a registered version.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/link/cluster_model.h"
#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "model/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::client {

/// Returns the path of the local model file `name`, whose .safetensors or .npz extension may be
/// omitted. Throws Error(kNotFound) if there is no such file.
[[nodiscard]] std::string local_model_file(const std::string& name);

/// Decides whether `name` is a local model file (returns its path) or should be looked up in the
/// coordinator's registry (returns nullopt).
///
/// An existing file with a model extension always wins. Without an extension the registry wins, so
/// that a stray file cannot shadow a registered model.
[[nodiscard]] std::optional<std::string> resolve_model_file(CoordinatorClient& link,
                                                            const std::string& name);

/// Fetches the details of a registered model version. Prints a notice if a bare model name falls
/// back to the newest version because the model has no `champion` alias.
[[nodiscard]] wire::ModelDetails resolve_model(CoordinatorClient& link,
                                               const std::string& reference,
                                               const Console& console);
/// Looks up NAME, NAME@VERSION or NAME@ALIAS in the model registry and fetches only the metadata
/// needed for prediction.
[[nodiscard]] ServedModel resolve_served_model(CoordinatorClient& link,
                                               const std::string& reference,
                                               const Console& console);

/// A model file, and the name to show for it.
struct NamedModel {
  std::string name;
  formats::ModelFile file;
};

/// Reads the model file `name` or, unless the command `is_local`, downloads a registered version.
[[nodiscard]] NamedModel read_named_model(const std::string& name,
                                          bool is_local,
                                          CoordinatorClient& link,
                                          const Console& console);

/// Returns the digest and size of a registered version's model file.
[[nodiscard]] BlobRef file_of(const wire::ModelDetails& model);

}  // namespace gradmill::client
