#include "client/commands/predict_command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <wire/client_types.h>

#include "api/local/own_buckets.h"
#include "base/error.h"
#include "base/formats/text.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/commands/prediction_job.h"
#include "client/commands/prediction_output.h"
#include "client/commands/quick_exit.h"
#include "client/commands/staging.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/output_file.h"
#include "client/request/common_options.h"
#include "client/sdk/link/cluster_model.h"
#include "model/drift.h"
#include "model/exchange/model_format.h"
#include "model/input_counts.h"
#include "model/scoring.h"
#include "pipeline/predict/bucket_output.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/evaluation.h"
#include "pipeline/stored_prediction.h"
#include "protocol/items.h"
#include "table/read/formats/parquet_writer.h"
#include "table/read/read_table.h"
#include "wire/diagnostic_convert.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

/// Returns enough items to keep all local workers busy, and few enough for steady output.
std::size_t items_per_chunk(InputKind input, int threads) {
  return input == InputKind::kImage ? 256 : kTextsPerWorker * static_cast<std::size_t>(threads);
}

InputArguments input_arguments(const PredictRequest& request) {
  return {
      request.tables, request.items, request.rows, request.output, request.labelled, request.row};
}

/// Chooses where a request's model runs: on the cluster or in this process.
class ModelRunner {
 public:
  ModelRunner(const PredictRequest& request, CoordinatorClient& link, const Console& console)
      : link_(link),
        keeps_file_(is_between_buckets(request)),
        coverage_(request.rows.interval),
        options_{.threads = usable_processors(), .stop = console.stop} {
    if (const std::optional<std::string> file =
            resolve_model_file(request.model, request.is_local, link)) {
      if (!request.nodes.empty()) {
        throw invalid_input("--node requires a registered model, but " +
                            console.label_paths(*file) +
                            " is a file; use NAME@champion or NAME@VERSION");
      }
      check_distinct_file("--output", request.output, *file, "the model");
      model_.model = console.label_paths(*file);
      load(exchange::read_model_file(*file));
      return;
    }
    // Pin one version for all rows, even if the alias moves in the meantime.
    model_ = resolve_served_model(link, request.model);
    if (coverage_) {
      intervals_.emplace(fetch_model(link, model_.file), *coverage_);
    }
    const bool needs_all =
        !request.rows.threshold.empty() || request.items.top > 0 || !request.output.empty();
    if (!needs_all || model_.layout.output_bytes() > 0) {
      loaded_ = std::make_shared<const ClusterModel>(
          link, model_, request.nodes, fetch_signature(link, model_, input_arguments(request)));
      rows_per_chunk_ = rows_of_part(model_);
    } else if (request.nodes.empty()) {
      load(fetch_model(link, model_.file));  // Nodes would return only the top probability.
    } else {
      throw invalid_input("--node: nodes return only the top probability for " +
                          reference_of(model_) +
                          "; omit --node, or omit --output, --top and --threshold");
    }
  }

  [[nodiscard]] bool uses_nodes() const {
    return dynamic_cast<const ClusterModel*>(loaded_.get()) != nullptr;
  }
  /// Set only if the model runs in this process, and the request is_between_buckets().
  [[nodiscard]] const std::optional<formats::ModelFile>& file() const { return file_; }
  [[nodiscard]] const ServedModel& model() const { return model_; }
  [[nodiscard]] const model::Signature& signature() const { return loaded_->signature(); }
  [[nodiscard]] std::size_t rows_per_chunk() const { return rows_per_chunk_; }
  [[nodiscard]] const auto& intervals() const { return intervals_; }

  [[nodiscard]] Predictions predict(const pipeline::PredictionInput& input,
                                    std::size_t first,
                                    std::size_t count) const {
    return pipeline::predict_range(
        embedder_ ? *embedder_ : *loaded_, input, first, count, options_);
  }

  /// Makes a local model return the embeddings of items. Throws Error(kInvalidInput) if it has
  /// none.
  void use_embeddings() {
    if (!model_.backbone || model_.backbone->embedding == 0) {
      throw invalid_input(model_.model +
                          " has no embeddings; use a pretrained model that has them");
    }
    embedder_ = loaded_->embedder(ImageFit::kAsModel);
    model_.labels.clear();
    model_.layout = embedder_->layout();
  }

