#include "client/commands/predict_command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "client/commands/item_input.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/commands/prediction_input.h"
#include "client/commands/prediction_job.h"
#include "client/commands/staging.h"
#include "client/link/cluster_model.h"
#include "client/report/formatting.h"
#include "client/report/item_output.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/output_file.h"
#include "client/report/prediction_output.h"
#include "engine/predict/prediction_job.h"
#include "model/exchange/model_format.h"
#include "model/scoring.h"
#include "table/read/formats/parquet_writer.h"
#include "table/read/read_table.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

/// Enough to keep all local workers busy, and few enough for the output to appear steadily.
constexpr std::size_t kItemsPerChunk = 256;

/// Returns whether the input is read as images or texts. A text model that was trained on a table
/// reads tables like any other model, unless the request has options for texts.
bool reads_items(const PredictRequest& request, const ServedModel& model) {
  const std::string& first = request.tables.front();
  return takes_items(model) &&
         (!model.has_encoder || request.items != ItemOptions() ||
          request.output.ends_with(".npy") ||
          (first != "-" && !engine::is_text_table_name(table::list_table_files(first).front())));
}

/// Chooses where a request's model runs: on the cluster or in this process.
class ModelRunner {
 public:
  ModelRunner(const PredictRequest& request, CoordinatorClient& link, const Console& console)
      : link_(link),
        coverage_(request.rows.interval),
        options_{.threads = usable_processors(), .stop = console.stop} {
    if (const std::optional<std::string> file = request.is_local
                                                    ? local_model_file(request.model)
                                                    : resolve_model_file(link, request.model)) {
      if (!request.nodes.empty()) {
        throw invalid_input("--node requires a registered model, but " +
                            console.label_paths(*file) + " is a file");
      }
      check_distinct_file("--output", request.output, *file, "the model");
      model_.model = console.label_paths(*file);
      load(exchange::read_model_file(*file));
      return;
    }
    // Pin one version for all rows, even if the alias moves in the meantime.
    model_ = resolve_served_model(link, request.model, console);
    if (coverage_) {
      intervals_.emplace(fetch_model(link, model_.file), *coverage_);
    }
    const bool needs_all = request.threshold || !request.output.empty();
    if (reads_items(request, model_)) {
      loaded_ = std::make_shared<const ClusterModel>(
          link, model_, request.nodes, item_signature(link, model_, request.tables, request.items));
      rows_per_chunk_ = rows_of_part(model_);
    } else if (!needs_all || model_.layout.output_bytes() > 0) {
      loaded_ = std::make_shared<const ClusterModel>(link, model_, request.nodes);
      rows_per_chunk_ = rows_of_part(model_);
    } else if (request.nodes.empty()) {
      load(fetch_model(link, model_.file));  // Nodes would return only the top probability.
    } else {
      throw invalid_input("--node: nodes return only the top probability for " +
                          reference_of(model_) + "; omit --node, or omit --output and --threshold");
    }
  }

  [[nodiscard]] const ServedModel& model() const { return model_; }
  [[nodiscard]] const model::Signature& signature() const { return loaded_->signature(); }
  [[nodiscard]] std::size_t rows_per_chunk() const { return rows_per_chunk_; }
  [[nodiscard]] const auto& intervals() const { return intervals_; }

  [[nodiscard]] Predictions predict(const model::TableRows& rows) const {
    return loaded_->predict(rows, options_);
  }

  [[nodiscard]] Predictions predict(std::span<const engine::Item> items) const {
    return engine::predict_items(embedder_ ? *embedder_ : *loaded_, items, options_);
  }

  /// Makes a local model return the embeddings of items. Throws Error(kInvalidInput) if it has
  /// none.
  void use_embeddings() {
    if (!model_.backbone || model_.backbone->embedding == 0) {
      throw invalid_input(model_.model +
                          " has no embeddings; use a pretrained model that has them");
    }
    embedder_ = loaded_->embedder();
    model_.labels.clear();
    model_.layout = embedder_->layout();
  }

  /// Adds the metrics that need every class probability. They are computed locally if the nodes
  /// return only the top probability.
  [[nodiscard]] Metrics with_probability_metrics(Metrics metrics,
                                                 const table::Table& table,
                                                 const model::Rows& incomplete) {
    if (model_.layout.output_bytes() == 0) {
      const auto local = model::load_model(
          fetch_model(link_, model_.file), reference_of(model_), model::Probabilities::kAll);
      metrics.merge(model::measure(*local, table, options_, incomplete));
    }
    return metrics;
  }

 private:
  void load(formats::ModelFile file) {
    if (coverage_) {
      intervals_.emplace(file, *coverage_);
    }
    model_.has_encoder = file.metadata.contains("encoder");
    loaded_ = model::load_model(std::move(file), reference_of(model_), model::Probabilities::kAll);
    model_.labels = signature().labels;
    model_.layout = loaded_->layout();
    model_.backbone = signature().backbone;
    rows_per_chunk_ = model_.backbone ? kItemsPerChunk : rows_at_once(model_);
  }

