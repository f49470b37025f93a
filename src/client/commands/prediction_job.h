// Prediction jobs: the commands that submit and change them.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Each as run() in commands.h.
[[nodiscard]] int run(const PredictFileRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Throws Error(kInvalidInput) for a training job, or one that has ended.
[[nodiscard]] int run(const SetJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
