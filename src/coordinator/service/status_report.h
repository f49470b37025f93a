// Converts the scheduler's view of a job to the reports that clients receive.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/scheduler/job_event.h"
#include "coordinator/scheduler/scheduler.h"
#include "protocol/job_status.h"
#include "wire/response_budget.h"

namespace gradmill::coordinator {

/// Returns the durable weights of a job that trains one network: those of its last or its best
/// round.
[[nodiscard]] std::optional<BlobRef> result_weights(const Job& job);

/// Returns how many round reports the response to `query` includes. The number is capped to keep
/// responses small; the client asks again with a higher `rounds_known`.
[[nodiscard]] std::uint32_t reports_due(const Job& job, const JobQuery& query);

/// Returns a job's status, without round reports, registry data and the notice. Fits have their
/// whole learning curves if `with_curves` is set, and otherwise only the last point.
[[nodiscard]] wire::JobStatus report_status(const Job& job,
                                            const JobActivity& activity,
                                            const NodeTallies& tallies,
                                            bool with_curves,
                                            wire::ResponseBudget& budget);

/// Appends as many of the round reports as fit in the response, and at least one.
void add_rounds(wire::JobStatus& to,
                const std::vector<RoundReport>& rounds,
                wire::ResponseBudget& budget);

/// Returns a job's entry in the job list, without registry data and the notice.
[[nodiscard]] wire::JobSummary summarize(const Job& job, SchedulingMode scheduling);

/// Explains what each node does for a job.
[[nodiscard]] wire::ExplainJobResponse report_explanation(const Scheduler& scheduler,
                                                          const Job& job,
                                                          TimePoint now);

[[nodiscard]] wire::JobEvent report_event(const JobEvent& event);

/// Returns the command in progress: "cancel", "pause", "resume" or an empty string.
[[nodiscard]] std::string pending_command(const Job& job);

/// Removes what only operators may see; see EndReason::public_message().
void redact_for_viewer(wire::JobStatus& status);

}  // namespace gradmill::coordinator