  CoordinatorClient& link_;
  std::optional<double> coverage_;
  std::optional<evaluation::PredictionIntervals> intervals_;
  ServedModel model_;
  std::shared_ptr<const model::Model> loaded_;
  std::shared_ptr<const model::Model> embedder_;
  std::size_t rows_per_chunk_ = 1;
  model::PredictOptions options_;
};

std::string accuracy_line(double accuracy, std::size_t rows) {
  return fmt::format("{:.0f} of {} rows correct: accuracy {:g}\n",
                     accuracy * static_cast<double>(rows),
                     rows,
                     accuracy);
}

/// Accumulates metrics by comparing predictions with the true labels.
class LabelScorer {
 public:
  LabelScorer(const ModelRunner& runner, const table::Table& table, const Console& console)
      : rows_(runner.signature().labelled_rows(table)),
        truth_(runner.signature().ground_truth(table, rows_)),
        scores_(model::make_scores(runner.signature(), rows_.size())) {
    for (const std::string& line :
         engine::label_warnings(reference_of(runner.model()), runner.signature(), table, rows_)) {
      console.notify(line);
    }
  }

  /// Scores the predictions for `rows`. Chunks must be added in row order.
  void add(const model::Rows& rows, const PredictionsView& predictions) {
    for (; next_ < rows_.size() && rows_[next_] <= rows.back(); ++next_) {
      model::add_score(scores_, truth_, next_, predictions.at(rows_[next_] - rows.front()));
    }
  }

  [[nodiscard]] Metrics metrics() const { return scores_.metrics(); }

  [[nodiscard]] std::string summary(const Metrics& metrics) const {
    if (metrics.contains("accuracy")) {
      return accuracy_line(metrics.at("accuracy"), rows_.size());
    }
    if (metrics.contains("subset_accuracy")) {
      return accuracy_line(metrics.at("subset_accuracy"), rows_.size());
    }
    return metrics.contains("rmse")
               ? fmt::format("root mean squared error {:g}\n", metrics.at("rmse"))
               : "";
  }

 private:
  const model::Rows rows_;  // The rows that have a label.
  const ml::Shard truth_;
  ml::Scores scores_;
  std::size_t next_ = 0;
};

PredictionInput rows_to_predict(const PredictRequest& request,
                                const model::Signature& signature,
                                const Console& console) {
  const table::Header& header = signature.encoder.header();
  PredictionInput input = request.row
                              ? parse_prediction_row(signature, *request.row, request.rows)
                              : read_prediction_input(signature, request.tables, request.rows);
  if (const std::string notice = label_notice(signature, input.table);
      !request.labelled && !notice.empty()) {
    if (request.row) {
      throw invalid_input(fmt::format(
          "--row: has {} columns; the model takes {}; use --labelled if the row includes the label",
          header.names.size(),
          header.names.size() - header.targets.size()));
    }
    console.notify(notice);
  }
  for (const std::string& note : input.table.notes) {
    console.notify(note);
  }
  return input;
}

std::size_t class_of(const Threshold& threshold, const std::vector<std::string>& labels) {
  if (labels.empty()) {
    throw invalid_input(
        "--threshold requires a classifier, but this is a regression model or has several labels");
  }
  if (threshold.label.empty() && labels.size() != 2) {
    throw invalid_input(fmt::format(
        "--threshold: the model has {} classes; select one with LABEL=P", labels.size()));
  }
  return threshold.label.empty() ? 1
                                 : model::find_class_index(labels, threshold.label, "--threshold");
}

void show_saved_predictions(const PredictRequest& request,
                            const ServedModel& model,
                            const std::string& path,
                            std::size_t rows,
                            const Metrics& metrics,
                            const Console& console) {
  if (request.format == Format::kJson) {
    wire::PredictionsWritten shown;
    shown.model = model.model;
    shown.version = model.version;
    shown.output = path;
    shown.rows = static_cast<std::int64_t>(rows);
    nlohmann::ordered_json json = wire::to_json(shown);
    json["metrics"] = metrics_to_json(metrics);
    write_json(console.out, json);
  } else {
    console.print_line(rows,
                       model.layout.embedding > 0 ? " embeddings by " : " predictions by ",
                       reference_of(model),
                       " saved to ",
                       path);
  }
}

void score_items(ml::Scores& scores,
                 std::span<const engine::Item> items,
                 const PredictionsView& predictions,
                 const std::vector<std::string>& labels) {
  ml::Shard truth;
  for (std::size_t n = 0; n < items.size(); ++n) {
    truth.labels.push_back(engine::item_label(items[n], labels));
    if (!items[n].label.empty()) {
      model::add_score(scores, truth, n, predictions.at(n));
    }
  }
}

