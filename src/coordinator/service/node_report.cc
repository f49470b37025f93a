#include "coordinator/service/node_report.h"

#include "wire/node_convert.h"

namespace gradmill::coordinator {
namespace {

wire::NodeTask report_attempt(const Scheduler& scheduler,
                              const TaskId& task,
                              const Attempt& attempt,
                              TimePoint now) {
  wire::NodeTask report;
  report.job_id = task.job;
  report.round = static_cast<std::int32_t>(task.step);
  report.shard = static_cast<std::int32_t>(task.index) + 1;
  const Job* const job = scheduler.find(task.job);
  report.kind = job != nullptr ? job->durable.summary.kind : "training";
  report.started = attempt.running;
  report.seconds = to_seconds(now - attempt.started_at);
  return report;
}

}  // namespace

wire::NodeStatus report_node(const Scheduler& scheduler, NodeId id, TimePoint now) {
  const Node& node = scheduler.node(id);
  const std::string fault = node.consecutive_faults > 0 ? node.last_fault : std::string();
  wire::NodeStatus report;
  report.node = node.address.text();
  report.name = node.hello.name;
  report.runtime = node.hello.runtime;
  report.finetune_runtime = node.hello.finetune_runtime;
  report.sandbox_missing = node.hello.sandbox_missing;
  report.state = wire::to_wire(node.state);
  report.source = wire::to_wire(node.source);
  report.status_message = node.state == NodeState::kAlive ? fault : node.state_reason;
  report.incarnation = node.hello.incarnation;
  report.load_probability = node.hello.load_probability;
  report.slots = static_cast<std::int32_t>(node.hello.slots);
  report.running = static_cast<std::int32_t>(node.attempts.size());
  if (node.last_contact) {
    report.__set_last_contact_seconds_ago(to_seconds(now - *node.last_contact));
  }
  report.uptime_seconds = to_seconds(node.uptime);
  if (node.state != NodeState::kFailed) {
    report.cpu_percent = node.usage.cpu_percent;
    report.memory_bytes = static_cast<std::int64_t>(node.usage.memory_bytes);
  }
  report.tasks = static_cast<std::int64_t>(node.tally.tasks);
  report.refused = static_cast<std::int64_t>(node.tally.refused);
  report.failed = static_cast<std::int64_t>(node.tally.failed);
  report.speculative_attempts = static_cast<std::int64_t>(node.speculative_attempts);
  report.heartbeats_missed = static_cast<std::int64_t>(node.heartbeats_missed);
  report.false_suspicions = static_cast<std::int64_t>(node.false_suspicions);
  report.member_since = scheduler.wall_ms(node.member_since);
  if (node.last_result_at) {
    report.__set_last_query_seconds_ago(to_seconds(now - *node.last_result_at));
  }
  for (const auto& [task, attempt] : node.attempts) {
    report.active_tasks.push_back(report_attempt(scheduler, task, attempt, now));
  }
  return report;
}

}  // namespace gradmill::coordinator
