#include "ml/network/array_source.h"

#include <algorithm>
#include <cstring>
#include <limits>

namespace gradmill::ml {
namespace {

template <class T>
T& panel_element(const UnitPanels<T>& matrix, std::size_t row, std::size_t unit) {
  return matrix.at[unit / kPanelUnits<T> * matrix.panel + row * matrix.row + unit % kPanelUnits<T>];
}

template <class T>
T clipped_probability(T probability) {
  constexpr T kEpsilon = std::numeric_limits<T>::epsilon();
  return std::clamp(probability, kEpsilon, 1 - kEpsilon);
}

template <class T>
void gather_dense(const FeatureMatrix<T>& matrix,
                  std::span<const std::uint32_t> rows,
                  UnitPanels<T> to) {
  const std::size_t columns = matrix.columns;
  const std::size_t whole = columns / kLanes<T> * kLanes<T>;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const T* const from = matrix.values.data() + rows[k] * columns;
    for (std::size_t unit = 0; unit < whole; unit += kLanes<T>) {
      std::memcpy(&panel_element(to, k, unit), from + unit, kLaneBytes);
    }
    if (whole < columns) {
      std::copy(from + whole, from + columns, &panel_element(to, k, whole));
    }
  }
}

template <class T>
void gather_sparse(const FeatureMatrix<T>& matrix,
                   std::span<const std::uint32_t> rows,
                   UnitPanels<T> to) {
  for (std::size_t unit = 0; unit < matrix.columns; unit += kPanelUnits<T>) {
    std::fill_n(&panel_element(to, 0, unit), rows.size() * to.row, T(0));
  }
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const auto end = static_cast<std::size_t>(matrix.row_starts[rows[k] + 1]);
    for (auto n = static_cast<std::size_t>(matrix.row_starts[rows[k]]); n < end; ++n) {
      panel_element(to, k, static_cast<std::size_t>(matrix.column_indices[n])) += matrix.values[n];
    }
  }
}

}  // namespace

template <class T>
ArraySource<T>::ArraySource(const NetworkSpec& spec, const NetworkData<T>& data)
    : data_(data),
      activation_(spec.output),
      outputs_(spec.units.back()),
      scratch_(kLanes<T> * rounded_up(outputs_, kLanes<T>)) {}

template <class T>
void ArraySource<T>::gather(std::span<const std::uint32_t> rows, const UnitPanels<T>& features) {
  if (data_.features.row_starts.empty()) {
    gather_dense(data_.features, rows, features);
  } else {
    gather_sparse(data_.features, rows, features);
  }
}

template <class T>
void ArraySource<T>::activate(const UnitPanels<T>& logits, std::size_t rows) {
  const auto apply = [&](OutputFunction function) {
    table_.activate_outputs(function, logits, scratch_.data(), outputs_, rows);
  };
  switch (activation_) {
    case OutputActivation::kIdentity:
      return;
    case OutputActivation::kExp:
      return apply(OutputFunction::kExp);
    case OutputActivation::kLogistic:
      return apply(OutputFunction::kSigmoid);
    case OutputActivation::kSoftmax:
      return apply(OutputFunction::kSoftmax);
  }
}

// Each activation is the inverse of its loss's canonical link, so the negative gradient is always
// weight * (target - prediction).
template <class T>
double ArraySource<T>::loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& logits) {
  activate(logits, rows.size());
  return activation_ == OutputActivation::kSoftmax ? label_loss(rows, logits)
                                                   : target_loss(rows, logits);
}

template <class T>
double ArraySource<T>::label_loss(std::span<const std::uint32_t> rows,
                                  const UnitPanels<T>& outputs) {
  reserve_log_terms(rows.size());
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const T weight = sample_weight(data_, rows[k]);
    T& of_label = panel_element(outputs, k, static_cast<std::size_t>(data_.labels[rows[k]]));
    const T probability = of_label;
    log_factors_.data()[k] = -weight;
    log_values_.data()[k] = clipped_probability(probability);
    for (std::size_t unit = 0; unit < outputs_; unit += kLanes<T>) {
      T* const vector = &panel_element(outputs, k, unit);
      for (std::size_t lane = 0; lane < kLanes<T>; ++lane) {
        vector[lane] *= -weight;
      }
    }
    of_label = weight * (1 - probability);
  }
  return sum_log_terms(rows.size());
}

template <class T>
double ArraySource<T>::target_loss(std::span<const std::uint32_t> rows,
                                   const UnitPanels<T>& outputs) {
  reserve_log_terms(rows.size() * outputs_);
  std::size_t terms = 0;
  const auto add_log_term = [&](T factor, T value) {
    log_factors_.data()[terms] = factor;
    log_values_.data()[terms++] = value;
  };
  double sum = 0;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const T weight = sample_weight(data_, rows[k]);
    for (std::size_t unit = 0; unit < outputs_; ++unit) {
      T& output = panel_element(outputs, k, unit);
      const T target = data_.targets[rows[k] * outputs_ + unit];
      const T delta = weight * (target - output);
      if (activation_ == OutputActivation::kLogistic) {
        add_log_term(-weight, clipped_probability(target * output + (1 - target) * (1 - output)));
      } else if (activation_ == OutputActivation::kExp) {
        using Limits = std::numeric_limits<T>;
        add_log_term(weight * target, std::clamp(target / output, Limits::min(), Limits::max()));
        sum -= static_cast<double>(delta);
      } else {
        sum += static_cast<double>(delta) * static_cast<double>(target - output) / 2;
      }
      output = delta;
    }
  }
  return sum + sum_log_terms(terms);
}

template <class T>
void ArraySource<T>::reserve_log_terms(std::size_t count) {
  if (log_values_.size() < count) {
    log_factors_ = AlignedArray<T>(rounded_up(count, kLanes<T>));
    log_values_ = AlignedArray<T>(log_factors_.size());
  }
}

template <class T>
double ArraySource<T>::sum_log_terms(std::size_t count) {
  const std::size_t padded = rounded_up(count, kLanes<T>);
  std::fill_n(log_values_.data() + count, padded - count, T(1));  // log(1) adds nothing.
  return static_cast<double>(
      table_.weighted_log_sum(log_factors_.data(), log_values_.data(), padded));
}

template <class T>
void ArraySource<T>::write_outputs(const UnitPanels<T>& logits, std::size_t rows, T* outputs) {
  activate(logits, rows);
  for (std::size_t unit = 0; unit < outputs_; unit += kPanelUnits<T>) {
    const std::size_t count = std::min(kPanelUnits<T>, outputs_ - unit);
    for (std::size_t row = 0; row < rows; ++row) {
      std::copy_n(&panel_element(logits, row, unit), count, outputs + row * outputs_ + unit);
    }
  }
}

template <class T>
double ArraySource<T>::total_weight(std::span<const std::uint32_t> rows) const {
  if (data_.weights.empty()) {
    return static_cast<double>(rows.size());
  }
  double sum = 0;
  for (const std::uint32_t row : rows) {
    sum += static_cast<double>(data_.weights[row]);
  }
  return sum;
}

template class ArraySource<float>;
template class ArraySource<double>;

}  // namespace gradmill::ml
