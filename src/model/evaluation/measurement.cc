#include "model/evaluation/measurement.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>
#include <string>
#include <utility>

#include "model/evaluation/trained_model.h"
#include "model/formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

/// Returns whether the standardized targets fit the kernel's precision. Per-round validation skips
/// rows that do not, and the metrics must agree with it.
bool targets_fit_precision(const ml::TrainingRule& rule, std::span<const double> targets) {
  std::size_t column = rule.topology.features();
  return rule.precision != ml::Precision::kFloat ||
         std::all_of(targets.begin(), targets.end(), [&](double target) {
           return std::abs(ml::standardized<double>(target, rule.standardization, column++)) <=
                  std::numeric_limits<float>::max();
         });
}

}  // namespace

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
  parts_.clear();
  std::uint64_t all = 0;
  const auto add = [&](const BlobRef& ref,
                       std::string_view parameters,
                       std::uint32_t first,
                       std::uint32_t stride) {
    shard_ = load_(ref);
    const std::uint32_t rows =
        (formats::view_shard(*shard_.bytes).rows - first + stride - 1) / stride;
    parts_.push_back({ref, parameters, first, rows, stride});
    all += rows;
  };
  const std::string_view trained = trained_weights(plan, round_, *weights_.bytes);
  for (const BlobRef& shard : plan.validation) {
    add(shard, trained, 0, 1);
  }
  if (plan.is_ensemble() && plan.validation.empty()) {
    const std::uint64_t fold_bytes = ml::weight_bytes(plan.rule) / plan.rule.members;
    for (std::uint32_t fold = 0; fold * fold_bytes < trained.size(); ++fold) {
      add(specification_->shards.front(),
          trained.substr(fold * fold_bytes, fold_bytes),
          fold,
          plan.rule.members);
    }
  }
  const auto every = static_cast<std::uint32_t>(1 + all / rows_max_);
  for (Part& part : parts_) {
    part.rows = (part.rows + every - 1) / every;
    part.stride *= every;
  }
  scores_.emplace(labels_of(plan), all / every);
}

bool Measurement::advance() {
  // Work per call, in weight bytes times rows: about one millisecond on one core.
  constexpr std::uint64_t kBytesAtOnce = 80'000'000;
  // Cost of softmax and scoring per output, in equivalent weight bytes.
  constexpr std::uint64_t kBytesOfOutput = 500;
  if (!scores_) {
    begin();
  }
  if (part_ == parts_.size()) {
    return scores_->advance_auc();
  }
  Part& part = parts_[part_];
  if (shard_.ref != part.shard) {
    shard_ = load_(part.shard);
  }
  const ml::TrainingRule& rule = specification_->training().rule;
  if (!predictor_) {
    predictor_.emplace(
        std::make_shared<const ml::PreparedNetwork>(ml::Network{rule.topology,
                                                                rule.objective,
                                                                rule.activation,
                                                                rule.precision,
                                                                rule.standardization,
                                                                std::string(part.parameters)}));
  }
  const std::uint64_t cost_per_row =
      part.parameters.size() + kBytesOfOutput * rule.topology.outputs();
  const auto chunk_rows =
      static_cast<std::uint32_t>(std::clamp<std::uint64_t>(kBytesAtOnce / cost_per_row, 16, 2048));
  const std::uint32_t rows = std::min(part.rows, chunk_rows);
  score(formats::decode_rows(formats::view_shard(*shard_.bytes), part.first, rows, part.stride));
  part.first += rows * part.stride;
  part.rows -= rows;
  if (part.rows == 0 && ++part_ < parts_.size() &&
      parts_[part_].parameters.data() != part.parameters.data()) {
    predictor_.reset();
  }
  return true;
}

void Measurement::score(const ml::Shard& rows) {
  const ml::TrainingRule& rule = specification_->training().rule;
  const std::uint32_t width = rule.topology.outputs();
  ml::RowsView view = {.rows = rows.rows, .features = rows.features, .values = {}};
  std::visit([&](const auto& values) { view.values = values.data(); }, rows.values);
  std::vector<double> outputs(std::size_t{rows.rows} * width);
  predictor_->predict_outputs(view, outputs.data());
  for (std::size_t row = 0; row < rows.rows; ++row) {
    const std::span<const double> row_outputs(&outputs[row * width], width);
    const bool has_none = std::isnan(row_outputs.front());
    if (rows.target_count > 0 &&
        (has_none || !targets_fit_precision(rule, {&rows.targets[row * width], width}))) {
      ++rows_left_out_;
    } else if (rows.target_count > 0) {
      scores_->add({&rows.targets[row * width], width}, row_outputs);
    } else if (has_none) {
      scores_->add(rows.labels[row], width, {});
    } else {
      scores_->add(
          rows.labels[row],
          static_cast<std::uint32_t>(std::max_element(row_outputs.begin(), row_outputs.end()) -
                                     row_outputs.begin()),
          row_outputs);
    }
  }
}

}  // namespace gradmill::evaluation
