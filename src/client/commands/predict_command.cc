#include "client/commands/predict_command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <wire/client_types.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/processors.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/report/figures.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/output_file.h"
#include "client/report/prediction_output.h"
#include "engine/local_prediction.h"
#include "engine/prediction_job.h"
#include "exchange/model_format.h"
#include "program/exit_code.h"
#include "table/read_table.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"

namespace gradmill::client {
namespace {

/// Gets the answers of one model: from its nodes, or in this process.
class Answers {
 public:
  Answers(const PredictRequest& request, CoordinatorClient& link, const Console& console)
      : link_(link) {
    if (const std::optional<std::string> file = request.is_local
                                                    ? local_model_file(request.model)
                                                    : model_file_beside(link, request.model)) {
      check_is_another("--output", request.output, *file, "the model");
      model_.model = *file;
      take(exchange::read_model_file(*file));
      return;
    }
    // One version for all rows, whatever becomes of the alias meanwhile.
    model_ = use_served_model(link, request.model, console);
    const bool needs_all = request.threshold || !request.output.empty();
    if (needs_all && model_.layout.output_bytes() == 0) {
      take(fetch_model(link, model_.file));  // Its nodes tell one probability of a row.
    } else {
      signature_ = signature_of(link, model_);
    }
  }

  [[nodiscard]] const ServedModel& model() const { return model_; }
  [[nodiscard]] const engine::Signature& signature() const { return signature_; }

  [[nodiscard]] std::size_t rows_of_piece() const {
    return local_ ? rows_at_once(model_) : rows_of_part(model_);
  }

  [[nodiscard]] Predictions of(const table::Table& table, const engine::Rows& rows) {
    if (local_) {
      return local_->predict(table, rows, usable_processors());
    }
    const ml::Shard features = signature_.features(table, rows);
    const RawRows raw = engine::raw_rows(features);
    ModelPredictions answer = wire::predictions_from(link_.call(&Service::predict, [&](auto& ask) {
      ask.model = reference_of(model_);
      wire::fill_rows(ask.rows, {&raw, 1});
    }));
    if (answer.file != model_.file.digest && answer.file != Digest{}) {
      throw Error(ErrorCode::kNotFound,
                  reference_of(model_) +
                      " is gone; another model has its name now, so that the rows from " +
                      std::to_string(rows.front() + 1) + " on have no predictions");
    }
    check_predictions(answer.rows.view(model_.layout), raw.rows, model_);
    return std::move(answer.rows);
  }

  /// Those of `told`, and those that need all probabilities where nodes tell one.
  [[nodiscard]] Metrics completed(Metrics told,
                                  const table::Table& table,
                                  const engine::Rows& incomplete) {
    if (model_.layout.output_bytes() == 0) {
      told.merge(engine::LocalModel(fetch_model(link_, model_.file), reference_of(model_))
                     .measure(table, usable_processors(), incomplete));
    }
    return told;
  }

 private:
  void take(formats::ModelFile file) {
    model_.has_encoder = file.metadata.contains("encoder");
    local_.emplace(std::move(file), reference_of(model_));
    signature_ = local_->signature();
    model_.labels = signature_.labels;
    model_.layout = local_->layout();
  }

  CoordinatorClient& link_;
  ServedModel model_;
  engine::Signature signature_;
  std::optional<engine::LocalModel> local_;
};

/// How good answers are, by what is true of their rows.
class Comparison {
 public:
  Comparison(const Answers& answers, const table::Table& table, const Console& console)
      : rows_(answers.signature().labelled_rows(table)),
        truth_(answers.signature().truth(table, rows_)),
        scores_(answers.model().labels, rows_.size()) {
    for (const std::string& line :
         engine::truth_notices(reference_of(answers.model()), answers.signature(), table, rows_)) {
      console.tell(line);
    }
  }

  /// `said` is of these rows, which follow those before.
  void add(const engine::Rows& rows, const PredictionsView& said) {
    for (; next_ < rows_.size() && rows_[next_] <= rows.back(); ++next_) {
      engine::add_score(scores_, truth_, next_, said.at(rows_[next_] - rows.front()));
    }
  }

  [[nodiscard]] Metrics metrics() const { return scores_.metrics(); }

  [[nodiscard]] std::string in_words(const Metrics& metrics) const {
    if (metrics.contains("accuracy")) {
      const double accuracy = metrics.at("accuracy");
      return printed("%.0f of %zu rows were right: accuracy %g\n",
                     accuracy * static_cast<double>(rows_.size()),
                     rows_.size(),
                     accuracy);
    }
    return metrics.contains("rmse") ? printed("root mean squared error %g\n", metrics.at("rmse"))
                                    : "";
  }

