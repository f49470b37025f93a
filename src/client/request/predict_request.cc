#include "client/request/predict_request.h"

#include <cstddef>

#include "base/error.h"
#include "base/number.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/schema_options.h"
#include "client/request/verb.h"

namespace gradmill::client {
namespace {

Threshold threshold_of(const std::string& text) {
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
                            "Says the class or the amounts of each row.");
  line.positional(kModel, kModelOrFileHelp)
      .optional_positional("<file>", kTablesHelp)
      .option("--row", "LIST", std::nullopt, "the values of one row, with commas between")
      .option("--file", "FILE", std::nullopt, "as <file>; without any rows come from stdin")
      .option(
          "--output", "FILE", "", "write the answers as CSV, with the probability of each class")
      .option("--threshold",
              "P",
              std::nullopt,
              "say the second of two classes from this probability on; or LABEL=P")
      .flag("--labelled", "the rows have their label: says how good the answers are");
  line.epilogue(
      "Columns are found by their names, in any order; in tables without names by their place.\n"
      "Text: class, label and probability of each row, a line each. JSON: one object with model,\n"
      "version, predictions and metrics. A model file needs no coordinator; a registered model\n"
      "takes the role viewer or operator.\n");
  std::vector<std::string> rest = words;
  const std::vector<std::string> further = take_further_words(rest, 2);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = arguments->text(kModel);
  const char* const file = arguments->given("<file>") ? "<file>" : "--file";
  if (arguments->given("<file>") && arguments->given("--file")) {
    contradict("<file>", "--file");
  }
  if (arguments->given("--row")) {
    request.row = arguments->text("--row");
    if (arguments->given(file)) {
      contradict("--row", file);
    }
  } else if (arguments->given(file)) {
    request.tables = further;
    request.tables.insert(request.tables.begin(), arguments->text(file));
  }
  if (arguments->given("--threshold")) {
    request.threshold = threshold_of(arguments->text("--threshold"));
  }
  request.output = arguments->text("--output");
  request.labelled = arguments->flag("--labelled");
  return request;
}

}  // namespace gradmill::client
