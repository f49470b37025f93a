// Version 2 of the Open Inference Protocol (KServe), with Triton's binary tensors.
#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number.h"
#include "base/number_text.h"
#include "pipeline/predict/class_decision.h"
#include "protocol/model_name.h"
#include "protocol/row_warnings.h"
#include "serving/rest/inference/json_rows.h"
#include "serving/rest/inference/routes.h"
#include "serving/rest/inference/tensor_rows.h"
#include "serving/rest/json_body.h"

namespace gradmill::rest {
namespace {

/// Builds a model reference from the name and the optional version in the path.
std::string reference_in(const Call& call) {
  const http::Fields& values = call.path_values;
  return values.size() == 1 ? values[0].second : values[0].second + '@' + values[1].second;
}

std::shared_ptr<const TableModel> model_in(const Call& call) {
  return call.host.find(reference_in(call));
}

wire::TensorMetadata tensor_called(std::string_view name,
                                   std::string_view datatype,
                                   std::size_t columns) {
  wire::TensorMetadata tensor;
  tensor.name = name;
  tensor.datatype = datatype;
  tensor.shape = {-1};
  if (columns > 0) {
    tensor.shape.push_back(static_cast<std::int64_t>(columns));
  }
  return tensor;
}

struct OutputTensor {
  std::string_view name;
  std::string_view datatype;
  std::size_t columns = 0;  ///< 0 for a one-dimensional tensor.
  bool is_binary = false;   ///< Whether its data follows the JSON.
};

std::vector<OutputTensor> outputs_of(const PredictionLayout& layout) {
  if (layout.embedding > 0) {
    return {{"embedding", "FP32", layout.embedding}};
  }
  if (layout.target_count > 0) {
    return {{"predictions", "FP64", layout.target_count}};
  }
  return {
      {"label", "BYTES"},
      {layout.probabilities > 0 ? "probabilities" : "probability", "FP32", layout.probabilities}};
}

/// The per-row errors. A client must request this output to receive partial results, because other
/// clients could read absent values as zeros.
constexpr OutputTensor kErrorOutput = {"error", "BYTES"};

std::vector<OutputTensor> outputs_wanted(const InferenceRequest& request,
                                         const PredictionLayout& layout) {
  std::vector<OutputTensor> all = outputs_of(layout);
  if (!request.outputs.empty()) {
    all.push_back(kErrorOutput);
  }
  for (OutputTensor& output : all) {
    output.is_binary = request.outputs_are_binary;
  }
  if (request.outputs.empty()) {
    return all;
  }
  std::vector<OutputTensor> wanted;
  for (const RequestedOutput& output : request.outputs) {
    const auto found = std::find_if(all.begin(), all.end(), [&](const OutputTensor& tensor) {
      return tensor.name == output.name;
    });
    if (found == all.end()) {
      throw invalid_input("the model has no output " + formats::in_quotes(output.name) +
                          ", or the output was requested twice");
    }
    wanted.emplace_back(*found).is_binary = output.is_binary.value_or(found->is_binary);
    all.erase(found);
  }
  return wanted;
}

Error row_failure(ErrorCode code, std::size_t row, std::string_view reason) {
  return {
      code,
      fmt::format("row {}: {}; request the 'error' output to get predictions for the other rows",
                  row + 1,
                  reason)};
}

/// Throws for the first row without a prediction: kUnavailable if memory ran out, and otherwise
/// kInvalidInput.
void require_all_rows(const PredictionsView& predictions) {
  for (std::size_t row = 0; row < predictions.rows(); ++row) {
    if (const std::optional<RowError> error = predictions.error_at(row)) {
      throw row_failure(
          error == RowError::kOutOfMemory ? ErrorCode::kUnavailable : ErrorCode::kInvalidInput,
          row,
          row_error_text(*error));
    }
  }
}

/// Visits an output's elements in row-major order; `label` receives a class index. A row with an
/// error has an empty label and NaN values.
template <class Label, class Text, class Number>
void visit_elements(const OutputTensor& output,
                    const PredictionsView& predictions,
                    const Label& label,
                    const Text& text,
                    const Number& number) {
  for (std::size_t row = 0; row < predictions.rows(); ++row) {
    const std::optional<RowPrediction> prediction = predictions.at(row);
    if (output.name == kErrorOutput.name) {
      text(prediction ? "" : std::string(row_error_text(predictions.error_at(row).value())));
    } else if (output.name == "label") {
      prediction ? label(prediction->index) : text("");
    } else if (!prediction) {
      for (std::size_t n = 0; n < std::max<std::size_t>(output.columns, 1); ++n) {
        number(std::numeric_limits<float>::quiet_NaN());
      }
    } else if (output.name == "probability") {
      number(prediction->probability);
    } else if (output.name == "embedding") {
      for (const double value : prediction->values) {
        number(static_cast<float>(value));
      }
    } else {
      std::for_each(prediction->probabilities.begin(), prediction->probabilities.end(), number);
      std::for_each(prediction->values.begin(), prediction->values.end(), number);
    }
  }
}

void append_data(std::string& to,
                 const OutputTensor& output,
                 const TableModel& model,
                 const PredictionsView& predictions) {
  to += R"("data":[)";
  visit_elements(
      output,
      predictions,
      [&](std::size_t label) { to.append(model.outputs.labels_in_json.at(label)) += ','; },
      [&](const std::string& text) { to.append(json_line(text)) += ','; },
      [&](auto number) { (std::isnan(number) ? to += "null" : to += number_text(number)) += ','; });
  to.back() = ']';
}

std::string binary_data(const OutputTensor& output,
                        const TableModel& model,
                        const PredictionsView& predictions) {
  std::string bytes;
  const auto add = [&](auto number) {
    bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
  };
  const auto add_text = [&](std::string_view text) {
    add(static_cast<std::uint32_t>(text.size()));
    bytes += text;
  };
  const auto add_label = [&](std::size_t label) { add_text(model.served->labels.at(label)); };
  const auto add_number = [&](double number) {
    if (predictions.layout.target_count > 0) {
      add(number);
    } else {
      add(static_cast<float>(number));
    }
  };
  visit_elements(output, predictions, add_label, add_text, add_number);
  return bytes;
}

http::Response inference_response(const std::optional<std::string>& id,
                                  std::span<const Diagnostic> warnings,
                                  std::span<const OutputTensor> outputs,
                                  const TableModel& model,
                                  const PredictionsView& predictions) {
  const std::string rows = std::to_string(predictions.rows());
  std::string text;
  text.reserve(512);
  text.append(R"({"model_name":)")
      .append(model.outputs.model_in_json)
      .append(R"(,"model_version":")");
  text.append(std::to_string(model.served->version)) += '"';
  if (id) {
    text += R"(,"id":)" + json_line(*id);
  }
  if (!warnings.empty()) {  // The protocol allows only scalar parameters.
    std::string lines;
    for (const Diagnostic& warning : warnings) {
      lines.append(lines.empty() ? "" : "\n").append(warning.message);
    }
    text += R"(,"parameters":{"warnings":)" + json_line(lines) + '}';
  }
  std::string behind;
  for (const OutputTensor& output : outputs) {
    text += &output == outputs.data() ? R"(,"outputs":[)" : ",";
    text.append(R"({"name":")").append(output.name).append(R"(","datatype":")");
    text.append(output.datatype).append(R"(","shape":[)").append(rows);
    text.append(output.columns > 0 ? ',' + std::to_string(output.columns) : "") += "],";
    if (output.is_binary) {
      const std::string bytes = binary_data(output, model, predictions);
      text += R"("parameters":{"binary_data_size":)" + std::to_string(bytes.size()) + '}';
      behind += bytes;
    } else {
      append_data(text, output, model, predictions);
    }
    text += '}';
  }
  text += "]}\n";
  if (behind.empty()) {
    return {.type = kJson, .body = std::move(text)};
  }
  return {.type = kBytes,
          .body = text + behind,
          .headers = {{"Inference-Header-Content-Length", std::to_string(text.size())}}};
}

http::Response infer(Call& call) {
  // Triton's clients send no type or a binary one, and the protocol's curl examples send a form.
  if (const std::string type = call.request().media_type();
      !type.empty() && type != kJson && type != kBytes &&
      type != "application/x-www-form-urlencoded") {
    throw wrong_type(call.request(), kJson);
  }
  const std::shared_ptr<const TableModel> model = model_in(call);
  call.requested_model = model->served;
  const std::string body = call.exchange.read_all(kRowsBytesMax, 2 * kParsedFactor);
  const std::string_view head = std::string_view(body).substr(
      0,
      parse_integer<std::size_t>(call.request().header("inference-header-content-length"))
          .value_or(body.size()));
  const std::string_view binary = std::string_view(body).substr(head.size());
  InferenceRequest request = parse_inference_request(head);
  const std::vector<OutputTensor> outputs = outputs_wanted(request, model->served->layout);
  const auto threshold = pipeline::Threshold::parse(request.threshold, *model->served);
  const bool takes_errors = std::ranges::contains(outputs, kErrorOutput.name, &OutputTensor::name);
  std::vector<std::string> items;
  std::size_t count = 0;
  const DecodedRows rows = [&] {
    TensorRows tensors(std::move(request.inputs),
                       binary,
                       model->signature->encoder,
                       model->inputs,
                       model->item_columns);
    items = tensors.release_items();
    count = tensors.rows();
    return tensors.cells(*model->signature, items);
  }();
  if (!takes_errors && !rows.bad_rows.empty()) {
    const table::BadRow& first = rows.bad_rows.front();
    throw row_failure(ErrorCode::kInvalidInput, first.row, first.message);
  }
  request.outputs = std::vector<RequestedOutput>();  // Its memory is not counted from here on.
  Diagnostics warnings;
  Predictions predictions = predict_records(
      call, *model, {&rows.cells, count, rows.incomplete, items}, body.size(), warnings);
  if (threshold) {
    threshold->apply(predictions, model->served->layout);
  }
  if (!takes_errors) {
    require_all_rows(predictions.view(model->served->layout));
  }
  const PredictionsView view = predictions.view(model->served->layout);
  return inference_response(
      request.id, RowWarnings(view).appended_to(std::move(warnings)), outputs, *model, view);
}

wire::InferenceServer server_metadata(Call& /*call*/, const wire::Nothing& /*request*/) {
  wire::InferenceServer server;
  server.name = "gradmill";
  server.version = GRADMILL_VERSION;
  server.extensions = {"binary_tensor_data", "statistics"};
  return server;
}

template <class Path>
wire::InferenceModel model_metadata(Call& call, const Path& /*path*/) {
  const std::shared_ptr<const TableModel> model = model_in(call);
  wire::InferenceModel about;
  about.name = model->served->model;
  for (const std::int64_t version : call.host.versions(about.name)) {
    about.versions.push_back(std::to_string(version));
  }
  about.platform = "gradmill";
  about.inputs = input_tensors(*model);
  for (const OutputTensor& output : outputs_of(model->served->layout)) {
    about.outputs.push_back(tensor_called(output.name, output.datatype, output.columns));
  }
  return about;
}

wire::InferenceHealth health_of(const std::string& name, bool is_ready) {
  wire::InferenceHealth health;
  health.name = name;
  health.live = true;
  health.ready = is_ready;
  return health;
}

void require_ready(const Call& call, bool needs_backbone) {
  if (const std::string reason = call.host.outage(needs_backbone); !reason.empty()) {
    throw Error(ErrorCode::kUnavailable, reason);
  }
}

wire::InferenceHealth server_live(Call& call, const wire::Nothing& /*request*/) {
  return health_of("gradmill", call.host.outage(/*needs_backbone=*/false).empty());
}

wire::InferenceHealth server_ready(Call& call, const wire::Nothing& /*request*/) {
  require_ready(call, /*needs_backbone=*/false);
  return health_of("gradmill", /*is_ready=*/true);
}

template <class Path>
wire::InferenceHealth model_ready(Call& call, const Path& /*path*/) {
  const std::shared_ptr<const ServedModel> model = model_in(call)->served;
  require_ready(call, model->backbone.has_value());
  return health_of(model->model, /*is_ready=*/true);
}

wire::InferenceCounts counts_of(const Call& call, const std::string& model, std::uint32_t version) {
  const wire::QueryStatistics requests = call.host.statistics(model, version);
  wire::InferenceCounts counts;
  counts.name = model;
  counts.version = std::to_string(version);
  counts.inference_count = requests.rows;
  const auto add = [&](const char* name, const wire::DurationStatistics& seconds) {
    counts.inference_stats[name] = {
        {"count", requests.queries},
        {"ns", std::llround(seconds.mean * 1e9 * static_cast<double>(requests.queries))}};
  };
  add("success", requests.total_seconds);
  add("queue", requests.queue_seconds);
  add("compute_infer", requests.compute_seconds);
  return counts;
}

template <class Path>
wire::InferenceStatistics model_statistics(Call& call, const Path& /*path*/) {
  const std::shared_ptr<const ServedModel> model = model_in(call)->served;
  wire::InferenceStatistics all;
  all.model_stats = {counts_of(call, model->model, model->version)};
  return all;
}

wire::InferenceStatistics all_statistics(Call& call, const wire::Nothing& /*request*/) {
  wire::InferenceStatistics all;
  for (const ModelReference& champion : call.host.champions()) {
    all.model_stats.push_back(counts_of(call, champion.model, champion.version));
  }
  return all;
}

template <class Path>
Route infer_route(std::string_view line, std::string_view id, std::string_view purpose) {
  return Route(line, id, purpose, infer)
      .parsing<Path>()
      .taking({kJson, "InferenceRequest"})
      .returning({kJson, "InferenceResponse"})
      .returning({kBytes})
      .failing(503)
      .reading();
}

}  // namespace

std::vector<wire::TensorMetadata> input_tensors(const TableModel& model) {
  std::vector<wire::TensorMetadata> all;
  for (const exchange::GraphInput& input : model.inputs) {
    using Element = exchange::GraphInput::Element;
    all.push_back(tensor_called(input.name,
                                input.element == Element::kText     ? "BYTES"
                                : input.element == Element::kDouble ? "FP64"
                                                                    : "FP32",
                                input.columns));
  }
  for (const std::string& name : model.item_columns.names) {
    all.push_back(tensor_called(name, "BYTES", 0));
  }
  return all;
}

Routes open_inference_routes() {
  using Model = wire::ServedModelRequest;
  using Version = wire::VersionRequest;
  return {
      infer_route<wire::PredictModelRequest>("POST /v2/models/{model}/infer",
                                             "predict.tensors",
                                             "Run inference with the champion version."),
      infer_route<wire::PredictVersionRequest>("POST /v2/models/{model}/versions/{version}/infer",
                                               "predict.tensorsByVersion",
                                               "Run inference with a specific version."),
      query_route("GET /v2",
                  "getCoordinator.metadata",
                  "Get the server's name and version.",
                  server_metadata),
      query_route(
          "GET /v2/health/live", "getHealth.inferenceLive", "Check server liveness.", server_live),
      query_route("GET /v2/health/ready",
                  "getHealth.inferenceReady",
                  "Check whether predictions can be served.",
                  server_ready)
          .failing(503),
      query_route("GET /v2/models/stats",
                  "modelStatistics.allSums",
                  "Get inference statistics for all champion versions.",
                  all_statistics),
      query_route("GET /v2/models/{model}",
                  "servedModel.metadata",
                  "Get the champion version's input and output metadata.",
                  &model_metadata<Model>),
      query_route("GET /v2/models/{model}/ready",
                  "servedModel.ready",
                  "Check whether the champion version is ready.",
                  &model_ready<Model>)
          .failing(503),
      query_route("GET /v2/models/{model}/stats",
                  "modelStatistics.sums",
                  "Get the champion version's inference statistics in Triton's format.",
                  &model_statistics<Model>),
      query_route("GET /v2/models/{model}/versions/{version}",
                  "servedModel.versionMetadata",
                  "Get a version's input and output metadata.",
                  &model_metadata<Version>),
      query_route("GET /v2/models/{model}/versions/{version}/ready",
                  "servedModel.versionReady",
                  "Check whether a version is ready.",
                  &model_ready<Version>)
          .failing(503),
      query_route("GET /v2/models/{model}/versions/{version}/stats",
                  "modelStatistics.versionSums",
                  "Get a version's inference statistics.",
                  &model_statistics<Version>),
  };
}

}  // namespace gradmill::rest
