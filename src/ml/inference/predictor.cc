#include "ml/inference/predictor.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace gradmill::ml {

PreparedModel::PreparedModel(Problem problem,
                             std::span<const WeightedMember> members,
                             CrossTablesPtr crosses)
    : problem_(std::move(problem)), crosses_(std::move(crosses)) {
  GRADMILL_CHECK(!members.empty());
  require_input(cross_inputs_of(members) <= (crosses_ == nullptr ? 0 : crosses_->inputs()),
                "the model lacks the crosses that its members need");
  const double total = total_weight(members);
  for (const auto& [member, weight] : members) {
    terms_.push_back({member->prepare(problem_), total / weight});
  }
}

std::size_t PreparedModel::bytes() const {
  std::size_t total = 0;
  for (const Term& term : terms_) {
    total += term.member->bytes();
  }
  for (const Tensor& tensor : crosses_ == nullptr ? std::vector<Tensor>() : crosses_->tensors()) {
    total += tensor.bytes();
  }
  return total;
}

Predictor::Predictor(std::shared_ptr<const PreparedModel> model)
    : model_(std::move(model)), batch_(model_->problem(), model_->crosses_.get()) {}

Predictor::Predictor(Problem problem,
                     std::span<const WeightedMember> members,
                     CrossTablesPtr crosses)
    : Predictor(
          std::make_shared<const PreparedModel>(std::move(problem), members, std::move(crosses))) {}

void Predictor::predict(const RowsView& rows, std::uint16_t* classes, float* probabilities) {
  GRADMILL_CHECK(rows.features == model_->problem().row_width);
  const std::size_t width = model_->problem().outputs;
  for (std::size_t first = 0; first < rows.rows; first += MemberBatch::kRowsMax) {
    batch_.reset(rows.slice(first, std::min(MemberBatch::kRowsMax, rows.rows - first)));
    if (model_->terms_.size() == 1 && model_->terms_.front().member->predict_top_class(
                                          batch_, classes + first, probabilities + first)) {
      continue;
    }
    std::vector<double> means(batch_.rows().rows * width);
    average_members(means.data());
    for (std::size_t row = 0; row < batch_.rows().rows; ++row) {
      const double* const mean = &means[row * width];
      const double* const top = std::max_element(mean, mean + width);
      classes[first + row] = static_cast<std::uint16_t>(top - mean);
      probabilities[first + row] = static_cast<float>(*top);
    }
  }
}

void Predictor::predict_outputs(const RowsView& rows, double* outputs) {
  GRADMILL_CHECK(rows.features == model_->problem().row_width);
  for (std::size_t first = 0; first < rows.rows; first += MemberBatch::kRowsMax) {
    batch_.reset(rows.slice(first, std::min(MemberBatch::kRowsMax, rows.rows - first)));
    average_members(outputs + first * model_->problem().outputs);
  }
}

void Predictor::average_members(double* means) {
  const std::size_t width = model_->problem().outputs;
  const std::size_t size = batch_.rows().rows * width;
  member_outputs_.resize(size);
  std::fill_n(means, size, 0.0);
  for (const PreparedModel::Term& term : model_->terms_) {
    term.member->predict(batch_, member_outputs_.data());
    for (std::size_t n = 0; n < size; ++n) {
      means[n] += member_outputs_[n] / term.divisor;
    }
  }
  for (double* row = means; row < means + size; row += width) {
    if (!std::all_of(row, row + width, [](double mean) { return std::isfinite(mean); })) {
      std::fill_n(row, width, std::numeric_limits<double>::quiet_NaN());
    } else if (model_->problem().is_multi_label) {
      // Rounding must not push a probability above 1.
      std::transform(row, row + width, row, [](double mean) { return std::min(mean, 1.0); });
    }
  }
}

}  // namespace gradmill::ml
