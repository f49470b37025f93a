// Small models for the serialisation tests.
#pragma once

#include <cstring>

#include "model/formats/model_file.h"

namespace gradmill::formats {

/// Returns a model with topology {3, 2, 4}, whose 20 parameters are 1/7, 2/7, ..., 20/7.
template <typename T>
ModelFile small_model(ml::Precision precision) {
  ModelFile model;
  model.topology.units = {3, 2, 4};
  model.precision = precision;
  model.metadata = {{"activation", "relu"}, {"classes", "a \"b\" \xC3\xA4"}};
  for (int i = 1; i <= 20; ++i) {
    const T value = static_cast<T>(i) / 7;
    model.parameters.append(sizeof value, '\0');
    std::memcpy(&model.parameters[model.parameters.size() - sizeof value], &value, sizeof value);
  }
  return model;
}

inline ModelFile float_model() { return small_model<float>(ml::Precision::kFloat); }
/// Returns a float model whose standardization values require double precision.
inline ModelFile standardized_model() {
  ModelFile model = float_model();
  model.standardization = {{0.1, -1e300, 0}, {5e-324, 1.0 / 3, 1}};
  return model;
}
inline ModelFile double_model() { return small_model<double>(ml::Precision::kDouble); }

}  // namespace gradmill::formats
