#include "model/evaluation/training_summary.h"

#include <cmath>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/number.h"
#include "base/number_text.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::evaluation {
namespace {

nlohmann::json importance_json(const formats::ModelFile& model) try {
  const nlohmann::json stored = parse_json(model.metadata_value(kImportanceKey));
  nlohmann::json checked = {{"metric", stored.at("metric").get<std::string>()},
                            {"rows", stored.at("rows").get<std::int32_t>()},
                            {"held_out", stored.at("held_out").get<bool>()},
                            {"columns", nlohmann::json::array()}};
  for (const nlohmann::json& column : stored.at("columns")) {
    checked["columns"].push_back({{"name", column.at("name").get<std::string>()},
                                  {"mean", column.at("mean").get<double>()},
                                  {"sd", column.at("sd").get<double>()}});
  }
  return checked;
} catch (const std::exception&) {
  return nullptr;
}

}  // namespace

std::uint64_t stored_training_rows(const formats::ModelFile& model) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(
      0, parse_integer<std::int64_t>(model.metadata_value(kTrainingRowsKey)).value_or(0)));
}

RunOptionValues stored_options(const formats::ModelFile& model) try {
  return shortened_options(
      parse_json(model.metadata_value("recipe")).at("options").get<RunOptionValues>());
} catch (const std::exception&) {
  return {};
}

std::string training_summary(const formats::ModelFile& model,
                             const std::vector<std::string>& targets) {
  Metrics metrics = stored_metrics(model);
  std::erase_if(metrics, [](const auto& metric) { return !std::isfinite(metric.second); });
  const std::string board = encode_leaderboard(stored_leaderboard(model));
  nlohmann::json summary = {{"targets", targets},
                            {"rows", stored_training_rows(model)},
                            {"metrics", metrics},
                            {"leaderboard", board.empty() ? nlohmann::json() : parse_json(board)},
                            {"importance", importance_json(model)},
                            {"warnings", nlohmann::json::array()}};
  for (const std::string& text : stored_warnings(model)) {
    const Diagnostic warning = decode_diagnostic(text);
    // A remedy names an option, which the reader of a report cannot set.
    summary["warnings"].push_back({{"code", warning.code},
                                   {"option", ""},
                                   {"column", warning.column},
                                   {"message", warning.message},
                                   {"remedy", nullptr}});
  }
  return summary.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace gradmill::evaluation
