#include "model/evaluation/difficulty.h"

#include <algorithm>
#include <cmath>

#include <openssl/evp.h>

#include "base/formats/strict_json.h"
#include "base/json_codec.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::evaluation {
namespace {

constexpr const char* kMalformedDifficulty =
    "the model file's difficulty is malformed; train the model again";

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

std::string from_base64(const std::string& text) {
  std::string bytes(text.size(), '\0');
  const int padding = (text.ends_with("=") ? 1 : 0) + (text.ends_with("==") ? 1 : 0);
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  require_input(size >= padding, kMalformedDifficulty);
  bytes.resize(static_cast<std::size_t>(size - padding));
  return bytes;
}

bool suits_problem(const Difficulty& difficulty, const ml::Problem& problem) {
  const auto& [columns, standardization, network, powers] = difficulty;
  const auto is_column = [&](std::uint32_t n) { return n < problem.row_width + problem.outputs; };
  return !powers.empty() && powers.size() == problem.target_count() &&
         powers.size() == network.problem.target_count() && !network.members.empty() &&
         columns.size() == network.problem.row_width &&
         columns.size() == standardization.mean.size() &&
         columns.size() == standardization.deviation.size() &&
         std::ranges::all_of(columns, is_column) &&
         std::ranges::all_of(powers, [](double power) { return power >= 0 && power <= 4; });
}

}  // namespace

std::optional<Difficulty> Difficulty::of(const formats::ModelFile& model) try {
  if (!model.metadata.contains(kDifficultyKey)) {
    return std::nullopt;
  }
  const std::string name = "the model file's difficulty";
  const nlohmann::json stored = formats::parse_strict_json(model.metadata.at(kDifficultyKey), name);
  Difficulty difficulty;
  JsonMapping::read(stored.at("columns"), difficulty.columns);
  stored.at("mean").get_to(difficulty.standardization.mean);
  stored.at("std").get_to(difficulty.standardization.deviation);
  stored.at("powers").get_to(difficulty.powers);
  difficulty.network = formats::decode_model(from_base64(stored.at("network")), name);
  require_input(suits_problem(difficulty, model.problem), kMalformedDifficulty);
  return difficulty;
} catch (const nlohmann::json::exception&) {
  throw invalid_input(kMalformedDifficulty);
}

std::string Difficulty::text() const {
  const nlohmann::json stored = {{"columns", columns},
                                 {"mean", standardization.mean},
                                 {"std", standardization.deviation},
                                 {"powers", powers},
                                 {"network", to_base64(*formats::encode_model_file(network))}};
  return stored.dump();
}

std::vector<float> Difficulty::inputs(const ml::RowsView& rows,
                                      std::span<const double> predicted) const {
  constexpr double kInputMax = 1e6;
  std::vector<float> all(rows.rows * columns.size());
  const auto gather = [&](const auto* features) {
    for (std::size_t row = 0; row < rows.rows; ++row) {
      for (std::size_t n = 0; n < columns.size(); ++n) {
        const double value = columns[n] < rows.features
                                 ? static_cast<double>(features[row * rows.features + columns[n]])
                                 : predicted[row * powers.size() + columns[n] - rows.features];
        const auto input = ml::standardized<double>(value, standardization, n);
        all[row * columns.size() + n] =
            std::isnan(input) ? 0 : static_cast<float>(std::clamp(input, -kInputMax, kInputMax));
      }
    }
  };
  std::visit(gather, rows.values);
  return all;
}

std::vector<float> Difficulty::scales(ml::Predictor& predictor,
                                      const ml::RowsView& rows,
                                      std::span<const double> predicted) const {
  const std::vector<float> values = inputs(rows, predicted);
  std::vector<double> outputs(predicted.size());
  predictor.predict_outputs({rows.rows, columns.size(), values.data()}, outputs.data());
  std::vector<float> all(outputs.size());
  for (std::size_t n = 0; n < all.size(); ++n) {
    all[n] = difficulty_scale(outputs[n], powers[n % powers.size()]);
  }
  return all;
}

float difficulty_scale(double output, double power) {
  const double bounded = std::isnan(output) ? 1 : std::clamp(output, 1e-3, 1e3);
  return static_cast<float>(ml::exact_exp(power * ml::exact_log(bounded)));
}

}  // namespace gradmill::evaluation
