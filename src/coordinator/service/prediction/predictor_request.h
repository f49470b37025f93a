// What RemotePredictor's files know of a request, and nobody else needs to.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/service/prediction/remote_predictor.h"

namespace gradmill::coordinator {

/// Why a request came to nothing. Each has a text of its own, for the thread that throws it.
struct RemotePredictor::Failure {
  ErrorCode code = ErrorCode::kUnavailable;
  std::string message;
};

/// A caller's rows on their way, and its thread that sleeps meanwhile. Written by one thread at a
/// time: its own, or the one that holds the lock while it waits, or the one that leads its batch.
struct RemotePredictor::Request : QueuedRows {
  std::atomic<State> state = State::kWaits;  // Tells its thread.
  Trip trip;                                 // kLeads
  std::function<bool()> has_left;
  int tries = 0;
  std::vector<NodeId> failed_by;  // nodes that did not answer it
  Clock::time_point sent{};
  std::shared_ptr<const Predictions> answer;  // kEnded, unless there is an error
  std::size_t first_row = 0;                  // of its own in the answer
  std::optional<Failure> failure;
};

}  // namespace gradmill::coordinator
