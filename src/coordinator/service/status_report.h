// What followers are told of a job.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/core/job_event.h"
#include "coordinator/core/scheduler/scheduler.h"
#include "protocol/job_status.h"
#include "wire/answer_room.h"

namespace gradmill::coordinator {

/// How many reports of finished rounds an answer to `query` has. They are cut after some thousand
/// tasks, so that one answer stays small; the follower asks again with a higher rounds_known.
[[nodiscard]] std::uint32_t reports_due(const Job& job, const JobQuery& query);

/// How the job stands, without reports of rounds, what the registry has of it, and a notice.
[[nodiscard]] wire::JobStatus report_status(const Scheduler& scheduler,
                                            const Job& job,
                                            wire::AnswerRoom& room);

/// Adds as many reports of these rounds as there is room for, at least one.
void add_rounds(wire::JobStatus& to,
                const std::vector<RoundReport>& rounds,
                wire::AnswerRoom& room);

/// What a list of jobs shows of one, without what the registry has of it, and a notice.
[[nodiscard]] wire::JobSummary summarize(const Scheduler& scheduler, const Job& job);

/// What each node has done for the job, members that have done nothing included, by one name each.
[[nodiscard]] std::map<std::string, NodeTally> tallies_of_all(const Scheduler& scheduler,
                                                              const Job& job);

/// What happened to a job.
[[nodiscard]] wire::JobEvent report_event(const JobEvent& event);

/// The command that is under way: "cancel", "pause", "resume", or empty.
[[nodiscard]] std::string asked_of(const Job& job);

/// Ended jobs that the rule lets go, in the order of JobTable::first_to_go().
[[nodiscard]] std::vector<std::string> expired_jobs(const Scheduler& scheduler,
                                                    const Retention& rule,
                                                    TimePoint now);

}  // namespace gradmill::coordinator