  /// Adds the metrics that need every class probability. They are computed locally if the nodes
  /// return only the top probability.
  [[nodiscard]] Metrics with_probability_metrics(Metrics metrics,
                                                 const pipeline::PredictionInput& input,
                                                 const std::vector<float>& weights) {
    if (model_.layout.output_bytes() == 0) {
      const auto local = model::load_model(
          fetch_model(link_, model_.file), reference_of(model_), model::Probabilities::kAll);
      metrics.merge(pipeline::evaluate(*local, input, weights, options_));
    }
    return metrics;
  }

 private:
  void load(const formats::ModelFile& file) {
    if (coverage_) {
      intervals_.emplace(file, *coverage_);
    }
    if (keeps_file_) {
      file_ = file;
    }
    model_.has_encoder = file.metadata.contains("encoder");
    loaded_ = model::load_model(file, reference_of(model_), model::Probabilities::kAll);
    model_.labels = signature().labels;
    model_.positive_class = signature().decision.positive_class;
    model_.layout = loaded_->layout();
    model_.backbone = signature().backbone;
    rows_per_chunk_ = model_.backbone ? items_per_chunk(model_.backbone->input, options_.threads)
                                      : rows_at_once(model_);
  }

  CoordinatorClient& link_;
  bool keeps_file_;
  std::optional<double> coverage_;
  std::optional<evaluation::PredictionIntervals> intervals_;
  ServedModel model_;
  std::optional<formats::ModelFile> file_;
  std::shared_ptr<const model::Model> loaded_;
  std::shared_ptr<const model::Model> embedder_;
  std::size_t rows_per_chunk_ = 1;
  model::PredictOptions options_;
};

/// Reads the labels and the sample weights of `input`.
pipeline::GroundTruth weighted_truth(const pipeline::PredictionInput& input,
                                     const ModelRunner& runner) {
  const model::Signature& signature = runner.signature();
  pipeline::GroundTruth truth =
      pipeline::ground_truth(input, signature, reference_of(runner.model()));
  truth.weights = pipeline::evaluation_weights(input.table, signature);
  if (const std::string& weight = signature.encoder.header().weight;
      !weight.empty() && truth.weights.empty()) {
    truth.warnings.push_back(pipeline::unweighted_warning(weight));
  }
  return truth;
}

std::string scores_text(const Metrics& metrics, const ServedModel& model) {
  std::string text = metrics_text(metrics);
  if (model.labels.size() == 2) {
    text += "; the positive class is " + formats::in_quotes(model.labels[model.positive_class]);
  }
  return text;
}

void show_scores(const Metrics& metrics,
                 std::uint64_t rows,
                 const ServedModel& model,
                 const Console& console) {
  if (model.has_encoder) {
    console.print_line(scores_text(metrics, model));
  }
  const auto accuracy = metrics.find(model.labels.empty() ? "subset_accuracy" : "accuracy");
  if (accuracy != metrics.end()) {
    console.print_line(fmt::format("{:.0f} of {} rows correct: accuracy {:g}",
                                   accuracy->second * static_cast<double>(rows),
                                   rows,
                                   accuracy->second));
  } else if (metrics.contains("rmse")) {
    console.print_line(fmt::format("root mean squared error {:g}", metrics.at("rmse")));
  }
}

struct SavedOutput {
  std::string path;
  std::size_t rows = 0;
};

void show_saved_predictions(const PredictRequest& request,
                            const ServedModel& model,
                            const SavedOutput& saved,
                            const Metrics& metrics,
                            const Diagnostics& warnings,
                            const Console& console) {
  if (request.format == Format::kJson) {
    wire::PredictionsWritten shown;
    shown.model = model.model;
    shown.version = model.version;
    shown.output = saved.path;
    shown.warnings = wire::to_wire(warnings);
    shown.rows = static_cast<std::int64_t>(saved.rows);
    nlohmann::ordered_json json = wire::to_json(shown);
    json["metrics"] = metrics_to_json(metrics);
    write_json(console.out, json);
  } else {
    console.print_line(saved.rows,
                       model.layout.embedding > 0 ? " embeddings by " : " predictions by ",
                       reference_of(model),
                       " saved to ",
                       saved.path);
  }
}

