// Model registry commands. Each run() returns the exit code, and throws Error(kNotFound) if the
// model, version or alias does not exist.
#pragma once

#include <string>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Writes a registered or local model to a file, in the format given by the file's extension.
[[nodiscard]] int run(const ExportModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Registers a model file or a pretrained model as a new version, or writes it to a file.
[[nodiscard]] int run(const ImportModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Points an alias at a model version. Unless forced, the version is first compared with the
/// version that currently has the alias.
[[nodiscard]] int run(const PromoteModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Moves a model alias, such as `champion`, back to the version that it pointed to before.
[[nodiscard]] int run(const RollBackModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Deletes one version of a model, or the whole model.
[[nodiscard]] int run(const DeleteModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

/// Prints the metadata, metrics and input columns of a local model file.
void show_model_file(const std::string& path, Format format, const Console& console);
/// Prints the metadata, metrics and input columns of a registered model version.
void show_version(const std::string& reference,
                  Format format,
                  CoordinatorClient& link,
                  const Console& console);

}  // namespace gradmill::client
