// Runs jobs one task at a time, through the coordinator's attempts and a real worker.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordinator/scheduler/action.h"
#include "corruption/memory_objects.h"
#include "job/execution/kinds.h"
#include "net/faults/corruption.h"

namespace gradmill::corruption_test {

/// Returns an empty string for a value beyond the last operation.
[[nodiscard]] std::string operation_name(Operation operation);

/// What a job has made durable.
struct FinishedJob {
  job::Definition definition;  ///< That of its last successor.
  job::DurableState state{};
  std::vector<job::RoundReport> reports{};
};

/// Replaces the scheduler, whose backoff would take minutes and whose order depends on timing.
/// Every fit yields once, so that there are checkpoints.
class CorruptingExecutor {
 public:
  /// `is_direct` lets the node use the store and the bucket itself. If `corrupts`, the first task
  /// of each operation or stage and each shape of result is damaged in every way before it
  /// succeeds.
  CorruptingExecutor(bool is_direct, bool corrupts);
  ~CorruptingExecutor();

  /// Runs a job whose inputs are in objects(). Throws Error unless it succeeds.
  FinishedJob run(job::Definition definition, std::shared_ptr<job::Preparer> preparer = nullptr);

  [[nodiscard]] const std::shared_ptr<MemoryObjects>& objects() const { return objects_; }
  [[nodiscard]] BlobLoader loader() const;
  /// Describes every output and loss that was committed, in order.
  [[nodiscard]] const std::vector<std::string>& history() const { return history_; }
  /// Returns the operations, the stages and the parts of results that have been corrupted.
  [[nodiscard]] const std::set<std::string>& covered() const { return covered_; }

 private:
  class Link;

  /// Returns the first outcome that the coordinator accepts.
  [[nodiscard]] coordinator::AttemptOutcome run_task(const job::Task& task);
  [[nodiscard]] coordinator::AttemptOutcome attempt(const job::Task& task,
                                                    std::optional<faults::Corruption> corruption);
  void save(const job::Commit& commit, FinishedJob& job);

  const bool is_direct_;
  const bool corrupts_;
  const std::shared_ptr<MemoryObjects> objects_ = std::make_shared<MemoryObjects>();
  const std::unique_ptr<Link> link_;
  std::uint64_t attempts_ = 0;
  std::vector<std::string> history_;
  std::set<std::set<std::string>> swept_shapes_;
  std::set<std::string> covered_;
};

}  // namespace gradmill::corruption_test
