#include "client/report/model_tables.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <ostream>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "client/report/candidate_table.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/table.h"
#include "protocol/file_name.h"
#include "protocol/model_name.h"
#include "wire/diagnostic_convert.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

constexpr std::size_t kErrorsShown = 10;
constexpr std::size_t kConfusionsShown = 10;

/// Converts a confusion matrix to JSON: dense [actual, predicted], or sparse for many classes.
ordered_json as_json(const wire::Confusion& confusion) {
  constexpr std::int32_t kDenseMax = 1024;
  ordered_json json = {{"classes", confusion.classes}};
  if (confusion.classes > kDenseMax) {
    for (const wire::ConfusionCount& count : confusion.counts) {
      json["counts"].push_back({count.label, count.predicted, count.rows});
    }
    return json;
  }
  const auto classes = static_cast<std::size_t>(confusion.classes);
  std::vector<std::vector<std::int64_t>> matrix(classes, std::vector<std::int64_t>(classes));
  for (const wire::ConfusionCount& count : confusion.counts) {
    matrix.at(static_cast<std::size_t>(count.label)).at(static_cast<std::size_t>(count.predicted)) =
        count.rows;
  }
  json["matrix"] = matrix;
  return json;
}

ordered_json as_json(const wire::ModelDetails& model) {
  ordered_json json = wire::to_json(model);
  json["seed"] = static_cast<std::uint64_t>(model.seed);
  json["metrics"] = metrics_to_json(model.metrics);
  json["hyperparameters"] = ordered_json::object();
  for (const wire::NamedValue& setting : model.hyperparameters) {
    json["hyperparameters"][setting.name] = setting.value;
  }
  if (model.__isset.confusion) {
    json["confusion"] = as_json(model.confusion);
  }
  return json;
}

std::string joined(const std::vector<std::string>& texts) {
  std::string all;
  for (const std::string& text : texts) {
    all += (all.empty() ? "" : ", ") + text;
  }
  return all;
}

std::string known_error(bool is_known, double error) { return is_known ? error_text(error) : ""; }

std::string hex(const std::string& digest) {
  return wire::digest_from(digest, "a digest of the model").hex();
}

Properties backbone_properties(const wire::ModelDetails& model) {
  const wire::BackboneInfo& backbone = model.backbone;
  return {{"backbone", backbone.source},
          {"revision", backbone.revision},
          {"input type", wire::enum_name(backbone.input)},
          {"embedding size", backbone.embedding > 0 ? std::to_string(backbone.embedding) : ""},
          {"classes", model.labels.empty() ? "" : std::to_string(model.labels.size())}};
}

std::string member_group_text(const wire::MemberGroup& group) {
  std::string text = fmt::format(
      "{} x {} ({}), weight {:.3g}", group.count, group.learner, group.topology, group.weight);
  for (const auto& [name, value] : group.properties) {
    text += fmt::format(", {} {}", name, value);
  }
  return text;
}

/// Lists the score, and then all metrics on as many lines as they need.
Properties metric_properties(const wire::ModelDetails& model) {
  constexpr std::size_t kWidth = 75;
  Properties all;
  if (model.leaderboard.__isset.score) {
    all.emplace_back("score", verdict_text(model.leaderboard));
  }
  if (model.leaderboard.__isset.latency) {
    all.emplace_back("latency", latency_text(model.leaderboard));
  }
  all.emplace_back("metrics", metrics_text(model.metrics));
  while (all.back().second.size() > kWidth) {
    const std::string text = all.back().second;
    const std::size_t comma = text.rfind(", ", kWidth);
    all.back().second.resize(comma + 1);
    all.emplace_back("", text.substr(comma + 2));
  }
  return all;
}

std::string rounded_setting(const std::string& value) {
  const std::optional<double> number = parse_real<double>(value);
  return number && value.contains('.') ? fmt::format("{:.4g}", *number) : value;
}

