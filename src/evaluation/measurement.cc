#include "evaluation/measurement.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>
#include <string>
#include <utility>

#include "base/error.h"
#include "evaluation/trained_model.h"
#include "formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

/// Whether the kernels' numbers hold these targets; if not, a round's validation leaves them out.
bool holds_targets(const ml::TrainingRule& rule, std::span<const double> targets) {
  std::size_t column = rule.topology.features();
  return rule.precision != ml::Precision::kFloat ||
         std::all_of(targets.begin(), targets.end(), [&](double target) {
           return std::abs(ml::standardized<double>(target, rule.standardization, column++)) <=
                  std::numeric_limits<float>::max();
         });
}

}  // namespace

Measurement::Measurement(std::shared_ptr<const JobSpecification> specification,
                         BlobCache& blobs,
                         std::uint32_t round,
                         Blob weights,
                         std::uint64_t rows_max)
    : specification_(std::move(specification)),
      blobs_(blobs),
      round_(round),
      weights_(std::move(weights)),
      rows_max_(rows_max) {}

void Measurement::begin() {
  const TrainingPlan& plan = specification_->training();
  std::uint64_t all = 0;
  const auto add = [&](const BlobRef& ref,
                       std::string_view parameters,
                       std::uint32_t first,
                       std::uint32_t apart) {
    const std::optional<Blob> shard = blobs_.find(ref.digest);
    if (!shard) {
      throw Error(ErrorCode::kUnavailable, "the shard is no longer here");
    }
    const std::uint32_t rows =
        (formats::view_shard(*shard->bytes).rows - first + apart - 1) / apart;
    parts_.push_back({*shard, parameters, first, rows, apart});
    all += rows;
  };
  const std::string_view trained = trained_part(plan, round_, *weights_.bytes);
  for (const BlobRef& shard : plan.validation) {
    add(shard, trained, 0, 1);
  }
  if (plan.is_ensemble() && plan.validation.empty()) {
    const std::uint64_t of_fold = ml::weight_bytes(plan.rule) / plan.rule.members;
    for (std::uint32_t fold = 0; fold * of_fold < trained.size(); ++fold) {
      add(specification_->shards.front(),
          trained.substr(fold * of_fold, of_fold),
          fold,
          plan.rule.members);
    }
  }
  const auto every = static_cast<std::uint32_t>(1 + all / rows_max_);
  for (Part& part : parts_) {
    part.rows = (part.rows + every - 1) / every;
    part.apart *= every;
  }
  scores_.emplace(labels_of(plan), all / every);
}

bool Measurement::advance() {
  // Bytes of weights that a thread multiplies with rows in about a millisecond.
  constexpr std::uint64_t kBytesAtOnce = 80'000'000;
  // Softmax and scores cost for each output of a row what so many bytes of weights do.
  constexpr std::uint64_t kBytesOfOutput = 500;
  if (!scores_) {
    begin();
  }
  if (part_ == parts_.size()) {
    return scores_->rank();
  }
  Part& part = parts_[part_];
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
  const std::uint64_t of_row = part.parameters.size() + kBytesOfOutput * rule.topology.outputs();
  const auto at_once =
      static_cast<std::uint32_t>(std::clamp<std::uint64_t>(kBytesAtOnce / of_row, 16, 2048));
  const std::uint32_t rows = std::min(part.rows, at_once);
  score(formats::decode_rows(formats::view_shard(*part.shard.bytes), part.first, rows, part.apart));
  part.first += rows * part.apart;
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
  predictor_->tell(view, outputs.data());
  for (std::size_t row = 0; row < rows.rows; ++row) {
    const std::span<const double> said(&outputs[row * width], width);
    const bool has_none = std::isnan(said.front());
    if (rows.amounts > 0 &&
        (has_none || !holds_targets(rule, {&rows.targets[row * width], width}))) {
      ++rows_left_out_;
    } else if (rows.amounts > 0) {
      scores_->add({&rows.targets[row * width], width}, said);
    } else if (has_none) {
      scores_->add(rows.labels[row], width, {});
    } else {
      scores_->add(
          rows.labels[row],
          static_cast<std::uint32_t>(std::max_element(said.begin(), said.end()) - said.begin()),
          said);
    }
  }
}

}  // namespace gradmill::evaluation
