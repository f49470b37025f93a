#include "serving/rest/inference/table_model.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>

#include <fmt/core.h>

#include "base/number.h"
#include "base/number_text.h"
#include "wire/prediction_convert.h"

namespace gradmill::rest {
namespace {

constexpr std::uint64_t kJsonNumberBytesMax = 26;
constexpr double kSecondsPerDay = 86'400;

/// Returns the median, which is some row's value, without the digits that are small beside the
/// column's spread.
double typical_number(const table::NumericInput& input) {
  const double median = input.median.value_or(0);
  if (!input.date_format.empty()) {
    return std::floor(median / kSecondsPerDay) * kSecondsPerDay + 0.0;
  }
  if (median == 0) {
    return median + 0.0;  // Turns -0 into 0.
  }
  const auto magnitude = [](double value) { return std::floor(std::log10(std::abs(value))); };
  const auto decimals =
      static_cast<int>(std::clamp(magnitude(median) - magnitude(input.deviation / 2), 0.0, 16.0));
  const double rounded =
      parse_real<double>(fmt::format("{:.{}e}", median, decimals)).value_or(median);
  if (input.edges.empty()) {
    return rounded;
  }
  const auto [lowest, highest] = model::coarse_range(input.edges.front(), input.edges.back());
  return std::clamp(rounded, lowest, highest);
}

}  // namespace

TableModel describe_outputs(std::shared_ptr<const ServedModel> served,
                            const table::Header& header) {
  TableModel model;
  model.outputs = {*served, header};
  model.json_row_bytes =
      (3 + served->layout.target_count + served->layout.embedding) * kJsonNumberBytesMax;
  std::size_t longest = 0;
  for (const std::string& label : model.outputs.labels_in_json) {
    const std::size_t bytes = label.size();
    model.json_row_bytes += served->layout.probabilities > 0 ? bytes + kJsonNumberBytesMax : 0;
    longest = std::max(longest, bytes);
  }
  // A multi-label prediction has a label and a separator per target.
  const std::size_t label_bytes = longest + (longest + 2) * served->layout.target_count;
  model.json_row_bytes += label_bytes;
  // All probabilities are in memory until the table is written.
  model.csv_row_bytes = std::min<std::uint64_t>(
      model.json_row_bytes,
      3 * kJsonNumberBytesMax + label_bytes + served->layout.target_count * kJsonNumberBytesMax +
          served->layout.value_bytes());
  model.served = std::move(served);
  return model;
}

TableModel with_intervals(TableModel model, evaluation::PredictionIntervals intervals) {
  const std::uint64_t bytes = kJsonNumberBytesMax * 2 * (1 + model.served->layout.target_count);
  model.json_row_bytes += bytes;
  model.csv_row_bytes += bytes;
  model.intervals = std::move(intervals);
  return model;
}

void check_response_size(std::uint64_t row_bytes, std::size_t rows) {
  if (const std::uint64_t most = std::max<std::uint64_t>(1, kResponseBytesMax / row_bytes);
      rows > most) {
    throw http::HttpError(
        413,
        fmt::format(
            "the response would be too large; send at most {} rows or submit a prediction job",
            most));
  }
}

TableModel describe_model(const std::shared_ptr<const ServedModel>& served,
                          const std::shared_ptr<const model::Signature>& signature,
                          std::shared_ptr<ModelRunner> runner) {
  TableModel model = describe_outputs(served, signature->encoder.header());
  model.signature = signature;
  model.runner = std::move(runner);
  if (!signature->encoder.columns().empty()) {
    model.inputs = exchange::graph_inputs(signature->encoder);
  }
  if (served->backbone) {
    ItemColumns& columns = model.item_columns;
    columns = {signature->text_columns, served->backbone->input == InputKind::kImage};
    if (columns.names.empty()) {
      columns.names.emplace_back(columns.holds_images ? "image" : "text");
    }
  }
  return model;
}

wire::ModelColumns columns_of(const TableModel& model) {
  wire::ModelColumns all;
  all.model = model.served->model;
  all.version = model.served->version;
  all.targets = model.signature->encoder.header().targets;
  all.labels = model.served->labels;
  if (all.labels.size() == 2 && model.served->layout.probabilities == 2) {
    all.__set_positive_class(all.labels.at(model.served->positive_class));
  }
  const std::vector<model::ColumnProfile>& profiles = model.signature->training.columns;
  for (const table::EncodedColumn& encoded : model.signature->encoder.columns()) {
    wire::ModelColumn& column = all.columns.emplace_back();
    column.name = encoded.name;
    if (const auto* const number = std::get_if<table::NumericInput>(&encoded.input)) {
      column.type = number->date_format.empty() ? "number" : "date";
      column.typical = input_text(*number, typical_number(*number));
      if (number->date_format.empty() && !number->edges.empty()) {
        const auto [lowest, highest] =
            model::coarse_range(number->edges.front(), number->edges.back());
        column.range = {lowest, highest};
      }
    } else if (const auto* const category = std::get_if<table::CategoricalInput>(&encoded.input)) {
      column.type = "category";
      if (const std::size_t index = all.columns.size() - 1; index < profiles.size()) {
        for (const std::uint32_t value : profiles[index].frequent) {
          column.values.push_back(category->values[value]);
        }
      }
      column.typical = column.values.empty() ? "other" : column.values.front();
    } else {
      column.type = "text";
    }
  }
  for (const std::string& name : model.item_columns.names) {
    wire::ModelColumn& column = all.columns.emplace_back();
    column.name = name;
    column.type = model.item_columns.holds_images ? "image" : "text";
  }
  if (const std::optional<BackboneInfo>& backbone = model.served->backbone) {
    all.__set_backbone(wire::to_wire(*backbone));
  }
  return all;
}

std::string input_text(const table::NumericInput& input, double value) {
  const auto seconds = static_cast<std::time_t>(std::clamp(value, -1e12, 1e12));
  std::tm time{};
  if (input.date_format.empty() || ::gmtime_r(&seconds, &time) == nullptr) {
    return number_text(value);
  }
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), input.date_format.c_str(), &time)};
}

}  // namespace gradmill::rest
