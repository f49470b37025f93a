#include "model/evaluation/measurement.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>
#include <string>
#include <utility>

#include "model/evaluation/prediction_intervals.h"
#include "model/evaluation/trained_model.h"
#include "model/evaluation/trained_network.h"
#include "model/formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

/// Returns whether the standardized targets fit the kernel's precision. Per-round validation skips
/// rows that do not, and the metrics must agree with it.
bool targets_fit_precision(const ml::TrainingConfig& rule, std::span<const double> targets) {
  std::size_t column = ml::row_width(rule);
  return rule.precision != ml::Precision::kFloat ||
         std::all_of(targets.begin(), targets.end(), [&](double target) {
           return std::abs(ml::standardized<double>(target, rule.standardization, column++)) <=
                  std::numeric_limits<float>::max();
         });
}

}  // namespace

bool needs_validation_residuals(const TrainingPlan& plan) {
  return !plan.records_fits && supports_intervals(plan.rule);
}

Measurement::Measurement(std::shared_ptr<const JobSpecification> specification,
                         BlobLoader load,
                         std::uint32_t round,
                         Blob weights,
                         std::uint64_t rows_max)
    : specification_(std::move(specification)),
      load_(std::move(load)),
      round_(round),
      weights_(std::move(weights)),
      rows_max_(rows_max) {}

void Measurement::begin() {
  const TrainingPlan& plan = specification_->training();
  // Work per call, in weight bytes times rows: about one millisecond on one core.
  constexpr std::uint64_t kBytesAtOnce = 80'000'000;
  // Cost of softmax and scoring per output, in equivalent weight bytes.
  constexpr std::uint64_t kBytesOfOutput = 500;
  std::uint64_t cost_per_row = kBytesOfOutput * plan.rule.topology.outputs();
  std::uint64_t all = 0;
  parts_.clear();
  if (plan.records_fits && plan.validation.empty()) {
    out_of_fold_ =
        ml::select_ensemble(plan.rule, plan.portfolio, ml::decode_fit_records(*weights_.bytes))
            .out_of_fold;
    all = out_of_fold_.rows.size();
  } else if (TrainedNetwork trained = trained_network(plan, round_, *weights_.bytes);
             !trained.members.empty()) {
    for (const BlobRef& ref : plan.validation) {
      shard_ = load_(ref);
      parts_.push_back({.shard = ref, .rows = formats::view_shard(*shard_.bytes).rows});
      all += parts_.back().rows;
    }
    cost_per_row += ml::parameters_size(trained.members);
    predictor_.emplace(ml::problem_of(plan.rule), trained.members);
  }
  chunk_rows_ =
      static_cast<std::uint32_t>(std::clamp<std::uint64_t>(kBytesAtOnce / cost_per_row, 16, 2048));
  stride_ = static_cast<std::uint32_t>(1 + all / rows_max_);
  for (Part& part : parts_) {
    part.rows = (part.rows + stride_ - 1) / stride_;
  }
  if (needs_validation_residuals(plan)) {
    residual_stride_ = 1 + all / stride_ * plan.rule.topology.outputs() / ml::kHeldOutValuesMax;
  }
  scores_.emplace(labels_of(plan), all / stride_, plan.rule.output.link == ml::Link::kLogit);
}

bool Measurement::advance() {
  if (!scores_) {
    begin();
  }
  if (part_ < parts_.size()) {
    advance_part();
  } else if (out_of_fold_row_ < out_of_fold_.rows.size()) {
    advance_out_of_fold();
  } else {
    return scores_->advance_auc();
  }
  return true;
}

std::string Measurement::validation_residuals() const {
  return residual_quantiles(
      specification_->training().rule, residual_rows_.truth, residual_rows_.outputs);
}

void Measurement::advance_part() {
  Part& part = parts_[part_];
  if (shard_.ref != part.shard) {
    shard_ = load_(part.shard);
  }
  const std::uint32_t rows = std::min(part.rows, chunk_rows_);
  score(formats::decode_rows(formats::view_shard(*shard_.bytes), part.first, rows, stride_));
  part.first += rows * stride_;
  part.rows -= rows;
  if (part.rows == 0) {
    ++part_;
  }
}

void Measurement::advance_out_of_fold() {
  const ml::TrainingConfig& rule = specification_->training().rule;
  const std::size_t width = rule.topology.outputs();
  std::size_t& row = out_of_fold_row_;
  for (std::uint32_t n = 0; n < chunk_rows_ && row < out_of_fold_.rows.size();
       ++n, row += stride_) {
    const std::span<const double> outputs(&out_of_fold_.outputs[row * width], width);
    if (ml::has_classes(rule.objective)) {
      score_class(static_cast<std::uint32_t>(out_of_fold_.truth[row]), outputs);
    } else {
      score_targets({&out_of_fold_.truth[row * width], width}, outputs);
    }
  }
}

void Measurement::score(const ml::Shard& rows) {
  const std::size_t width = specification_->training().rule.topology.outputs();
  ml::RowsView view = {.rows = rows.rows, .features = rows.features, .values = {}};
  std::visit([&](const auto& values) { view.values = values.data(); }, rows.values);
  std::vector<double> all(rows.rows * width);
  predictor_->predict_outputs(view, all.data());
  for (std::size_t row = 0; row < rows.rows; ++row) {
    const std::span<const double> outputs(&all[row * width], width);
    if (rows.target_count == 0) {
      score_class(rows.labels[row], outputs);
    } else {
      score_targets({&rows.targets[row * width], width}, outputs);
    }
  }
}

void Measurement::score_class(std::uint32_t label, std::span<const double> probabilities) {
  if (std::isnan(probabilities.front())) {
    scores_->add(label, static_cast<std::uint32_t>(probabilities.size()), {});
  } else {
    const auto best = std::ranges::max_element(probabilities) - probabilities.begin();
    scores_->add(label, static_cast<std::uint32_t>(best), probabilities);
  }
}

void Measurement::score_targets(std::span<const double> targets,
                                std::span<const double> predicted) {
  if (std::isnan(predicted.front()) ||
      !targets_fit_precision(specification_->training().rule, targets)) {
    ++rows_left_out_;
  } else {
    if (residual_stride_ > 0 && scores_->rows() % residual_stride_ == 0) {
      residual_rows_.truth.insert(residual_rows_.truth.end(), targets.begin(), targets.end());
      residual_rows_.outputs.insert(
          residual_rows_.outputs.end(), predicted.begin(), predicted.end());
    }
    scores_->add(targets, predicted);
  }
}

}  // namespace gradmill::evaluation
