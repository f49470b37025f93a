#include "base/plain_text.h"
#include "coordinator/api/json_body.h"
#include "coordinator/api/json_rows.h"
#include "coordinator/api/routes/routes.h"
#include "engine/predict/class_decision.h"
#include "engine/predict/prediction_input.h"
#include "engine/predict/prediction_writer.h"
#include "model/tabular_model.h"
#include "table/read/read_table.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::coordinator::web {
namespace {

/// Returns the first few warnings as headers. CSV cannot carry them, and proxies limit header
/// sizes.
http::Fields as_headers(std::span<const Diagnostic> warnings) {
  http::Fields headers;
  for (const Diagnostic& warning : warnings.first(std::min<std::size_t>(warnings.size(), 7))) {
    headers.emplace_back("Gradmill-Warning", plain_line(warning.message));
  }
  return headers;
}

http::Response predictions_response(const TableModel& model,
                                    const Predictions& predictions,
                                    Diagnostics warnings,
                                    engine::OutputOptions options = {}) {
  const PredictionsView view = predictions.view(model.served->layout);
  const bool is_json = options.format == engine::OutputFormat::kJson;
  options.intervals = model.intervals;
  std::string body;
  body.reserve(128 + view.rows() * (is_json ? model.json_row_bytes : model.csv_row_bytes));
  engine::PredictionWriter writer(
      model.outputs, std::move(options), [&](std::string_view bytes) { body += bytes; });
  writer.write(view);
  warnings = writer.warnings(std::move(warnings));
  writer.finish(warnings);
  return {.type = is_json ? kJson : "text/csv; charset=utf-8",
          .body = std::move(body),
          .headers = is_json ? http::Fields() : as_headers(warnings)};
}

/// Predicts a checked table. If `appended_to` is set, responds with these rows as CSV.
http::Response predict_table(Call& call,
                             const TableModel& model,
                             engine::PredictionInput input,
                             std::size_t body_bytes,
                             Diagnostics warnings,
                             const table::RawRows* appended_to = nullptr) {
  const model::Rows rows = model::rows_from(0, input.rows());
  const std::size_t error_bytes = input.details.bytes() ? input.details.bytes()->size() : 0;
  const bool is_json = appended_to == nullptr;
  const Predictions predictions =
      predict_batch(call,
                    model,
                    model::TableRows{&input.table, rows, input.incomplete},
                    body_bytes + error_bytes,
                    is_json ? model.json_row_bytes : model.csv_row_bytes);
  warnings.insert(warnings.end(), input.warnings.begin(), input.warnings.end());
  return predictions_response(
      model,
      predictions,
      std::move(warnings),
      {.format = is_json ? engine::OutputFormat::kJson : engine::OutputFormat::kAppendedCsv,
       .details = std::move(input.details),
       .input = appended_to});
}

/// Parses a CSV body and keeps only the model's columns. Parsing needs a reservation, because every
/// byte may start a column, which takes far more memory than a cell.
engine::PredictionInput csv_input(const Call& call,
                                  const TableModel& model,
                                  const std::string& body,
                                  table::RawRows& written) {
  const model::Signature& signature = *model.signature;
  constexpr std::size_t kSmallBodyBytes = 2048;
  std::optional<Uploads::Reservation> reservation;
  if (body.size() > kSmallBodyBytes) {
    reservation.emplace(call.backend.uploads, call.caller(), body.size());
  }
  table::Table whole = table::read_untrusted_table(
      {body, "the file"}, engine::input_read_options(signature), written);
  check_response_size(model.csv_row_bytes, whole.rows());  // Before rows get error messages.
  try {
    signature.name_columns(whole);
  } catch (const Error& error) {
    throw invalid_input(std::string("the file ") + error.what());
  }
  std::set<std::string_view> names(signature.text_columns.begin(), signature.text_columns.end());
  for (const table::EncodedColumn& column : signature.encoder.columns()) {
    names.insert(column.name);
  }
  std::erase_if(whole.columns,
                [&](const table::Column& column) { return !names.contains(column.name); });
  whole.columns.shrink_to_fit();
  return engine::table_input(signature, std::move(whole), "the file");
}

http::Response predict_csv(Call& call,
                           const TableModel& model,
                           const std::string& body,
                           Diagnostics warnings) {
  if (model.served->backbone && !model.served->has_encoder) {
    throw wrong_type(call.request(), "application/json, because the model does not take a table");
  }
  table::RawRows written;
  return predict_table(call,
                       model,
                       csv_input(call, model, body, written),
                       body.size(),
                       std::move(warnings),
                       call.request().header("accept") == kCsv ? &written : nullptr);
}

/// Decodes rows, and throws Error(kInvalidInput) if one cannot be encoded. A single row is checked
/// later, when it is predicted.
table::CellRows checked_rows(const nlohmann::json& rows, const table::Encoder& encoder) {
  constexpr std::size_t kAtOnce = 64;
  table::CellRows cells = rows_in(rows, encoder);
  for (std::size_t first = 0; rows.size() > 1 && first < rows.size(); first += kAtOnce) {
    static_cast<void>(encoder.encode(cells, first, std::min(kAtOnce, rows.size() - first)));
  }
  return cells;
}

/// Predicts JSON rows. Only rows with invalid values take the slower path through a table.
http::Response predict_json(Call& call,
                            const TableModel& model,
                            nlohmann::json rows,
                            std::size_t body_bytes,
                            Diagnostics warnings) {
  const table::Encoder& encoder = model.signature->encoder;
  check_response_size(model.json_row_bytes, rows.size());
  const std::vector<std::string> items =
      take_items(rows, model.item_columns, encoder.columns().size());
  table::CellRows cells;
  std::optional<engine::PredictionInput> input;
  try {
    cells = checked_rows(rows, encoder);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    input =
        engine::table_input(*model.signature, table_in(rows, *model.signature, items), "'rows'");
  }
  for (nlohmann::json& row : rows) {
    row.clear();  // The destructor would first move all cells to a stack of its own.
  }
  const std::size_t count = std::exchange(rows, nullptr).size();
  if (input) {
    return predict_table(call, model, *std::move(input), body_bytes, std::move(warnings));
  }
  const Predictions predictions =
      predict_records(call, model, {&cells, count, {}, items}, body_bytes);
  std::ranges::move(model.signature->drift_warnings(cells, {}), std::back_inserter(warnings));
  return predictions_response(model, predictions, warnings);
}

http::Response predict_image(Call& call,
                             const TableModel& model,
                             const std::string& body,
                             const Diagnostics& warnings) {
  if (!model.item_columns.holds_images) {
    throw wrong_type(call.request(), "application/json, because the model does not take images");
  }
  const model::RecordRows record = {.rows = 1, .texts = {&body, 1}};
  return predictions_response(model, predict_records(call, model, record, body.size()), warnings);
}

http::Response predict_rows(Call& call) {
  const std::string type = call.request().media_type();
  const bool is_image = type.starts_with("image/");
  if (type != kJson && type != kCsv && !is_image) {
    throw wrong_type(call.request(), "application/json, text/csv or image/*");
  }
  const auto query = call.request().query.empty() ? wire::PredictionQuery()
                                                  : parse_url<wire::PredictionQuery>(call);
  std::string reference = query.model;
  const std::string body = is_image ? call.exchange.read_all(kItemBytesMax, 3)
                                    : call.exchange.read_all(kRowsBytesMax, kParsedFactor);
  nlohmann::json fields = type == kJson ? parse_object(body) : nlohmann::json::object();
  for (const auto& [name, value] : fields.get_ref<const nlohmann::json::object_t&>()) {
    if (name == "model" && value.is_string() && reference.empty()) {
      reference = value;
    } else if (name != "rows") {
      throw invalid_input(name == "model" ? "'model' must be a string and be given only once"
                                          : quoted_value(name, 100) +
                                                " is unknown; expected 'model' and 'rows'");
    }
  }
  if (reference.empty()) {
    throw invalid_input(
        "'model' is missing; give NAME, NAME@VERSION or NAME@ALIAS in the body or query string");
  }
  std::shared_ptr<const TableModel> model = call.backend.models.find(reference);
  call.requested_model = model->served;
  if (query.__isset.interval) {
    model = std::make_shared<const TableModel>(
        with_intervals(*model, call.backend.predictor.intervals(*model->served, query.interval)));
  }
  Diagnostics warnings = call.backend.models.warnings_on(reference, *model);
  if (is_image) {
    return predict_image(call, *model, body, warnings);
  }
  if (type == kCsv) {
    return predict_csv(call, *model, body, std::move(warnings));
  }
  return predict_json(call, *model, std::move(fields["rows"]), body.size(), std::move(warnings));
}

/// Collects up to `rows` finished predictions, which may span several output blobs.
JobPredictions known_predictions(const Call& call,
                                 const wire::JobStatus& job,
                                 std::uint64_t first_row,
                                 std::uint32_t rows) {
  JobPredictions all;
  all.first_row = first_row;
  for (bool has_more = true; has_more && all.rows < rows;) {
    const JobPredictions part = call.backend.coordinator.jobs().predictions(
        job.job_id, first_row + all.rows, rows - all.rows, {});
    if (part.submitted_ms != job.submitted) {
      throw Error(ErrorCode::kNotFound,
                  "job '" + job.job_id + "' was deleted and its ID has been reused");
    }
    all.predictions.classes += part.predictions.classes;
    all.predictions.values += part.predictions.values;
    all.names.insert(all.names.end(), part.names.begin(), part.names.end());
    all.rows += part.rows;
    all.ended = part.ended;
    has_more = part.rows > 0 && !part.ended;
  }
  return all;
}

/// Returns the names for a job's output. The classes of a multi-label model are only in its file.
table::Header job_output_header(const Call& call, const ServedModel& version) {
  try {
    if (version.layout.target_count > 1) {
      return call.backend.predictor.signature(version)->encoder.header();
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {  // The output outlives a deleted model.
      throw;
    }
  }
  return {};
}

http::Response job_output(Call& call, const wire::JobOutputRequest& request) {
  const wire::GetJobResponse job = call.backend.coordinator.jobs().details(request.job_id);
  if (!job.status.__isset.prediction) {
    throw invalid_input("job '" + request.job_id + "' is not a prediction job");
  }
  const auto version = std::make_shared<ServedModel>(wire::prediction_plan_of(job).model);
  TableModel model = describe_outputs(version, job_output_header(call, *version));
  if (request.__isset.interval) {
    model = with_intervals(std::move(model),
                           call.backend.predictor.intervals(*version, request.interval));
  }
  const auto rows = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      kResponseBytesMax / model.json_row_bytes, 1, wire::rows_max_from(request.rows_max)));
  call.exchange.reserve_memory(rows * model.json_row_bytes);
  JobPredictions known =
      known_predictions(call,
                        job.status,
                        wire::unsigned_from<std::uint64_t>(request.first_row, "the first row"),
                        rows);
  if (const auto threshold = engine::Threshold::parse(request.threshold, *version)) {
    threshold->apply(known.predictions, version->layout);
  }
  if (request.acknowledge && known.ended && call.principal.role >= Role::OPERATOR) {
    call.backend.coordinator.results().note_taken(request.job_id);
  }
  nlohmann::ordered_json page = {{"next_row", nullptr}};
  if (!known.ended) {
    page["next_row"] = known.first_row + known.rows;
  }
  if (!known.names.empty()) {
    page["names"] = known.names;
  }
  http::Response response = {.type = kJson};
  engine::PredictionWriter writer(model.outputs,
                                  {.intervals = model.intervals},
                                  [&](std::string_view bytes) { response.body += bytes; });
  writer.write(known.predictions.view(version->layout));
  // The submission returned the other warnings.
  writer.finish(RowWarnings(known.predictions.view(version->layout)).appended_to({}),
                json_line(page));
  return response;
}

}  // namespace

