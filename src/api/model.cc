#include "gradmill/model.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "api/api_access.h"
#include "api/composition.h"
#include "api/local/url_input.h"
#include "base/error.h"
#include "base/processors.h"
#include "model/bad_rows.h"
#include "model/drift.h"
#include "model/evaluation/difficulty.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/evaluation/trained_model.h"
#include "model/evaluation/training_summary.h"
#include "model/exchange/model_format.h"
#include "model/explanation/dependence.h"
#include "model/explanation/importance.h"
#include "model/explanation/shapley.h"
#include "model/input_counts.h"
#include "model/input_warnings.h"
#include "model/pretrained/runtime.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/evaluation.h"
#include "protocol/row_warnings.h"
#include "table/cell_text.h"
#include "table/encode/input_cells.h"
#include "table/read/read_table.h"

namespace gradmill {

struct Model::Impl {
  formats::ModelFile file;
  std::shared_ptr<const model::Model> loaded;
  std::vector<std::string> input_names;
  std::vector<std::size_t> used_inputs;  // The index in `input_names` of each encoded column.
  bool has_only_numbers = true;  // Whether every encoded column is a number, and not a date.
};

namespace {

bool accepts_tables(const model::Signature& signature) {
  return !signature.backbone || !signature.text_columns.empty();
}

const model::Signature& table_signature(const model::Model& loaded) {
  const model::Signature& signature = loaded.signature();
  if (!accepts_tables(signature)) {
    throw invalid_input(
        fmt::format("the model takes a list of {}, not a table",
                    signature.backbone->input == InputKind::kImage ? "images" : "texts"));
  }
  return signature;
}

pipeline::PredictionInput dataset_input(const model::Model& loaded, Dataset& data) {
  pipeline::SourceTable& source = pipeline::ApiAccess::contents(data);
  return pipeline::table_input(
      table_signature(loaded), std::move(source.table), source.files.front());
}

/// Throws for the first row of a matrix that would get an error as a row of a table.
void check_records(table::CellRows& records, const model::Signature& signature) {
  const table::Header& header = signature.encoder.header();
  const std::vector<table::EncodedColumn>& columns = signature.encoder.columns();
  for (std::size_t row = 0; row * columns.size() < records.cells.size(); ++row) {
    const auto cells = std::span(records.cells).subspan(row * columns.size(), columns.size());
    for (std::size_t k = 0; k < columns.size() && !header.units.empty(); ++k) {
      if (cells[k].is_number() &&
          table::is_bare_percentage(cells[k].number(), columns[k], header)) {
        cells[k] = table::Cell::of_text(records.texts.intern(records.texts.format_cell(cells[k])));
      }
    }
    if (const std::string error = model::record_error(signature, cells, records.texts);
        !error.empty()) {
      throw invalid_input(fmt::format("row {}: {}", row + 1, error));
    }
  }
}

ImportanceResult importance_with_warnings(const model::Model& loaded,
                                          const pipeline::PredictionInput& input,
                                          const ImportanceOptions& importance,
                                          const RunOptions& options) {
  ImportanceResult result =
      model::permutation_importance(loaded,
                                    input.table,
                                    input.incomplete,
                                    importance,
                                    {pipeline::thread_count(options), options.stop});
  result.warnings = pipeline::ground_truth(input, loaded.signature()).warnings;
  std::ranges::move(input.all_warnings(), std::back_inserter(result.warnings));
  return result;
}

/// Adds the rows of `view`, without their warnings.
void append_predictions(PredictionResult& result,
                        const PredictionsView& view,
                        const pipeline::RowDetails& details,
                        bool keeps_values) {
  const bool is_classifier = view.layout.class_bytes() > 0;
  const std::size_t first = std::exchange(result.rows, result.rows + view.rows());
  result.outputs = view.layout.outputs();
  result.values.resize(keeps_values ? result.rows * result.outputs : 0,
                       std::numeric_limits<double>::quiet_NaN());
  result.scales.resize(view.layout.has_scales ? result.values.size() : 0, 1);
  result.classes.resize(is_classifier ? result.rows : 0, -1);
  for (std::size_t row = first; row < result.rows; ++row) {
    if (const std::optional<RowPrediction> predicted = view.at(row - first); !predicted) {
      result.errors[row] = details.error(row, view.error_at(row - first).value());
    } else if (is_classifier) {
      result.classes[row] = predicted->index;
      if (keeps_values) {
        std::ranges::copy(predicted->probabilities, result.values.data() + row * result.outputs);
      }
    } else {
      std::ranges::copy(predicted->values, result.values.data() + row * result.outputs);
      std::ranges::copy(predicted->scales, result.scales.data() + row * predicted->scales.size());
    }
  }
}

}  // namespace

PredictionResult pipeline::to_prediction_result(const PredictionsView& view,
                                                const RowDetails& details) {
  PredictionResult result;
  result.warnings = RowWarnings(view).appended_to({});
  append_predictions(result, view, details, true);
  return result;
}

void PredictionResult::apply_threshold(std::size_t label, double threshold) {
  require_input(classes.size() == rows && label < outputs,
                "a threshold requires the predicted probabilities of its class");
  require_input(threshold >= 0 && threshold <= 1, "a threshold must be from 0 to 1");
  for (std::size_t row = 0; row < rows; ++row) {
    if (const double* const first = &values[row * outputs]; classes[row] >= 0) {
      classes[row] = pipeline::Threshold{label, threshold}.choose(
          {first, first + outputs}, static_cast<std::size_t>(classes[row]));
    }
  }
}

int pipeline::thread_count(const RunOptions& options) {
  constexpr int kApiThreadsMax = 1024;
  if (options.threads < 0 || options.threads > kApiThreadsMax) {
    throw invalid_input(fmt::format("threads must be from 0 to {}", kApiThreadsMax));
  }
  static const int processors = usable_processors();  // Slower than predicting one row.
  return options.threads > 0 ? options.threads : processors;
}

Model pipeline::ApiAccess::make_model(formats::ModelFile file, const std::string& name) {
  if (file.backbone) {
    // The backbone may be mapped from a file that the user overwrites while the model is in use.
    file.backbone = formats::decode_model(formats::encode_model_file(file), name).backbone;
  }
  auto impl = std::make_shared<Model::Impl>();
  impl->loaded = model::load_model(file, name, model::Probabilities::kAll);
  impl->file = std::move(file);
  if (!accepts_tables(impl->loaded->signature())) {
    return Model(std::move(impl));
  }
  const table::Encoder& encoder = impl->loaded->signature().encoder;
  std::map<std::string_view, std::size_t> positions;
  for (const std::string& column : encoder.header().names) {
    if (std::ranges::count(encoder.header().targets, column) == 0) {
      positions[column] = impl->input_names.size();
      impl->input_names.push_back(column);
    }
  }
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto found = positions.find(column.name);
    if (found == positions.end()) {
      throw invalid_input(name + ": the model's encoder does not match its column names");
    }
    impl->used_inputs.push_back(found->second);
    impl->has_only_numbers = impl->has_only_numbers && model::is_plain_number(column);
  }
  return Model(std::move(impl));
}