pipeline::OutputFormat output_format(const PredictRequest& request, const ServedModel& model) {
  if (is_s3_url(request.output) && !pipeline::takes_items(model) &&
      !pipeline::format_of_file(without_final_slash(request.output)) && !request.tables.empty() &&
      table::is_parquet_path(table::list_table_files(request.tables.front()).front())) {
    return pipeline::OutputFormat::kParquet;
  }
  return request.output.empty()
             ? printed_format(request.format)
             : format_of_path(request.output).value_or(pipeline::OutputFormat::kCsv);
}

/// Returns the name to report.
std::string save_predictions(const PredictRequest& request,
                             const ServedModel& model,
                             const Spool& file,
                             CoordinatorClient& link,
                             const Console& console) {
  if (!is_s3_url(request.output)) {
    return save_output(request.output, link, console, file);
  }
  blob::S3Buckets buckets;
  const std::string prefix = pipeline::stored_output_name(request.output);
  std::string content;
  file.replay([&](std::string_view part) { content += part; });
  pipeline::write_single_part(buckets, prefix, content, output_format(request, model));
  return prefix;
}

/// Predicts a table in a bucket partition by partition, as a job does. Returns false, and does
/// nothing, unless the model is a file and the table can be split.
bool predict_in_place(const PredictRequest& request,
                      const ModelRunner& runner,
                      const Console& console) {
  if (!runner.file() || runner.model().backbone) {
    return false;
  }
  const SharedBytes bytes = formats::encode_model_file(*runner.file());
  const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
  PredictionPlan plan = {.model = runner.model()};
  plan.model.file = file.ref;
  plan.model.model = "model";  // A job names a registered version.
  plan.model.version = 1;
  plan.model.features = runner.file()->problem.row_width;
  const StoredOutput output = {pipeline::stored_output_name(request.output),
                               static_cast<std::uint32_t>(request.items.top),
                               request.rows.interval,
                               request.rows.threshold};
  pipeline::check_stored_output(output, plan.model);
  reject_item_options(request.items, request.output, plan.model);
  const pipeline::Resolvers resolvers = {.buckets = pipeline::own_buckets()};
  const std::optional<pipeline::PredictionJob> job = pipeline::make_stored_prediction_job(
      {request.tables.front(), output, request.rows.keep, request.rows.reading}, plan, resolvers);
  if (!job) {
    return false;
  }
  console.warn(job->warnings);
  const auto [written, rows] = pipeline::predict_between_buckets(
      *job, file, *resolvers.buckets, {usable_processors(), console.stop});
  show_saved_predictions(
      request, runner.model(), {output.name, rows}, {}, written.warnings, console);
  console.warn(written.warnings);
  return true;
}