Predictions predict_batch(const Call& call,
                          const TableModel& model,
                          const model::Batch& batch,
                          std::size_t body_bytes,
                          std::uint64_t response_row_bytes) {
  const std::size_t rows = model::row_count(batch);
  check_response_size(response_row_bytes, rows);
  // While it waits for nodes, a request holds its text, cells, predictions and one encoded chunk.
  const ServedModel& version = *model.served;
  const std::size_t row_bytes =
      (model.signature->encoder.columns().size() + 1) * sizeof(table::Cell) +
      2 * version.layout.value_bytes();
  const std::size_t chunk_rows = std::min<std::size_t>(rows, rows_of_part(version));
  call.exchange.resize_reservation(3 * body_bytes + rows * row_bytes +
                                   chunk_rows * version.features * sizeof(float));
  call.exchange.abort_if_abandoned();

  PredictionCaller caller = {.has_left = [&] { return call.exchange.has_hung_up(); }};
  std::optional<engine::Threshold> threshold;
  for (const auto& [name, value] : call.request().parameters()) {
    if (name == "node") {
      const std::vector<std::string_view> names = http::split(value, ',');
      caller.nodes.assign(names.begin(), names.end());
    } else if (name == "threshold") {
      threshold = engine::Threshold::parse(value, version);
    }
  }
  Predictions predictions = call.backend.predictor.predict(model.served, batch, caller).rows;
  if (threshold) {
    threshold->apply(predictions, version.layout);
  }
  call.exchange.reserve_memory(rows * response_row_bytes);
  return predictions;
}