Model pipeline::ApiAccess::make_model(const SharedBytes& bytes, const std::string& name) {
  register_engine();
  return make_model(formats::decode_model(bytes, name), name);
}

SharedBytes pipeline::ApiAccess::model_bytes(const Model& trained) {
  return formats::encode_model_file(trained.impl_->file);
}

const model::Model& pipeline::ApiAccess::loaded(const Model& trained) {
  return *trained.impl_->loaded;
}

void pipeline::set_targets(table::Table& table,
                           Dataset targets,
                           const std::vector<std::string>& names) {
  table::Table& truth = ApiAccess::contents(targets).table;
  if (truth.rows() != table.rows() || truth.columns.size() != names.size()) {
    throw invalid_input(fmt::format("the targets have the shape ({}, {}); expected ({}, {})",
                                    truth.rows(),
                                    truth.columns.size(),
                                    table.rows(),
                                    names.size()));
  }
  for (std::size_t k = 0; k < names.size(); ++k) {
    std::erase_if(table.columns,
                  [&](const table::Column& column) { return column.name == names[k]; });
    table.columns.emplace_back(std::move(truth.columns[k])).name = names[k];
  }
}

Model::Model(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}

Model Model::load(const std::string& path) {
  pipeline::register_engine();
  return pipeline::ApiAccess::make_model(
      exchange::read_model_file(pipeline::LocalInput(path).path()),
      pipeline::is_url(path) ? pipeline::url_label(path) : path);
}

