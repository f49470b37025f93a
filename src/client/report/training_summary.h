// What a person reads when a training job has succeeded.
#pragma once

#include "client/report/console.h"
#include "client/report/report.h"

namespace gradmill::client {

/// Prints the leaderboard and the scores to stderr.
void write_scores(const FollowedJob& job, const Console& console);

/// Prints to stderr where and how long the job ran, and where its model is.
void write_destinations(const FollowedJob& job, const Console& console);

/// Prints to stderr the warnings, and the command that is most likely to be needed next.
void write_advice(const FollowedJob& job, const Console& console);

}  // namespace gradmill::client
