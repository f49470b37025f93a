// Running a training job in the client's own process.
#pragma once

#include "api/local/local_training.h"
#include "client/report/console.h"
#include "client/report/report.h"

namespace gradmill::client {

/// Like pipeline::train_locally(), but displays the progress and fills in `followed` as a
/// coordinator would.
[[nodiscard]] formats::ModelFile run_local_job(pipeline::TrainingJob job,
                                               pipeline::LocalOptions options,
                                               FollowedJob& followed,
                                               const Console& console);

}  // namespace gradmill::client
