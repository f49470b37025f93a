// Small models for the serialisation tests.
#pragma once

#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "model/formats/model_file.h"
#include "model/formats/stored_model.h"

namespace gradmill::formats {

inline ModelFile mlp_model(const ml::TrainingConfig& config, std::string_view parameters) {
  return {ml::problem_of(config), {{ml::make_mlp_member(config, std::string(parameters))}}};
}

inline ModelFile zero_model(const std::vector<std::uint32_t>& units) {
  const ml::TrainingConfig config = {.topology = {units}};
  return mlp_model(config, std::string(ml::network_bytes(config), '\0'));
}

inline std::string file_bytes(const ModelFile& model) {
  return std::string(*encode_model_file(model));
}

/// Returns a file of the last format without a checksum, so that edits reach the parser.
inline std::string unchecked_file_bytes(const ModelFile& model) {
  std::string bytes = file_bytes(model);
  const std::string_view checksum = R"("checksum":"01234567",)";
  bytes.replace(bytes.find(R"("checksum")"), checksum.size(), checksum.size(), ' ');
  bytes.replace(bytes.find(kModelFormat), kModelFormat.size(), kFormatWithoutChecksum);
  return bytes;
}

/// Concatenates the members' tensors.
inline std::string parameters_of(const ModelFile& model) {
  std::string bytes;
  for (const std::string_view part : data_section({.members = model.members})) {
    bytes += part;
  }
  return bytes;
}

inline ml::MlpMember first_network(const ModelFile& model) {
  return dynamic_cast<const ml::MlpMember&>(*model.members.at(0).member);
}

/// Returns a model with topology {3, 2, 4}, whose 20 parameters are 1/7, 2/7, ..., 19/7 and `last`.
template <typename T>
ModelFile small_model(T last = T{20} / 7, ml::Activation activation = ml::Activation::kRelu) {
  std::vector<T> values(20, last);
  for (std::size_t n = 0; n < 19; ++n) {
    values[n] = static_cast<T>(n + 1) / 7;
  }
  ModelFile model =
      mlp_model({.topology = {{3, 2, 4}},
                 .activation = activation,
                 .precision = sizeof(T) == 4 ? ml::Precision::kFloat : ml::Precision::kDouble},
                ml::bytes_from<T>(values));
  model.metadata = {{"classes", "a \"b\" \xC3\xA4"}};
  return model;
}

inline ModelFile float_model() { return small_model<float>(); }
/// Returns a float model whose standardization values require double precision.
inline ModelFile standardized_model() {
  ModelFile model = float_model();
  model.problem.standardization = {{0.1, -1e300, 0}, {5e-324, 1.0 / 3, 1}};
  return model;
}
inline ModelFile double_model() { return small_model<double>(); }

/// Returns a regression on rows (x, id) with two members, weighted 3 to 1:
/// min(100, 10 exp(relu(x + id / 4))), and max(7, 10 + 2 (x + the sum of the id's statistics)).
/// The ids are 1 and 2, and the statistics are (2 id + 1, 2 id + 2).
inline ModelFile mixed_model() {
  const auto layout = [](ml::InputEncoding encoding) {
    return ml::InputLayout{.fields = {{.encoding = ml::InputEncoding::kDense},
                                      {.encoding = encoding, .vocabulary = 2}},
                           .statistics = 2};
  };
  const ml::TrainingConfig first = {.topology = {{1, 1, 1}},
                                    .objective = ml::Objective::kSquaredError,
                                    .standardization = {{0, 0, 10}, {1, 1, 2}},
                                    .inputs = layout(ml::InputEncoding::kEmbedding),
                                    .output = {ml::Link::kLog, 0, 100}};
  const ml::TrainingConfig second = {.topology = {{3, 1}},
                                     .inputs = layout(ml::InputEncoding::kStatistics),
                                     .output = {.lowest = 7}};
  const auto member = [](const ml::TrainingConfig& config, const std::vector<float>& values) {
    return ml::make_mlp_member(config, ml::bytes_from<float>(values));
  };
  return {ml::problem_of(first),
          {{member(first, {1, 0, 1, 0, 0.25F, 0.5F}), 3},
           {member(second, {1, 1, 1, 0, 1, 2, 3, 4, 5, 6}), 1}}};
}

}  // namespace gradmill::formats
