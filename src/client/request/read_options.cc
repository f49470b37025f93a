#include "client/request/read_options.h"

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace gradmill::client {
namespace {

constexpr std::array<std::string_view, 2> kHeaderChoices = {"yes", "no"};
constexpr std::array<std::string_view, 2> kBadRowChoices = {"error", "skip"};

char parse_separator(const program::Arguments& arguments, const std::string& option) {
  const std::string& text = arguments.text(option);
  if (text == "tab" || text == "\\t") {
    return '\t';
  }
  if (text == "space") {
    return ' ';
  }
  if (text.size() != 1) {
    throw invalid_input(option + ": " + program::in_quotes(text) +
                        " is not a single ASCII character, such as ','");
  }
  return text.front();
}

}  // namespace

void add_read_options(program::CommandLine& line) {
  line.option("--delimiter", "CHAR", std::nullopt, "field delimiter: a character, 'tab' or 'space'")
      .option("--decimal", "CHAR", std::nullopt, "decimal separator: '.' or ','")
      .option(
          "--header", "WORD", std::nullopt, "whether the first row names the columns: yes or no")
      .values(kHeaderChoices)
      .option("--encoding", "NAME", std::nullopt, "character encoding, such as latin1 or shift_jis")
      .option("--na-values",
              "LIST",
              std::nullopt,
              "missing-value markers that replace NA, NULL, ? etc.; '' for none")
      .option("--sheet", "NAME", std::nullopt, "worksheet to read from an .xlsx workbook");
}

void add_bad_rows_option(program::CommandLine& line) {
  line.option("--on-bad-rows",
              "WORD",
              "error",
              "for rows with the wrong number of fields: error or skip")
      .values(kBadRowChoices);
}

table::ReadOptions parse_read_options(const program::Arguments& arguments) {
  table::ReadOptions options;
  table::TextFormat& format = options.format;
  if (arguments.given("--delimiter")) {
    format.delimiter = parse_separator(arguments, "--delimiter");
  }
  if (arguments.given("--decimal")) {
    format.decimal = parse_separator(arguments, "--decimal");
  }
  if (arguments.given("--header")) {
    format.has_header = arguments.choice("--header", kHeaderChoices) == "yes";
  }
  if (arguments.given("--encoding")) {
    format.encoding = arguments.text("--encoding");
  }
  if (arguments.given("--na-values")) {
    format.na_values =
        arguments.has("--na-values") ? arguments.names("--na-values") : std::vector<std::string>();
  }
  format.check();
  if (arguments.given("--sheet")) {
    options.sheet = arguments.text("--sheet");
  }
  if (arguments.given("--on-bad-rows") &&
      arguments.choice("--on-bad-rows", kBadRowChoices) == "skip") {
    options.on_bad_rows = table::OnBadRows::kSkip;
  }
  return options;
}

}  // namespace gradmill::client
