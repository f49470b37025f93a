// Diagnostics of a model, computed on demand from its training job.
#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "coordinator/api/model_data.h"
#include "coordinator/api/routes/routes.h"
#include "model/explanation/importance.h"
#include "protocol/specification_codec.h"

namespace gradmill::coordinator::web {
namespace {

wire::Residuals residuals(Call& call, const wire::GetJobRequest& request) {
  constexpr std::uint64_t kSampleRows = 1000;
  const wire::GetJobResponse job = call.backend.coordinator.jobs().details(request.job_id);
  const JobSpecification specification = decode_specification(job.specification);
  if (job.status.state != wire::JobState::SUCCEEDED || !specification.is_training() ||
      ml::has_classes(specification.objective())) {
    throw invalid_input("job '" + request.job_id +
                        "' is not a successfully completed regression job");
  }
  const ml::Scores scores = evaluate_job(call, job, kSampleRows);
  wire::Residuals all;
  for (const auto& [actual, predicted] : scores.examples()) {
    all.actual.push_back(actual);
    all.predicted.push_back(predicted);
  }
  return all;
}

std::vector<wire::CurvePoint> report_points(std::span<const ml::CurvePoint> curve) {
  std::vector<wire::CurvePoint> points(curve.size());
  for (std::size_t n = 0; n < curve.size(); ++n) {
    points[n].x = curve[n].x;
    points[n].y = curve[n].y;
  }
  return points;
}

wire::ClassCurves model_curves(Call& call, const wire::ClassCurvesRequest& request) {
  constexpr std::uint64_t kSampleRows = 100'000;
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const std::vector<std::string>& labels = version->labels;
  if (labels.empty()) {
    throw invalid_input(
        "ROC, precision-recall and calibration curves need a classifier with one label");
  }
  const std::size_t positive = request.__isset.label
                                   ? model::find_class_index(labels, request.label, "'label'")
                               : labels.size() == 2 ? version->positive_class
                                                    : labels.size() - 1;
  const ml::Scores scores = evaluate_job(call, training_job_of(call, *version), kSampleRows);
  const ml::ClassCurves curves = scores.curves(positive);
  wire::ClassCurves report;
  report.label = labels[positive];
  report.rows = static_cast<std::int64_t>(scores.rows());
  report.positives = static_cast<std::int64_t>(curves.positives);
  report.roc = report_points(curves.roc);
  report.precision_recall = report_points(curves.precision_recall);
  report.calibration = report_points(curves.calibration);
  report.auc = curves.auc;
  report.average_precision = curves.average_precision;
  return report;
}

wire::ModelImportance measure_importance(const Call& call, const ModelVersion& version) {
  // These limits keep a request to seconds of one core.
  constexpr std::size_t kShuffledColumnsMax = 200;
  constexpr std::size_t kShuffledCellsMax = 40'000;
  const auto signature = call.backend.predictor.signature(served_model_of(version));
  const std::size_t columns = signature->encoder.columns().size();
  if (version.backbone || columns > kShuffledColumnsMax) {
    throw invalid_input(
        fmt::format("the coordinator measures importance only for models with up to {} columns and "
                    "no pretrained network; use gradmill explain",
                    kShuffledColumnsMax));
  }
  const ModelRows rows = rows_of_model(call, version, *signature);
  call.exchange.abort_if_abandoned();
  call.exchange.reserve_memory(2 * version.file.bytes);
  const Blob file = call.backend.coordinator.results().get_blob(version.file);
  const auto loaded = model::load_model(
      formats::decode_model(file.bytes, version.model), version.model, model::Probabilities::kAll);
  ImportanceOptions options;
  options.metric = version.lineage.metric;
  options.sample_rows = std::min(options.sample_rows, kShuffledCellsMax / columns);
  const ImportanceResult result =
      model::permutation_importance(*loaded, rows.table, rows.incomplete, options, {});

  wire::ModelImportance report;
  report.metric = result.metric;
  report.rows = static_cast<std::int64_t>(result.rows);
  report.held_out = rows.is_held_out;
  for (const auto& measured : result.columns) {
    wire::ColumnImportance& column = report.columns.emplace_back();
    column.name = measured.column;
    column.mean = measured.mean;
    column.sd = measured.standard_deviation;
  }
  return report;
}

wire::ModelImportance model_importance(Call& call, const wire::ServedModelRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const Digest& job = version->lineage.job_digest;
  auto report = call.backend.importances.find(job);
  if (report == nullptr) {
    report = std::make_shared<const wire::ModelImportance>(measure_importance(call, *version));
    call.backend.importances.put(job, report, 1);
  }
  return *report;
}

/// Rounds away the error that a value got from being stored as a standardised float.
double rounded_input(const table::NumericInput& input, double value) {
  if (!input.date_format.empty()) {
    const double seconds = input.date_format.find("%M") == std::string::npos ? 86'400 : 60;
    return std::round(value / seconds) * seconds;
  }
  const double decimals = 5 - std::floor(std::log10(std::abs(value - input.mean)));
  const double scale = std::pow(10, std::clamp(decimals, 0.0, 12.0));
  return std::round(value * scale) / scale;
}

/// Returns the row with the fewest missing values among the first rows.
std::uint32_t most_complete_row(const table::Table& table) {
  const auto missing_values = [&](std::uint32_t row) {
    return std::ranges::count_if(
        table.columns, [&](const table::Column& column) { return column.cells[row].is_missing(); });
  };
  return std::ranges::min(
      model::rows_from(0, std::min<std::size_t>(table.rows(), 100)), {}, missing_values);
}

wire::ExampleRow model_example(Call& call, const wire::ServedModelRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const auto signature = call.backend.predictor.signature(served_model_of(*version));
  const ModelRows rows = rows_of_model(call, *version, *signature);
  std::map<std::string_view, const table::NumericInput*> inputs;  // Null unless numeric.
  for (const table::EncodedColumn& column : signature->encoder.columns()) {
    inputs.emplace(column.name, std::get_if<table::NumericInput>(&column.input));
  }
  for (const std::string& name : signature->text_columns) {
    inputs.emplace(name, nullptr);
  }
  const std::uint32_t row = most_complete_row(rows.table);
  const bool is_decoded = rows.table.has_dates_as_seconds;
  wire::ExampleRow example;
  for (const table::Column& column : rows.table.columns) {
    if (const auto found = inputs.find(column.name); found != inputs.end()) {
      const table::NumericInput* const input = found->second;
      const table::Cell cell = column.cells[row];
      example.values[column.name] =
          is_decoded && input != nullptr && cell.is_number()
              ? rest::input_text(*input, rounded_input(*input, cell.number()))
              : column.format_cell(cell);
    }
  }
  return example;
}

}  // namespace

Routes evaluation_routes() {
  return {
      route("GET /api/v1/models/{model}/curves",
            "modelCurves",
            "Get a classifier's ROC, precision-recall and calibration curves.",
            model_curves),
      route("GET /api/v1/models/{model}/importance",
            "modelImportance",
            "Get the permutation importance of a model's input columns.",
            model_importance),
      route("GET /api/v1/models/{model}/example",
            "modelExample",
            "Get a row of a model's data, to try a prediction with.",
            model_example),
      route("GET /api/v1/jobs/{job_id}/residuals",
            "jobResiduals",
            "Get actual and predicted values for a regression job's validation rows.",
            residuals),
  };
}

}  // namespace gradmill::coordinator::web
