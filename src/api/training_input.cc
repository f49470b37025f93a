// Translates the training data of the public API.
#include <span>
#include <utility>

#include <fmt/format.h>

#include "api/api_access.h"
#include "base/error.h"
#include "pipeline/options/option_scope.h"

namespace gradmill::pipeline {
namespace {

void append_sample_weights(const TrainOptions& options,
                           table::Table& data,
                           const TrainingOptions& to) {
  check_scope({{"sample_weight", ""}}, scope::kMiniBatch, !to.shards_by_file());
  if (!to.columns.weight.empty() || to.columns.label.empty() || to.columns.label == "last") {
    throw invalid_input("sample_weights requires an explicit label and no weight column");
  }
  if (options.sample_weights.size() != data.rows()) {
    throw invalid_input(fmt::format(
        "there are {} sample weights for {} rows", options.sample_weights.size(), data.rows()));
  }
  table::Column& column = data.columns.emplace_back();
  column.name = kAppendedWeightColumn;
  for (const double weight : options.sample_weights) {
    column.cells.push_back(numeric_cell(weight));
  }
}

SourceTable take_rows(Dataset data, std::string_view role) {
  if (data.rows() == 0) {
    throw invalid_input(fmt::format("the {} data has no rows", role));
  }
  return std::move(ApiAccess::contents(data));
}

}  // namespace

TrainingInput training_input(Dataset data, const TrainOptions& options) {
  if (!options.validation_images.empty()) {
    throw invalid_input("validation_images applies only to images; use validation");
  }

  check_scope(options.values, scope::kFiles, false);
  DataSet tables;
  SourceTable training = take_rows(std::move(data), "training");
  tables.training = std::move(training.table);
  tables.files.training = std::move(training.files);
  if (!options.sample_weights.empty()) {
    append_sample_weights(options, tables.training, parse_training_options(options.values));
    tables.has_appended_weights = true;
  }
  if (options.validation) {
    SourceTable validation = take_rows(*options.validation, "validation");
    tables.validation = std::move(validation.table);
    tables.files.validation = std::move(validation.files);
  }
  return tables;
}

TrainingInput training_input(std::span<const InputItem> images, const TrainOptions& options) {
  if (!options.sample_weights.empty() || options.validation) {
    throw invalid_input("sample weights and a validation table do not apply to images");
  }
  return ImageSet{borrow_items(images), borrow_items(options.validation_images)};
}

}  // namespace gradmill::pipeline
