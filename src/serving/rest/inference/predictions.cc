// Predictions for JSON records, CSV tables and images.
#include <set>

#include "base/plain_text.h"
#include "model/bad_rows.h"
#include "model/input_counts.h"
#include "model/tabular_model.h"
#include "net/http/multipart.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_input.h"
#include "pipeline/predict/prediction_writer.h"
#include "serving/rest/inference/json_rows.h"
#include "serving/rest/inference/routes.h"
#include "serving/rest/json_body.h"
#include "table/read/read_table.h"
#include "table/text_input.h"

namespace gradmill::rest {
namespace {

/// Like predict_records(), for any batch and a response of `response_row_bytes` per row.
Predictions predict_batch(const Call& call,
                          const TableModel& model,
                          const model::Batch& batch,
                          std::size_t body_bytes,
                          std::uint64_t response_row_bytes) {
  const std::size_t rows = model::row_count(batch);
  check_response_size(response_row_bytes, rows);
  // While it waits, a request holds its text, cells, predictions and one encoded chunk.
  const ServedModel& version = *model.served;
  const std::size_t row_bytes =
      (model.signature->encoder.columns().size() + 1) * sizeof(table::Cell) +
      2 * version.layout.value_bytes();
  const std::size_t chunk_rows = std::min<std::size_t>(rows, rows_of_part(version));
  call.exchange.resize_reservation(3 * body_bytes + rows * row_bytes +
                                   chunk_rows * version.features * sizeof(float));
  call.exchange.abort_if_abandoned();

  std::optional<pipeline::Threshold> threshold;
  for (const auto& [name, value] : call.request().parameters()) {
    if (name == "threshold") {
      threshold = pipeline::Threshold::parse(value, version);
    }
  }
  Predictions predictions = model.runner->predict(call, batch);
  if (threshold) {
    threshold->apply(predictions, version.layout);
  }
  call.exchange.reserve_memory(rows * response_row_bytes);
  return predictions;
}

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
                                    pipeline::OutputOptions options = {}) {
  const PredictionsView view = predictions.view(model.served->layout);
  const bool is_json = options.format == pipeline::OutputFormat::kJson;
  options.intervals = model.intervals;
  std::string body;
  body.reserve(128 + view.rows() * (is_json ? model.json_row_bytes : model.csv_row_bytes));
  pipeline::PredictionWriter writer(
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
                             pipeline::PredictionInput input,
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
      {.format = is_json ? pipeline::OutputFormat::kJson : pipeline::OutputFormat::kAppendedCsv,
       .details = std::move(input.details),
       .input = appended_to});
}

/// Returns the options with the encoding of a request such as `text/csv; charset=windows-1252`.
table::ReadOptions charset_of(const Call& call) {
  constexpr std::string_view kParameter = "charset=";
  const std::string type =
      table::to_lower_ascii(std::string(call.request().header("content-type")));
  const std::size_t start = type.find(kParameter);
  table::ReadOptions options;
  if (start != std::string::npos && type.starts_with(kCsv)) {
    std::string& name = options.format.encoding = type.substr(start + kParameter.size());
    name.resize(std::min(name.size(), name.find_first_of("; ")));
    std::erase(name, '"');
    options.format.check();
    options.explicit_options = {"encoding"};
  }
  return options;
}

/// Parses a CSV body and keeps only the model's columns. Parsing needs a reservation, because every
/// byte may start a column, which takes far more memory than a cell.
pipeline::PredictionInput csv_input(const Call& call,
                                    const TableModel& model,
                                    const std::string& body,
                                    table::RawRows& written) {
  const model::Signature& signature = *model.signature;
  constexpr std::size_t kSmallBodyBytes = 2048;
  const std::shared_ptr<void> reservation =
      body.size() > kSmallBodyBytes ? call.host.reserve_table(call.caller(), body.size()) : nullptr;
  table::Table whole;
  try {
    whole = table::read_untrusted_table(
        {body, "the file"}, pipeline::input_read_options(signature, charset_of(call)), written);
  } catch (const Error& error) {
    table::replace_encoding_remedy(error, ", or add charset=ENCODING to its Content-Type");
    throw;
  }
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
  return pipeline::table_input(signature, std::move(whole), "the file");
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

http::Response predict_json(Call& call,
                            const TableModel& model,
                            nlohmann::json rows,
                            std::size_t body_bytes,
                            Diagnostics warnings) {
  const table::Encoder& encoder = model.signature->encoder;
  check_response_size(model.json_row_bytes, rows.size());
  std::map<std::size_t, std::string> item_errors;
  const std::vector<std::string> items =
      take_items(rows, model.item_columns, encoder.columns().size(), item_errors);
  const DecodedRows decoded = rows_in(rows, *model.signature, items, item_errors);
  model::require_usable_row(decoded.bad_rows, rows.size(), "'rows'");
  for (nlohmann::json& row : rows) {
    row.clear();  // The destructor would first move all cells to a stack of its own.
  }
  const std::size_t count = std::exchange(rows, nullptr).size();
  pipeline::RowDetails details = pipeline::RowDetails::of(count, decoded.bad_rows);
  const std::size_t error_bytes = details.bytes() ? details.bytes()->size() : 0;
  const Predictions predictions =
      predict_records(call,
                      model,
                      {&decoded.cells, count, decoded.incomplete, items},
                      body_bytes + error_bytes,
                      warnings);
  return predictions_response(
      model,
      predictions,
      warnings,
      {.format = pipeline::OutputFormat::kJson, .details = std::move(details)});
}

http::Response predict_images(Call& call,
                              const TableModel& model,
                              std::span<const std::string> images,
                              std::size_t body_bytes,
                              Diagnostics warnings) {
  if (!model.item_columns.holds_images) {
    throw wrong_type(call.request(), "application/json, because the model does not take images");
  }
  const model::RecordRows records = {.rows = images.size(), .texts = images};
  const Predictions predictions = predict_records(call, model, records, body_bytes, warnings);
  return predictions_response(model, predictions, warnings);
}

/// Predicts the files of a form: any number of images, or one table.
http::Response predict_form(Call& call,
                            const TableModel& model,
                            const std::string& body,
                            Diagnostics warnings) {
  const std::vector<std::string> files =
      http::form_files(call.request().header("content-type"), body);
  if (model.item_columns.holds_images) {
    return predict_images(call, model, files, body.size(), std::move(warnings));
  }
  if (files.size() > 1) {
    throw invalid_input("the model does not take images; send one CSV file per request");
  }
  if (files.front().size() > kRowsBytesMax) {
    throw http::HttpError(413, "the table is too large: at most 8 MiB are accepted");
  }
  call.exchange.resize_reservation(body.size() + kParsedFactor * files.front().size());
  return predict_csv(call, model, files.front(), std::move(warnings));
}

/// A prediction request that has been read.
struct PredictionBody {
  std::string type;
  std::string bytes;
  nlohmann::json rows{};  ///< Only for JSON.
  std::optional<double> interval{};
};

template <class Query>
PredictionBody read_prediction_body(Call& call, Query& query) {
  const std::string type = call.request().media_type();
  const bool has_files = type.starts_with("image/") || type == kMultipart;
  if (type != kJson && type != kCsv && !has_files) {
    throw wrong_type(call.request(), "application/json, text/csv, image/* or multipart/form-data");
  }
  if (!call.request().query.empty()) {
    query = parse_url<Query>(call);
  }
  return {.type = type,
          .bytes = has_files ? call.exchange.read_all(kItemBytesMax, 3)
                             : call.exchange.read_all(kRowsBytesMax, kParsedFactor),
          .interval = query.__isset.interval ? std::optional(query.interval) : std::nullopt};
}

http::Response predict_body(Call& call, const std::string& reference, PredictionBody body) {
  std::shared_ptr<const TableModel> model = call.host.find(reference);
  call.requested_model = model->served;
  if (body.interval) {
    model = std::make_shared<const TableModel>(
        with_intervals(*model, model->runner->intervals(*body.interval)));
  }
  Diagnostics warnings;
  if (body.type == kJson) {
    return predict_json(call, *model, std::move(body.rows), body.bytes.size(), std::move(warnings));
  }
  if (body.type == kCsv) {
    return predict_csv(call, *model, body.bytes, std::move(warnings));
  }
  if (body.type == kMultipart) {
    return predict_form(call, *model, body.bytes, std::move(warnings));
  }
  return predict_images(call, *model, {&body.bytes, 1}, body.bytes.size(), std::move(warnings));
}

http::Response predict_rows(Call& call) {
  wire::PredictionQuery query;
  PredictionBody body = read_prediction_body(call, query);
  std::string& reference = query.model;
  nlohmann::json fields = body.type == kJson ? parse_object(body.bytes) : nlohmann::json::object();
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
  body.rows = std::move(fields["rows"]);
  return predict_body(call, reference, std::move(body));
}

/// Converts MLflow's {"columns": [...], "data": [[...], ...]}. Without names, the rows stay arrays.
nlohmann::json records_of_split(const Call& call, nlohmann::json split) {
  const nlohmann::json names = split.value("columns", nlohmann::json::array());
  nlohmann::json rows = std::move(split["data"]);
  require_input(names.is_array() && rows.is_array(),
                "'dataframe_split' needs the arrays 'columns' and 'data'");
  if (names.empty() ||
      !std::ranges::all_of(names, [](const nlohmann::json& name) { return name.is_string(); })) {
    return rows;
  }
  const std::uint64_t name_bytes =
      names.dump().size() * rows.size();  // Each record repeats the names.
  if (name_bytes > 4 * kRowsBytesMax) {
    throw http::HttpError(413, "'dataframe_split' has too many values; send fewer rows");
  }
  call.exchange.reserve_memory(kParsedFactor * name_bytes);
  for (std::size_t n = 0; n < rows.size(); ++n) {
    require_input(
        rows[n].is_array() && rows[n].size() == names.size(),
        fmt::format("row {} must have a value for each of the {} columns", n + 1, names.size()));
    nlohmann::json record = nlohmann::json::object();
    for (std::size_t k = 0; k < names.size(); ++k) {
      record[names[k].get<std::string>()] = std::move(rows[n][k]);
    }
    require_input(record.size() == names.size(), "'columns' has a name more than once");
    rows[n] = std::move(record);
  }
  return rows;
}

/// Returns the rows of one record, of an array of records, of {"rows": [...]}, or of MLflow's
/// forms.
nlohmann::json records_in(const Call& call, nlohmann::json body) {
  if (body.is_array()) {
    return body;
  }
  for (const char* const name : {"rows", "instances", "dataframe_records", "dataframe_split"}) {
    if (const auto rows = body.find(name); rows != body.end() && rows->is_structured()) {
      if (body.size() > 1) {
        throw invalid_input(
            fmt::format("'{}' must be the only field; options belong in the query string", name));
      }
      return rows->is_object() && rows.key() == "dataframe_split"
                 ? records_of_split(call, std::move(*rows))
                 : std::move(*rows);
    }
  }
  nlohmann::json rows = nlohmann::json::array();
  rows.push_back(std::move(body));
  return rows;
}

http::Response predict_with(Call& call, const std::string& name) {
  wire::PredictionOptions options;
  PredictionBody body = read_prediction_body(call, options);
  if (body.type == kJson) {
    body.rows = records_in(call, parse_object_or_array(body.bytes));
  }
  return predict_body(call, name, std::move(body));
}

wire::ModelColumns model_columns(Call& call, const wire::ServedModelRequest& request) {
  return columns_of(*call.host.find(request.model));
}

constexpr std::string_view kPredictionSummary =
    "Predict JSON rows or a CSV table of up to 8 MiB, or images of up to 64 MiB. With "
    "Accept: text/csv, the response is the table with predictions appended.";

Route predicting(Route route, std::string_view json_schema) {
  return std::move(route)
      .taking({kJson, json_schema})
      .taking({kCsv})
      .taking({kAnyImage})
      .taking({kMultipart, "FormFiles"})
      .returning({kJson, "Predictions"})
      .returning({kCsv})
      .failing(503)
      .reading();
}

}  // namespace

Predictions predict_records(const Call& call,
                            const TableModel& model,
                            model::RecordRows records,
                            std::size_t body_bytes,
                            Diagnostics& warnings) {
  const model::Signature& signature = *model.signature;
  if (signature.takes_items()) {
    ItemBatch items;
    for (const std::string& item : records.texts) {
      items.add({.bytes = item});
    }
    Predictions predictions =
        predict_batch(call, model, items.view(), body_bytes, model.json_row_bytes);
    for (const std::uint32_t row : records.incomplete) {
      mark_incomplete(predictions, model.served->layout, row);
    }
    return predictions;
  }
  const InputCounts counts = model::count_inputs(signature, records);
  records.counts = &counts;
  Predictions predictions = predict_batch(call, model, records, body_bytes, model.json_row_bytes);
  warnings.append_range(signature.input_warnings(*records.cells, records.incomplete, counts));
  return predictions;
}

Routes prediction_routes() {
  return {
      predicting(Route("POST /api/v1/predictions", "predict", kPredictionSummary, predict_rows)
                     .parsing<wire::PredictionQuery>()
                     .failing(404),
                 "PredictionRequest"),
      query_route("GET /api/v1/models/{model}/columns",
                  "servedModel",
                  "Get a model version's input and output columns.",
                  model_columns),
  };
}

Route sole_model_route(const std::string& name) {
  const auto run = [name](Call& call) { return predict_with(call, name); };
  return predicting(Route("POST /predict", "predict.records", kPredictionSummary, run)
                        .parsing<wire::PredictionOptions>(),
                    "Records");
}

}  // namespace gradmill::rest
