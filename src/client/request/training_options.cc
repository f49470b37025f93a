#include "client/request/training_options.h"

#include <array>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "client/request/common_options.h"
#include "client/request/table_options.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

/// The optional arguments of the positional form, and their options.
constexpr std::array<std::pair<const char*, const char*>, 4> kPositionalOptions = {
    {{"<rounds>", "rounds"},
     {"<epochs>", "epochs"},
     {"<h>", "hidden"},
     {"<eta>", "learning_rate"}}};

/// Throws if the user gave `option` as well as its equivalent `argument`.
void check_given_once(const program::Arguments& arguments,
                      const std::string& option,
                      const std::string& argument) {
  if (arguments.given(option)) {
    throw invalid_input(option + " and " + argument + " set the same value; use only one");
  }
}

pipeline::TrainingOptions parse_positional_options(const program::Arguments& arguments,
                                                   OptionValues values) {
  for (const auto& [argument, option] : kPositionalOptions) {
    const std::string name = command_line_spelling(option);
    if (name == "--epochs" && values.contains("steps_per_round")) {
      continue;  // The user cannot leave out an argument in the middle.
    }
    if (arguments.given(argument)) {
      check_given_once(arguments, name, argument);
      values[option] = arguments.raw(argument);
    } else if (!values.contains(option) && !values.contains("preset")) {
      throw invalid_input(
          std::string(argument) +
          " is required; see client --help, or add --preset fast to use its defaults");
    }
  }
  try {
    return pipeline::parse_training_options(values);
  } catch (const Error& error) {
    throw invalid_input(error.diagnostic().text([&](const std::string& name, const auto& value) {
      for (const auto& [argument, option] : kPositionalOptions) {
        if (name == option && arguments.given(argument)) {
          return std::string(argument);
        }
      }
      return command_line_spelling(name, value);
    }));
  }
}

}  // namespace

void add_training_options(program::CommandLine& line) {
  using program::Visibility;
  line.visibility(Visibility::kCommon)
      .option(
          "--validation", "FILE", std::nullopt, "validation set (default: held-out training rows)")
      .option("--output", "FILE", std::nullopt, "write the trained model: .safetensors or .onnx")
      .option("--model",
              "NAME",
              std::nullopt,
              "register the result as a version of this model (default: the table's name)")
      .flag("--help-all", "show all options and exit");
  for (const pipeline::Option& option : pipeline::option_table()) {
    line.group(std::string(option.group))
        .visibility(option.is_common ? Visibility::kCommon : Visibility::kAdvanced);
    add_table_option(line, option);
  }
  line.group("Job and connection")
      .visibility(Visibility::kAdvanced)
      .option("--timing", "FILE", std::nullopt, "write round and task durations as CSV");
  add_job_options(line);
  add_common_options(line);
}

TrainRequest read_training_options(const program::Arguments& arguments) {
  TrainRequest request;
  read_common_options(arguments, request);
  request.priority = {read_priority(arguments), read_job_weight(arguments)};
  const OptionValues values = given_options(arguments);
  if (arguments.given("--targets") && !parse_real<double>(arguments.text("--targets"))) {
    throw invalid_input("--targets: " + program::in_quotes(arguments.text("--targets")) +
                        " is not a number of columns; did you mean '--target'?");
  }
  static_cast<pipeline::TrainingOptions&>(request) =
      arguments.given("<dir>") ? parse_positional_options(arguments, values)
                               : pipeline::parse_training_options(values);
  request.validation = arguments.text("--validation");
  request.timing = arguments.text("--timing");
  request.output = arguments.text("--output");
  request.model = arguments.text("--model");
  if (arguments.given("--model")) {
    check_model_name(request.model);
  }
  request.nodes = read_node_filter(arguments);
  request.job = read_job_id(arguments);
  request.run = read_run_options(arguments);
  return request;
}

}  // namespace gradmill::client
