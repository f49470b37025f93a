#include "client/request/predict_request.h"

#include <cstddef>

#include "base/error.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/item_options.h"
#include "client/request/program_name.h"
#include "client/request/row_options.h"

namespace gradmill::client {
namespace {

program::CommandLine predict_command_line() {
  program::CommandLine line(program_name() + " predict",
                            "Predict the class or the target values of each row, image or text.");
  line.positional(kModel, kModelOrFileHelp)
      .optional_positional("<file>",
                           "one or more tables, images, text files or directories; - is stdin")
      .option("--row", "LIST", std::nullopt, "predict one row of comma-separated values")
      .option("--text", "TEXT", std::nullopt, "predict one text")
      .option("--file", "FILE", std::nullopt, "same as <file> (default: stdin)")
      .option(
          "--output",
          "FILE",
          "",
          "write the predictions as CSV, to a .parquet file or to s3://BUCKET/PREFIX/; - is stdout")
      .flag("--labelled", "the input includes the label column; also report metrics");
  add_row_options(line);
  add_top_option(line);
  add_item_options(line);
  add_text_label_option(line);
  add_node_option(line);
  line.epilogue(
      "Columns are matched by name, or by position if the table has no header. Text output has "
      "one\n"
      "line per row. JSON output is one object with model, version, predictions and metrics.\n"
      "Identifier columns are copied to the output. An unusable row gets an error in its place.\n"
      "A model file is run locally. A registered model requires a coordinator and, if access\n"
      "control is enabled, at least the viewer role.\n"
      "Texts are the rows of a table, such as .csv, or the lines of any other file. For images "
      "and\n"
      "texts, --output FILE.npy writes a matrix of all class probabilities.\n"
      "\n"
      "Examples:\n"
      "  gradmill predict houses.safetensors new.csv --output prices.csv\n"
      "  gradmill predict iris.safetensors --row 5.1,3.5,1.4,0.2\n"
      "  gradmill predict resnet50 photo.jpg --top 5\n"
      "  gradmill predict sentiment --text 'we love you'\n");
  return line;
}

}  // namespace

std::optional<Request> parse_predict(const std::vector<std::string>& words) {
  PredictRequest request;
  program::CommandLine line = predict_command_line();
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
  if (arguments->given("--text") && (arguments->given("--row") || arguments->given(file))) {
    throw_conflict("--text", arguments->given(file) ? file : "--row");
  }
  request.items = read_item_options(*arguments);
  if (arguments->given("--row")) {
    request.row = arguments->text("--row");
    if (arguments->given(file)) {
      throw_conflict("--row", file);
    }
  } else if (arguments->given(file)) {
    request.tables = extra_files;
    request.tables.insert(request.tables.begin(), arguments->text(file));
  }
  request.nodes = read_node_filter(*arguments);
  if (request.is_local && !request.nodes.empty()) {
    throw invalid_input("--node requires --coordinator");
  }
  request.output = arguments->text("--output");
  request.rows = read_row_options(*arguments);
  request.labelled = arguments->flag("--labelled");
  return request;
}

std::optional<Request> parse_embed(const std::vector<std::string>& words) {
  EmbedRequest request;
  program::CommandLine line(program_name() + " embed",
                            "Compute the embeddings of images or texts with a pretrained model.");
  line.positional(kModel, kModelOrFileHelp)
      .positional("<file>", "one or more images, text files, tables or directories")
      .option("--output", "FILE", std::nullopt, "the .npy file to write");
  add_item_options(line);
  add_job_options(line);
  line.epilogue(
      "The output is a float32 matrix with a row per input. The images in a directory are sorted\n"
      "by path. The row of an unreadable input is NaN. A model file is run locally, and a\n"
      "registered model as a job.\n"
      "\n"
      "Example:\n"
      "  gradmill embed resnet50 photos --output photos.npy\n");
  std::vector<std::string> rest = words;
  request.paths = take_extra_positionals(rest, 2);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }
  if (!arguments->given("--output") || !arguments->text("--output").ends_with(".npy")) {
    throw invalid_input("--output FILE.npy is required; see " + program_name() + " embed --help");
  }
  request.model = arguments->text(kModel);
  request.paths.insert(request.paths.begin(), arguments->text("<file>"));
  request.output = arguments->text("--output");
  request.items = read_item_options(*arguments);
  request.job = read_job_id(*arguments);
  request.run = read_run_options(*arguments);
  request.priority = {read_priority(*arguments), 1};
  request.nodes = read_node_filter(*arguments);
  return request;
}

}  // namespace gradmill::client
