#include "simulation/store.h"

#include <algorithm>

#include "base/overload.h"
#include "simulation/world.h"

namespace gradmill::simulation {

void Store::apply(const coordinator::Record& record) {
  const auto active_job = [&](const std::string& id) -> coordinator::StoredJob& {
    require(jobs.contains(id) &&
                (jobs.at(id).state == JobState::kPending || jobs.at(id).state == JobState::kPaused),
            "records_in_order",
            id);
    return jobs.at(id);
  };
  std::visit(
      Overload{[&](const coordinator::JobAdded& added) {
                 jobs[added.job] = {added.job, added.definition, added.options, added.submitted_ms};
                 jobs[added.job].digest = added.digest;
                 jobs[added.job].durable.apply(added.initial);
                 retained.push_back(added.job);
               },
               [&](const coordinator::JobCommitted& committed) {
                 coordinator::StoredJob& job = active_job(committed.job);
                 job.durable.apply(committed.commit);
                 job.tallies = committed.tallies;
                 for (const auto& [key, output] : committed.commit.outputs) {
                   blobs[output.ref] = output;
                 }
                 if (committed.commit.successor) {
                   job.definition = committed.commit.successor->definition;
                 }
                 if (committed.commit.report) {
                   job.rounds.emplace_back(*committed.commit.report).tasks.clear();
                 }
               },
               [&](const coordinator::StateChanged& change) {
                 const bool resumes =
                     change.state == JobState::kPending && is_resumable(change.job);
                 coordinator::StoredJob& job =
                     resumes ? jobs.at(change.job) : active_job(change.job);
                 job.state = change.state;
                 job.end = change.end;
                 job.ended_ms = change.ended_ms;
                 if (has_ended(job.state) && !job.end.resumable) {
                   job.durable.entries.clear();
                 }
               },
               [&](const coordinator::JobRemoved& removed) { std::erase(retained, removed.job); },
               [&](const coordinator::NodeAdded& node) {
                 nodes[node.address] = {node.address, node.source, false, node.incarnation};
               },
               [&](const coordinator::NodeTakenOut& node) {
                 nodes[node.address] = {node.address, NodeSource::kJoined, true, node.incarnation};
               },
               [&](const coordinator::NodeRemoved& node) { nodes.erase(node.address); },
               [&](const coordinator::SchedulingSet& set) { scheduling = set.mode; },
               [](const auto&) {}},
      record);
}

bool Store::is_resumable(const std::string& job) const {
  return std::ranges::count(retained, job) > 0 && jobs.at(job).end.resumable;
}

std::vector<coordinator::StoredJob> Store::load_jobs() const {
  std::vector<coordinator::StoredJob> loaded;
  for (const std::string& id : retained) {
    coordinator::StoredJob& job = loaded.emplace_back(jobs.at(id));
    if (has_ended(job.state)) {
      job.durable.entries.clear();
      job.rounds.clear();
    }
  }
  return loaded;
}

std::vector<coordinator::StoredNode> Store::load_nodes() const {
  std::vector<coordinator::StoredNode> loaded;
  for (const auto& [address, node] : nodes) {
    loaded.push_back(node);
  }
  return loaded;
}

}  // namespace gradmill::simulation