/// Describes the trained members, which a pretrained model without a head lacks.
Properties training_properties(const wire::ModelDetails& model) {
  Properties all = {
      {"validation error", known_error(model.__isset.validation_error, model.validation_error)},
      {"objective", model.objective},
      {"standardized", model.standardized ? "yes" : "no"},
      {"job", model.job_id.empty() ? "imported" : model.job_id},
      {"round", std::to_string(model.round)},
      {"seed", std::to_string(static_cast<std::uint64_t>(model.seed))}};
  if (const std::string scores = fine_tuning_text(model.metrics); !scores.empty()) {
    all.emplace(all.begin() + 1, "fine-tuning", scores);
  }
  if (model.leaderboard.__isset.score) {
    all.erase(all.begin());  // The metrics include the validation error.
  }
  const Properties metrics = metric_properties(model);
  all.insert(all.begin(), metrics.begin(), metrics.end());
  if (model.__isset.positive_class) {
    all.emplace_back("positive class", model.positive_class);
  }
  for (const wire::MemberGroup& group : model.member_groups) {
    all.emplace_back("members", member_group_text(group));
  }
  for (const std::string& cross : model.crosses) {
    all.emplace_back("cross", cross);
  }
  for (const std::string& column : model.derived_columns) {
    all.emplace_back("derived column", column);
  }
  if (!model.split.empty()) {
    all.emplace_back("validation split", model.split);
  }
  for (const wire::NamedValue& setting : model.hyperparameters) {
    if (setting.name == "members") {
      continue;  // The member groups have their numbers.
    }
    std::ranges::replace(
        all.emplace_back(setting.name, rounded_setting(setting.value)).first, '_', '-');
  }
  for (const wire::FileRef& input : model.inputs) {
    all.emplace_back("input",
                     std::string(kStoreScheme) + FileRef{input.name, input.version}.text());
  }
  all.emplace_back("data sha256", model.__isset.data_sha256 ? hex(model.data_sha256) : "unknown");
  all.emplace_back("parameters sha256", hex(model.parameters_sha256));
  return all;
}

Properties properties_of(const wire::ModelDetails& model) {
  Properties all = {
      {"model", model.version == 0 ? model.model : version_reference(model.model, model.version)},
      {"aliases", joined(model.aliases)},
      {"created", local_time_text(model.created)}};
  if (!model.created_by.empty()) {
    all.emplace_back("created by", model.created_by);
  }
  if (!model.data.empty()) {
    all.emplace_back("trained on", model.data);
  }
  if (model.training_rows > 0) {
    all.emplace_back("training rows", std::to_string(model.training_rows));
  }
  std::vector<std::string> options;
  options.reserve(model.options.size());
  for (const auto& [name, value] : model.options) {
    options.push_back(fmt::format("{} {}", name, value));
  }
  if (!options.empty()) {
    all.emplace_back("options", joined(options));
  }
  if (model.__isset.backbone) {
    std::ranges::move(backbone_properties(model), std::back_inserter(all));
  }
  if (!model.__isset.backbone || model.members > 0) {
    std::ranges::move(training_properties(model), std::back_inserter(all));
  }
  all.emplace_back(
      "file",
      hex(model.file_sha256) + ", " + bytes_text(static_cast<std::uint64_t>(model.file_bytes)));
  if (model.__isset.quality_warning) {
    all.emplace_back("warning", wire::from_wire(model.quality_warning).text());
  }
  for (const wire::Diagnostic& warning : model.warnings) {
    all.emplace_back("warning", wire::from_wire(warning).text());
  }
  if (model.version == 0) {
    std::erase_if(all, [](const auto& entry) {
      return entry.first == "aliases" || entry.first == "created" || entry.first == "job" ||
             entry.first == "data sha256";
    });
  }
  return all;
}

/// Joins the first few values and appends the number omitted.
std::string truncated_list(std::vector<std::string> values) {
  constexpr std::size_t kShown = 8;
  const std::size_t all = values.size();
  values.resize(std::min(all, kShown));
  return joined(values) + (all > kShown ? ", and " + std::to_string(all - kShown) + " more" : "");
}

