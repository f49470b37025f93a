#include "client/request/submit_request.h"

#include <array>
#include <cstdint>
#include <span>

#include "base/error.h"
#include "base/program/arguments.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/item_options.h"
#include "client/request/program_name.h"
#include "client/request/row_options.h"
#include "client/request/store_path.h"
#include "client/request/training_options.h"
#include "protocol/job_specification.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

/// Rejects --no-wait together with any of `options`, which need the job's result.
void check_waiting(const Arguments& arguments, std::span<const char* const> options) {
  for (const char* const option : options) {
    if (arguments.flag("--no-wait") && arguments.given(option)) {
      throw_conflict(option, "--no-wait");
    }
  }
}

std::optional<Request> parse_train_job(const Words& words) {
  CommandLine line(program_name() + " job submit train",
                   "Submit a training job and show its progress until it finishes.");
  add_coordinator_option(line);
  line.option("--data",
              "FILE",
              std::nullopt,
              "training data: a table, or a directory of tables such as train* and valid*")
      .flag("--no-wait", "return after submitting; see " + program_name() + " job follow");
  add_training_options(line);
  const std::optional<Arguments> arguments = line.parse(words);
  if (!arguments) {
    return std::nullopt;
  }
  if (!arguments->given("--data")) {
    throw invalid_input("--data is required; see " + program_name() + " job submit train --help");
  }
  TrainRequest request = read_training_options(*arguments);
  require_cluster(*arguments, request);
  request.tables = {arguments->text("--data")};
  request.wait = !arguments->flag("--no-wait");
  check_waiting(*arguments, std::array{"--output", "--timing"});
  return request;
}

std::optional<Request> parse_predict_file(const Words& words) {
  PredictFileRequest request;
  CommandLine line(program_name() + " job submit predict",
                   "Submit a batch prediction job and show its progress until it finishes.");
  line.option("--model", "NAME", std::nullopt, "model to use: NAME, NAME@VERSION or NAME@ALIAS")
      .option("--data", "FILE", std::nullopt, "table, text file or directory of images to predict")
      .flag("--labelled", "the input includes the label column; also report accuracy")
      .option("--batch-size",
              "N",
              std::nullopt,
              "rows per task (default: up to 4096 table rows, 8 images or 256 texts)")
      .option("--output",
              "FILE",
              "",
              "write the predictions to a .csv, .parquet or text file; - prints CSV; the job "
              "writes store:NAME or s3://BUCKET/PREFIX/ itself, also with --no-wait")
      .flag("--no-wait", "return after submitting; see " + program_name() + " job follow");
  add_row_options(line);
  add_top_option(line);
  add_item_options(line);
  add_text_label_option(line);
  add_job_options(line);
  const std::optional<Arguments> arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  for (const char* const option : {"--model", "--data"}) {
    if (!arguments->given(option)) {
      throw invalid_input(std::string(option) + " is required; see " + program_name() +
                          " job submit predict --help");
    }
  }
  request.model = arguments->text("--model");
  request.file = arguments->text("--data");
  request.items = read_item_options(*arguments);
  request.labelled = arguments->flag("--labelled");
  if (arguments->given("--batch-size")) {
    request.batch_rows =
        static_cast<std::uint32_t>(arguments->integer("--batch-size", 1, kBatchRowsMax));
  }
  request.output = arguments->text("--output");
  request.wait = !arguments->flag("--no-wait");
  if (!request.wait && arguments->given("--output") && !is_remote_output(request.output)) {
    throw invalid_input(
        "--output conflicts with --no-wait, unless it is a stored file such as "
        "store:predictions.csv, or s3://BUCKET/PREFIX/");
  }
  request.rows = read_row_options(*arguments);
  for (const std::string option : {"--interval", "--threshold"}) {
    if (arguments->given(option) && request.output.empty()) {
      throw invalid_input(option + " requires --output; or give it later to " + program_name() +
                          " job output");
    }
  }
  request.job = read_job_id(*arguments);
  request.run = read_run_options(*arguments);
  request.priority = {read_priority(*arguments), read_job_weight(*arguments)};
  request.nodes = read_node_filter(*arguments);
  return request;
}

std::span<const Command> job_types() {
  static const std::array<Command, 2> all = {{
      {"train", "", "submit train --data FILE ...", "Submit a training job", parse_train_job},
      {"predict",
       "",
       "submit predict --model NAME --data FILE",
       "Submit a batch prediction job",
       parse_predict_file},
  }};
  return all;
}

std::optional<Request> parse_without_kind(const Words& words) {
  CommandLine line(program_name() + " job submit", "Submit a job to the coordinator.");
  line.prologue("Commands:\n" + format_command_list("job", job_types()));
  return handle_missing_command(line,
                                names_of(job_types()),
                                words,
                                "job submit: a job type is required: train or predict; see " +
                                    program_name() + " job submit --help");
}

}  // namespace

std::optional<Request> parse_submit(const Words& words) {
  const std::size_t at = find_positional(words);
  return at == words.size() ? parse_without_kind(words)
                            : parse_subcommand("job submit", job_types(), words);
}

}  // namespace gradmill::client
