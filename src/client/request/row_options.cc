#include "client/request/row_options.h"

#include "base/error.h"
#include "base/number.h"
#include "client/request/table_options.h"

namespace gradmill::client {

void add_decision_options(program::CommandLine& line) {
  line.option("--interval",
              "P",
              std::nullopt,
              "add a prediction interval with this coverage, such as 0.9; for regression");
  line.option("--threshold",
              "P",
              "",
              "decision threshold for the positive class, or LABEL=P for a named class");
}

std::optional<double> read_interval(const program::Arguments& arguments) {
  if (!arguments.given("--interval")) {
    return std::nullopt;
  }
  const std::string& text = arguments.text("--interval");
  const std::optional<double> coverage = parse_real<double>(text);
  if (!coverage || !(*coverage > 0 && *coverage < 1)) {
    throw invalid_input("--interval: " + program::in_quotes(text) +
                        " is not a coverage between 0 and 1, such as 0.9");
  }
  return coverage;
}

void add_row_options(program::CommandLine& line) {
  line.option(
      "--keep", "LIST", std::nullopt, "input columns to copy to the output, besides identifiers");
  add_decision_options(line);
  add_read_options(line);
}

RowOptions read_row_options(const program::Arguments& arguments) {
  return {
      .reading = parse_read_options(arguments),
      .keep = arguments.given("--keep") ? arguments.names("--keep") : std::vector<std::string>(),
      .interval = read_interval(arguments),
      .threshold = arguments.text("--threshold")};
}

}  // namespace gradmill::client