std::string input_text(const table::NumericInput& input) {
  std::string text = !input.date_format.empty() ? "format " + input.date_format
                     : input.is_clipped
                         ? fmt::format("mean {:.6g}, std {:.6g}", input.mean, input.deviation)
                     : input.mean != 0 ? fmt::format("minus {:.15g}", input.mean)
                                       : "unscaled";
  text += input.edges.empty() ? "" : fmt::format(", {} bins", input.edges.size() - 1);
  text += input.codes.empty() ? "" : fmt::format(", {} exact values", input.codes.size());
  text += input.periods.empty() ? "" : fmt::format(", {} cycles", input.periods.size());
  return text + (input.has_missing_indicator
                     ? fmt::format("; missing values: imputed with {:.6g}, plus an indicator",
                                   input.median.value_or(0))
                     : "");
}

/// Counts the distinct inputs that a column offers: numbers, bins, categories or n-grams.
std::size_t input_count(const table::EncodedColumn& column) {
  const auto* const text = std::get_if<table::NgramInput>(&column.input);
  return text == nullptr ? column.features() : text->terms.size();
}

void write_encoder(std::ostream& to,
                   const table::Encoder& encoder,
                   const std::vector<std::string>& text_columns,
                   const wire::ModelDetails& model) {
  Table table = {{"COLUMN"}, {"TYPE"}, {"FEATURES", Table::Align::kRight}, {"ENCODER"}};
  for (table::EncodedColumn column : encoder.columns()) {
    if (auto* const number = std::get_if<table::NumericInput>(&column.input);
        number != nullptr && encoder.is_compact()) {
      number->edges.clear();  // Each member decides whether it uses the bins.
    }
    const std::string features = std::to_string(input_count(column));
    if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
      table.add({column.name,
                 number->date_format.empty() ? "number" : "date",
                 features,
                 input_text(*number)});
    } else if (std::holds_alternative<table::NgramInput>(column.input)) {
      table.add({column.name, "text", features, "TF-IDF of word and character n-grams"});
    } else {
      const auto& categories = std::get<table::CategoricalInput>(column.input);
      table.add({column.name,
                 "category",
                 features,
                 truncated_list(categories.values) +
                     (categories.has_others ? "; other categories grouped" : "")});
    }
  }
  for (const std::string& name : text_columns) {
    table.add({name, "text", std::to_string(model.backbone.embedding), model.backbone.source});
  }
  const table::Header& header = encoder.header();
  for (std::size_t k = 0; k < header.targets.size(); ++k) {
    std::vector<std::string> labels = model.labels;
    if (k < header.target_classes.size()) {
      labels.assign(header.target_classes[k].begin(), header.target_classes[k].end());
    }
    table.add({header.targets[k], labels.empty() ? "target" : "label", "", truncated_list(labels)});
  }
  to << '\n';
  table.write(to);
}

void write_errors(std::ostream& to, const std::vector<wire::RoundError>& errors) {
  if (errors.empty()) {
    return;
  }
  const std::size_t count = std::min(errors.size(), kErrorsShown);
  to << "\nThe last " << count << " of " << errors.size() << " validation errors:\n";
  Table table = {{"ROUND", Table::Align::kRight}, {"ERROR", Table::Align::kRight}};
  for (std::size_t n = errors.size() - count; n < errors.size(); ++n) {
    table.add({std::to_string(errors[n].round), error_text(errors[n].validation_error)});
  }
  table.write(to);
}

