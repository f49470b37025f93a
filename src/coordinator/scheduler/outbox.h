// Collects the actions that result from an event.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "coordinator/scheduler/action.h"

namespace gradmill::coordinator::sched {

class Outbox {
 public:
  void send(Action action) { actions_.push_back(std::move(action)); }

  /// Requests a Save and returns its ticket.
  std::uint64_t save(Record record) {
    send(Save{++last_ticket_, std::move(record)});
    return last_ticket_;
  }

  /// Logs an event of a job or, if `job` is empty, of the cluster.
  void log(const std::string& job, JobEvent event) { send(Note{job, std::move(event)}); }

  [[nodiscard]] Actions take() { return std::exchange(actions_, {}); }
  [[nodiscard]] std::uint64_t last_ticket() const { return last_ticket_; }

 private:
  Actions actions_;
  std::uint64_t last_ticket_ = 0;
};

}  // namespace gradmill::coordinator::sched
