// The input and output of a fit, which trains one candidate on all folds but one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "ml/ensemble/curve_metric.h"

namespace gradmill::ml {

class Learner;

/// Identifies a fit within its job.
struct FitSpec {
  std::uint32_t candidate = 0;  ///< See Portfolio::candidate().
  /// The held-out fold, which is also added to the seed. The number of folds denotes a backtest,
  /// which starts like fold 0 but holds out the latest rows; see Shard::blocks.
  std::uint32_t fold = 0;
  /// If positive, nothing is held out, and the result is the model after this epoch.
  std::uint32_t refit_epoch = 0;

  friend bool operator==(const FitSpec&, const FitSpec&) = default;
};

struct FitRequest {
  FitSpec spec{};
  std::string start{};  ///< The pretrained weights of a network to fine-tune, or empty.
  CurveMetric metric{};
};

/// Held-out rows are subsampled evenly, and alike for all candidates, to this many outputs.
inline constexpr std::uint64_t kHeldOutValuesMax = std::uint64_t{1} << 19U;

/// Predictions for rows that were not trained on.
struct HeldOut {
  std::vector<std::uint32_t> rows{};  ///< Indices into the shard, or the interleaved shards.
  std::vector<double> truth{};        ///< Class indices [rows], or targets [rows, outputs].
  std::vector<float> weights{};       ///< Sample weights [rows], or empty.
  std::vector<double> outputs{};      ///< [rows, outputs]; regression uses the targets' units.

  void append(const HeldOut& more);
  [[nodiscard]] double weight(std::size_t row) const {
    return weights.empty() ? 1.0 : weights[row];
  }
};

auto as_tuple(MaybeConst<HeldOut> auto& held_out) {
  return std::tie(held_out.rows, held_out.truth, held_out.weights, held_out.outputs);
}

struct FitRecord {
  FitSpec spec{};
  std::uint32_t best_epoch = 0;   ///< 0 if the fit diverged, and then nothing else is set.
  HeldOut held_out{};             ///< A classifier's outputs are logits.
  std::string_view parameters{};  ///< See Learner::member(). Views the serialised record.
};

[[nodiscard]] std::string encode_fit_request(const FitRequest& request);
/// Throws Error(kInvalidInput) for malformed bytes.
[[nodiscard]] FitRequest decode_fit_request(std::string_view bytes);

[[nodiscard]] std::string encode_fit_record(const FitRecord& record);
/// `bytes` must outlive the result. Throws Error(kInvalidInput) if they are malformed.
[[nodiscard]] FitRecord decode_fit_record(std::string_view bytes);

/// Returns why `bytes` cannot be the result of `spec` for `learner`, or an empty string.
[[nodiscard]] std::string fit_record_defect(std::string_view bytes,
                                            const Learner& learner,
                                            const FitSpec& spec);
[[nodiscard]] std::uint64_t fit_record_bytes_max(const Learner& learner);

}  // namespace gradmill::ml
