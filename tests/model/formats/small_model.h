// Small models for the serialisation tests.
#pragma once

#include <cstring>

#include "ml/parameter_bytes.h"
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

/// Returns a regression on rows (x, id) with two members, weighted 3 to 1:
/// min(100, 10 exp(relu(x + id / 4))), and max(7, 10 + 2 (x + the sum of the id's statistics)).
/// The ids are 1 and 2, and the statistics are (2 id + 1, 2 id + 2).
inline ModelFile mixed_model() {
  const auto layout = [](ml::InputEncoding encoding) {
    return ml::InputLayout{.fields = {{.encoding = ml::InputEncoding::kDense},
                                      {.encoding = encoding, .vocabulary = 2}},
                           .statistics = 2};
  };
  ModelFile model;
  model.members = 2;
  model.specs = {{{{1, 1, 1}}, layout(ml::InputEncoding::kEmbedding), {ml::Link::kLog, 0, 100}, 3},
                 {{{3, 1}}, layout(ml::InputEncoding::kStatistics), {.lowest = 7}, 1}};
  model.topology = model.specs.front().topology;
  model.standardization = {{0, 0, 10}, {1, 1, 2}};
  model.metadata = {
      {"activation", "relu"}, {"objective", "squared-error"}, {"format", "gradmill 5"}};
  model.parameters = ml::bytes_from<float>(std::vector<float>{1, 0, 1, 0, 0.25F, 0.5F}) +
                     ml::bytes_from<float>(std::vector<float>{1, 1, 1, 0, 1, 2, 3, 4, 5, 6});
  return model;
}

}  // namespace gradmill::formats
