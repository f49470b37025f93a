// Commands that change models, or write them.
#pragma once

#include <string>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Each as run() in commands.h. Throws Error(kNotFound) for a model, version or alias that there is
/// not.
[[nodiscard]] int run(const ExportModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
[[nodiscard]] int run(const ImportModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
[[nodiscard]] int run(const PromoteModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
[[nodiscard]] int run(const RollBackModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
[[nodiscard]] int run(const DeleteModelRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

/// What model show says of a model file, and of a registered version.
void show_model_file(const std::string& path, Format format, const Console& console);
void show_version(const std::string& reference,
                  Format format,
                  CoordinatorClient& link,
                  const Console& console);

}  // namespace gradmill::client
