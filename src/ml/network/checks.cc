#include "ml/network/checks.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <string>

#include "base/error.h"
#include "base/number_range.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

void require_argument(bool condition, const char* message) {
  if (!condition) {
    throw invalid_input(message);
  }
}

bool are_indices_below(std::span<const std::int32_t> indices, std::size_t bound) {
  return std::ranges::all_of(indices, [bound](std::int32_t index) {
    return index >= 0 && static_cast<std::size_t>(index) < bound;
  });
}

void check_network_options(const NetworkFitOptions& options) {
  const auto check = [](const char* name, double value, const NumberRange& range) {
    if (!range.contains(value)) {
      throw invalid_input(std::string(name) + " must be " + range.description());
    }
  };
  check("learning_rate", options.learning_rate, kAboveZero);
  check("power_t", options.power_t, {});
  check("momentum", options.momentum, {.most = 1});
  check("beta1", options.beta1, kFraction);
  check("beta2", options.beta2, kFraction);
  check("epsilon", options.epsilon, kAboveZero);
  check("alpha", options.alpha, {});
  check("dropout", options.dropout, kFraction);
  check("batch_size", options.batch_size, kAboveZero);
  check("max_epochs", options.max_epochs, kAboveZero);
  check("tolerance", options.tolerance, {});
  require_argument(options.solver <= Solver::kAdam, "unknown solver");
  require_argument(options.schedule <= RateSchedule::kAdaptive, "unknown learning rate schedule");
  const std::vector<std::uint32_t>& rows = options.validation_rows;
  require_argument(std::adjacent_find(rows.begin(), rows.end(), std::greater_equal()) == rows.end(),
                   "validation_rows must be strictly ascending");
}

}  // namespace

void check_array_size(std::string_view name, std::size_t size, std::size_t expected) {
  if (size != expected) {
    throw invalid_input(std::string(name) + " must have " + std::to_string(expected) +
                        " elements, not " + std::to_string(size));
  }
}

void check_network_spec(const NetworkSpec& spec) {
  if (parameter_count({spec.units}) == 0) {
    throw invalid_input("a network must have 1 to " + std::to_string(kLayersMax) +
                        " layers, 1 to " + std::to_string(kUnitsMax) +
                        " features and units per layer, and at most " +
                        std::to_string(kParametersMax) + " parameters");
  }
  require_argument(spec.hidden <= HiddenActivation::kLogistic, "unknown hidden activation");
  require_argument(spec.output <= OutputActivation::kSoftmax, "unknown output activation");
}

template <class T>
void check_network_features(const NetworkSpec& spec, const FeatureMatrix<T>& features) {
  check_array_size("a row of features", features.columns, spec.units.front());
  require_argument(features.rows <= std::numeric_limits<std::uint32_t>::max(),
                   "the data must have fewer than 2^32 rows");
  const std::span<const std::int64_t> starts = features.row_starts;
  if (starts.empty()) {
    check_array_size(
        "the feature matrix", features.values.size(), features.rows * features.columns);
    return;
  }
  check_array_size("row_starts", starts.size(), features.rows + 1);
  check_array_size("column_indices", features.column_indices.size(), features.values.size());
  require_argument(
      starts.front() == 0 && std::ranges::is_sorted(starts) &&
          starts.back() <= std::ssize(features.values),
      "the row offsets of the sparse matrix must ascend from 0 to the number of values");
  require_argument(are_indices_below(features.column_indices, features.columns),
                   "a column index of the sparse matrix is out of range");
}

template <class T>
void check_network_data(const NetworkSpec& spec, const NetworkData<T>& data) {
  using std::ranges::all_of;
  const auto is_non_negative = [](T value) { return value >= 0 && std::isfinite(value); };
  check_network_features(spec, data.features);
  const std::size_t rows = data.features.rows;
  require_argument(rows > 0, "the data has no rows");
  if (spec.output == OutputActivation::kSoftmax) {
    check_array_size("labels", data.labels.size(), rows);
    require_argument(are_indices_below(data.labels, spec.units.back()),
                     "labels must be at least 0 and below the number of outputs");
  } else {
    check_array_size("targets", data.targets.size(), rows * spec.units.back());
  }
  if (spec.output == OutputActivation::kLogistic) {
    require_argument(all_of(data.targets, [](T value) { return value == 0 || value == 1; }),
                     "the targets of a logistic output must be 0 or 1");
  } else if (spec.output == OutputActivation::kExp) {
    require_argument(all_of(data.targets, is_non_negative),
                     "the Poisson loss needs non-negative targets");
  }
  if (!data.weights.empty()) {
    check_array_size("weights", data.weights.size(), rows);
    require_argument(all_of(data.weights, is_non_negative) && std::ranges::max(data.weights) > 0,
                     "sample weights must be finite, non-negative and not all zero");
  }
}

template <class T>
void check_network_fit(const NetworkFit<T>& fit) {
  check_network_spec(fit.spec);
  check_network_options(fit.options);
  check_array_size("parameters", fit.parameters.size(), parameter_count({fit.spec.units}));
  const NetworkFitState<T>& state = fit.state;
  for (const auto* values : {&state.solver.first, &state.solver.second, &state.best_parameters}) {
    require_argument(values->empty() || values->size() == fit.parameters.size(),
                     "the training state belongs to a network of another size");
  }
}

template <class T>
void check_network_fit(const NetworkFit<T>& fit, const NetworkData<T>& data) {
  check_network_fit(fit);
  check_network_data(fit.spec, data);
  const std::vector<std::uint32_t>& rows = fit.options.validation_rows;
  if (rows.empty()) {
    return;
  }
  require_argument(rows.back() < data.features.rows && rows.size() < data.features.rows,
                   "validation_rows must be a proper subset of the rows");
  const auto has_weight = [&](std::uint32_t row) { return data.weights[row] > 0; };
  require_argument(data.weights.empty() || std::ranges::any_of(rows, has_weight),
                   "all validation rows have a sample weight of zero; hold out more rows");
}

template void check_network_features(const NetworkSpec&, const FeatureMatrix<float>&);
template void check_network_features(const NetworkSpec&, const FeatureMatrix<double>&);
template void check_network_data(const NetworkSpec&, const NetworkData<float>&);
template void check_network_data(const NetworkSpec&, const NetworkData<double>&);
template void check_network_fit(const NetworkFit<float>&);
template void check_network_fit(const NetworkFit<double>&);
template void check_network_fit(const NetworkFit<float>&, const NetworkData<float>&);
template void check_network_fit(const NetworkFit<double>&, const NetworkData<double>&);

}  // namespace gradmill::ml