Predictions predict_records(const Call& call,
                            const TableModel& model,
                            const model::RecordRows& records,
                            std::size_t body_bytes) {
  if (!model.signature->takes_items()) {
    return predict_batch(call, model, records, body_bytes, model.json_row_bytes);
  }
  ItemBatch items;
  for (const std::string& item : records.texts) {
    items.add({.bytes = item});
  }
  return predict_batch(call, model, items.view(), body_bytes, model.json_row_bytes);
}

Routes prediction_routes() {
  return {
      body_route<wire::PredictionQuery>(
          "POST /api/v1/predictions",
          "predict",
          "Predict JSON rows or a CSV table of up to 8 MiB, or an image of up to 64 MiB. With "
          "Accept: text/csv, the response is the table with predictions appended.",
          predict_rows)
          .taking({kJson, "PredictionRequest"})
          .taking({kCsv})
          .taking({kAnyImage})
          .returning({kJson, "Predictions"})
          .returning({kCsv})
          .failing(404)
          .failing(503)
          .reading(),
      route("GET /api/v1/jobs/{job_id}/predictions",
            "jobPredictions",
            "Get a prediction job's output so far, in input order.",
            job_output)
          .returning({kJson, "Predictions"}),
  };
}

}  // namespace gradmill::coordinator::web
