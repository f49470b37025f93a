#include "client/report/item_output.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <ostream>
#include <tuple>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/formats/npy_array.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "table/cell_text.h"

namespace gradmill::client {
namespace {

constexpr std::size_t kListedClassesMax = 100;

std::string item_json_string(const std::string& text) {
  return json_text(nlohmann::ordered_json(text), -1);
}

std::string item_csv_field(const std::string& text) {
  return csv_field(table::escape_for_spreadsheet(text));
}

/// Returns the predicted class, which a threshold may have chosen, and then the most probable
/// others.
std::vector<std::uint16_t> top_classes(const RowPrediction& prediction, std::size_t count) {
  std::vector<std::uint16_t> classes(prediction.probabilities.size());
  std::iota(classes.begin(), classes.end(), std::uint16_t{0});
  const auto end = classes.begin() + static_cast<std::ptrdiff_t>(std::min(count, classes.size()));
  std::ranges::partial_sort(classes, end, {}, [&](std::uint16_t index) {
    return std::tuple(index != prediction.index, -prediction.probabilities[index], index);
  });
  return {classes.begin(), end};
}

std::string joined_values(const RowPrediction& prediction,
                          const PredictionLayout& layout,
                          const char* separator) {
  std::string text;
  for (const double value : prediction.values) {
    text += text.empty() ? "" : separator;
    text += layout.embedding > 0 ? number_text(static_cast<float>(value)) : number_text(value);
  }
  return text;
}

}  // namespace

ItemFormat item_format(const std::string& path, Format format) {
  if (path == "-" || path.ends_with(".csv") || path.ends_with(".npy")) {
    return path.ends_with(".npy") ? ItemFormat::kNpy : ItemFormat::kCsv;
  }
  return format == Format::kJson ? ItemFormat::kJson : ItemFormat::kText;
}

ItemOutput::ItemOutput(std::ostream& to,
                       const ServedModel& model,
                       ItemFormat format,
                       std::size_t top,
                       std::uint64_t rows)
    : to_(to),
      model_(model),
      format_(format),
      has_top_(top > 0),
      ranks_(std::min(std::max<std::size_t>(top, 1), model.labels.size())),
      listed_classes_(model.labels.size() <= kListedClassesMax ? model.labels.size() : 0),
      values_(model.layout.target_count + model.layout.embedding),
      total_rows_(rows) {}

std::string ItemOutput::header() const {
  if (format_ == ItemFormat::kNpy) {
    return formats::npy_header("<f4", {total_rows_, values_ + model_.labels.size()});
  }
  if (format_ == ItemFormat::kJson) {
    return fmt::format("{{\n  \"model\": {},\n  \"version\": {},\n  \"predictions\": [",
                       item_json_string(model_.model),
                       model_.version);
  }
  const bool is_csv = format_ == ItemFormat::kCsv;
  std::string line = "name";
  for (std::size_t k = 1; k <= values_; ++k) {
    line += is_csv ? "," : "  ";
    line += values_ == 1 ? "value" : fmt::format("value {}", k);
  }
  if (!is_csv) {
    return line + (ranks_ > 0 ? "  label  probability\n" : "\n");
  }
  for (std::size_t k = 1; k <= ranks_; ++k) {
    line += k == 1 ? ",label,probability" : fmt::format(",label {0},probability {0}", k);
  }
  for (std::size_t k = 0; k < listed_classes_; ++k) {
    line += ',' + item_csv_field("probability of " + model_.labels[k]);
  }
  return line + ",error\n";
}

std::string ItemOutput::text_lines(const Row& row) const {
  if (row.ranking.empty()) {
    return fmt::format("{}  {}\n",
                       plain_line(row.name),
                       row.error.empty() ? joined_values(row.prediction, model_.layout, "  ")
                                         : "error: " + row.error);
  }
  std::string lines;
  for (const std::uint16_t index : row.ranking) {
    lines += fmt::format("{}  {}  {}\n",
                         plain_line(row.name),
                         plain_value(model_.labels.at(index)),
                         number_text(row.prediction.probabilities[index]));
  }
  return lines;
}

std::string ItemOutput::csv_line(const Row& row) const {
  std::string line = item_csv_field(row.name) + ',';
  if (!row.error.empty()) {
    return line + std::string(values_ + 2 * ranks_ + listed_classes_, ',') + csv_field(row.error) +
           '\n';
  }
  if (values_ > 0) {
    line += joined_values(row.prediction, model_.layout, ",") + ',';
  }
  for (const std::uint16_t index : row.ranking) {
    line += item_csv_field(model_.labels.at(index)) + ',';
    line += number_text(row.prediction.probabilities[index]) + ',';
  }
  for (std::size_t k = 0; k < listed_classes_; ++k) {
    line += number_text(row.prediction.probabilities.at(k)) + ',';
  }
  return line + '\n';
}

std::string ItemOutput::json_element(const Row& row) const {
  std::string text =
      fmt::format("{}\n    {{\"name\": {}, ", rows_ == 0 ? "" : ",", item_json_string(row.name));
  if (!row.error.empty()) {
    return text + "\"error\": " + item_json_string(row.error) + '}';
  }
  if (row.ranking.empty()) {
    const std::string values = joined_values(row.prediction, model_.layout, ", ");
    if (model_.layout.target_count == 1) {
      return text + "\"value\": " + values + '}';
    }
    return text + (model_.layout.embedding > 0 ? "\"embedding\": [" : "\"values\": [") + values +
           "]}";
  }
  std::vector<std::string> classes;
  classes.reserve(row.ranking.size());
  for (const std::uint16_t index : row.ranking) {
    classes.push_back(fmt::format(R"("class": {}, "label": {}, "probability": {})",
                                  index,
                                  item_json_string(model_.labels.at(index)),
                                  number_text(row.prediction.probabilities[index])));
  }
  text += classes.front();
  if (has_top_) {
    text += fmt::format(R"(, "top": [{{{}}}])", fmt::join(classes, "}, {"));
  }
  for (std::size_t k = 0; k < listed_classes_; ++k) {
    text += fmt::format(", {}{}: {}",
                        k == 0 ? "\"probabilities\": {" : "",
                        item_json_string(model_.labels[k]),
                        number_text(row.prediction.probabilities.at(k)));
  }
  return text + (listed_classes_ > 0 ? "}}" : "}");
}

std::string ItemOutput::npy_row(const Row& row) const {
  std::vector<float> floats = row.prediction.probabilities;
  for (const double value : row.prediction.values) {
    floats.push_back(static_cast<float>(value));
  }
  floats.resize(values_ + model_.labels.size(), std::numeric_limits<float>::quiet_NaN());
  return {reinterpret_cast<const char*>(floats.data()), floats.size() * sizeof(float)};
}

void ItemOutput::write(const PredictionsView& predictions, std::span<const std::string> names) {
  for (std::size_t n = 0; n < names.size(); ++n, ++rows_) {
    Row row = {names[n], predictions.at(n).value_or(RowPrediction()), {}, ""};
    row.ranking = top_classes(row.prediction, ranks_);
    if (const std::optional<RowError> error = predictions.error_at(n)) {
      row.error = row_error_text(*error);
      if (++errors_ == 1) {
        first_error_ = row.name + ": " + row.error;
      }
    }
    // The header waits for the first row, so that a command that fails earlier leaves stdout empty.
    to_ << (rows_ == 0 ? header() : "");
    switch (format_) {
      case ItemFormat::kText:
        to_ << text_lines(row);
        break;
      case ItemFormat::kJson:
        to_ << json_element(row);
        break;
      case ItemFormat::kCsv:
        to_ << csv_line(row);
        break;
      case ItemFormat::kNpy:
        to_ << npy_row(row);
        break;
    }
  }
  to_ << std::flush;
}

void ItemOutput::end(const Metrics& metrics) {
  if (format_ != ItemFormat::kJson) {
    return;
  }
  to_ << (rows_ == 0 ? header() : "") << "\n  ]";
  if (metrics.contains("accuracy")) {
    to_ << ",\n  \"accuracy\": " << number_text(metrics.at("accuracy"))
        << ",\n  \"metrics\": " << json_text(metrics_to_json(metrics), -1);
  }
  to_ << "\n}\n" << std::flush;
}

std::string ItemOutput::errors_notice() const {
  return fmt::format("warning: {} of {} inputs have no result{}; the first is {}",
                     errors_,
                     rows_,
                     format_ == ItemFormat::kNpy ? ", so their rows are NaN" : "",
                     first_error_);
}

}  // namespace gradmill::client
