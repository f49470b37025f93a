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
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/commands/staging.h"
#include "client/link/cluster_model.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/output_file.h"
#include "client/report/prediction_output.h"
#include "engine/prediction_job.h"
#include "model/exchange/model_format.h"
#include "model/scoring.h"
#include "table/read_table.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

/// Chooses where a request's model runs: on the cluster or in this process.
class ModelRunner {
 public:
  ModelRunner(const PredictRequest& request, CoordinatorClient& link, const Console& console)
      : link_(link) {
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
    const bool needs_all = request.threshold || !request.output.empty();
    if (!needs_all || model_.layout.output_bytes() > 0) {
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

  [[nodiscard]] Predictions predict(const model::TableRows& rows) const {
    return loaded_->predict(rows, options_);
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
    model_.has_encoder = file.metadata.contains("encoder");
    loaded_ = model::load_model(std::move(file), reference_of(model_), model::Probabilities::kAll);
    model_.labels = signature().labels;
    model_.layout = loaded_->layout();
    rows_per_chunk_ = rows_at_once(model_);
  }

  CoordinatorClient& link_;
  ServedModel model_;
  std::shared_ptr<const model::Model> loaded_;
  std::size_t rows_per_chunk_ = 1;
  model::PredictOptions options_ = {.threads = usable_processors()};
};

/// Accumulates metrics by comparing predictions with the true labels.
class LabelScorer {
 public:
  LabelScorer(const ModelRunner& runner, const table::Table& table, const Console& console)
      : rows_(runner.signature().labelled_rows(table)),
        truth_(runner.signature().ground_truth(table, rows_)),
        scores_(runner.model().labels, rows_.size()) {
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
      const double accuracy = metrics.at("accuracy");
      return fmt::format("{:.0f} of {} rows correct: accuracy {:g}\n",
                         accuracy * static_cast<double>(rows_.size()),
                         rows_.size(),
                         accuracy);
    }
    return metrics.contains("rmse")
               ? fmt::format("root mean squared error {:g}\n", metrics.at("rmse"))
               : "";
  }

 private:
  const model::Rows rows_;  // The rows that have a label.
  const ml::Shard truth_;
  evaluation::Scores scores_;
  std::size_t next_ = 0;
};

table::Table rows_to_predict(const PredictRequest& request,
                             const model::Signature& signature,
                             model::Rows& incomplete,
                             const Console& console) {
  const table::Header& header = signature.encoder.header();
  table::Table table = request.row ? table::parse_table(*request.row, "--row", header.names)
                                   : read_rows_for(signature, request.tables, &incomplete);
  if (request.row) {
    signature.prepare_table(table, "--row");
  }
  if (const std::string notice = label_notice(signature, table);
      !request.labelled && !notice.empty()) {
    if (request.row) {
      throw invalid_input(fmt::format(
          "--row: has {} columns; the model takes {}; use --labelled if the row includes the label",
          header.names.size(),
          header.names.size() - header.targets.size()));
    }
    console.notify(notice);
  }
  for (const std::string& note : table.notes) {
    console.notify(note);
  }
  return table;
}

std::size_t class_of(const Threshold& threshold, const std::vector<std::string>& labels) {
  if (labels.empty()) {
    throw invalid_input("--threshold requires a classifier, but this is a regression model");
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
    console.print_line(rows, " predictions by ", reference_of(model), " saved to ", path);
  }
}

}  // namespace

int run(const PredictRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  for (const std::string& path : request.tables) {
    check_not_input_file("--output", request.output, path);
  }
  ModelRunner runner(request, link, console);
  const ServedModel& model = runner.model();
  const std::size_t positive_class =
      request.threshold ? class_of(*request.threshold, model.labels) : 0;
  model::Rows incomplete;
  const table::Table table = rows_to_predict(request, runner.signature(), incomplete, console);
  std::optional<LabelScorer> scorer;
  if (request.labelled) {
    scorer.emplace(runner, table, console);
  }

  std::ostringstream csv = make_file_buffer();
  PredictionOutput output = request.output.empty()
                                ? PredictionOutput(console.out, model, request.format)
                                : PredictionOutput(csv, model, runner.signature().encoder.header());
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
  if (!request.output.empty()) {
    const std::string path = save_output(request.output, link, console, csv.view());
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

}  // namespace gradmill::client
