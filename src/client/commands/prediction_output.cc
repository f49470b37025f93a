#include "client/commands/prediction_output.h"

#include "base/error.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/output_file.h"
#include "model/exchange/model_format.h"
#include "pipeline/predict/stored_output.h"

namespace gradmill::client {

void check_prediction_output(const std::string& path) {
  if (!names_file(path)) {
    return;
  }
  for (const char* extension :
       {".xlsx", ".xls", ".jsonl", ".ndjson", ".arrow", ".feather", ".zip", ".gz"}) {
    if (path.ends_with(extension)) {
      throw invalid_input(std::string("--output: predictions cannot be written as ") + extension +
                          "; use .csv or .parquet");
    }
  }
  check_writable("--output", path);
  if (table::is_parquet_path(path)) {
    table::check_parquet_support();
  }
  if (exchange::has_model_extension(path) || exchange::is_gradmill_model(path)) {
    throw invalid_input("--output: '" + path +
                        "' is a model or has a model extension; write predictions to another file");
  }
}

std::optional<pipeline::OutputFormat> format_of_path(const std::string& path) {
  return path == "-" ? pipeline::OutputFormat::kCsv : pipeline::format_of_output(path);
}

pipeline::PredictionWriter::Sink prediction_sink(const std::string& path,
                                                 Spool& file,
                                                 const Console& console) {
  if (names_file(path)) {
    return [&file](std::string_view bytes) { file.append(bytes); };
  }
  return [&console](std::string_view bytes) { console.out << bytes << std::flush; };
}

std::string metric_members(const Metrics& metrics) {
  auto members = nlohmann::ordered_json::object();
  for (const char* const name : {"accuracy", "rmse"}) {
    if (metrics.contains(name)) {
      members[name] = metrics.at(name);
      members["metrics"] = metrics_to_json(metrics);
    }
  }
  return json_text(members, -1);
}

}  // namespace gradmill::client
