// Fetches the model that a command names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/report/console.h"
#include "client/sdk/files/model_argument.h"
#include "client/sdk/link/cluster_model.h"
#include "client/sdk/link/coordinator_client.h"
#include "model/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::client {

/// A model file, and the name to show for it.
struct NamedModel {
  std::string name;
  formats::ModelFile file;
};

/// Reads the model file `name` or, unless the command `is_local`, downloads a registered version.
/// Reports on stderr which of them a bare name or an alias has led to.
[[nodiscard]] NamedModel read_named_model(const std::string& name,
                                          bool is_local,
                                          CoordinatorClient& link,
                                          const Console& console);

/// Returns the digest and size of a registered version's model file.
[[nodiscard]] BlobRef file_of(const wire::ModelDetails& model);

}  // namespace gradmill::client
