#include "client/request/explain_request.h"

#include <cstdint>

#include <fmt/core.h>

#include "base/error.h"
#include "base/program/thread_options.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/table_options.h"

namespace gradmill::client {
namespace {

program::CommandLine explain_command_line() {
  program::CommandLine line(program_name() + " explain",
                            "Show which columns matter to a model or to one prediction, and how.");
  const ImportanceOptions defaults;
  line.positional(kModel, kModelOrFileHelp)
      .positional("<file>", "one or more tables or directories; - is stdin")
      .option("--row", "N", std::nullopt, "explain the prediction for data row N, counting from 1")
      .option("--column", "NAME", "", "show how the mean prediction depends on this column")
      .option("--points",
              "N",
              std::to_string(DependenceOptions().points),
              "with --column, the most values to show")
      .option("--class", "LABEL", "", "with --row or --column, the only class to explain")
      .option("--metric", "NAME", "", "metric for the importance (default: log_loss or rmse)")
      .option("--repeats", "N", std::to_string(defaults.repeats), "number of random repeats")
      .option("--sample-size",
              "N",
              std::nullopt,
              fmt::format("maximum rows per repeat (default: {}; {} with --row; {} with --column)",
                          defaults.sample_rows,
                          ShapleyOptions().sample_rows,
                          DependenceOptions().sample_rows))
      .option("--seed", "N", std::to_string(defaults.seed), "seed for sampling and shuffling")
      .option("--threads", "N", std::nullopt, "threads (default: OMP_NUM_THREADS, or all cores)");
  add_read_options(line);
  line.epilogue(
      "By default, the output is each column's permutation importance: how much worse the metric\n"
      "becomes when the column is shuffled. This needs labelled rows, preferably held-out ones.\n"
      "With --row, the output is each column's Shapley value: its share in the difference between\n"
      "the row's prediction and the table's mean prediction. This needs no labels.\n"
      "With --column, the output is the partial dependence: the mean prediction if all rows get\n"
      "the same value in that column, for several of its values. This needs no labels either.\n"
      "The computation runs locally; a registered model is downloaded.\n"
      "\n"
      "Examples:\n"
      "  gradmill explain churn test.csv\n"
      "  gradmill explain churn test.csv --row 17 --class Yes\n"
      "  gradmill explain churn test.csv --column tenure\n");
  return line;
}

template <class Options>
void read_sampling_options(const program::Arguments& arguments, Options& options) {
  if constexpr (requires { options.repeats; }) {
    options.repeats = arguments.integer("--repeats", 2, 10'000);
  }
  options.seed = arguments.integer("--seed", 0, UINT64_MAX);
  if (arguments.given("--sample-size")) {
    options.sample_rows = arguments.integer("--sample-size", 2, UINT32_MAX);
  }
}

}  // namespace

std::optional<Request> parse_explain(const std::vector<std::string>& words) {
  ExplainRequest request;
  program::CommandLine line = explain_command_line();
  std::vector<std::string> rest = words;
  request.tables = take_extra_positionals(rest, 2);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = arguments->text(kModel);
  request.tables.insert(request.tables.begin(), arguments->text("<file>"));
  request.reading = parse_read_options(*arguments);
  request.threads = program::read_threads_option(*arguments);
  require_input(arguments->given("--column") || !arguments->given("--points"),
                "--points requires --column");
  if (arguments->given("--column")) {
    for (const char* const other : {"--row", "--metric", "--repeats"}) {
      if (arguments->given(other)) {
        throw_conflict("--column", other);
      }
    }
    request.column = arguments->text("--column");
    require_input(!request.column.empty(), "--column needs the name of a column");
    request.label = arguments->text("--class");
    request.dependence.points = arguments->integer("--points", 2, 1000);
    read_sampling_options(*arguments, request.dependence);
  } else if (arguments->given("--row")) {
    if (arguments->given("--metric")) {
      throw_conflict("--row", "--metric");
    }
    request.row = arguments->integer("--row", 1, UINT32_MAX) - 1;
    request.label = arguments->text("--class");
    read_sampling_options(*arguments, request.shapley);
  } else {
    if (arguments->given("--class")) {
      throw invalid_input("--class requires --row or --column");
    }
    request.importance.metric = arguments->text("--metric");
    read_sampling_options(*arguments, request.importance);
  }
  return request;
}

}  // namespace gradmill::client
