// Ranks the running jobs by priority and weighted fair share (rules 2 and 3).
#pragma once

#include <cstdint>
#include <map>
#include <tuple>

#include "coordinator/scheduler/views.h"
#include "job/kind.h"

namespace gradmill::coordinator::sched {

/// Start-time fair queueing (Goyal, Vin and Cheng, SIGCOMM 1996) with bounded credit.
///
/// A flow's virtual time is the service that it has received, divided by its weight. New flows
/// start at the queue's clock: the highest virtual time at which a flow has taken a slot or left,
/// and at least the lowest virtual time of any flow.
class FairQueue {
 public:
  using FlowId = std::uint64_t;
  /// Virtual time, occupied slots per weight, latest start and id. The lowest is served first.
  using Rank = std::tuple<double, double, std::uint64_t, FlowId>;

  /// Creates the flow if it does not exist.
  void add_weight(FlowId id, std::uint32_t weight);
  /// Removes the flow if no weight remains.
  void remove_weight(FlowId id, std::uint32_t weight);
  void occupy_slot(FlowId id);
  void release_slot(FlowId id);
  /// A negative `service` is a refund.
  void charge(FlowId id, double service);
  /// Limits the lag behind the clock to what `service` is worth to the lightest flow, so that a
  /// flow cannot save up its share and then monopolise the slots.
  void limit_credit(double service);

  [[nodiscard]] Rank rank(FlowId id) const;
  [[nodiscard]] bool empty() const { return flows_.empty(); }

 private:
  struct Flow {
    double virtual_time = 0;
    std::uint32_t weight = 0;
    std::uint32_t slots = 0;
    std::uint64_t latest_start = 0;
  };

  std::map<FlowId, Flow> flows_;
  double clock_ = 0;
  std::uint64_t starts_ = 0;
};

/// A job's entitlement.
struct Share {
  JobNumber job = 0;  ///< Positive.
  JobPriority priority{};
  job::ShareUnit unit = job::ShareUnit::kSlotTime;

  [[nodiscard]] bool counts_rows() const { return unit == job::ShareUnit::kRows; }
};

/// Hierarchical fair queueing. Each priority has a queue for slot time. The jobs that count rows
/// form one flow in it, and divide that flow's service in a second queue.
class FairShare {
 public:
  /// The lowest is served first. No two jobs have the same rank.
  using Rank = std::tuple<std::int32_t, FairQueue::Rank, FairQueue::Rank>;

  void add(const Share& share);
  /// The job must have released its slots.
  void remove(const Share& share);
  /// Charges `rows` in advance, if the job counts them.
  void occupy_slot(const Share& share, std::uint64_t rows);
  void release_slot(const Share& share, std::uint64_t refunded_rows);
  void charge(const Share& share, double slot_seconds);
  void limit_credit(double slot_seconds, double rows);

  [[nodiscard]] Rank rank(const Share& share) const;

 private:
  struct Level {
    FairQueue seconds;
    FairQueue rows;
  };

  std::map<std::int32_t, Level> levels_;
};

}  // namespace gradmill::coordinator::sched