 private:
  const engine::Rows rows_;  // that have a label
  const ml::Shard truth_;
  evaluation::Scores scores_;
  std::size_t next_ = 0;
};

table::Table rows_to_predict(const PredictRequest& request,
                             const engine::Signature& signature,
                             engine::Rows& incomplete,
                             const Console& console) {
  const table::Header& header = signature.encoder.header();
  table::Table table = request.row ? table::table_of_text(*request.row, "--row", header.names)
                                   : read_rows_for(signature, request.tables, &incomplete);
  if (request.row) {
    signature.adopt(table, "--row");
  }
  if (const std::string notice = label_notice(signature, table);
      !request.labelled && !notice.empty()) {
    if (request.row) {
      throw invalid_input("--row: has " + std::to_string(header.names.size()) +
                          " columns; the model takes " +
                          std::to_string(header.names.size() - header.targets.size()) +
                          "; is one of them the label? --labelled says so");
    }
    console.tell(notice);
  }
  for (const std::string& note : table.notes) {
    console.tell(note);
  }
  return table;
}

std::size_t class_of(const Threshold& threshold, const std::vector<std::string>& labels) {
  if (labels.empty()) {
    throw invalid_input("--threshold is for classes, and the model tells amounts");
  }
  if (threshold.label.empty() && labels.size() != 2) {
    throw invalid_input("--threshold: the model has " + std::to_string(labels.size()) +
                        " classes; LABEL=P says which one is meant");
  }
  return threshold.label.empty() ? 1
                                 : engine::place_of_label(labels, threshold.label, "--threshold");
}

void save_answers(const PredictRequest& request,
                  const ServedModel& model,
                  std::string_view csv,
                  std::size_t rows,
                  const Metrics& metrics,
                  const Console& console) {
  write_file_durably(request.output, {&csv, 1});
  if (request.format == Format::kJson) {
    wire::PredictionsWritten shown;
    shown.model = model.model;
    shown.version = model.version;
    shown.output = request.output;
    shown.rows = static_cast<std::int64_t>(rows);
    nlohmann::ordered_json json = wire::to_json(shown);
    json["metrics"] = metrics_in_json(metrics);
    write_json(console.out, json);
  } else {
    console.say(rows, " predictions by ", reference_of(model), " are in ", request.output);
  }
}

}  // namespace

int run(const PredictRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  for (const std::string& path : request.tables) {
    check_is_no_part_of("--output", request.output, path);
  }
  Answers answers(request, link, console);
  const ServedModel& model = answers.model();
  const std::size_t favoured = request.threshold ? class_of(*request.threshold, model.labels) : 0;
  engine::Rows incomplete;
  const table::Table table = rows_to_predict(request, answers.signature(), incomplete, console);
  std::optional<Comparison> comparison;
  if (request.labelled) {
    comparison.emplace(answers, table, console);
  }

  std::ostringstream csv = text_of_file();
  PredictionOutput output =
      request.output.empty() ? PredictionOutput(console.out, model, request.format)
                             : PredictionOutput(csv, model, answers.signature().encoder.header());
  for (std::size_t first = 0; first < table.rows(); first += answers.rows_of_piece()) {
    if (console.interrupted) {
      return program::kDetached;
    }
    const engine::Rows rows =
        engine::rows_from(first, std::min(answers.rows_of_piece(), table.rows() - first));
    Predictions said = answers.of(table, rows);
    engine::withhold(said, model.layout, rows, incomplete);
    if (request.threshold) {
      engine::apply_threshold(said, model.layout, favoured, request.threshold->least);
    }
    output.write(said.view(model.layout), static_cast<std::uint32_t>(rows.size()));
    if (comparison) {
      comparison->add(rows, said.view(model.layout));
    }
  }
  Metrics metrics = comparison ? comparison->metrics() : Metrics();
  if (comparison && request.format == Format::kJson) {
    metrics = answers.completed(std::move(metrics), table, incomplete);
  }
  output.end(metrics);
  if (!request.output.empty()) {
    save_answers(request, model, csv.view(), table.rows(), metrics, console);
  }
  if (output.errors() > 0) {
    console.tell(output.errors_notice());
  }
  if (!metrics.empty()) {
    console.err << (model.has_encoder ? metrics_text(metrics) + '\n' : "")
                << comparison->in_words(metrics);
  }
  console.err << std::flush;
  return program::kSucceeded;
}

}  // namespace gradmill::client