int predict_input(const PredictRequest& request,
                  ModelRunner& runner,
                  CoordinatorClient& link,
                  const Console& console) {
  const ServedModel& model = runner.model();
  const model::Signature& signature = runner.signature();
  const auto threshold = pipeline::Threshold::parse(request.rows.threshold, model);
  const InputArguments arguments = input_arguments(request);
  pipeline::PredictionInput input = read_input(arguments, model, signature, console);
  const pipeline::GroundTruth truth = should_score(arguments, input, model)
                                          ? weighted_truth(input, runner)
                                          : pipeline::GroundTruth();
  input.warnings.insert(input.warnings.end(), truth.warnings.begin(), truth.warnings.end());
  console.warn(input.warnings);

  Spool file;
  const pipeline::OutputNames names(model, signature.encoder.header());
  pipeline::PredictionWriter writer(
      names,
      {.format = output_format(request, model),
       .has_names = pipeline::takes_items(model),
       .top = request.items.top,
       .details = std::move(input.details),
       .intervals = runner.intervals(),
       .rows = input.rows(),
       .is_for_terminal = console.is_out_terminal && request.output.empty()},
      prediction_sink(request.output, file, console));
  ml::Scores scores = model::make_scores(signature, truth.rows.size());
  InputCounts::Column predicted{};
  for (std::size_t first = 0; first < input.rows(); first += runner.rows_per_chunk()) {
    if (console.interrupted) {
      return program::kDetached;
    }
    const std::size_t count = std::min(runner.rows_per_chunk(), input.rows() - first);
    Predictions predictions = runner.predict(input, first, count);
    model::count_predictions(
        signature.training.prediction, predictions.view(model.layout), predicted);
    if (threshold) {
      threshold->apply(predictions, model.layout);
    }
    writer.write(predictions.view(model.layout), input.row_names(first, count));
    pipeline::score_predictions(scores, truth, first, predictions.view(model.layout));
  }

  std::optional<QuickExit> quick_exit(console);
  Metrics metrics = scores.metrics();
  if (!metrics.empty() && request.format == Format::kJson) {
    metrics = runner.with_probability_metrics(std::move(metrics), input, truth.weights);
  }
  Diagnostics drift;
  model::add_prediction_drift_warning(signature.training, predicted, "", drift);
  input.warnings.append_range(drift);
  const auto warnings = writer.warnings(input.warnings);
  writer.finish(warnings, metric_members(metrics));
  quick_exit.reset();
  if (writer.errors() > 0 && writer.errors() == input.rows()) {
    throw invalid_input(warnings.back());
  }
  if (names_file(request.output)) {
    const std::string path = save_predictions(request, model, file, link, console);
    show_saved_predictions(request, model, {path, input.rows()}, metrics, warnings, console);
  }
  console.warn(writer.warnings(drift));
  if (!metrics.empty() && !truth.weights.empty()) {
    console.print_line(scores_text(metrics, model));
    console.print_line(scores.rows(),
                       " rows, weighted by column ",
                       formats::in_quotes(signature.encoder.header().weight));
  } else if (!metrics.empty()) {
    show_scores(metrics, scores.rows(), model, console);
  }
  return program::kSucceeded;
}

/// Says which file or version a model's name has led to, and where it runs. JSON output has the
/// model's name itself.
void show_place(const CommonRequest& request,
                const std::string& work,
                bool uses_nodes,
                const Console& console) {
  if (request.format == Format::kText) {
    console.print_line(work, ' ', uses_nodes ? place_of_work(request) : "on this machine");
  }
}

/// Returns whether the user has chosen neither a cluster nor --local for this command.
bool has_default_place(const CommonRequest& request) {
  return request.is_local
             ? request.choice == ClusterChoice::kNone
             : !request.coordinators.empty() &&
                   program::address_list(request.coordinators) == default_coordinator();
}

}  // namespace

bool is_between_buckets(const PredictRequest& request) {
  return is_s3_url(request.output) && request.tables.size() == 1 &&
         is_s3_url(request.tables.front()) && !request.labelled;
}

int run(const PredictRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  ModelRunner runner(request, link, console);
  int code = program::kSucceeded;
  if (!is_between_buckets(request) || !predict_in_place(request, runner, console)) {
    PredictRequest local = request;
    with_staged_inputs(
        local.tables.empty() ? std::vector<std::string*>() : std::vector{&local.tables.front()},
        link,
        console,
        [&](const Console& labelled, const auto& /*inputs*/) {
          code = predict_input(local, runner, link, labelled);
        },
        !request.coordinators.empty());
  }
  const std::string used = reference_of(runner.model());
  if (code == program::kSucceeded && (used != console.label_paths(request.model) ||
                                      (runner.model().version > 0 && has_default_place(request)))) {
    show_place(request, "predicted by " + used, runner.uses_nodes(), console);
  }
  return code;
}

int run(const EmbedRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  if (!resolve_model_file(request.model, request.is_local, link)) {
    EmbedRequest pinned = request;
    pinned.model = reference_of(resolve_served_model(link, request.model));
    if (pinned.model != request.model || has_default_place(request)) {
      show_place(request, "embedding with " + pinned.model, true, console);
    }
    return run_embedding_job(pinned, link, console);
  }
  PredictRequest local;
  local.is_local = true;
  local.format = request.format;
  local.model = request.model;
  local.tables = request.paths;
  local.output = request.output;
  local.nodes = request.nodes;
  local.items = request.items;
  ModelRunner runner(local, link, console);
  runner.use_embeddings();
  if (runner.model().model != console.label_paths(request.model)) {
    show_place(request, "embedding with " + runner.model().model, false, console);
  }
  return predict_input(local, runner, link, console);
}

}  // namespace gradmill::client
