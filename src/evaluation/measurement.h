// All metrics of the weights of a job.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/blob_cache.h"
#include "evaluation/scores.h"
#include "ml/predictor.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// Takes the validation rows of a job through its model after a round, a piece at a time. An
/// ensemble without such rows is measured by cross-validation: each member so far on its fold. For
/// one thread at a time.
class Measurement {
 public:
  /// The job's shards must be in `blobs` at the first advance(), or that throws
  /// Error(kUnavailable). Of more rows than `rows_max` it takes an even sample.
  Measurement(std::shared_ptr<const JobSpecification> specification,
              BlobCache& blobs,
              std::uint32_t round,
              Blob weights,
              std::uint64_t rows_max = UINT64_MAX);

  /// Does about a millisecond of it; whether there is more to do.
  [[nodiscard]] bool advance();

  /// Once nothing is left.
  [[nodiscard]] const Scores& scores() const { return *scores_; }
  /// Rows whose amounts are too large for the model, and which the scores lack.
  [[nodiscard]] std::uint64_t rows_left_out() const { return rows_left_out_; }

 private:
  /// Rows of a shard that are still to go through the same networks.
  struct Part {
    Blob shard;
    std::string_view parameters;
    std::uint32_t first = 0;
    std::uint32_t rows = 0;
    std::uint32_t apart = 1;
  };

  void begin();
  void score(const ml::Shard& rows);

  const std::shared_ptr<const JobSpecification> specification_;
  BlobCache& blobs_;
  const std::uint32_t round_;
  const Blob weights_;
  const std::uint64_t rows_max_;
  std::vector<Part> parts_;
  std::size_t part_ = 0;
  std::optional<ml::Predictor> predictor_;
  std::optional<Scores> scores_;
  std::uint64_t rows_left_out_ = 0;
};

}  // namespace gradmill::evaluation