Model Model::import_pretrained(const std::string& source, const std::stop_token& stop) {
  return load(model::import_pretrained(pipeline::import_source(source), "", {.stop = stop}));
}

void Model::save(const std::string& path) const {
  pipeline::write_file_or_object(
      path, [this](const std::string& local) { exchange::write_model_file(local, impl_->file); });
}

Model Model::from_bytes(std::string_view bytes) {
  return pipeline::ApiAccess::make_model(share_bytes(std::string(bytes)), "the serialised model");
}

std::string Model::to_bytes() const {
  return std::string(*pipeline::ApiAccess::model_bytes(*this));
}

ModelInput Model::input() const { return pipeline::input_of(impl_->loaded->signature().backbone); }

std::string Model::backbone() const {
  return impl_->file.backbone ? impl_->file.backbone->info.source : "";
}

bool Model::has_trained_weights() const { return !impl_->file.members.empty(); }

const std::vector<std::string>& Model::labels() const { return impl_->loaded->signature().labels; }

const std::vector<std::array<std::string, 2>>& Model::target_labels() const {
  return impl_->loaded->signature().encoder.header().target_classes;
}

std::optional<std::size_t> Model::positive_class() const {
  const std::size_t index = impl_->loaded->signature().decision.positive_class;
  return labels().size() == 2 ? std::optional(index) : std::nullopt;
}

std::optional<double> Model::threshold() const {
  const double value = impl_->loaded->signature().decision.threshold().value_or(0.5);
  return labels().size() == 2 ? std::optional(value) : std::nullopt;
}

std::vector<std::string> Model::input_names() const { return impl_->input_names; }

std::vector<std::string> Model::used_input_names() const {
  const std::set<std::string> names = impl_->loaded->signature().used_columns();
  return {names.begin(), names.end()};
}

std::vector<std::string> Model::optional_input_names() const {
  const std::set<std::string> names = impl_->loaded->signature().optional_columns();
  return {names.begin(), names.end()};
}

std::string Model::sole_text_column() const {
  return impl_->loaded->signature().sole_text_column();
}

bool Model::has_column_names() const {
  return impl_->loaded->signature().encoder.header().has_header;
}

bool Model::takes_plain_numbers() const {
  const model::Signature& signature = impl_->loaded->signature();
  const auto takes_number = [](const table::EncodedColumn& column) {
    return model::is_plain_number(column) ||
           std::holds_alternative<table::CategoricalInput>(column.input);
  };
  return !signature.backbone && (impl_->has_only_numbers ||
                                 std::ranges::all_of(signature.encoder.columns(), takes_number));
}

const std::vector<std::string>& Model::target_names() const {
  return impl_->loaded->signature().encoder.header().targets;
}

Leaderboard Model::leaderboard() const { return evaluation::stored_leaderboard(impl_->file); }

std::map<std::string, double> Model::metrics() const {
  return evaluation::stored_metrics(impl_->file);
}

std::string Model::training_summary() const {
  return evaluation::training_summary(impl_->file,
                                      impl_->loaded->signature().encoder.header().targets);
}

std::vector<std::string> Model::crosses() const { return evaluation::stored_crosses(impl_->file); }

std::vector<std::string> Model::derived_columns() const {
  return evaluation::stored_derived_columns(impl_->file);
}

std::vector<double> Model::importances() const {
  return evaluation::stored_importances(impl_->file, impl_->input_names);
}

Diagnostics Model::warnings() const {
  Diagnostics all;
  std::ranges::transform(
      evaluation::stored_warnings(impl_->file), std::back_inserter(all), decode_diagnostic);
  return all;
}

std::string Model::parameters_sha256() const {
  return formats::parameters_digest(impl_->file).hex();
}

