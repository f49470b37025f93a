// Validates the arguments of a network. Every function throws Error(kInvalidInput).
#pragma once

#include <string_view>

#include "ml/network/fit.h"

namespace gradmill::ml {

/// Checks the number of elements of the array called `name`.
void check_array_size(std::string_view name, std::size_t size, std::size_t expected);

void check_network_spec(const NetworkSpec& spec);

/// Checks shapes and indices against a valid `spec`, but does not read the feature values.
template <class T>
void check_network_features(const NetworkSpec& spec, const FeatureMatrix<T>& features);

/// Checks the features, targets and sample weights against a valid `spec`.
template <class T>
void check_network_data(const NetworkSpec& spec, const NetworkData<T>& data);

/// Checks everything that does not depend on the data.
template <class T>
void check_network_fit(const NetworkFit<T>& fit);

/// Performs all checks.
template <class T>
void check_network_fit(const NetworkFit<T>& fit, const NetworkData<T>& data);

}  // namespace gradmill::ml