int predict_item_input(const PredictRequest& request,
                       const ModelRunner& runner,
                       CoordinatorClient& link,
                       const Console& console) {
  if (request.row) {
    throw invalid_input("--row applies only to tables; give files or --text");
  }
  reject_row_options(request.rows, request.output);
  const ServedModel& model = runner.model();
  const std::size_t positive_class =
      request.threshold ? class_of(*request.threshold, model.labels) : 0;
  const engine::ItemSet items =
      read_items(runner.signature(), request.tables, request.items, request.output, console);
  const bool is_scored =
      should_score(items, model, request.labelled || !request.items.label.empty());
  ml::Scores scores(model.labels, items.size());
  std::ostringstream file = make_file_buffer();
  const ItemFormat format = request.output.empty() || request.output.ends_with(".npy")
                                ? item_format(request.output, request.format)
                                : ItemFormat::kCsv;
  ItemOutput output(names_file(request.output) ? file : console.out,
                    model,
                    format,
                    request.items.top,
                    items.size());
  for (std::size_t first = 0; first < items.size(); first += runner.rows_per_chunk()) {
    const auto chunk =
        std::span(items).subspan(first, std::min(runner.rows_per_chunk(), items.size() - first));
    Predictions predictions = runner.predict(chunk);
    if (request.threshold) {
      model::apply_threshold(predictions, model.layout, positive_class, request.threshold->least);
    }
    std::vector<std::string> names(chunk.size());
    std::ranges::transform(chunk, names.begin(), &engine::Item::name);
    output.write(predictions.view(model.layout), names);
    if (is_scored) {
      score_items(scores, chunk, predictions.view(model.layout), model.labels);
    }
  }
  const Metrics metrics = is_scored ? scores.metrics() : Metrics();
  output.end(metrics);
  if (names_file(request.output)) {
    const std::string path = save_output(request.output, link, console, file.view());
    show_saved_predictions(request, model, path, items.size(), metrics, console);
  }
  if (output.errors() > 0) {
    console.print_line(output.errors_notice());
  }
  if (is_scored) {
    console.err << accuracy_line(metrics.at("accuracy"), scores.rows()) << std::flush;
  }
  return program::kSucceeded;
}

int predict_table_input(const PredictRequest& request,
                        ModelRunner& runner,
                        CoordinatorClient& link,
                        const Console& console) {
  for (const std::string& path : request.tables) {
    check_not_input_file("--output", request.output, path);
  }
  reject_item_options(request.items, request.output, runner.model());
  const ServedModel& model = runner.model();
  const std::size_t positive_class =
      request.threshold ? class_of(*request.threshold, model.labels) : 0;
  auto [table, incomplete, details] = rows_to_predict(request, runner.signature(), console);
  std::optional<LabelScorer> scorer;
  if (request.labelled) {
    scorer.emplace(runner, table, console);
  }

  std::ostringstream file = make_file_buffer();
  const PredictionFormat format = request.output.empty() || table::is_parquet_path(request.output)
                                      ? prediction_format(request.output, request.format)
                                      : PredictionFormat::kCsv;
  PredictionOutput output(
      names_file(request.output) ? file : console.out,
      model,
      format,
      {runner.signature().encoder.header(), std::move(details), runner.intervals()});
  for (std::size_t first = 0; first < table.rows(); first += runner.rows_per_chunk()) {
    if (console.interrupted) {
      return program::kDetached;
    }
    const model::Rows rows =
        model::rows_from(first, std::min(runner.rows_per_chunk(), table.rows() - first));
    Predictions predictions = runner.predict({&table, rows, incomplete});
    if (request.threshold) {
      model::apply_threshold(predictions, model.layout, positive_class, request.threshold->least);
    }
    output.write(predictions.view(model.layout), static_cast<std::uint32_t>(rows.size()));
    if (scorer) {
      scorer->add(rows, predictions.view(model.layout));
    }
  }
  Metrics metrics = scorer ? scorer->metrics() : Metrics();
  if (scorer && request.format == Format::kJson) {
    metrics = runner.with_probability_metrics(std::move(metrics), table, incomplete);
  }
  output.end(metrics);
  if (output.errors() > 0 && output.errors() == table.rows()) {
    throw invalid_input(output.errors_notice());
  }
  if (names_file(request.output)) {
    const std::string path = save_output(request.output, link, console, file.view());
    show_saved_predictions(request, model, path, table.rows(), metrics, console);
  }
  if (output.errors() > 0) {
    console.notify(output.errors_notice());
  }
  if (!metrics.empty()) {
    console.err << (model.has_encoder ? metrics_text(metrics) + '\n' : "")
                << scorer->summary(metrics);
  }
  console.err << std::flush;
  return program::kSucceeded;
}

}  // namespace

int run(const PredictRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  ModelRunner runner(request, link, console);
  return reads_items(request, runner.model()) ? predict_item_input(request, runner, link, console)
                                              : predict_table_input(request, runner, link, console);
}

int run(const EmbedRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  if (!request.is_local && !resolve_model_file(link, request.model)) {
    return run_embedding_job(request, link, console);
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
  return predict_item_input(local, runner, link, console);
}

}  // namespace gradmill::client
