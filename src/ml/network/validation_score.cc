#include "ml/network/validation_score.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "ml/metrics/losses.h"
#include "ml/network/array_source.h"

namespace gradmill::ml {
namespace {

/// Returns the weighted mean of value(k), where k is a position in `rows`.
template <class T, class F>
double mean_over_rows(const NetworkData<T>& data,
                      std::span<const std::uint32_t> rows,
                      const F& value) {
  WeightedMean mean;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    mean.add(static_cast<double>(value(k)), sample_weight(data, rows[k]));
  }
  return mean.value();
}

template <class T>
double mean_r_squared(const NetworkData<T>& data,
                      std::span<const std::uint32_t> rows,
                      std::span<const T> predictions) {
  const std::size_t outputs = predictions.size() / rows.size();
  const auto square = [](double value) { return value * value; };
  WeightedMean r2;
  for (std::size_t unit = 0; unit < outputs; ++unit) {
    const auto target = [&](std::size_t k) { return data.targets[rows[k] * outputs + unit]; };
    const double mean = mean_over_rows(data, rows, target);
    const double variance =
        mean_over_rows(data, rows, [&](std::size_t k) { return square(target(k) - mean); });
    const double error = mean_over_rows(data, rows, [&](std::size_t k) {
      return square(target(k) - predictions[k * outputs + unit]);
    });
    r2.add(r2_score(error, variance));
  }
  return r2.value();
}

}  // namespace

template <class T>
double network_score(OutputActivation activation,
                     const NetworkData<T>& data,
                     std::span<const std::uint32_t> rows,
                     std::span<const T> predictions) {
  if (!std::ranges::all_of(predictions, [](T value) { return std::isfinite(value); })) {
    return std::numeric_limits<double>::quiet_NaN();
  }
  if (activation == OutputActivation::kIdentity || activation == OutputActivation::kExp) {
    return mean_r_squared(data, rows, predictions);
  }
  const std::size_t outputs = predictions.size() / rows.size();
  const auto agrees = [](T probability, T target) {
    return (probability > T(0.5)) == (target > 0);
  };
  return mean_over_rows(data, rows, [&](std::size_t k) {
    const T* const row = &predictions[k * outputs];
    return activation == OutputActivation::kSoftmax
               ? most_probable_class(std::span(row, outputs)) == data.labels[rows[k]]
               : std::equal(row, row + outputs, &data.targets[rows[k] * outputs], agrees);
  });
}

template double network_score(OutputActivation,
                              const NetworkData<float>&,
                              std::span<const std::uint32_t>,
                              std::span<const float>);
template double network_score(OutputActivation,
                              const NetworkData<double>&,
                              std::span<const std::uint32_t>,
                              std::span<const double>);

}  // namespace gradmill::ml