Dataset Model::read(const std::string& path,
                    const std::string& sheet,
                    const std::stop_token& stop) const {
  const pipeline::LocalInput input(path, stop);
  std::vector<std::string> files;
  table::Table rows = table::read_tables(
      std::array{input.path()},
      pipeline::input_read_options(table_signature(*impl_->loaded), {.sheet = sheet, .stop = stop}),
      &files);
  return pipeline::ApiAccess::make_dataset({std::move(rows), files});
}

PredictionResult pipeline::predict_table(const model::Model& loaded,
                                         Dataset data,
                                         const RunOptions& options,
                                         bool keeps_probabilities) {
  constexpr std::size_t kChunkOutputs = 1U << 22U;
  const PredictionInput input = dataset_input(loaded, data);
  const PredictionLayout layout = loaded.layout();
  const bool keeps_values = keeps_probabilities || layout.class_bytes() == 0;
  const std::size_t chunk = keeps_values ? input.rows() : kChunkOutputs / layout.outputs() + 1;
  const model::TrainingProfile& training = loaded.signature().training;
  PredictionResult result;
  RowWarnings row_warnings;
  InputCounts::Column predicted{};
  for (std::size_t first = 0; first < input.rows(); first += chunk) {
    const Predictions predictions = predict_range(loaded,
                                                  input,
                                                  first,
                                                  std::min(chunk, input.rows() - first),
                                                  {thread_count(options), options.stop});
    append_predictions(result, predictions.view(layout), input.details, keeps_values);
    row_warnings.add(predictions.view(layout));
    model::count_predictions(training.prediction, predictions.view(layout), predicted);
  }
  result.warnings = row_warnings.appended_to(input.warnings);
  model::add_prediction_drift_warning(training, predicted, "", result.warnings);
  return result;
}

PredictionResult Model::predict_classes(Dataset data, const RunOptions& options) const {
  return pipeline::predict_table(*impl_->loaded, std::move(data), options, false);
}

PredictionResult Model::predict(Dataset data, const RunOptions& options) const {
  return pipeline::predict_table(*impl_->loaded, std::move(data), options);
}

PredictionResult Model::predict(const MatrixView& matrix, const RunOptions& options) const {
  if (!table_signature(*impl_->loaded).text_columns.empty()) {
    throw invalid_input("the model has text columns; pass a Dataset instead of a matrix");
  }
  const std::size_t rows = pipeline::matrix_rows(matrix);
  if (matrix.columns != impl_->input_names.size()) {
    throw invalid_input(fmt::format("the matrix has {} columns; the model expects {}",
                                    matrix.columns,
                                    impl_->input_names.size()));
  }
  table::CellRows records;
  records.cells.reserve(rows * impl_->used_inputs.size());
  std::visit(
      [&](auto values) {
        for (std::size_t row = 0; row < rows; ++row) {
          for (const std::size_t column : impl_->used_inputs) {
            records.cells.push_back(pipeline::numeric_cell(values[row * matrix.columns + column]));
          }
        }
      },
      matrix.values);
  for (const double marker :
       table::na_numbers(impl_->loaded->signature().encoder.header().format)) {
    std::ranges::replace(records.cells, table::Cell::of_number(marker), table::Cell());
  }
  check_records(records, impl_->loaded->signature());
  const Predictions predictions = impl_->loaded->predict(
      model::RecordRows{&records, rows}, {pipeline::thread_count(options), options.stop});
  PredictionResult result =
      pipeline::to_prediction_result(predictions.view(impl_->loaded->layout()));
  if (!impl_->has_only_numbers || std::ranges::any_of(records.cells, &table::Cell::is_missing)) {
    result.warnings.append_range(impl_->loaded->signature().input_warnings(records, {}, {}));
  }
  return result;
}

IntervalResult Model::intervals(const PredictionResult& predictions, double coverage) const {
  const evaluation::PredictionIntervals conformal(impl_->file, coverage);
  if (predictions.outputs != impl_->file.problem.outputs) {
    throw invalid_input("the predictions come from a model with a different number of targets");
  }
  const std::size_t width =
      impl_->file.metadata.contains(evaluation::kDifficultyKey) ? predictions.outputs : 0;
  require_input(predictions.scales.size() == (predictions.values.size() + predictions.outputs - 1) /
                                                 predictions.outputs * width,
                "the predictions do not have the scales of this model");
  IntervalResult result;
  for (std::size_t n = 0; n < predictions.values.size(); ++n) {
    const auto scales =
        std::span(predictions.scales).subspan(n / predictions.outputs * width, width);
    const auto [lower, upper] =
        conformal.around(n % predictions.outputs, predictions.values[n], scales);
    result.lower.push_back(lower);
    result.upper.push_back(upper);
  }
  return result;
}

