#include "coordinator/api/prediction_csv.h"

#include <algorithm>
#include <functional>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "engine/predict/prediction_json.h"
#include "table/cell_text.h"
#include "table/read/csv/text_input.h"

namespace gradmill::coordinator::web {
namespace {

void append_row(std::string& to, const table::Fields& fields, char delimiter) {
  for (const std::string& field : fields) {
    const bool is_quoted =
        field.find_first_of(std::string("\"\r\n") + delimiter) != std::string::npos;
    to += is_quoted ? "\"" : "";
    for (const char byte : table::to_utf8(field)) {
      to.append(byte == '"' ? 2 : 1, byte);
    }
    to.append(is_quoted ? "\"" : "") += delimiter;
  }
  to.back() = '\r';
  to += '\n';
}

std::string with_sign(std::string number, char decimal) {
  std::replace(number.begin(), number.end(), '.', decimal);
  return number;
}

void append_prediction(table::Fields& fields,
                       const TableModel& model,
                       const std::optional<RowPrediction>& predictions,
                       char decimal) {
  const std::size_t target_count = model.served->layout.target_count;
  if (!predictions) {
    fields.insert(
        fields.end(), target_count > 0 ? target_count + model.labels.size() / 2 : 2, "NA");
  } else if (target_count == 0) {
    fields.push_back(table::escape_for_spreadsheet(model.labels.at(predictions->index)));
    fields.push_back(with_sign(number_text(predictions->probability), decimal));
  } else {
    for (std::size_t k = 0; k < model.labels.size() / 2; ++k) {
      fields.push_back(table::escape_for_spreadsheet(
          model.labels[engine::target_label_index(k, predictions->values.at(k))]));
    }
    for (const double value : predictions->values) {
      fields.push_back(with_sign(number_text(value), decimal));
    }
  }
}

/// Returns the input's column names, numbered if it has none, followed by the output names.
table::Fields names_of(table::Fields names, const TableModel& model) {
  if (std::all_of(names.begin(), names.end(), std::mem_fn(&std::string::empty))) {
    for (std::size_t k = 0; k < names.size(); ++k) {
      names[k] = "column " + std::to_string(k + 1);
    }
  }
  const bool has_classes = model.served->layout.target_count == 0;
  const auto& header = model.signature->encoder.header();
  for (const std::string& target : header.target_names(has_classes ? "label" : "value")) {
    names.push_back("predicted " + plain_line(target));
  }
  if (has_classes) {
    names.emplace_back("probability");
  }
  for (std::size_t k = 0; k < header.target_classes.size(); ++k) {
    names.push_back(
        plain_line("probability of " + header.targets.at(k) + '=' + header.target_classes[k][1]));
  }
  return names;
}

}  // namespace

std::string prediction_csv(const table::RawRows& rows,
                           const TableModel& model,
                           const PredictionsView& predictions,
                           std::size_t first_row) {
  const char delimiter = rows.dialect.delimiter == ' ' ? ',' : rows.dialect.delimiter;
  const char decimal = rows.decimal.value_or(delimiter == ';' ? ',' : '.');
  std::string csv;
  if (first_row == 0) {
    csv = "\xEF\xBB\xBF";
    append_row(csv, names_of(rows.names, model), delimiter);
  }
  for (std::size_t row = 0; row < predictions.rows(); ++row) {
    table::Fields fields = rows.fields_of(first_row + row);
    append_prediction(fields, model, predictions.at(row), decimal);
    append_row(csv, fields, delimiter);
  }
  return csv;
}

}  // namespace gradmill::coordinator::web
