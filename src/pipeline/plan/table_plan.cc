#include "pipeline/plan/table_plan.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "ml/ensemble/portfolio.h"
#include "pipeline/plan/budget.h"
#include "pipeline/plan/folds.h"
#include "pipeline/plan/head_recipe.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/recipe.h"
#include "pipeline/plan/row_split.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/plan/split_warnings.h"
#include "pipeline/plan/table_columns.h"
#include "pipeline/plan/table_shards.h"

namespace gradmill::pipeline {
namespace {

void check_network_size(const ml::TrainingConfig& rule) {
  const std::uint32_t features = std::max(rule.topology.features(), ml::row_width(rule));
  if (features > ml::kUnitsMax) {
    throw invalid_input(Diagnostic{
        .code = "too_many_features",
        .message = fmt::format(
            "the columns encode to {} features, but the limit is {}", features, ml::kUnitsMax),
        .remedy = {.option = "ignore", .advice = "use {} to exclude columns"}});
  }
  if (ml::parameter_count(rule.topology) == 0) {
    throw invalid_input(
        fmt::format("a network with {} features and {} {} would have more than {} parameters; use "
                    "fewer hidden units",
                    features,
                    rule.topology.outputs(),
                    ml::has_classes(rule.objective) ? "classes" : "targets",
                    ml::kParametersMax));
  }
}

/// Fits the encoder and chooses the recipe, which depend on each other through the held-out rows.
class TablePlanner {
 public:
  TablePlanner(TablePlan& result, const Population* population)
      : result_(result), population_(population) {}

  void run() {
    plan_columns(result_, population_);
    const model::Rows labelled = encoder_sample(rows_);  // Before any are held out or repeated.
    choose_plan();
    throw_if_stopped(options_.stop);
    signature_.check_encoded_size(
        data_.training.rows() + (data_.validation ? data_.validation->rows() : 0),
        options_.feature_bytes_max);
    compute_sample_weights();
    plan_shards(result_, shard_count_, population_ != nullptr);
    throw_if_stopped(options_.stop);
    add_plan_notes(result_);
    TableOrigin& origin = plan().table;
    origin.suspects_leak = job_.schema.suspects_leak;
    origin.split = data_.validation ? "" : split_name(job_.schema);
    const std::string time = job_.schema.time ? job_.schema.columns[*job_.schema.time].name : "";
    signature_.training =
        model::TrainingProfile::fitted(signature_, data_.training, labelled, time);
    origin.profile = signature_.training.text();
  }

 private:
  [[nodiscard]] TrainingPlan& plan() { return job_.specification.training(); }
  [[nodiscard]] bool is_ensemble() const { return job_.specification.ensemble() != nullptr; }
  [[nodiscard]] ml::TrainingConfig& network() { return result_.network(); }
  [[nodiscard]] std::size_t row_count() const {
    return population_ != nullptr ? population_->rows : rows_.size() + held_out_.size();
  }
  [[nodiscard]] bool has_classes() const {
    return job_.schema.task == table::Task::kClassification;
  }

  void fit_encoder() {
    table::EncoderOptions how = encoder_options(job_.schema, options_, result_.is_head());
    if (population_ != nullptr) {
      how.frequencies = population_->frequencies;
    }
    table::Encoder& encoder = signature_.encoder;
    encoder = table::Encoder::fitted(data_.training, job_.schema, encoder_sample(rows_), how);
    if (data_.has_appended_weights) {
      table::Header header = encoder.header();
      header.names.pop_back();
      encoder = table::Encoder(std::move(header), encoder.columns(), encoder.is_compact());
    }
  }

  /// Fits the encoder to the training rows, then chooses a plan for the resulting features.
  void fit() {
    throw_if_stopped(options_.stop);
    fit_encoder();
    DataShape& shape = result_.shape;
    shape = {
        .rows = row_count(),
        .features = static_cast<std::uint32_t>(result_.feature_count()),
        .outputs = static_cast<std::uint32_t>(has_classes() ? signature_.labels.size()
                                                            : job_.schema.targets.size()),
        .objective = has_classes() ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError};
    shape.set_columns(signature_.encoder);
    if (!has_classes()) {
      targets_ = profile_targets(signature_, data_.training, rows_);
      targets_.spans_magnitudes &= options_.metric.empty();  // A named metric says what matters.
      shape.targets = targets_;
    }
    if (options_.uses_default_recipe() && held_out_.empty()) {
      shape.folds_max = fold_count(data_.training, job_.schema, rows_, folds_max_);
    }
    Recipe recipe =
        plan_for(shape, result_.is_head() ? with_head_recipe(shape, options_) : options_);
    job_.specification = std::move(recipe.specification);
    result_.candidates = std::move(recipe.networks);
    shard_count_ = recipe.shards;
    check_data_scopes(shape, options_, is_ensemble(), data_.validation.has_value());
    check_learners(shape, options_);
    check_network_size(network());
  }

