// Predictions that wait for a node.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/service/prediction/node_choice.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// What a queue of predictions needs to know of one.
struct QueuedRows {
  std::shared_ptr<const ServedModel> model;
  RawRows rows;
  std::chrono::steady_clock::time_point asked{};  ///< The call of which this is a part.
  std::chrono::steady_clock::time_point arrived{};
  std::string caller{};  ///< Those without a name are one.
};

/// Whether both can go to a node in one call.
[[nodiscard]] inline bool go_together(const QueuedRows& one, const QueuedRows& other) {
  return one.rows.elements == other.rows.elements && one.model->file == other.model->file;
}

/// Requests that leave in batches of one model, within bounds. Callers take turns, and so do the
/// models of each, so that nobody waits for a crowd that asks others, be it each one of its own
/// that a node has to be sent. A caller's small models have a turn beside his large ones. His
/// requests for one model go in order of arrival. `Request` is a QueuedRows. A single-threaded
/// value.
template <class Request>
class BatchQueue {
 public:
  using Pointer = std::shared_ptr<Request>;
  using Batch = std::vector<Pointer>;

  /// Holds at most so many requests and rows of a model; a request beyond `rows_max` is let in when
  /// no other waits for its model. So that no caller keeps the others out, as many again are let in
  /// of those who have a sixteenth at most. Batches have up to `batch_rows` rows, of a large model
  /// fewer, or one request; and they fit in one call, as each request does by itself.
  BatchQueue(std::size_t requests_max, std::uint64_t rows_max, std::uint64_t batch_rows)
      : requests_max_(requests_max), rows_max_(rows_max), batch_rows_(batch_rows) {}

  /// False if there is no room.
  [[nodiscard]] bool add(Pointer request) {
    const std::uint64_t rows = request->rows.rows;
    auto line = line_of(*request);
    if (line == lines_.end()) {
      line = lines_.emplace(lines_.end());
    } else if ((line->waiting.size() >= requests_max_ || line->rows + rows > rows_max_) &&
               !is_crowded_out(*request, *line)) {
      return false;
    }
    line->rows += rows;
    line->waiting.push_back(std::move(request));
    return true;
  }

  [[nodiscard]] bool empty() const { return lines_.empty(); }
  /// Makes the model next whose turn comes first of those that `suits` accepts by their next
  /// request: the last that it accepts. False if it accepts none.
  template <class Suits>
  [[nodiscard]] bool bring_forward(const Suits& suits) {
    auto next = std::find_if(
        lines_.begin(), lines_.end(), [&](const Line& one) { return suits(*one.waiting.front()); });
    if (next == lines_.end()) {
      return false;
    }
    std::uint64_t earliest = lines_.size() > 1 ? last_turn_of(*next) : 0;
    for (auto line = std::next(next); line != lines_.end() && earliest > 0; ++line) {
      const std::uint64_t turn = last_turn_of(*line);
      if (turn < earliest && suits(*line->waiting.front())) {
        next = line;
        earliest = turn;
      }
    }
    lines_.splice(lines_.begin(), lines_, next);
    return true;
  }
  /// The request that is next.
  [[nodiscard]] const Request& front() const { return *lines_.front().waiting.front(); }
  /// When the first came of those that wait for its model.
  [[nodiscard]] std::chrono::steady_clock::time_point waits_since() const {
    const auto arrival = [](const Pointer& request) { return request->arrived; };
    return std::ranges::min(lines_.front().waiting, {}, arrival)->arrived;
  }
  /// Whether a batch with it would be as large as batches get.
  [[nodiscard]] bool has_full_batch() const {
    Size size;
    for (const Pointer& request : lines_.front().waiting) {
      if (go_together(*request, front())) {
        size.add(*request);
      }
    }
    return size.rows >= batch_rows_of(front()) || size.bytes >= kCallBytesMax;
  }

  /// The request that is next, and those behind it that can go along, in order.
  [[nodiscard]] Batch take() {
    Line line = std::move(lines_.front());
    lines_.pop_front();
    const std::uint64_t due = lines_.empty() ? 0 : last_turn_of(line);
    Batch batch;
    const std::uint64_t batch_rows = batch_rows_of(*line.waiting.front());
    Size size;
    bool is_full = false;
    std::deque<Pointer> rest;
    for (Pointer& request : line.waiting) {
      const bool suits = batch.empty() || go_together(*request, *batch.front());
      Size with = size;
      with.add(*request);
      is_full = is_full ||
                (suits && !batch.empty() && (with.rows > batch_rows || with.bytes > kCallBytesMax));
      if (suits && !is_full) {
        size = with;
        batch.push_back(std::move(request));
      } else {
        rest.push_back(std::move(request));
      }
    }
    count_turn(batch, due);
    if (!rest.empty()) {
      move_callers_back(batch, rest);
      lines_.push_back({std::move(rest), line.rows - size.rows});
    }
    return batch;
  }

