// Running a training job in the client's own process.
#pragma once

#include "client/report/console.h"
#include "client/report/report.h"
#include "engine/local/local_training.h"

namespace gradmill::client {

/// Like engine::train_locally(), but displays the progress and fills in `followed` as a coordinator
/// would.
[[nodiscard]] formats::ModelFile run_local_job(engine::TrainingJob job,
                                               engine::LocalOptions options,
                                               FollowedJob& followed,
                                               const Console& console);

}  // namespace gradmill::client
