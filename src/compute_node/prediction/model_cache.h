// The models that a node predicts by.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/error.h"
#include "ml/predictor.h"
#include "protocol/prediction.h"

namespace gradmill::node {

/// The network of a whole model file. Throws Error(kInvalidInput) that says what is wrong with it.
[[nodiscard]] ml::Network network_from(std::string_view file);

/// A kInvalidInput since the cache keeps no model of this size.
class ModelTooLarge final : public Error {
 public:
  explicit ModelTooLarge(const std::string& what) : Error(ErrorCode::kInvalidInput, what) {}
};

/// A model, ready for the kernels. Thread-safe: calls compute side by side.
class LoadedModel {
 public:
  LoadedModel(const Digest& digest, ml::Network network);

  [[nodiscard]] const Digest& digest() const { return digest_; }
  [[nodiscard]] std::uint64_t bytes() const { return network_->bytes(); }
  [[nodiscard]] PredictionLayout layout() const { return layout_; }
  /// What the model says of `rows`, which check_rows() has seen. Throws Error(kInvalidInput) if
  /// they are of another width.
  [[nodiscard]] Predictions predict(const RawRows& rows);
  /// Whether what a call has computed in stays for the next: it may be many times the model's size.
  void keep_workspaces(bool keep);
  [[nodiscard]] std::size_t idle_workspaces();

 private:
  const Digest digest_;
  const PredictionLayout layout_;
  const std::shared_ptr<const ml::PreparedNetwork> network_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<ml::Predictor>> idle_;  // guarded by mutex_
  bool keeps_idle_ = true;                            // guarded by mutex_
};

/// Keeps models up to a bound in bytes, by what it would cost to send them again: a model is worth
/// its place until others of as many bytes as its own were sent since its last use. What is worth
/// least goes first, and of equals what was not used for longest. A model that would push out
/// something worth more answers its call and is not kept, so that a small one that is asked for in
/// turn with a large one leaves that where it is. Its sendings count all the same: the large one
/// goes in the end if nobody asks for it.
///
/// A model that is larger than the bound would be sent for each call, so it is refused.
/// Thread-safe.
class ModelCache {
 public:
  explicit ModelCache(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// Throws Error(kInvalidInput), naming the option, if no model of this size can be kept.
  void check_size(std::uint64_t bytes) const;
  /// Takes a model file; find() knows the model if it is kept. Throws as network_from() and
  /// check_size().
  std::shared_ptr<LoadedModel> put(const Blob& file);
  /// Null if it is not here.
  [[nodiscard]] std::shared_ptr<LoadedModel> find(const Digest& model);
  [[nodiscard]] std::uint64_t bytes_max() const noexcept { return bytes_max_; }

 private:
  struct Kept {
    std::shared_ptr<LoadedModel> model;
    std::uint64_t worth_until = 0;  // compared with sent_
  };
  using Models = std::list<Kept>;  // most recently used first
  [[nodiscard]] Models::iterator locate(const Digest& model);
  /// After a model has come to the front: only the first few keep their workspaces.
  void pass_on_workspaces();
  /// Drops what is worth least until there is room; drops nothing, and returns false, if that would
  /// take something worth more than a model that is worth its place until `worth_until`.
  [[nodiscard]] bool make_room(std::uint64_t bytes, std::uint64_t worth_until);

  const std::uint64_t bytes_max_;
  std::mutex mutex_;
  // Guarded by mutex_.
  Models models_;
  std::uint64_t bytes_ = 0;
  std::uint64_t sent_ = 0;  // the price of all that was ever put
};

}  // namespace gradmill::node
