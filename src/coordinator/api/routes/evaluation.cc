// Evaluates models on stored data, and returns the plots that their files hold.
#include <algorithm>
#include <cmath>

#include "base/formats/strict_json.h"
#include "coordinator/api/model_data.h"
#include "coordinator/api/routes/routes.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/training_summary.h"
#include "model/explanation/dependence.h"
#include "pipeline/evaluate/report.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator::web {
namespace {

/// Returns a model file that has only its problem, its plots and the summary of its training.
std::shared_ptr<const formats::ModelFile> plotted_file(const Call& call,
                                                       const ServedModel& version) {
  if (auto cached = call.backend.plots.find(version.file.digest)) {
    return cached;
  }
  const Uploads::Reservation reservation(call.backend.uploads, call.caller(), version.file.bytes);
  const formats::ModelFile file = formats::decode_model(
      call.backend.coordinator.results().get_blob(version.file).bytes, version.model);
  const auto reduced = std::make_shared<formats::ModelFile>();
  reduced->problem = file.problem;
  std::uint64_t bytes = metadata_bytes(version);
  bytes += (reduced->metadata[evaluation::kPlotsKey] = file.metadata_value(evaluation::kPlotsKey))
               .size();
  for (const char* const key : evaluation::kTrainingSummaryKeys) {
    bytes += (reduced->metadata[key] = file.metadata_value(key)).size();
  }
  call.backend.plots.put(version.file.digest, reduced, bytes);
  return reduced;
}

Error absent_plot(const std::string& what) {
  return {ErrorCode::kNotFound,
          "the model file has no " + what + "; an evaluation shows them for new data"};
}

wire::Residuals model_residuals(Call& call, const wire::ServedModelRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const evaluation::Plots plots =
      evaluation::stored_plots(*plotted_file(call, served_model_of(*version)));
  if (plots.residuals.empty()) {
    throw absent_plot("residuals");
  }
  return wire::from_json<wire::Residuals>(evaluation::residuals_json(plots));
}

wire::ClassCurves model_curves(Call& call, const wire::ClassCurvesRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const std::vector<std::string>& labels = version->labels;
  if (labels.empty()) {
    throw invalid_input(
        "ROC, precision-recall and calibration curves need a classifier with one label");
  }
  const std::size_t positive =
      request.__isset.label ? model::find_class_index(labels, request.label, "'label'")
      : labels.size() == 2  ? version->positive_class
                            : std::min(labels.size(), evaluation::kPlottedClassesMax) - 1;
  const evaluation::Plots plots =
      evaluation::stored_plots(*plotted_file(call, served_model_of(*version)));
  if (!plots.curves.contains(positive)) {
    throw absent_plot(plots.curves.empty() ? "curves" : "curves of this class");
  }
  return wire::from_json<wire::ClassCurves>(
      evaluation::curves_json(plots, positive, labels[positive]));
}

wire::ModelImportance model_importance(Call& call, const wire::ServedModelRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const std::string text =
      plotted_file(call, served_model_of(*version))->metadata_value(evaluation::kImportanceKey);
  if (text.empty()) {
    throw Error(ErrorCode::kNotFound,
                "the model file has no feature importance; measure it with gradmill explain");
  }
  return wire::from_json<wire::ModelImportance>(
      formats::parse_strict_json(text, "the model's feature importance"));
}

nlohmann::ordered_json evaluate_stored(const Call& call, const wire::EvaluationRequest& request) {
  require_input(!request.models.empty() && request.models.size() <= 10,
                "'models' must have from 1 to 10 entries");
  const EvaluationOptions options = {
      .by = request.by,
      .weight = request.weight,
      .resamples = wire::unsigned_from<std::uint32_t>(request.resamples, "'resamples'"),
      .seed = wire::unsigned_from<std::uint32_t>(request.seed, "'seed'")};
  pipeline::ComparisonBuilder builder(options);
  // Reading a file reserves memory, so it must precede the evaluation's exclusive reservation.
  std::vector<std::pair<std::shared_ptr<const ServedModel>, std::string>> versions;
  for (const std::string& reference : request.models) {
    const std::shared_ptr<const ServedModel> version = call.backend.predictor.served(reference);
    const auto signature = call.backend.predictor.signature(*version);
    versions.emplace_back(version,
                          evaluation::training_summary(*plotted_file(call, *version),
                                                       signature->encoder.header().targets));
  }
  const EvaluationData data(call, request.data_id, request.models.size());
  const model::PredictOptions run = {.stop = call.abandoned()};
  for (const auto& [version, summary] : versions) {
    const std::shared_ptr<const model::Model> loaded = model_to_evaluate(call, version);
    const auto read = [&](const std::vector<std::string>& keep) {
      return data.read(*version, loaded->signature(), keep);
    };
    builder.add(version_reference(version->model, version->version), *loaded, read, run);
    builder.describe_training(summary);
  }
  return pipeline::evaluation_report(std::move(builder).finish(), request.data_id, options, run);
}

wire::Evaluation evaluate_models(Call& call, const wire::EvaluationRequest& request) {
  return wire::from_json<wire::Evaluation>(evaluate_stored(call, request));
}

http::Response evaluation_page(Call& call, const wire::EvaluationRequest& request) {
  return {.type = "text/html",
          .body = pipeline::report_html(pipeline::report_text(evaluate_stored(call, request))),
          .headers = {attachment_header("report.html")}};
}

/// Rounds away the error that a value got from being stored as a standardised float.
double rounded_input(const table::NumericInput& input, double value) {
  if (!input.date_format.empty()) {
    const double seconds = !input.date_format.contains("%M") ? 86'400 : 60;
    return std::round(value / seconds) * seconds;
  }
  const double decimals = 5 - std::floor(std::log10(std::abs(value - input.mean)));
  const double scale = std::pow(10, std::clamp(decimals, 0.0, 12.0));
  return std::round(value * scale) / scale + 0.0;  // The sum turns -0 into 0.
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

wire::PartialDependence model_dependence(Call& call, const wire::DependenceRequest& request) {
  const auto version = call.backend.coordinator.models().resolve(request.model);
  const auto served = std::make_shared<const ServedModel>(served_model_of(*version));
  const auto signature = call.backend.predictor.signature(*served);
  require_input(!signature->takes_items(), "only a model that was trained on a table has columns");
  const ModelRows rows = request.data_id.empty()
                             ? rows_of_model(call, *version, *signature)
                             : rows_of_stored_table(call, request.data_id, *signature);
  const DependenceResult result = model::partial_dependence(*model_to_evaluate(call, served),
                                                            rows.table,
                                                            rows.incomplete,
                                                            request.column,
                                                            {.points = 32, .sample_rows = 500},
                                                            {.stop = call.abandoned()});
  wire::PartialDependence response;
  response.column = result.column;
  response.type = result.type;
  response.rows = static_cast<std::int64_t>(result.rows);
  response.values = result.values;
  response.numbers = result.numbers;
  response.outputs = signature->labels.empty() ? signature->encoder.header().target_names("value")
                                               : signature->labels;
  response.means = result.means;
  for (const table::EncodedColumn& column : signature->encoder.columns()) {
    const auto* const input = std::get_if<table::NumericInput>(&column.input);
    if (rows.table.has_dates_as_seconds && input != nullptr && column.name == result.column) {
      std::ranges::transform(result.numbers, response.values.begin(), [&](double number) {
        return rest::input_text(*input, rounded_input(*input, number));
      });
    }
  }
  return response;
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
      route("GET /api/v1/models/{model}/dependence",
            "modelDependence",
            "Get the partial dependence of a model's predictions on one column.",
            model_dependence),
      route("GET /api/v1/models/{model}/example",
            "modelExample",
            "Get a row of a model's data, to try a prediction with.",
            model_example),
      route("GET /api/v1/models/{model}/residuals",
            "modelResiduals",
            "Get a regressor's actual and predicted values for a sample of held-out rows.",
            model_residuals),
      route("POST /api/v1/evaluations",
            "evaluateModels",
            "Evaluate and compare models on stored, labelled data.",
            evaluate_models)
          .needing("models")
          .needing("data_id")
          .reading()
          .failing(404),
      route("POST /api/v1/evaluations:report",
            "evaluateModels.report",
            "Get an evaluation as a self-contained HTML page.",
            evaluation_page)
          .needing("models")
          .needing("data_id")
          .returning({"text/html"})
          .reading()
          .failing(404),
  };
}

}  // namespace gradmill::coordinator::web
