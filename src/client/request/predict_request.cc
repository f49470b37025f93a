#include "client/request/predict_request.h"

#include <cstddef>

#include "base/error.h"
#include "base/number.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/schema_options.h"

namespace gradmill::client {
namespace {

Threshold parse_threshold(const std::string& text) {
  const std::size_t equals = text.rfind('=');
  const std::optional<double> least = parse_real<double>(text.substr(equals + 1));
  if (!least || !(*least >= 0 && *least <= 1)) {
    throw invalid_input("--threshold: " + program::in_quotes(text) +
                        " is not P or LABEL=P, with P from 0 to 1");
  }
  return {equals == std::string::npos ? "" : text.substr(0, equals), *least};
}

}  // namespace

std::optional<Request> parse_predict(const std::vector<std::string>& words) {
  PredictRequest request;
  program::CommandLine line(program_name() + " predict",
                            "Predict the class or the target values of each row.");
  line.positional(kModel, kModelOrFileHelp)
      .optional_positional("<file>", kTablesHelp)
      .option("--row", "LIST", std::nullopt, "predict one row of comma-separated values")
      .option("--file", "FILE", std::nullopt, "same as <file> (default: stdin)")
      .option("--output", "FILE", "", "write the predictions and class probabilities as CSV")
      .option("--threshold",
              "P",
              std::nullopt,
              "decision threshold for the second of two classes, or LABEL=P for a named class")
      .flag("--labelled", "the input includes the label column; also report metrics");
  add_node_option(line);
  line.epilogue(
      "Columns are matched by name, or by position if the table has no header. Text output has "
      "one\n"
      "line per row. JSON output is one object with model, version, predictions and metrics.\n"
      "A model file is run locally. A registered model requires a coordinator and, if access\n"
      "control is enabled, at least the viewer role.\n"
      "\n"
      "Examples:\n"
      "  gradmill predict houses.safetensors new.csv --output prices.csv\n"
      "  gradmill predict iris.safetensors --row 5.1,3.5,1.4,0.2\n");
  std::vector<std::string> rest = words;
  const std::vector<std::string> extra_files = take_extra_positionals(rest, 2);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = arguments->text(kModel);
  const char* const file = arguments->given("<file>") ? "<file>" : "--file";
  if (arguments->given("<file>") && arguments->given("--file")) {
    throw_conflict("<file>", "--file");
  }
  if (arguments->given("--row")) {
    request.row = arguments->text("--row");
    if (arguments->given(file)) {
      throw_conflict("--row", file);
    }
  } else if (arguments->given(file)) {
    request.tables = extra_files;
    request.tables.insert(request.tables.begin(), arguments->text(file));
  }
  if (arguments->given("--threshold")) {
    request.threshold = parse_threshold(arguments->text("--threshold"));
  }
  request.nodes = read_node_filter(*arguments);
  if (request.is_local && !request.nodes.empty()) {
    throw invalid_input("--node requires --coordinator");
  }
  request.output = arguments->text("--output");
  request.labelled = arguments->flag("--labelled");
  return request;
}

}  // namespace gradmill::client