  void size_search_to_budget() {
    const auto rows = std::span(rows_).first(std::min<std::size_t>(256, rows_.size()));
    ml::Shard sample = signature_.features(data_.training, rows);
    result_.embeddings.append_to(sample, data_.training, rows, signature_.text_columns);
    const auto remaining = options_.budget - (std::chrono::steady_clock::now() - started_);
    result_.create_learners();
    const std::uint32_t candidates =
        is_ensemble() ? candidates_within_budget(remaining,
                                                 job_.specification.ensemble()->portfolio,
                                                 result_.candidates,
                                                 row_count(),
                                                 sample,
                                                 {options_.slots, shard_count_})
                      : 0;
    if (candidates == 0) {
      result_.note({.code = "budget",
                    .message = "the budget leaves no time for a search",
                    .remedy = {.option = "budget", .advice = "omit {} to reproduce this run"}});
      return;
    }
    network().search = candidates;
    result_.note({.code = "budget",
                  .message = "the budget allows " + std::to_string(candidates) + " candidates",
                  .remedy = {"search",
                             std::to_string(candidates),
                             options_.values.contains("preset")
                                 ? "use {} to reproduce this run"
                                 : "use {} and the preset auto to reproduce this run"}});
  }

  /// Decides how the split treats repeated rows. An ensemble must have been planned already.
  void handle_repeated_rows() {
    throw_if_stopped(options_.stop);
    repeats_ = classify_repeated_rows(
        data_.training, job_.schema, rows_, is_ensemble() ? network().members : 1, row_count());
    if (repeats_ == RepeatedRows::kSpanFolds && population_ != nullptr) {
      repeats_ = RepeatedRows::kShareFold;  // Only a small table can be stored once per fold.
    }
    if (repeats_ == RepeatedRows::kShareFold && data_.validation && !job_.schema.weight) {
      repeats_ = RepeatedRows::kIndependent;  // The folds estimate nothing that is reported.
    } else if (repeats_ == RepeatedRows::kShareFold && !job_.schema.time) {
      result_.note(
          {.code = "repeated_rows", .message = "rows with identical features stay in one fold"});
    } else if (repeats_ == RepeatedRows::kSpanFolds) {
      result_.note(
          {.code = "repeated_rows",
           .message = "the weights are treated as counts of observations; every fold has an equal "
                      "part of each row"});
      constexpr std::size_t kHoldOutCopies = 5;
      rows_ =
          repeat_rows(rows_, is_ensemble() ? std::size_t{2} * network().members : kHoldOutCopies);
      if (is_ensemble()) {
        folds_max_ = network().members;
        fit();  // More observations call for a longer schedule.
      }
    }
  }

  void choose_plan() {
    if (options_.uses_default_recipe() || data_.validation) {
      fit();
    }
    if (is_ensemble() || !data_.validation) {
      handle_repeated_rows();
    }
    if (!is_ensemble() && !data_.validation) {
      held_out_ = hold_out_fold(data_.training, job_.schema, rows_, repeats_);
      fit();  // The held-out rows must not leak into the encoder.
    }
    if (options_.budget.count() > 0) {
      size_search_to_budget();
    }
    choose_metric(job_, options_, signature_.labels, targets_);
    if (!data_.has_appended_weights) {
      set_weight_column(signature_.encoder, job_.schema);
    }
    if (!signature_.encoder.is_plain()) {
      plan().table.encoder = signature_.encoder.text();
    }
    if (signature_.labels != formats::numbered_labels(network().topology.outputs())) {
      plan().table.labels = signature_.labels;
    }
    if (result_.is_head()) {
      plan().table.backbone = result_.embeddings.backbone;
      plan().table.text_columns = signature_.text_columns;
    }
  }

  void compute_sample_weights() {
    result_.weights = sample_weights(data_.training, job_.schema, signature_, rows_, options_);
    if (job_.schema.weight) {
      plan().has_sample_weights = true;
      plan().class_weights = result_.weights.of_class;
      result_.warn(
          {.code = "dominant_weight",
           .column = data_.training.columns[*job_.schema.weight].name,
           .message = dominant_weight_warning(data_.training.columns[*job_.schema.weight], rows_)});
    }
  }

  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  TablePlan& result_;
  const Population* population_;
  DataSet& data_ = result_.data;
  TrainingOptions& options_ = result_.options;
  TrainingJob& job_ = result_.job;
  model::Signature& signature_ = result_.signature;
  model::Rows& rows_ = result_.rows;
  RepeatedRows& repeats_ = result_.repeats;
  model::Rows& held_out_ = result_.held_out;
  std::size_t shard_count_ = 1;  // Of an ensemble.
  TargetProfile targets_;
  std::uint32_t folds_max_ = ml::kMembersMax;
};

}  // namespace

std::size_t TablePlan::feature_count() const {
  return signature.encoder.features() + signature.text_columns.size() * embeddings.width;
}

void TablePlan::note(Diagnostic diagnostic) { job.schema.notes.push_back(std::move(diagnostic)); }

void TablePlan::warn(Diagnostic diagnostic) {
  if (!diagnostic.message.empty()) {
    job.schema.warnings.push_back(std::move(diagnostic));
  }
}

ml::TrainingConfig& TablePlan::network() {
  return job.specification.ensemble() != nullptr ? candidates.front()
                                                 : job.specification.rounds()->rule;
}

Diagnostics TablePlan::create_learners() {
  if (EnsemblePlan* const ensemble = job.specification.ensemble()) {
    const std::uint32_t limit = ensemble->portfolio.members_max;
    ensemble->portfolio.candidates = choose_learners(shape, options, candidates);
    ensemble->portfolio.search = network().search;
    return limit_parameters(ensemble->portfolio.candidates, limit > 0 ? limit : network().members);
  }
  return {};
}

TablePlan plan_table(DataSet data,
                     TrainingOptions options,
                     ColumnEmbeddings embeddings,
                     const Population* population) {
  TablePlan plan = {std::move(data), std::move(options), std::move(embeddings)};
  TablePlanner(plan, population).run();
  return plan;
}

}  // namespace gradmill::pipeline
