#include "client/request/model_request.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/error.h"
#include "base/program/arguments.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "ml/config/activation_name.h"
#include "pipeline/embed/backbone_source.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

std::string read_model_name(const Arguments& arguments, const char* option) {
  check_model_name(arguments.text(option));
  return arguments.text(option);
}

void require(const Arguments& arguments, const std::string& option, const std::string& command) {
  if (!arguments.given(option)) {
    throw invalid_input(option + " is required; see " + program_name() + " model " + command +
                        " --help");
  }
}

void add_alias_option(CommandLine& line) {
  line.option("--alias", "ALIAS", std::string(kChampion), "alias to update");
}

std::string read_alias(const Arguments& arguments) {
  check_model_alias(arguments.text("--alias"));
  return arguments.text("--alias");
}

std::optional<Request> parse_export(const Words& words) {
  ExportModelRequest request;
  CommandLine line(program_name() + " model export",
                   "Export a model as safetensors, NumPy or ONNX.");
  line.positional(kModel, kModelOrFileHelp);
  line.option("--output", "FILE", std::nullopt, "output file: .safetensors or .onnx");
  const auto arguments = parse_local_or_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  require(*arguments, "--output", "export");
  request.model = arguments->text(kModel);
  request.output = arguments->text("--output");
  return request;
}

/// Returns --model, which defaults to a short name unless that would overwrite another kind of
/// file.
std::string read_import_name(const Arguments& arguments, bool is_local) {
  std::string source = arguments.text("<file>");
  if (arguments.given("--model") || !is_short_name(source)) {
    require(arguments, "--model", "import");
    return read_model_name(arguments, "--model");
  }
  const std::string path = source + ".safetensors";
  std::error_code ignored;
  require_input(!is_local || !std::filesystem::exists(path, ignored) ||
                    pipeline::is_imported_backbone_file(path),
                path + " already exists; choose another name with --model");
  return source;
}

std::optional<Request> parse_import(const Words& words) {
  ImportModelRequest request;
  CommandLine line(program_name() + " model import",
                   "Import a model file or a pretrained model as a new version.");
  line.positional(
          "<file>",
          "a short name, hf:OWNER/NAME[@REVISION], a directory, or an .onnx or .safetensors file")
      .option("--model",
              "NAME",
              std::nullopt,
              "name to register the model under; optional for a short name")
      .option(
          "--output", "FILE", "", "model file to write (without a coordinator: NAME.safetensors)")
      .option("--labels", "FILE", "", "class names of a pretrained model, one per line")
      .option("--activation", "NAME", std::nullopt, "activation function, if the file has none")
      .values(ml::kActivationNames);
  line.epilogue(
      "Examples:\n  gradmill model import resnet50\n"
      "  gradmill model import hf:albert/albert-base-v2 --model albert\n");
  const auto arguments = parse_local_or_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.file = pipeline::import_source(arguments->text("<file>"));
  request.labels = arguments->text("--labels");
  request.output = arguments->text("--output");
  if (request.output.empty() || arguments->given("--model")) {
    const std::string name = read_import_name(*arguments, request.is_local);
    if (!request.is_local) {
      request.model = name;
    } else if (request.output.empty()) {
      request.output = name + ".safetensors";
    }
  }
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
                   "Make a version the champion, or point another alias at it.");
  line.epilogue(
      "A promotion is refused if the version has another target than the current version, is "
      "worse\n"
      "on the same rows, or is no better than a constant prediction. If the scores are not\n"
      "comparable, or a column seems to leak the label, it succeeds with a warning. Changed\n"
      "columns, classes and constraints are listed.\n");
  line.positional(kModel, "version to promote: NAME@VERSION or NAME@ALIAS")
      .option("--validation",
              "DATA",
              "",
              "labelled table or image folder, local or store:NAME, to compare both versions on "
              "(default: compare the scores from training)")
      .flag("--force", "promote the version even if the checks refuse it");
  add_alias_option(line);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = read_model_reference(*arguments);
  if (!request.model.contains('@')) {
    throw invalid_input(quoted_name(request.model) +
                        " does not specify which version to promote; use NAME@VERSION");
  }
  request.alias = read_alias(*arguments);
  request.force = arguments->flag("--force");
  request.validation = arguments->text("--validation");
  return request;
}

std::optional<Request> parse_rollback(const Words& words) {
  RollBackModelRequest request;
  CommandLine line(program_name() + " model rollback",
                   "Point an alias back at its previous version, whatever its score.");
  line.epilogue("To return to any other version, use: model promote NAME@VERSION --force\n");
  line.positional(kModel, "name of the model");
  add_alias_option(line);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.model = read_model_name(*arguments, kModel);
  request.alias = read_alias(*arguments);
  return request;
}

std::optional<Request> parse_model_delete(const Words& words) {
  DeleteModelRequest request;
  CommandLine line(program_name() + " model delete",
                   "Delete a model version, or a model with all its versions.");
  line.positional(kModel, "NAME@VERSION, or NAME to delete all versions")
      .flag("--yes", "confirm deleting all versions");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  const std::string& text = arguments->text(kModel);
  const ModelReference reference = parse_model_reference(text);
  const bool is_whole = !text.contains('@');
  if (!is_whole && reference.version == 0) {
    throw invalid_input(quoted_name(text) + " is an alias; delete NAME@VERSION");
  }
  if (is_whole && !arguments->flag("--yes")) {
    throw invalid_input(quoted_name(text) +
                        " refers to all versions of the model; add --yes, or delete "
                        "NAME@VERSION");
  }
  request.model = reference.model;
  request.version = reference.version;
  return request;
}

}  // namespace

std::span<const Command> model_subcommands() {
  static const std::array<Command, 5> commands = {{
      {"export", "", "export NAME[@V] --output FILE", "Export a model to a file", parse_export},
      {"import",
       "",
       "import SOURCE --model NAME",
       "Import a file or a pretrained model",
       parse_import},
      {"promote", "", "promote NAME@V", "Make a version the champion", parse_promote},
      {"rollback", "", "rollback NAME", "Restore the previous champion", parse_rollback},
      {"delete",
       "rm",
       "delete NAME@V | NAME --yes",
       "Delete a version or a model",
       parse_model_delete},
  }};
  return commands;
}

}  // namespace gradmill::client
