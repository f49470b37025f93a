// Running a training job in the client's own process.
#pragma once

#include "client/report/console.h"
#include "client/report/report.h"
#include "engine/local/local_training.h"

namespace gradmill::client {

/// Trains `job` on `threads` threads, displays its progress, and fills in `followed` as a
/// coordinator would. Moves the blobs out of `job`. Ctrl-C stops the training early.
[[nodiscard]] engine::LocalResult run_local_job(engine::TrainingJob& job,
                                                int threads,
                                                FollowedJob& followed,
                                                const Console& console);

}  // namespace gradmill::client
