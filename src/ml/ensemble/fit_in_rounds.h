// The interface of a fit whose rows are divided among shards.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "ml/ensemble/learner.h"

namespace gradmill::ml {

/// A fit between two rounds.
struct RoundState {
  /// All that the fit needs to continue: 1 to 16 blobs with bytes. The first is the message of the
  /// next round. New blobs have no digest.
  std::vector<Blob> blobs{};
  FitProgress progress{};
  std::optional<TrainingResult> result{};  ///< Set once the fit has ended; see FitResult::training.
};

/// Holds what one shard has computed in earlier rounds of one fit. An executor may discard it at
/// any time, so it must only save work. Thread-safe.
class ShardMemo {
 public:
  /// Removes the content, so that a duplicate of the task cannot use it too. It may be null.
  [[nodiscard]] std::shared_ptr<void> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(content_, nullptr);
  }
  void put(std::shared_ptr<void> content) {
    const std::lock_guard lock(mutex_);
    content_.swap(content);
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<void> content_;  // guarded by mutex_
};

/// What a shard has in a round, besides the message.
struct ShardOfFit {
  const LearnerData& data;
  std::uint32_t index;
  ShardMemo& memo;
  std::span<const Blob> attachments{};
};

/// Appends the held-out rows of one of `shards` shards, numbered as HeldOut::rows requires.
inline void append_shard_rows(HeldOut part, std::size_t shard, std::size_t shards, HeldOut& to) {
  for (std::uint32_t& row : part.rows) {
    row = static_cast<std::uint32_t>(row * shards + shard);
  }
  to.append(part);
}

/// One of `count` parts of a model's parameters.
struct Slice {
  std::uint32_t index = 0;
  std::uint32_t count = 1;
};

/// Divides the merging of a fit among machines (ScatterReduce, Jiang et al. 2021). Each slice has a
/// RoundState of its own, which begins as that of FitInRounds::start(). All slices end in the same
/// round, and the first has the fit's progress and result. These are the same for any number of
/// slices. Its methods behave like those of FitInRounds.
class RoundSlicing {
 public:
  virtual ~RoundSlicing() = default;

  /// Returns the constant size of RoundState::blobs, which is at most 4.
  [[nodiscard]] virtual std::size_t state_blobs() const = 0;
  /// Estimates the size of a shard's answers.
  [[nodiscard]] virtual std::uint64_t answer_bytes() const = 0;
  /// Takes the message of each slice, and returns an answer for each.
  [[nodiscard]] virtual std::vector<std::string> run(const ShardOfFit& shard,
                                                     std::span<const std::string_view> messages,
                                                     const FitControl& control) const = 0;
  [[nodiscard]] virtual RoundState merge(std::span<const Blob> state,
                                         std::span<const std::string_view> answers,
                                         Slice slice) const = 0;
};

/// A bulk-synchronous fit (Valiant 1990): in each round, every shard answers the same message, and
/// the answers are merged in shard order. Each shard must be a random sample of the rows.
///
/// All methods are pure and thread-safe, give bit-identical results on every machine, and throw
/// Error(kInvalidInput) for malformed bytes.
class FitInRounds {
 public:
  virtual ~FitInRounds() = default;

  [[nodiscard]] virtual RoundState start(const FitRequest& request,
                                         std::span<const std::uint64_t> shard_rows) const = 0;
  /// Returns those of RoundState::blobs that a shard needs besides the message. They rarely change,
  /// so nodes can cache them. Quick, and does not throw. A learner with cross inputs has none.
  [[nodiscard]] virtual std::vector<Blob> attachments(std::span<const Blob> /*state*/,
                                                      std::size_t /*shard*/) const {
    return {};
  }
  /// Estimates the memory of the ShardMemo of a shard with this many rows. It is 0 if run() uses
  /// none.
  [[nodiscard]] virtual std::uint64_t memo_bytes(std::uint64_t /*rows*/,
                                                 std::uint32_t /*shard*/) const {
    return 0;
  }
  /// Computes a shard's answer, which is unspecified after a stop request. It may then also throw
  /// Error(kCancelled). A long round may report the whole fit's fraction as far as this shard has
  /// come, and the losses of the shard's batches in this round.
  [[nodiscard]] virtual std::string run(const ShardOfFit& shard,
                                        std::string_view message,
                                        const FitControl& control) const = 0;
  /// `seconds` is the measured time of the round, which may affect only FitProgress::log.
  [[nodiscard]] virtual RoundState merge(std::span<const Blob> state,
                                         std::span<const std::string_view> answers,
                                         double seconds) const = 0;
  [[nodiscard]] virtual std::uint64_t answer_bytes_max() const = 0;

  /// Returns null unless merging can be divided. The result lives as long as this object.
  [[nodiscard]] virtual const RoundSlicing* slicing() const { return nullptr; }
};

}  // namespace gradmill::ml
