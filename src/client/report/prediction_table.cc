#include "client/report/prediction_table.h"

#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/number_text.h"
#include "client/report/formatting.h"
#include "engine/predict/prediction_json.h"
#include "table/cell_text.h"
#include "table/read/formats/parquet_writer.h"

namespace gradmill::client {
namespace {

/// Quotes text from a model file, which a spreadsheet must not run as a formula.
std::string spreadsheet_field(const std::string& text) {
  return csv_field(table::escape_for_spreadsheet(text));
}

/// Lays out the columns of a prediction table, and formats its rows as CSV.
class PredictionTable {
 public:
  PredictionTable(const ServedModel& model,
                  const PredictionContext& context,
                  const PredictionsView& predictions,
                  std::string (*quote_label)(const std::string&))
      : context_(context), predictions_(predictions) {
    for (const std::string& label : model.labels) {
      labels_.push_back(quote_label(label));
    }
    for (const auto& [negative, positive] : context.header.target_classes) {
      labels_.insert(labels_.end(), {quote_label(negative), quote_label(positive)});
    }
    for (std::size_t row = 0; row < predictions.rows() && !has_errors_; ++row) {
      has_errors_ = predictions.error_at(row).has_value();
    }
    add_columns(model);
  }

  [[nodiscard]] const std::vector<table::ParquetColumn>& columns() const { return columns_; }

  [[nodiscard]] std::string line(std::size_t row) const {
    const RowDetails& details = context_.details;
    std::string text;
    for (std::size_t k = 0; k < details.columns(); ++k) {
      text.append(csv_field(details.field(row, k))) += ',';
    }
    if (const std::optional<RowError> error = predictions_.error_at(row)) {
      text.append(columns_.size() - details.columns() - 1, ',');
      text += spreadsheet_field(details.error(row, *error));
    } else {
      append_fields(text, predictions_.at(row).value());
      if (!has_errors_) {
        text.pop_back();
      }
    }
    text += '\n';
    return text;
  }

 private:
  using Type = table::ParquetColumn::Type;

  void add_columns(const ServedModel& model) {
    const std::vector<std::string> targets =
        context_.header.target_names(model.labels.empty() ? "value" : "label");
    std::set<std::string> taken(targets.begin(), targets.end());
    const auto add = [&](std::string name, Type type) {
      while (!taken.insert(name).second) {
        name += '_';
      }
      columns_.push_back({std::move(name), type});
    };
    for (std::size_t k = 0; k < context_.details.columns(); ++k) {
      add(context_.details.name(k), Type::kInferred);
    }
    for (std::size_t k = 0; k < targets.size(); ++k) {
      columns_.push_back({targets[k], labels_.empty() ? Type::kNumber : Type::kInferred});
      if (const auto& classes = context_.header.target_classes; !classes.empty()) {
        add("probability of " + targets[k] + '=' + classes[k][1], Type::kNumber);
      }
      if (context_.intervals) {
        const std::string prefix = targets.size() == 1 ? "" : targets[k] + ' ';
        add(prefix + "lower", Type::kNumber);
        add(prefix + "upper", Type::kNumber);
      }
    }
    for (std::size_t k = 0; k < model.layout.probabilities; ++k) {
      add("probability of " + model.labels[k], Type::kNumber);
    }
    if (model.layout.output_bytes() == 0) {
      add("probability", Type::kNumber);
    }
    if (has_errors_) {
      add("error", Type::kText);
    }
  }

  /// Appends the fields of a prediction, each followed by a comma.
  void append_fields(std::string& text, const RowPrediction& prediction) const {
    const auto add = [&](const std::string& field) { text.append(field) += ','; };
    if (prediction.values.empty()) {
      add(labels_.at(prediction.index));
    }
    for (const float probability : prediction.probabilities) {
      add(number_text(probability));
    }
    if (predictions_.layout.output_bytes() == 0) {
      add(number_text(prediction.probability));
    }
    for (std::size_t k = 0; k < prediction.values.size(); ++k) {
      const double value = prediction.values[k];
      if (!labels_.empty()) {
        add(labels_.at(engine::target_label_index(k, value)));
      }
      add(number_text(value));
      if (context_.intervals) {
        const auto interval = context_.intervals->around(k, value);
        add(number_text(interval.lower));
        add(number_text(interval.upper));
      }
    }
  }

  const PredictionContext& context_;
  const PredictionsView predictions_;
  std::vector<std::string> labels_;  // Quoted, in the order of engine::output_labels().
  std::vector<table::ParquetColumn> columns_;
  bool has_errors_ = false;
};

}  // namespace

void write_prediction_csv(std::ostream& to,
                          const ServedModel& model,
                          const PredictionContext& context,
                          const PredictionsView& predictions) {
  const PredictionTable rows(model, context, predictions, spreadsheet_field);
  for (const table::ParquetColumn& column : rows.columns()) {
    to << spreadsheet_field(column.name) << (&column == &rows.columns().back() ? '\n' : ',');
  }
  for (std::size_t row = 0; row < predictions.rows(); ++row) {
    to << rows.line(row);
  }
}

void write_prediction_parquet(std::ostream& to,
                              const ServedModel& model,
                              const PredictionContext& context,
                              const PredictionsView& predictions) {
  const PredictionTable rows(model, context, predictions, csv_field);
  table::ParquetWriter writer(rows.columns());
  constexpr std::size_t kChunkBytes = 1U << 20U;
  std::string chunk;
  for (std::size_t row = 0; row < predictions.rows(); ++row) {
    chunk += rows.line(row);
    if (chunk.size() >= kChunkBytes) {
      writer.append_csv(chunk);
      chunk.clear();
    }
  }
  writer.append_csv(chunk);
  writer.finish([&](std::string_view bytes) { to << bytes; });
}

}  // namespace gradmill::client
