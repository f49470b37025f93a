#include "client/commands/evaluate_command.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "base/program/thread_options.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/commands/quick_exit.h"
#include "client/commands/staging.h"
#include "client/report/evaluation_tables.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/item_options.h"
#include "client/request/table_options.h"
#include "model/evaluation/training_summary.h"
#include "pipeline/evaluate/report.h"

namespace gradmill::client {
namespace {

program::CommandLine evaluate_command_line() {
  program::CommandLine line(program_name() + " evaluate",
                            "Measure and compare models on labelled data.");
  const EvaluationOptions defaults;
  line.positional(kModel, "one or more model files or registered models")
      .positional("<file>", "a labelled table, or a directory with a folder of images per class")
      .option("--by", "COLUMN", "", "also give the metrics for each value of this column")
      .option("--metric", "NAME", "", "with --by, the metric to print (default: accuracy or rmse)")
      .option("--weight", "COLUMN", "", "column of sample weights (default: as in training)")
      .option("--output", "FILE", "", "also write a report with plots to this .html file")
      .option("--resamples",
              "N",
              std::to_string(defaults.resamples),
              "maximum bootstrap resamples; 0 omits the intervals")
      .option("--seed", "N", std::to_string(defaults.seed), "seed for the bootstrap")
      .option("--threads", "N", std::nullopt, "threads (default: OMP_NUM_THREADS, or all cores)");
  add_item_options(line);
  add_text_label_option(line);
  add_read_options(line);
  line.epilogue(
      "Use rows that no model was trained on. Each metric has a 95% bootstrap interval, and each\n"
      "further model is compared with the first on the same rows.\n"
      "The computation runs locally; registered models and stored data are downloaded.\n"
      "\n"
      "Examples:\n"
      "  gradmill evaluate churn test.csv --output report.html\n"
      "  gradmill evaluate churn@1 churn@2 test.csv --by region\n");
  return line;
}

void add_to_comparison(const NamedModel& named,
                       const EvaluateRequest& request,
                       const Console& console,
                       const model::PredictOptions& options,
                       pipeline::ComparisonBuilder& builder) {
  const auto loaded = model::load_model(named.file, named.name, model::Probabilities::kAll);
  const model::Signature& signature = loaded->signature();
  ServedModel served;
  served.model = named.name;
  served.has_encoder = named.file.metadata.contains("encoder");
  served.layout = loaded->layout();
  served.backbone = signature.backbone;
  const auto read = [&](const std::vector<std::string>& keep) {
    InputArguments arguments = {
        {request.data}, request.items, {request.reading}, request.output, true};
    if (!signature.backbone || !signature.text_columns.empty()) {
      arguments.rows.keep = keep;
    }
    return read_input(arguments, served, signature, console);
  };
  builder.add(named.name, *loaded, read, options);
  builder.describe_training(
      evaluation::training_summary(named.file, signature.encoder.header().targets));
}

}  // namespace

std::optional<Request> parse_evaluate(const std::vector<std::string>& words) {
  EvaluateRequest request;
  program::CommandLine line = evaluate_command_line();
  std::vector<std::string> rest = words;
  std::vector<std::string> names = take_extra_positionals(rest, 2);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }
  names.insert(names.begin(), {arguments->text(kModel), arguments->text("<file>")});
  request.data = names.back();
  request.models.assign(names.begin(), names.end() - 1);
  request.output = arguments->text("--output");
  request.metric = arguments->text("--metric");
  request.items = read_item_options(*arguments);
  request.reading = parse_read_options(*arguments);
  request.threads = program::read_threads_option(*arguments);
  request.evaluation = {.by = arguments->text("--by"),
                        .weight = arguments->text("--weight"),
                        .resamples = arguments->integer("--resamples", 0, 10'000),
                        .seed = arguments->integer("--seed", 0, UINT64_MAX)};
  require_input(request.output.empty() || request.output.ends_with(".html"),
                "--output must name an .html file; for the numbers, use --format json");
  require_input(request.data != "-" || request.models.size() == 1,
                "several models cannot read stdin; save the data in a file");
  require_input(request.metric.empty() || !request.evaluation.by.empty(), "--metric requires --by");
  return request;
}

int run(const EvaluateRequest& request, CoordinatorClient& link, const Console& console) {
  check_writable("--output", request.output);
  const model::PredictOptions options{request.threads.value_or(usable_processors()), console.stop};
  std::optional<QuickExit> quick_exit(console);
  pipeline::ComparisonBuilder builder(request.evaluation);
  for (const std::string& name : request.models) {
    add_to_comparison(read_named_model(name, request.is_local, link, console),
                      request,
                      console,
                      options,
                      builder);
  }
  const pipeline::Comparison comparison = std::move(builder).finish();
  console.warn(comparison.warnings);
  const nlohmann::ordered_json report =
      pipeline::evaluation_report(comparison,
                                  request.data == "-" ? "stdin" : console.label_paths(request.data),
                                  request.evaluation,
                                  options);
  quick_exit.reset();
  if (request.format == Format::kJson) {
    write_json(console.out, report);
  } else {
    write_evaluation(console.out, report, request.metric);
  }
  if (!request.output.empty()) {
    const std::string page = pipeline::report_html(pipeline::report_text(report));
    console.print_line("saved the report to ", save_output(request.output, link, console, page));
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
