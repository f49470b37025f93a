#include "client/commands/model_commands.h"

#include <array>
#include <filesystem>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "base/staging_directory.h"
#include "client/commands/model_replacement.h"
#include "client/commands/model_source.h"
#include "client/commands/staging.h"
#include "client/report/json_output.h"
#include "client/report/model_output.h"
#include "client/report/model_tables.h"
#include "client/report/output_file.h"
#include "client/sdk/files/local_file.h"
#include "client/sdk/link/lookups.h"
#include "client/sdk/link/promotion.h"
#include "ml/config/activation_name.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/trained_model.h"
#include "model/evaluation/training_summary.h"
#include "model/exchange/model_format.h"
#include "model/formats/model_file.h"
#include "model/pretrained/runtime.h"
#include "protocol/model_name.h"
#include "wire/diagnostic_convert.h"
#include "wire/json.h"
#include "wire/leaderboard_convert.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

Blob map_model_file(const std::string& path) {
  const SharedBytes bytes = map_file(path);
  return {{sha256(*bytes), bytes->size()}, bytes};
}

/// Verifies the safetensors blob `name`, and writes it to `path` in the format of its extension.
void write_in_format(const std::string& path,
                     const Blob& file,
                     const std::string& name,
                     const Console& console) {
  const formats::ModelFile model = formats::decode_model(file.bytes, name);
  keep_other_model(path, model::ModelTarget::of(model), console);
  if (exchange::model_format_of(path) == exchange::ModelFormat::kSafetensors) {
    const std::array<std::string_view, 1> parts = {*file.bytes};
    write_file_durably(path, parts);
  } else {
    exchange::write_model_file(path, model);
  }
}

/// Reads a model file as safetensors. `activation` is required if the file does not specify one.
Blob read_as_safetensors(const std::string& path,
                         std::optional<ml::Activation> activation,
                         const Console& console) {
  bool is_logistic = false;
  const formats::ImportOptions options = {std::string(activation ? name_of(*activation) : ""),
                                          [&] { is_logistic = true; }};
  const formats::ModelFile model = exchange::read_model_file(path, options);
  if (model.backbone) {
    return map_model_file(path);
  }
  if (const std::string named = model.members.front().member->settings()["activation"];
      activation && named != options.activation) {
    throw invalid_input("--activation: " + path +
                        (named.empty() ? " does not take an activation"
                                       : " already specifies the activation " + named));
  }
  if (model.metadata.contains("encoder")) {
    static_cast<void>(model::Signature::of(model, path));
  }
  if (is_logistic) {
    console.print_line(path,
                       " has one output and is imported as a binary logistic classifier; for "
                       "regression, set objective to squared-error in its metadata");
  } else if (exchange::model_format_of(path) == exchange::ModelFormat::kSafetensors &&
             !activation) {
    return map_model_file(path);
  }
  const SharedBytes bytes = formats::encode_model_file(model);
  return {{sha256(*bytes), bytes->size()}, bytes};
}

/// Reads a model file, or converts a pretrained model to one.
Blob read_import_source(const ImportModelRequest& request, const Console& console) {
  if (!model::is_pretrained_source(request.file)) {
    if (!request.labels.empty()) {
      throw invalid_input("--labels applies only to hf:OWNER/NAME, a directory or an .onnx file");
    }
    return read_as_safetensors(request.file, request.activation, console);
  }
  if (request.activation) {
    throw invalid_input("--activation does not apply to a pretrained model");
  }
  model::ImportOptions options = {.stop = console.stop, .on_message = [&](const std::string& line) {
                                    console.print_line(line);
                                  }};
  if (!request.labels.empty()) {
    options.arguments = {"--labels=" + request.labels};
  }
  // Only downloads belong in the user's cache. A mapping outlives its file.
  const StagingDirectory staging;
  const std::string output =
      request.file.starts_with("hf:") ? "" : staging.path() / "model.safetensors";
  return map_model_file(model::import_pretrained(request.file, output, options));
}

