// Following a job's progress and printing its result.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/address.h"
#include "client/report/console.h"
#include "client/report/progress.h"
#include "client/report/report.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

using StatusPredicate = std::function<bool(const wire::JobStatus&)>;

/// Polls a job and displays its progress until it has ended and all round reports have arrived.
///
/// It returns earlier if `until` is set and holds. Keeps waiting while the job is paused.
/// `with_tasks` also fetches per-task timings. Returns nullopt if the user interrupts; throws Error
/// if an RPC fails.
[[nodiscard]] std::optional<FollowedJob> follow_until_done(CoordinatorClient& link,
                                                           const std::string& job,
                                                           bool with_tasks,
                                                           Progress& progress,
                                                           const Console& console,
                                                           const StatusPredicate& until = {});

/// Identifies a job that this process has just submitted.
struct SubmittedJob {
  const std::string& job;
  const Digest digest;
  const std::vector<Address>& coordinators;
  bool with_tasks = false;
  std::string model{};      ///< The name under which the job's model is registered, or empty.
  StatusPredicate until{};  ///< See follow_until_done().
};

/// Displays a newly submitted job's progress until the job ends, adding recovery hints to errors.
/// If the job has been deleted, the Error(kNotFound) names the model version that it registered, if
/// any.
[[nodiscard]] std::optional<FollowedJob> follow_submitted(CoordinatorClient& link,
                                                          const SubmittedJob& submitted,
                                                          Progress& progress,
                                                          const Console& console);

/// Prints the id of a job that was submitted with --no-wait.
void show_submitted(const std::string& job, Format format, const Console& console);

/// Maps the final state of a job to the process exit code.
[[nodiscard]] int exit_code_of(wire::JobState::type state);

/// Calls `write`, which saves an output of a finished job, and returns whether it succeeded.
///
/// An Error is printed rather than thrown, so that the user still gets the job's other results.
/// `advice` is appended to the message unless the job no longer exists. After Ctrl-C the Error is
/// rethrown, with `advice` appended.
[[nodiscard]] bool try_write_output(const std::function<void()>& write,
                                    const std::string& advice,
                                    const Console& console);

/// Prints the result of a finished job to stdout and its details to stderr. Returns the exit code.
[[nodiscard]] int show_result(const FollowedJob& job, Format format, const Console& console);

/// Prints how to follow or cancel a job that keeps running after Ctrl-C. Returns exit code 130.
[[nodiscard]] int detach(const std::string& job,
                         const std::vector<Address>& coordinators,
                         Progress& progress,
                         const Console& console);

/// Runs `job follow`: displays the progress and result of an existing job. Returns the exit code.
[[nodiscard]] int run(const FollowJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