PredictionResult pipeline::predict_input_items(const model::Model& loaded,
                                               std::span<const InputItem> items,
                                               const RunOptions& options) {
  if (!loaded.signature().takes_items()) {
    throw invalid_input("the model takes a two-dimensional table, not a list of images or texts");
  }
  if (loaded.layout().embedding > 0) {
    throw invalid_input("the model has no classes; use embed, or train with it as the backbone");
  }
  const Predictions predictions =
      predict_items(loaded, borrow_items(items), {thread_count(options), options.stop});
  return to_prediction_result(predictions.view(loaded.layout()));
}

PredictionResult Model::predict_items(std::span<const InputItem> items,
                                      const RunOptions& options) const {
  return pipeline::predict_input_items(*impl_->loaded, items, options);
}

PredictionResult Model::embed(std::span<const InputItem> items, const RunOptions& options) const {
  const std::shared_ptr<const model::Model> embedder = impl_->loaded->embedder(ImageFit::kAsModel);
  if (embedder == nullptr) {
    throw invalid_input("the model has no pretrained network that computes embeddings");
  }
  const Predictions embeddings = pipeline::predict_items(
      *embedder, pipeline::borrow_items(items), {pipeline::thread_count(options), options.stop});
  return pipeline::to_prediction_result(embeddings.view(embedder->layout()));
}

std::map<std::string, double> Model::evaluate(Dataset data, const RunOptions& options) const {
  const pipeline::PredictionInput input = dataset_input(*impl_->loaded, data);
  // The result cannot carry a warning, and the metrics of the remaining rows would mislead.
  if (!input.table.bad_rows.empty()) {
    const table::BadRow& first = input.table.bad_rows.front();
    throw invalid_input(fmt::format(
        "row {}: {}; remove the unusable rows, or use gradmill::evaluate(), which reports them",
        first.row + 1,
        first.message));
  }
  return pipeline::evaluate(*impl_->loaded,
                            input,
                            pipeline::evaluation_weights(input.table, impl_->loaded->signature()),
                            {pipeline::thread_count(options), options.stop});
}

ImportanceResult Model::permutation_importance(Dataset data,
                                               const ImportanceOptions& importance,
                                               const RunOptions& options) const {
  const pipeline::PredictionInput input = dataset_input(*impl_->loaded, data);
  return importance_with_warnings(*impl_->loaded, input, importance, options);
}

ImportanceResult Model::permutation_importance(Dataset features,
                                               Dataset targets,
                                               const ImportanceOptions& importance,
                                               const RunOptions& options) const {
  pipeline::PredictionInput input = dataset_input(*impl_->loaded, features);
  pipeline::set_targets(input.table, std::move(targets), target_names());
  return importance_with_warnings(*impl_->loaded, input, importance, options);
}

DependenceResult Model::partial_dependence(Dataset data,
                                           const std::string& column,
                                           const DependenceOptions& dependence,
                                           const RunOptions& options) const {
  const pipeline::PredictionInput input = dataset_input(*impl_->loaded, data);
  DependenceResult result =
      model::partial_dependence(*impl_->loaded,
                                input.table,
                                input.incomplete,
                                column,
                                dependence,
                                {pipeline::thread_count(options), options.stop});
  result.warnings = input.all_warnings();
  return result;
}

ShapleyResult Model::shapley_values(Dataset data,
                                    std::size_t row,
                                    const ShapleyOptions& shapley,
                                    const RunOptions& options) const {
  const pipeline::PredictionInput input = dataset_input(*impl_->loaded, data);
  ShapleyResult result = model::shapley_values(*impl_->loaded,
                                               input.table,
                                               input.incomplete,
                                               row,
                                               shapley,
                                               {pipeline::thread_count(options), options.stop});
  result.warnings = input.all_warnings();
  return result;
}

}  // namespace gradmill
