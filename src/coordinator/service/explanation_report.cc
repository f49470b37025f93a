#include "coordinator/service/explanation_report.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/kinds/prediction.h"
#include "coordinator/service/status_report.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"

namespace gradmill::coordinator {
namespace {

struct Reason {
  std::string code;
  std::string message;
};

std::string milliseconds_in_words(Duration duration) {
  return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(duration).count()) + " ms";
}

std::string in_words(const std::set<std::string>& jobs) {
  std::string words = jobs.size() == 1 ? "job " : "jobs ";
  for (const std::string& job : jobs) {
    words += (job == *jobs.begin() ? "" : ", ") + job;
  }
  return words;
}

/// So many tasks of the job, as it calls them.
std::string tasks_in_words(const Job& job, std::int64_t count) {
  const std::string plural = count == 1 ? "" : prediction_of(job) != nullptr ? "es" : "s";
  return std::to_string(count) + (prediction_of(job) != nullptr ? " batch" : " task") + plural;
}

/// Pending tasks that stand for all: those that nodes did not take or could not do, and one of the
/// others, which are alike.
std::vector<std::uint32_t> examples_of_pending(const Job& job) {
  if (!job.round) {
    return {};
  }
  const std::set<std::uint32_t>& restricted = job.round->restricted();
  std::vector<std::uint32_t> tasks(restricted.begin(), restricted.end());
  const std::set<std::uint32_t>& pending = job.round->pending();
  const auto alike = std::find_if(pending.begin(), pending.end(), [&](std::uint32_t task) {
    return !restricted.contains(task);
  });
  if (alike != pending.end()) {
    tasks.push_back(*alike);
  }
  return tasks;
}

/// One node and one job, which runs and has a round where the functions below say so.
class Look {
 public:
  /// `pending`: see examples_of_pending().
  Look(const Scheduler& scheduler,
       const Job& job,
       std::span<const std::uint32_t> pending,
       NodeId id,
       TimePoint now)
      : scheduler_(scheduler),
        job_(job),
        pending_(pending),
        id_(id),
        node_(scheduler.nodes().at(id)),
        now_(now) {}

  [[nodiscard]] std::int32_t offers() const {
    return static_cast<std::int32_t>(
        std::count_if(node_.offers.begin(), node_.offers.end(), [&](const TaskId& task) {
          return task.job == job_.id;
        }));
  }

  [[nodiscard]] std::optional<double> recent_share() const {
    return runs() ? node_.recent_work.share(job_.number) : std::nullopt;
  }

  /// What the node has of the job.
  [[nodiscard]] std::string holdings(std::int64_t done) const {
    std::string words = "has " + tasks_in_words(job_, offers()) + " running, " +
                        std::to_string(queued()) + " queued and " + std::to_string(done) + " done";
    if (const std::optional<double> share = recent_share()) {
      words += "; " + std::to_string(std::lround(100 * *share)) + " % of its recent time";
    }
    return words;
  }

  [[nodiscard]] std::int32_t queued() const {
    return static_cast<std::int32_t>(std::ranges::count(node_.queue, job_.number, &TaskKey::job));
  }

  /// Why the node has no offer of the job: the first of the reasons that holds.
  [[nodiscard]] Reason reason() const {
    for (const auto& look : {&Look::by_state,
                             &Look::by_job,
                             &Look::by_pauses,
                             &Look::by_mode,
                             &Look::by_need,
                             &Look::by_suspects,
                             &Look::by_refusals,
                             &Look::by_slots,
                             &Look::by_anticipation,
                             &Look::by_failures}) {
      if (std::optional<Reason> reason = (this->*look)()) {
        return *std::move(reason);
      }
    }
    return {"policy",
            "the policy " + std::string(scheduler_.policy()) +
                " is holding the pending tasks for nodes that are expected to finish sooner"};
  }

 private:
  using Finding = std::optional<Reason>;

  [[nodiscard]] Finding by_state() const {
    return node_.state == NodeState::kAlive
               ? std::nullopt
               : Finding({std::string(name_of(node_.state)), node_.trouble});
  }

  [[nodiscard]] Finding by_job() const {
    if (!runs()) {
      const std::size_t ahead = scheduler_.jobs().ahead(job_);
      return Reason{
          "not_running",
          "the job is " + std::string(name_of(job_.state)) +
              (ahead > 0 ? ", with " + std::to_string(ahead) + " ahead of it in the queue" : "")};
    }
    return job_.round
               ? std::nullopt
               : Finding({"nothing_waits", "the job is waiting for its progress to be saved"});
  }

