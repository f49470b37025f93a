// The sequential reference implementation against which a job's durable records are checked.
#pragma once

#include <cstdint>
#include <list>
#include <set>
#include <string>
#include <utility>

#include "coordinator/scheduler/record.h"
#include "simulation/workload.h"

namespace gradmill::simulation {

/// Recomputes a job commit by commit. It takes from a commit only what may depend on timing: the
/// shards that missed a deadline, and the length of a range of predictions.
class Oracle {
 public:
  /// `job` must outlive the oracle.
  explicit Oracle(const Workload& job);

  void check(const job::Commit& commit);
  void check(const coordinator::StateChanged& change) const;

 private:
  void check_preparation(const job::Commit& commit);
  void check_fit(const job::Commit& commit);
  void check_range(std::uint64_t first_row, const Blob& output);
  void check_round(const job::RoundReport& report);
  void plan_fits();
  void aggregate(const job::RoundReport& report);
  [[nodiscard]] bool is_complete() const;

  const Workload& job_;
  job::Summary expected_;
  bool is_planned_ = !job_.preparation;
  bool has_model_ = false;
  std::set<std::uint64_t> prepared_outputs_;
  std::string features_;           // Of all rows of a prediction job.
  std::vector<ml::FitSpec> fits_;  // Of all stages so far.
  std::string weights_;
  std::string result_;  // The weights that are kept, or the concatenated fits.
  std::list<std::string> record_bytes_;
  std::vector<ml::FitRecord> records_;  // Of the fits. They point into `record_bytes_`.
  ml::ServerState server_;
  std::pair<std::uint64_t, double> best_rank_{UINT64_MAX, 0};
};

}  // namespace gradmill::simulation