/// Reports a model file that was written. `version` is 0 unless the model is registered.
void show_model_written(const wire::ModelWritten& written, Format format, const Console& console) {
  if (format == Format::kJson) {
    write_json(console.out, wire::to_json(written));
  } else {
    console.out << plain_line(written.version == 0
                                  ? written.model
                                  : version_reference(written.model, written.version))
                << ": written to " << plain_line(written.output) << '\n'
                << std::flush;
  }
}

/// Uploads and registers the model. Validation errors are prefixed with the local file name.
wire::ImportModelResponse import_file(const ImportModelRequest& request,
                                      const Blob& file,
                                      CoordinatorClient& link) {
  check_model_name(request.model);
  try {
    return link.call_with_blob(file, &Service::importModel, [&](auto& rpc_request) {
      rpc_request.model = request.model;
      rpc_request.file = wire::to_wire(file.ref);
    });
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    throw invalid_input(request.file + ": " + error.what());
  }
}

}  // namespace

int run(const ExportModelRequest& request, CoordinatorClient& link, const Console& console) {
  check_model_output(request.output);
  wire::ModelDetails model;
  const std::optional<std::string> file = resolve_model_file(request.model, request.is_local, link);
  if (file) {
    check_distinct_file("--output",
                        request.output,
                        *file,
                        *file == request.model
                            ? "the model"
                            : "the model " + request.model + " (the registered model is " +
                                  request.model + "@champion)");
    model.model = console.label_paths(*file);
  } else {
    model = find_model(link, request.model);
  }
  wire::ModelWritten written;
  written.model = model.model;
  written.version = model.version;
  written.output = save_output(request.output, link, console, [&](const std::string& local) {
    if (file) {
      const formats::ModelFile exported = exchange::read_model_file(*file);
      keep_other_model(local, model::ModelTarget::of(exported), console);
      exchange::write_model_file(local, exported);
    } else {
      write_in_format(local, link.get_blob(file_of(model)), request.model, console);
    }
    written.bytes = static_cast<std::int64_t>(std::filesystem::file_size(local));
  });
  show_model_written(written, request.format, console);
  return program::kSucceeded;
}

int run(const ImportModelRequest& given, CoordinatorClient& link, const Console& console) {
  ImportModelRequest request = given;
  if (std::error_code none; !std::filesystem::exists(given.file, none) &&
                            std::filesystem::exists(given.file + ".safetensors", none)) {
    request.file += ".safetensors";
    console.print_line("using ", request.file);
  }
  if (is_same_file(request.output, request.file)) {
    throw invalid_input(request.file +
                        " would be overwritten; register it with --coordinator HOST:PORT, or "
                        "choose another --output");
  }
  check_model_output(request.output);
  check_guarded_output(request.output);
  const Blob file = read_import_source(request, console);
  wire::ModelWritten written;
  written.model = console.label_paths(request.file);
  if (!request.output.empty()) {
    written.output = save_output(request.output, link, console, [&](const std::string& local) {
      write_in_format(local, file, request.file, console);
      written.bytes = static_cast<std::int64_t>(std::filesystem::file_size(local));
    });
  }
  if (request.model.empty()) {
    show_model_written(written, request.format, console);
    return program::kSucceeded;
  }
  const wire::ImportModelResponse response = import_file(request, file, link);
  if (request.format == Format::kJson) {
    write_json(console.out, wire::to_json(response));
  } else {
    console.out << version_reference(response.model, response.version) << '\n' << std::flush;
  }
  return program::kSucceeded;
}

int run(const PromoteModelRequest& request, CoordinatorClient& link, const Console& console) {
  const pipeline::PromotionOptions options = {.reference = request.model,
                                              .alias = request.alias,
                                              .force = request.force,
                                              .validation = console.label_paths(request.validation),
                                              .run = {usable_processors(), console.stop}};
  const wire::PromotionResult result = promote(link, options, request.validation);
  for (const std::string& note : result.notes) {
    console.print_line(note);
  }
  for (const wire::Diagnostic& warning : result.warnings) {
    console.warn(Diagnostics{wire::from_wire(warning)});
  }
  write_alias_move(
      console.out, parse_model_reference(request.model).model, result.move, request.format);
  return program::kSucceeded;
}