  /// A batch that came to nothing waits again, before all others of its callers, whatever the
  /// bounds.
  void put_back(const Batch& batch) {
    if (batch.empty()) {
      return;
    }
    if (const auto line = line_of(*batch.front()); line != lines_.end()) {
      lines_.splice(lines_.begin(), lines_, line);
    } else {
      lines_.emplace_front();
    }
    Line& line = lines_.front();
    line.waiting.insert(line.waiting.begin(), batch.begin(), batch.end());
    for (const Pointer& request : batch) {
      line.rows += request->rows.rows;
    }
  }

  /// Everything.
  [[nodiscard]] Batch take_all() {
    Batch all;
    for (const Line& line : lines_) {
      all.insert(all.end(), line.waiting.begin(), line.waiting.end());
    }
    lines_.clear();
    return all;
  }

 private:
  /// Of rows that go together.
  struct Size {
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;  ///< As call_bytes() counts them.

    void add(const Request& more) {
      rows += more.rows.rows;
      bytes += call_bytes(more.rows, more.model->layout);
    }
  };

  /// What waits for one model, in order; never empty.
  struct Line {
    std::deque<Pointer> waiting;
    std::uint64_t rows = 0;
  };

  [[nodiscard]] typename std::list<Line>::iterator line_of(const Request& request) {
    return std::find_if(lines_.begin(), lines_.end(), [&](const Line& line) {
      return line.waiting.front()->model->file == request.model->file;
    });
  }

  /// Those who have had rows in the batch go behind all others. Else one who waits behind a crowd
  /// would lend his turn to all of it. What could not go along keeps its place.
  static void move_callers_back(const Batch& batch, std::deque<Pointer>& waiting) {
    std::set<std::string_view> served;
    for (const Pointer& request : batch) {
      served.insert(request->caller);
    }
    std::stable_partition(waiting.begin(), waiting.end(), [&](const Pointer& request) {
      return !served.contains(request->caller) || !go_together(*request, *batch.front());
    });
  }

  /// Whether a request for a full line is of one who asks for little, and there is room for such.
  [[nodiscard]] bool is_crowded_out(const Request& request, const Line& line) const {
    constexpr std::uint64_t kPartsOfLittle = 16;
    std::uint64_t requests = 1;
    std::uint64_t rows = request.rows.rows;
    for (const Pointer& other : line.waiting) {
      if (other->caller == request.caller) {
        ++requests;
        rows += other->rows.rows;
      }
    }
    return requests <= requests_max_ / kPartsOfLittle && rows <= rows_max_ / kPartsOfLittle &&
           line.waiting.size() / 2 < requests_max_ &&
           (line.rows + request.rows.rows) / 2 <= rows_max_;
  }

  /// A caller, and whether for small models.
  using Party = std::pair<std::string, bool>;

  [[nodiscard]] static Party party_of(const Request& request) {
    return {request.caller, is_small_model(request.model->file)};
  }

  /// Of its party; 0 if that has had none.
  [[nodiscard]] std::uint64_t last_turn_of(const Request& request) const {
    const auto last = last_turns_.find(party_of(request));
    return last == last_turns_.end() ? 0 : last->second;
  }

  /// The earliest of those who wait in it.
  [[nodiscard]] std::uint64_t last_turn_of(const Line& line) const {
    std::uint64_t earliest = turns_;
    for (const Pointer& request : line.waiting) {
      earliest = std::min(earliest, last_turn_of(*request));
    }
    return earliest;
  }

  /// `due` is the last turn of those for whom the batch went. Who has only gone along, and waits
  /// for another model too, keeps his place: else his turn for that one might never come.
  void count_turn(const Batch& batch, std::uint64_t due) {
    if (lines_.empty()) {
      return;  // Nobody has waited for it.
    }
    // To forget gives each of those who wait one more turn at most.
    constexpr std::size_t kPartiesKept = 4096;
    if (last_turns_.size() >= kPartiesKept) {
      last_turns_.clear();
    }
    std::set<Party> served;
    for (const Pointer& request : batch) {
      served.insert(party_of(*request));
    }
    for (const Line& line : lines_) {
      for (const Pointer& request : line.waiting) {
        if (last_turn_of(*request) > due) {
          served.erase(party_of(*request));
        }
      }
    }
    ++turns_;
    for (const Party& party : served) {
      last_turns_[party] = turns_;
    }
  }

  [[nodiscard]] std::uint64_t batch_rows_of(const Request& first) const {
    return std::min<std::uint64_t>(batch_rows_, rows_at_once(*first.model));
  }

  std::size_t requests_max_;
  std::uint64_t rows_max_;
  std::uint64_t batch_rows_;
  std::list<Line> lines_;  // those of one party in the order of their turns
  std::uint64_t turns_ = 0;
  std::map<Party, std::uint64_t> last_turns_;
};

}  // namespace gradmill::coordinator
