// Validates the public training options and translates them for the planner.
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "engine/api/api_access.h"
#include "engine/options/option_scope.h"

namespace gradmill::engine {
namespace {

void append_sample_weights(const TrainOptions& options, table::Table& data, TrainingOptions& to) {
  check_scope({{"sample_weight", ""}}, scope::kMiniBatch, !to.shards_by_file());
  if (!to.columns.weight.empty() || to.columns.label.empty() || to.columns.label == "last") {
    throw invalid_input("sample_weights requires an explicit label and no weight column");
  }
  if (options.sample_weights.size() != data.rows()) {
    throw invalid_input(fmt::format(
        "there are {} sample weights for {} rows", options.sample_weights.size(), data.rows()));
  }
  table::Column& column = data.columns.emplace_back();
  column.name = "(sample weight)";
  for (const double weight : options.sample_weights) {
    column.cells.push_back(numeric_cell(weight));
  }
  to.columns.weight = column.name;
  to.has_appended_weights = true;
}

SourceTable take_rows(Dataset data, std::string_view role) {
  if (data.rows() == 0) {
    throw invalid_input(fmt::format("the {} data has no rows", role));
  }
  return std::move(ApiAccess::contents(data));
}

TrainingJob plan_from_input(Dataset data,
                            const TrainOptions& options,
                            const BackboneOpener& open_backbone) {
  if (!options.validation_images.empty()) {
    throw invalid_input("validation_images applies only to images; use validation");
  }
  TrainingOptions translated = parse_training_options(options.values);
  check_scope(options.values, scope::kFiles, false);
  DataSet tables;
  SourceTable training = take_rows(std::move(data), "training");
  tables.training = std::move(training.table);
  tables.files.training = std::move(training.files);
  if (!options.sample_weights.empty()) {
    append_sample_weights(options, tables.training, translated);
  }
  if (options.validation) {
    SourceTable validation = take_rows(*options.validation, "validation");
    tables.validation = std::move(validation.table);
    tables.files.validation = std::move(validation.files);
  }
  if (translated.backbone.empty()) {
    return make_training_job(std::move(tables), std::move(translated));
  }
  return make_text_training_job(std::move(tables), translated, open_backbone(translated.backbone));
}

TrainingJob plan_from_input(std::span<const InputItem> images,
                            const TrainOptions& options,
                            const BackboneOpener& open_backbone) {
  TrainingOptions translated = parse_training_options(options.values);
  if (!options.sample_weights.empty() || options.validation) {
    throw invalid_input("sample weights and a validation table do not apply to images");
  }
  const ItemSet training = borrow_items(images);
  const ItemSet validation = borrow_items(options.validation_images);
  const std::string source =
      translated.backbone.empty() ? default_image_backbone() : translated.backbone;
  return make_image_training_job(
      training, validation, std::move(translated), open_backbone(source));
}

}  // namespace

TrainingJob plan_training(TrainingInput input,
                          const TrainOptions& options,
                          const BackboneOpener& open_backbone) {
  return std::visit(
      [&](auto data) { return plan_from_input(std::move(data), options, open_backbone); },
      std::move(input));
}

}  // namespace gradmill::engine