int run(const RollBackModelRequest& request, CoordinatorClient& link, const Console& console) {
  write_alias_move(
      console.out, request.model, roll_back(link, request.model, request.alias), request.format);
  return program::kSucceeded;
}

int run(const DeleteModelRequest& request, CoordinatorClient& link, const Console& console) {
  link.call(&Service::deleteModel, [&](auto& rpc_request) {
    rpc_request.model = request.model;
    rpc_request.version = request.version;
  });
  if (request.format == Format::kJson) {
    wire::ModelDeleted shown;
    shown.model = request.model;
    if (request.version > 0) {
      shown.__set_version(request.version);
    }
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << (request.version > 0 ? version_reference(request.model, request.version)
                                        : request.model)
                << ": deleted\n"
                << std::flush;
  }
  return program::kSucceeded;
}

void show_model_file(const std::string& path, Format format, const Console& console) {
  const formats::ModelFile file = exchange::read_model_file(path);
  const model::Signature signature = model::Signature::of(file, path);
  const BlobRef whole = map_model_file(path).ref;
  wire::ModelDetails model;
  model.model = console.label_paths(path);
  if (const std::optional<double> error =
          parse_real<double>(file.metadata_value("validation_error"))) {
    model.__set_validation_error(*error);
  }
  wire::fill_members(model, ml::group_members(file.members));
  if (file.backbone) {
    model.__set_backbone(wire::to_wire(file.backbone->info));
  }
  const ml::Objective objective = file.problem.objective;
  model.objective = name_of(objective);
  model.standardized = ml::changes_features(file.problem.standardization, file.problem.row_width);
  model.has_encoder = file.metadata.contains("encoder");
  model.labels = signature.labels;
  if (model.labels.size() == 2) {
    model.__set_positive_class(model.labels[signature.decision.positive_class]);
  }
  model.file_sha256 = wire::to_wire(whole.digest);
  model.file_bytes = static_cast<std::int64_t>(whole.bytes);
  model.parameters_sha256 = wire::to_wire(formats::parameters_digest(file));
  model.job_id = file.metadata_value("job");
  model.round = parse_integer<std::int32_t>(file.metadata_value("round")).value_or(0);
  model.seed = parse_integer<std::int64_t>(file.metadata_value("seed")).value_or(0);
  model.row_width = static_cast<std::int32_t>(file.problem.row_width);
  model.outputs = static_cast<std::int32_t>(file.problem.outputs);
  model.warnings = wire::decode_to_wire(evaluation::stored_warnings(file));
  model.split = evaluation::stored_split(file);
  model.crosses = evaluation::stored_crosses(file);
  model.derived_columns = evaluation::stored_derived_columns(file);
  model.training_rows = static_cast<std::int64_t>(evaluation::stored_training_rows(file));
  model.options = evaluation::stored_options(file);
  wire::set_quality_warning(model, evaluation::leak_warning(file));
  model.suspects_leak = model.__isset.quality_warning;
  model.metrics = evaluation::stored_metrics(file);
  wire::set_leaderboard(model, evaluation::stored_leaderboard(file));
  model.metric =
      metric_by_name(evaluation::stored_selection_metric(file, objective), objective).name;
  for (const auto& [name, value] : evaluation::stored_hyperparameters(file)) {
    model.hyperparameters.emplace_back().name = ml::api_name(name);
    model.hyperparameters.back().value = value;
  }
  write_model_details(console.out, model, format, signature.encoder, signature.text_columns);
}

void show_version(const std::string& reference,
                  Format format,
                  CoordinatorClient& link,
                  const Console& console) {
  const wire::ModelDetails model = find_model(link, reference);
  const model::Signature signature =
      model.has_encoder ? model::Signature::of(fetch_model(link, file_of(model)), reference)
                        : model::Signature();
  write_model_details(console.out, model, format, signature.encoder, signature.text_columns);
}

}  // namespace gradmill::client