void write_confusion(std::ostream& to, const wire::ModelDetails& model) {
  if (!model.__isset.confusion) {
    return;
  }
  std::map<std::int32_t, std::int64_t> rows;
  std::vector<wire::ConfusionCount> wrong;
  std::int64_t all = 0;
  std::int64_t wrong_rows = 0;
  for (const wire::ConfusionCount& count : model.confusion.counts) {
    rows[count.label] += count.rows;
    all += count.rows;
    if (count.label != count.predicted) {
      wrong.push_back(count);
      wrong_rows += count.rows;
    }
  }
  std::stable_sort(
      wrong.begin(), wrong.end(), [](const auto& a, const auto& b) { return a.rows > b.rows; });
  const bool is_weighted =
      std::ranges::contains(model.hyperparameters, "weighted", &wire::NamedValue::name);
  to << "\nMisclassified: " << wrong_rows << " of " << all << " validation rows"
     << (is_weighted ? ", ignoring sample weights" : "")
     << (wrong.size() > kConfusionsShown ? "; most frequent errors:\n" : "\n");
  if (wrong.empty()) {
    return;
  }
  Table table = {{"ACTUAL"},
                 {"PREDICTED"},
                 {"ROWS", Table::Align::kRight},
                 {"OF CLASS", Table::Align::kRight}};
  for (std::size_t n = 0; n < std::min(wrong.size(), kConfusionsShown); ++n) {
    const wire::ConfusionCount& count = wrong[n];
    const double share = static_cast<double>(count.rows) / static_cast<double>(rows[count.label]);
    table.add({plain_value(model.labels.at(static_cast<std::size_t>(count.label))),
               plain_value(model.labels.at(static_cast<std::size_t>(count.predicted))),
               std::to_string(count.rows),
               fmt::format("{:.1f} %", 100 * share)});
  }
  table.write(to);
}

}  // namespace

void write_models(std::ostream& to, const std::vector<wire::ModelSummary>& models, Format format) {
  if (format == Format::kJson) {
    auto list = ordered_json::array();
    for (const wire::ModelSummary& model : models) {
      list.push_back(wire::to_json(model));
    }
    write_json(to, list);
    return;
  }
  Table table = {{"MODEL"},
                 {"VERSION", Table::Align::kRight},
                 {"ALIASES"},
                 {"VERSIONS", Table::Align::kRight},
                 {"SCORE"},
                 {"TOPOLOGY"},
                 {"OPTIMIZER"},
                 {"JOB"},
                 {"CREATED"},
                 {"USER"}};
  table.omit_if_too_wide({"OPTIMIZER", "TOPOLOGY", "JOB", "CREATED", "USER"});
  for (const wire::ModelSummary& model : models) {
    table.add({model.model,
               std::to_string(model.version),
               joined(model.aliases),
               std::to_string(model.versions),
               named_score_text(model.metric),
               model.backbone.source +
                   (model.__isset.backbone && !model.topology.empty() ? " + " : "") +
                   model.topology,
               model.optimizer,
               model.job_id,
               local_time_text(model.created),
               model.created_by});
  }
  table.write(to);
}

void write_model_details(std::ostream& to,
                         const wire::ModelDetails& model,
                         Format format,
                         const table::Encoder& encoder,
                         const std::vector<std::string>& text_columns) {
  if (format == Format::kJson) {
    ordered_json json = as_json(model);
    json["encoder"] = model.has_encoder ? parse_ordered_json(encoder.text()) : ordered_json();
    if (!text_columns.empty()) {
      json["text_columns"] = text_columns;
    }
    write_json(to, json);
    return;
  }
  write_properties(to, properties_of(model));
  if (model.__isset.leaderboard) {
    write_leaderboard(to << '\n', model.leaderboard);
  }
  if (model.has_encoder) {
    write_encoder(to, encoder, text_columns, model);
  }
  if (model.members <= 1) {  // An ensemble's errors only trace the order of its fits.
    write_errors(to, model.errors);
  }
  write_confusion(to, model);
  to << std::flush;
}

void write_alias_move(std::ostream& to,
                      const std::string& model,
                      const wire::AliasMove& move,
                      Format format) {
  const bool is_changed = move.from_version != move.to;
  if (format == Format::kJson) {
    const ordered_json json = wire::to_json(move);
    write_json(to,
               {{"model", model},
                {"alias", json.at("alias")},
                {"from", json.at("from")},
                {"to", json.at("to")},
                {"changed", is_changed}});
    return;
  }
  to << plain_line(model + '@' + move.alias_name) << ": version " << move.to;
  if (!is_changed) {
    to << " (unchanged)";
  } else if (move.__isset.from_version) {
    to << " (was " << move.from_version << ')';
  }
  to << '\n' << std::flush;
}

}  // namespace gradmill::client