  [[nodiscard]] Finding by_pauses() const {
    if (node_.aside_until > now_) {
      return Reason{"set_aside",
                    "excluded for another " + milliseconds_in_words(node_.aside_until - now_) +
                        " after a failure: " + node_.last_fault};
    }
    if (node_.busy_until > now_) {
      const std::string again = "; retrying in " + milliseconds_in_words(node_.busy_until - now_);
      return node_.keeps_refusing()
                 ? Reason{"refused", "it keeps refusing tasks (simulated load)" + again}
                 : Reason{"no_room", "it was at capacity" + again};
    }
    return std::nullopt;
  }

  [[nodiscard]] Finding by_need() const {
    if (queued() > 0) {
      return by_slots();
    }
    if (!job_.round->pending().empty()) {
      return std::nullopt;
    }
    if (job_.round->complete()) {
      return Reason{"nothing_waits", "all results of the round have arrived"};
    }
    return Reason{
        "nothing_waits",
        prediction_of(job_) != nullptr
            ? "no pending batches: all are finished or assigned to other nodes"
            : "no pending tasks: all tasks of the round are finished or assigned to other nodes"};
  }

  [[nodiscard]] Finding by_suspects() const {
    const std::optional<JobNumber> holder =
        node_.drained ? std::optional(node_.drained->job) : node_.reserved;
    return holder
               ? Finding({"kept_for_suspect",
                          "a task of job " + name_of_job(*holder) + " must run on it in isolation"})
               : std::nullopt;
  }

  [[nodiscard]] Finding by_mode() const {
    const bool is_open = std::any_of(pending_.begin(), pending_.end(), [&](std::uint32_t task) {
      return scheduler_.job_nodes().is_open_to(job_, task, id_);
    });
    if (is_open || scheduler_.job_nodes().serves(id_, job_) ||
        !scheduler_.job_nodes().shares().contains(job_.number)) {
      return std::nullopt;
    }
    std::set<std::string> owners;
    for (const auto& [number, nodes] : scheduler_.job_nodes().shares()) {
      if (nodes.contains(id_)) {
        owners.insert(name_of_job(number));
      }
    }
    if (owners.empty() && job_.unfit_nodes.contains(id_)) {
      return Reason{"refused", "it has too little memory for the job"};
    }
    return Reason{"other_jobs_node",
                  owners.empty() ? "it is being reassigned"
                                 : "it is assigned to " + in_words(owners) + " (local scheduling)"};
  }

  [[nodiscard]] Finding by_refusals() const {
    if (job_.round->too_small().contains(id_)) {
      return Reason{"refused", "it has too little memory: " + job_.round->too_small().at(id_)};
    }
    std::optional<TimePoint> retry_at;
    bool has_refused = false;
    for (const std::uint32_t pending : pending_) {
      const Round::Task& task = job_.round->task(pending);
      if (!task.refused_by.contains(id_) && !task.diverged_on.contains(id_)) {
        return std::nullopt;
      }
      has_refused = has_refused || task.refused_by.contains(id_);
      if (task.retry_at && *task.retry_at > now_) {
        retry_at = std::min(retry_at.value_or(TimePoint::max()), *task.retry_at);
      }
    }
    if (!has_refused) {
      return Reason{"diverged", "the pending tasks diverged on this node"};
    }
    return Reason{"refused",
                  "it refused the pending tasks (simulated load)" +
                      (retry_at ? "; retrying in " + milliseconds_in_words(*retry_at - now_)
                                : std::string())};
  }

  [[nodiscard]] Finding by_anticipation() const {
    if (!scheduler_.job_nodes().serves(id_, job_) &&
        scheduler_.slots().kept_from_guest(job_, now_).contains(id_)) {
      return Reason{"slots_taken",
                    "its free slots are reserved for the next round of the job it is assigned to"};
    }
    const SlotShares::KeptSlots kept = scheduler_.slots().kept_from(job_, now_);
    return kept.are_at(id_) ? Finding({"slots_taken",
                                       "its free slots are reserved for the next round of job " +
                                           kept.for_job->id})
                            : std::nullopt;
  }

