#include "client/request/model_request.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "ml/activation_name.h"
#include "program/arguments.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

std::string name_in(const Arguments& arguments, const char* option) {
  check_model_name(arguments.text(option));
  return arguments.text(option);
}

void require(const Arguments& arguments, const std::string& option, const std::string& verb) {
  if (!arguments.given(option)) {
    throw invalid_input(option + " is missing; see " + program_name() + " model " + verb +
                        " --help");
  }
}

void add_alias_option(CommandLine& line) {
  line.option("--alias", "ALIAS", std::string(kChampion), "the alias that is meant");
}

std::string alias_in(const Arguments& arguments) {
  check_model_alias(arguments.text("--alias"));
  return arguments.text("--alias");
}

std::optional<Request> parse_export(const Words& words) {
  ExportModelRequest request;
  CommandLine line(program_name() + " model export", "Writes a model in the format that you need.");
  line.positional(kModel, kModelOrFileHelp);
  line.option("--output", "FILE", std::nullopt, "where to: .safetensors, .npz or .onnx");
  const auto arguments = parse_local_or_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  require(*arguments, "--output", "export");
  request.model = arguments->text(kModel);
  request.output = arguments->text("--output");
  return request;
}

std::optional<Request> parse_import(const Words& words) {
  ImportModelRequest request;
  CommandLine line(program_name() + " model import", "Registers a model file as a version.");
  line.positional("<file>", "the model, as .safetensors or .npz")
      .option("--model", "NAME", std::nullopt, "the model that it becomes a version of")
      .option("--activation", "NAME", std::nullopt, "of a file that does not say it")
      .values(ml::kActivationNames);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  require(*arguments, "--model", "import");
  request.file = arguments->text("<file>");
  request.model = name_in(*arguments, "--model");
  if (arguments->given("--activation")) {
    const std::string& name = arguments->choice("--activation", ml::kActivationNames);
    request.activation = static_cast<ml::Activation>(
        std::find(ml::kActivationNames.begin(), ml::kActivationNames.end(), name) -
        ml::kActivationNames.begin());
  }
  return request;
}

std::optional<Request> parse_promote(const Words& words) {
  PromoteModelRequest request;
  CommandLine line(program_name() + " model promote",
                   "Points an alias at a version, if that is better on the same rows than the "
                   "version it stands for now; if that has another metric, also no worse by this.");
  line.positional(kModel, "NAME@VERSION or NAME@ALIAS")
      .option("--validation",
              "FILE",
              "",
              "measure both on this table (default: the validation rows of the version)")
      .flag("--force", "even if it is not better");
  add_alias_option(line);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = version_in(*arguments);
  if (request.model.find('@') == std::string::npos) {
    throw invalid_input(quoted_name(request.model) +
                        " does not say which version to promote; use NAME@VERSION");
  }
  request.alias = alias_in(*arguments);
  request.force = arguments->flag("--force");
  request.validation = arguments->text("--validation");
  return request;
}

std::optional<Request> parse_rollback(const Words& words) {
  RollBackModelRequest request;
  CommandLine line(program_name() + " model rollback",
                   "Points an alias at the version that it stood for before.");
  line.positional(kModel, "NAME");
  add_alias_option(line);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = name_in(*arguments, kModel);
  request.alias = alias_in(*arguments);
  return request;
}

std::optional<Request> parse_model_delete(const Words& words) {
  DeleteModelRequest request;
  CommandLine line(program_name() + " model delete",
                   "Deletes a version, or a model with all of them.");
  line.positional(kModel, "NAME@VERSION, or NAME with --yes")
      .flag("--yes", "all versions of the model are meant");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  const std::string& text = arguments->text(kModel);
  const ModelReference reference = parse_model_reference(text);
  const bool is_whole = text.find('@') == std::string::npos;
  if (!is_whole && reference.version == 0) {
    throw invalid_input(quoted_name(text) + " is an alias; delete NAME@VERSION");
  }
  if (is_whole && !arguments->flag("--yes")) {
    throw invalid_input(quoted_name(text) +
                        " means the model with all of its versions; add --yes, or delete "
                        "NAME@VERSION");
  }
  request.model = reference.model;
  request.version = reference.version;
  return request;
}

}  // namespace

std::span<const Verb> model_verbs() {
  static const std::array<Verb, 5> verbs = {{
      {"export", "", "export NAME[@V] --output FILE", "write the model file", parse_export},
      {"import", "", "import FILE --model NAME", "register a model file", parse_import},
      {"promote", "", "promote NAME@V", "make a better version the champion", parse_promote},
      {"rollback", "", "rollback NAME", "back to the champion before", parse_rollback},
      {"delete",
       "rm",
       "delete NAME@V | NAME --yes",
       "delete a version, or a model",
       parse_model_delete},
  }};
  return verbs;
}

}  // namespace gradmill::client
