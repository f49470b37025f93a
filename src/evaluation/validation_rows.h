// Validating rounds, in pieces that a thread can take between other work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/blob.h"
#include "base/blob_cache.h"
#include "evaluation/measurement.h"
#include "ml/evaluator.h"
#include "ml/samples.h"
#include "protocol/job_specification.h"
#include "protocol/validation_result.h"

namespace gradmill::evaluation {

/// How many bytes of rows may stay laid out for their kernels, of all jobs together. Thread-safe.
class RowRoom {
 public:
  explicit RowRoom(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}
  /// Takes room for `more` bytes if there is any for a job that has taken `own`: that is half of
  /// what the others leave, so that large sets never push out those to come.
  [[nodiscard]] bool take(std::uint64_t own, std::uint64_t more) {
    const std::lock_guard lock(mutex_);
    const std::uint64_t others = taken_ - own;
    if (others >= bytes_max_ || own + more > (bytes_max_ - others) / 2) {
      return false;
    }
    taken_ += more;
    return true;
  }
  void give_back(std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    taken_ -= bytes;
  }

 private:
  const std::uint64_t bytes_max_;
  std::mutex mutex_;
  std::uint64_t taken_ = 0;  // guarded by mutex_
};

/// The rows of one job, laid out piece by piece when they are first asked for. What finds no room
/// is laid out anew each time. For one thread at a time, but for the constructor.
class ValidationRows {
 public:
  /// The job's shards must be in `blobs` when the first piece is asked for.
  ValidationRows(std::shared_ptr<const JobSpecification> specification,
                 BlobCache& blobs,
                 RowRoom& room)
      : specification_(std::move(specification)), blobs_(blobs), room_(room) {}
  ValidationRows(const ValidationRows&) = delete;
  ValidationRows& operator=(const ValidationRows&) = delete;
  ~ValidationRows() { room_.give_back(bytes_kept_); }

  [[nodiscard]] const JobSpecification& specification() const { return *specification_; }
  /// For all metrics of the weights after a round.
  [[nodiscard]] Measurement measurement(std::uint32_t round, Blob weights) const {
    return {specification_, blobs_, round, std::move(weights)};
  }
  /// Takes a network about a millisecond; null behind the last one.
  [[nodiscard]] std::shared_ptr<const ml::Samples> piece(std::size_t number);

 private:
  struct Piece {
    Blob shard;
    std::uint32_t first = 0;
    std::uint32_t count = 0;
    std::shared_ptr<const ml::Samples> kept;
  };
  void cut();

  const std::shared_ptr<const JobSpecification> specification_;
  BlobCache& blobs_;
  RowRoom& room_;
  std::vector<Piece> pieces_;
  std::uint64_t bytes_kept_ = 0;
};

/// Takes the validation rows of a job through a network, piece by piece. For one thread at a time.
class ValidationPass {
 public:
  ValidationPass(std::shared_ptr<ValidationRows> rows, Blob weights)
      : rows_(std::move(rows)), weights_(std::move(weights)) {}
  /// The next rows, in order; none once all are through.
  [[nodiscard]] std::vector<ml::EvaluatedRow> next();

 private:
  const std::shared_ptr<ValidationRows> rows_;
  const Blob weights_;
  std::optional<ml::Evaluator> network_;
  std::size_t piece_ = 0;
};

/// Finds how good the weights of a round are, by the job's metric, a part at a
/// time. Its calls must not overlap.
class Validator {
 public:
  Validator(std::uint32_t round, const Blob& weights, const std::shared_ptr<ValidationRows>& rows);

  /// Does about a millisecond of it; whether there is more to do.
  [[nodiscard]] bool advance();
  /// Once nothing is left.
  [[nodiscard]] ValidationResult result() const;

 private:
  [[nodiscard]] bool count_errors();
  /// Else the error of one network is all that is asked, for which kernels have a shorter way.
  [[nodiscard]] bool needs_outputs() const { return plan_.is_ensemble() || !plan_.metric.empty(); }

  const TrainingPlan& plan_;
  const bool is_due_;
  ValidationPass pass_;
  Measurement measurement_;
  std::uint64_t rows_ = 0;  // so far, as the next one
  std::uint64_t rows_left_out_ = 0;
  double errors_ = 0;
  double seconds_ = 0;
};

}  // namespace gradmill::evaluation