  [[nodiscard]] Finding by_failures() const {
    const auto has_failed = [&](std::uint32_t task) {
      return job_.round->failed_before_at(task, id_);
    };
    return std::ranges::all_of(pending_, has_failed)
               ? Finding({"set_aside",
                          "the pending tasks have already failed on it; another node is preferred"})
               : std::nullopt;
  }

  [[nodiscard]] Finding by_slots() const {
    if (node_.offers.size() < node_.open_slots()) {
      return std::nullopt;
    }
    std::set<std::string> holders;
    for (const TaskId& task : node_.offers) {
      holders.insert(task.job);
    }
    const JobNumber next = next_here();
    return Reason{"slots_taken",
                  (node_.open_slots() == 1 ? "its slot is used by " : "its slots are used by ") +
                      in_words(holders) + ", scheduled earlier; the next free slot goes to " +
                      (next == job_.number ? "this job" : "job " + name_of_job(next))};
  }

  /// The job that gets the next slot of the node.
  [[nodiscard]] JobNumber next_here() const {
    std::vector<JobNumber> waiting;
    for (const auto& [number, job] : scheduler_.jobs().running()) {
      const bool waits = job->round && !job->round->pending().empty() && job->round->wants(id_) &&
                         scheduler_.job_nodes().serves(id_, *job);
      if (waits || number == job_.number) {
        waiting.push_back(number);
      }
    }
    return *scheduler_.shares().first(waiting);
  }

  [[nodiscard]] bool runs() const { return scheduler_.jobs().running().contains(job_.number); }

  [[nodiscard]] std::string name_of_job(JobNumber number) const {
    const auto job = scheduler_.jobs().running().find(number);
    return job == scheduler_.jobs().running().end() ? "(ended)" : job->second->id;
  }

  const Scheduler& scheduler_;
  const Job& job_;
  std::span<const std::uint32_t> pending_;
  NodeId id_;
  const Node& node_;
  TimePoint now_;
};

/// What nodes did for a job that has ended, members or not.
std::vector<wire::NodeExplanation> deeds(const Scheduler& scheduler, const Job& job) {
  std::vector<wire::NodeExplanation> nodes;
  for (const auto& [address, tally] : tallies_of_all(scheduler, job)) {
    wire::NodeExplanation& node = nodes.emplace_back();
    node.node = address;
    node.tasks = static_cast<std::int64_t>(tally.tasks);
    if (node.tasks > 0) {
      node.message = "completed " + tasks_in_words(job, node.tasks);
    } else {
      node.reason = "ended";
      node.message = "contributed no result before the job ended";
    }
  }
  return nodes;
}

}  // namespace

wire::ExplainJobResponse explain(const Scheduler& scheduler, const Job& job, TimePoint now) {
  wire::ExplainJobResponse explanation;
  explanation.job_id = job.id;
  explanation.kind = job.work->name();
  explanation.state = wire::to_wire(job.state);
  explanation.scheduling = wire::to_wire(scheduler.job_nodes().mode());
  explanation.waiting = job.round ? static_cast<std::int32_t>(job.round->pending().size()) : 0;
  if (has_ended(job.state)) {
    explanation.nodes = deeds(scheduler, job);
    return explanation;
  }
  const std::map<std::string, NodeTally> tallies = tallies_of_all(scheduler, job);
  const std::vector<std::uint32_t> pending = examples_of_pending(job);
  for (NodeId id = 0; id < scheduler.nodes().size(); ++id) {
    const Node& known = scheduler.nodes().at(id);
    if (!known.counts() || !tallies.contains(known.address.text())) {  // As another name is not.
      continue;
    }
    const Look look(scheduler, job, pending, id, now);
    wire::NodeExplanation& node = explanation.nodes.emplace_back();
    node.node = known.address.text();
    node.offers = look.offers();
    node.queued = look.queued();
    node.tasks = static_cast<std::int64_t>(tallies.at(node.node).tasks);
    if (const std::optional<double> share = look.recent_share()) {
      node.__set_recent_share(*share);
    }
    if (node.offers > 0) {
      node.message = look.holdings(node.tasks);
    } else {
      Reason reason = look.reason();
      node.reason = std::move(reason.code);
      node.message = std::move(reason.message);
    }
  }
  return explanation;
}

}  // namespace gradmill::coordinator
