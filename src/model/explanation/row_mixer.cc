#include "model/explanation/row_mixer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"

namespace gradmill::model {

RowMixer::RowMixer(const Model& model, const table::Table& table, std::stop_token stop)
    : model_(model), stop_(std::move(stop)) {
  const Signature& signature = model.signature();
  const std::set<std::string> used = signature.used_columns();
  for (const std::string& name : signature.encoder.header().names) {
    const auto found = std::ranges::find(table.columns, name, &table::Column::name);
    if (found != table.columns.end() && used.contains(name)) {
      columns_.push_back(&*found);
    }
  }
}

RowPredictions RowMixer::predict(std::size_t count, const Source& source) const {
  constexpr std::size_t kRowsPerMix = 1024;
  RowPredictions all;
  all.reserve(count);
  for (std::size_t first = 0; first < count; first += kRowsPerMix) {
    const Rows rows = rows_from(0, std::min(kRowsPerMix, count - first));
    Rows sources(rows.size());
    table::Table mixed;
    for (std::size_t column = 0; column < columns_.size(); ++column) {
      for (const std::uint32_t row : rows) {
        sources[row] = source(first + row, column);
      }
      mixed.columns.push_back(columns_[column]->part(sources));
    }
    const Predictions predictions = model_.predict(TableRows{&mixed, rows}, {.stop = stop_});
    for (const std::uint32_t row : rows) {
      all.push_back(predictions.view(model_.layout()).at(row));
    }
  }
  return all;
}

OutputMatrix RowMixer::outputs(std::size_t count, const Source& source) const {
  OutputMatrix all;
  for (const std::optional<RowPrediction>& row : predict(count, source)) {
    if (!row) {
      throw invalid_input(
          "some rows have no prediction; predict the table to find and remove them");
    }
    if (row->probabilities.empty()) {
      all.push_back(row->values);
    } else {
      all.emplace_back(row->probabilities.begin(), row->probabilities.end());
    }
  }
  return all;
}

std::vector<double> RowMixer::mean_outputs(std::size_t count, const Source& source) const {
  const OutputMatrix all = outputs(count, source);
  std::vector<double> means(all.front().size());
  for (const std::vector<double>& row : all) {
    for (std::size_t k = 0; k < means.size(); ++k) {
      means[k] += row[k] / static_cast<double>(count);
    }
  }
  return means;
}

}  // namespace gradmill::model
