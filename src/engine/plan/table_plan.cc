#include "engine/plan/table_plan.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "engine/plan/budget.h"
#include "engine/plan/folds.h"
#include "engine/plan/head_recipe.h"
#include "engine/plan/held_out_folds.h"
#include "engine/plan/learners.h"
#include "engine/plan/metric_choice.h"
#include "engine/plan/outliers.h"
#include "engine/plan/plan_notes.h"
#include "engine/plan/recipe.h"
#include "engine/plan/row_split.h"
#include "engine/plan/sample_weights.h"
#include "engine/plan/split_warnings.h"
#include "engine/plan/training_labels.h"
#include "engine/plan/validation_set.h"
#include "engine/plan/warm_start.h"
#include "ml/ensemble/portfolio.h"
#include "ml/metrics/metric.h"
#include "table/profile/row_order.h"

namespace gradmill::engine {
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

/// Returns whether the options were chosen for a task, which the features must then not overrule.
bool depends_on_task(const TrainingOptions& options) {
  const bool has_class_metric = std::ranges::any_of(kMetrics, [&](const Metric& metric) {
    return metric.name == options.metric && ml::has_classes(metric.objective);
  });
  return has_class_metric || !options.positive_class.empty() || options.classes ||
         !options.class_weights.empty() || options.given.contains("label-smoothing") ||
         options.shards_by_file();
}

table::ColumnType type_in_model(const table::EncodedColumn& column) {
  if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
    return number->date_format.empty() ? table::ColumnType::kNumber : table::ColumnType::kDate;
  }
  return std::holds_alternative<table::NgramInput>(column.input) ? table::ColumnType::kText
                                                                 : table::ColumnType::kCategory;
}

/// Holds the intermediate state of plan_table().
class TablePlanner {
 public:
  TablePlanner(TablePlan& result, const Population* population)
      : result_(result), population_(population) {}

  void run() {
    plan_job();
    describe();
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
  [[nodiscard]] bool is_head() const { return result_.embeddings.width > 0; }
  [[nodiscard]] std::size_t feature_count() const {
    return signature_.encoder.features() +
           signature_.text_columns.size() * result_.embeddings.width;
  }
  void note(Diagnostic diagnostic) { job_.schema.notes.push_back(std::move(diagnostic)); }
  void warn(Diagnostic diagnostic) {
    if (!diagnostic.message.empty()) {
      job_.schema.warnings.push_back(std::move(diagnostic));
    }
  }

  /// Returns the model of `init_from`, whether or not its weights are used.
  [[nodiscard]] const std::optional<WarmStart>& predecessor() const {
    return warm_start_ ? warm_start_ : replaced_;
  }

  void read_initial_model() {
    WarmStart initial(data_.initial_model, options_);
    if (!initial.has_networks()) {
      replaced_.emplace(std::move(initial));
      options_.init_from.clear();
      return;
    }
    signature_ = warm_start_.emplace(std::move(initial)).signature();
    data_.training.format.date_format = options_.columns.date_format;
    for (const Diagnostic& warning :
         signature_.prepare_table(data_.training, data_.files.training.front())) {
      data_.training.notes.push_back(warning);
    }
  }

  void plan_job() {
    if (data_.has_appended_weights) {
      options_.columns.weight = data_.training.columns.back().name;
    }
    if (!options_.init_from.empty()) {
      read_initial_model();
    }
    analyze_table();
    if (const auto& earlier = predecessor()) {
      earlier->exclude_new_columns(job_.schema);
    }
    choose_embedded_columns();
    choose_labels();
    choose_plan();
    signature_.check_encoded_size(
        data_.training.rows() + (data_.validation ? data_.validation->rows() : 0),
        options_.feature_bytes_max);
    compute_sample_weights();
    choose_shards();
    choose_validation_shards();
  }

  void analyze_table() {
    const std::vector<table::Column>& columns = data_.training.columns;
    table::SchemaOptions options = options_.columns;
    options.keeps_numeric_columns = !options_.uses_default_recipe();
    options.has_backbone = is_head();
    options.tests_label_order = !depends_on_task(options_);
    if (warm_start_) {
      options.date_format.clear();  // The model has read the dates.
    }
    if (const auto& earlier = predecessor()) {
      for (const table::EncodedColumn& column : earlier->signature().encoder.columns()) {
        options.types.try_emplace(column.name, type_in_model(column));
      }
    }
    options.uses_text =
        warm_start_ ? signature_.encoder.is_compact() : options_.uses_default_recipe();
    for (std::size_t left = std::min<std::size_t>(options_.target_count, columns.size()); left > 0;
         --left) {
      options.label += join_list({columns[columns.size() - left].name}) + (left > 1 ? "," : "");
    }
    job_.schema = population_ != nullptr ? population_->infer_schema(data_.training, options)
                                         : table::infer_schema(data_.training, options);
    table::normalize_dates(data_.training, job_.schema);
    rows_ = table::canonical_row_order(data_.training, job_.schema);
    std::vector<std::string> targets;
    for (const std::size_t target : job_.schema.targets) {
      targets.push_back(columns[target].name);
    }
    if (warm_start_ && targets != signature_.encoder.header().targets) {
      throw invalid_option("init_from",
                           options_.init_from + " predicts column " +
                               formats::in_quotes(signature_.encoder.header().targets.front()) +
                               ", but the job has different targets");
    }
    check_classes(job_.schema, rows_.size(), options_);
    const std::size_t fewest = options_.uses_default_recipe() || !data_.validation ? 4 : 1;
    if (rows_.size() < fewest) {
      throw invalid_input("too few labelled rows: " + std::to_string(rows_.size()) + "; at least " +
                          std::to_string(fewest) + " are needed for training and validation");
    }
    if (!data_.validation) {
      for (Diagnostic& diagnostic : split_suggestions(data_.training, job_.schema)) {
        warn(std::move(diagnostic));
      }
    }
  }

  void choose_embedded_columns() {
    for (std::size_t n = 0; n < job_.schema.columns.size(); ++n) {
      if (job_.schema.is_input(n) && !job_.schema.is_feature(n)) {
        signature_.text_columns.push_back(job_.schema.columns[n].name);
      }
    }
    if (is_head() && signature_.text_columns.empty()) {
      throw invalid_input(Diagnostic{.code = "no_text_column",
                                     .message = "the table has no text column for the backbone",
                                     .remedy = {"as", "COLUMN=text", "mark one with {}"}});
    }
  }

  void choose_labels() {
    const std::size_t inherited = signature_.labels.size();
    signature_.labels = class_labels(job_.schema, options_, signature_);
    if (const auto& earlier = predecessor();
        earlier && options_.positive_class.empty() && signature_.labels.size() == 2 &&
        std::ranges::count(signature_.labels, earlier->positive_class()) > 0) {
      options_.positive_class = earlier->positive_class();
    }
    if (warm_start_ && signature_.labels.size() > inherited) {
      note({.code = "classes_added",
            .message = fmt::format("new classes added to those of {}: {}, e.g. {}",
                                   options_.init_from,
                                   signature_.labels.size() - inherited,
                                   formats::in_quotes(signature_.labels.back()))});
    }
  }

  void fit_encoder() {
    table::EncoderOptions how = encoder_options(job_.schema, options_, is_head());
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
    if (!warm_start_) {
      fit_encoder();
    }
    DataShape& shape = result_.shape;
    shape = {
        .rows = row_count(),
        .features = static_cast<std::uint32_t>(feature_count()),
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
    Recipe recipe = plan_for(shape, is_head() ? with_head_recipe(shape, options_) : options_);
    job_.specification = std::move(recipe.specification);
    result_.candidates = std::move(recipe.networks);
    shard_count_ = recipe.shards;
    check_data_scopes(shape, options_, is_ensemble(), data_.validation.has_value());
    check_learners(shape, options_);
    if (warm_start_) {
      warm_start_->adopt(network());
      if (ml::is_exponential(network().output.link) && !shape.targets.is_non_negative) {
        throw invalid_option(
            "init_from",
            options_.init_from +
                " has a log link, which cannot predict negative targets; train a new model");
      }
    }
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
      note({.code = "budget",
            .message = "the budget leaves no time for a search",
            .remedy = {.option = "budget", .advice = "omit {} to reproduce this run"}});
      return;
    }
    network().search = candidates;
    note({.code = "budget",
          .message = "the budget allows " + std::to_string(candidates) + " candidates",
          .remedy = {"search",
                     std::to_string(candidates),
                     options_.values.contains("preset")
                         ? "use {} to reproduce this run"
                         : "use {} and the preset auto to reproduce this run"}});
  }

  /// Decides how the split treats repeated rows. An ensemble must have been planned already.
  void handle_repeated_rows() {
    repeats_ = classify_repeated_rows(
        data_.training, job_.schema, rows_, is_ensemble() ? network().members : 1, row_count());
    if (repeats_ == RepeatedRows::kSpanFolds && population_ != nullptr) {
      repeats_ = RepeatedRows::kShareFold;  // Only a small table can be stored once per fold.
    }
    if (repeats_ == RepeatedRows::kShareFold && data_.validation && !job_.schema.weight) {
      repeats_ = RepeatedRows::kIndependent;  // The folds estimate nothing that is reported.
    } else if (repeats_ == RepeatedRows::kShareFold && !job_.schema.time) {
      note({.code = "repeated_rows", .message = "rows with identical features stay in one fold"});
    } else if (repeats_ == RepeatedRows::kSpanFolds) {
      note({.code = "repeated_rows",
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
    if (is_head()) {
      plan().table.backbone = result_.embeddings.backbone;
      plan().table.text_columns = signature_.text_columns;
    }
  }

  void compute_sample_weights() {
    result_.weights = sample_weights(data_.training, job_.schema, signature_, rows_, options_);
    if (job_.schema.weight) {
      plan().has_sample_weights = true;
      plan().class_weights = result_.weights.of_class;
      warn(
          {.code = "dominant_weight",
           .column = data_.training.columns[*job_.schema.weight].name,
           .message = dominant_weight_warning(data_.training.columns[*job_.schema.weight], rows_)});
    }
  }

  void choose_ensemble_shards() {
    const std::uint32_t folds = network().members;
    std::vector<std::uint8_t> blocks =
        assign_blocks(data_.training, job_.schema, rows_, folds, repeats_);
    if (shard_count_ > 1 || job_.specification.ensemble()->portfolio.members_max > 0) {
      for (std::size_t n = blocks.size(); n < rows_.size(); ++n) {
        blocks.push_back(static_cast<std::uint8_t>(n % (std::size_t{2} * folds)));
      }
    }
    if (population_ == nullptr) {  // The rows of partitions get other blocks.
      const std::vector<std::uint8_t> numbers = choose_held_out_folds(result_, blocks);
      for (std::uint8_t& block : blocks) {
        block = renumber_fold(block, numbers);
      }
    }
    if (shard_count_ == 1) {
      result_.shards = {rows_};
      result_.blocks.push_back(std::move(blocks));
      return;
    }
    result_.shards = assign_shards(data_.training, job_.schema, rows_, shard_count_, repeats_);
    for (model::Rows& shard : result_.shards) {
      std::vector<std::uint8_t>& of_shard = result_.blocks.emplace_back();
      for (std::uint32_t& position : shard) {
        of_shard.push_back(blocks[position]);
        position = rows_[position];
      }
    }
  }

  void choose_shards() {
    if (options_.shards_by_file()) {
      result_.shards = split_by_file(rows_, data_.training);
      warn({.code = "skewed_shards",
            .message = class_skew_warning(data_, signature_, result_.shards),
            .remedy = {.option = "optimizer", .advice = "or use another {}"}});
      std::erase(result_.shards, model::Rows());
    } else if (is_ensemble()) {
      choose_ensemble_shards();
    } else {
      result_.shards = split_round_robin(rows_, shard_count(row_count(), feature_count()));
    }
  }

  void choose_validation_shards() {
    auto [rows, weights] = select_validation_rows(
        data_, signature_, rows_, held_out_, job_, repeats_ == RepeatedRows::kIndependent);
    result_.validation_weights = std::move(weights);
    const table::Table& table = data_.validation ? *data_.validation : data_.training;
    result_.validation_shards =
        options_.shards_by_file()
            ? split_by_file(rows, table)
            : split_round_robin(rows, shard_count(rows.size(), feature_count()));
    std::erase(result_.validation_shards, model::Rows());
  }

  void describe() {
    if (!data_.files.ignored.empty()) {
      note(ignored_files_note(data_.files));
    }
    for (Diagnostic& diagnostic : merged_category_notes(signature_.encoder, job_.schema)) {
      note(std::move(diagnostic));
    }
    std::ranges::move(learner_notes(result_.shape, options_),
                      std::back_inserter(job_.schema.notes));
    if (const auto& earlier = predecessor()) {
      warn(earlier->dropped_members_warning());
    }
    if (warm_start_) {
      warn(inherited_loss_warning(result_.shape, options_, network().output.link));
    }
    if (!held_out_.empty() && job_.schema.time) {
      warn({.code = "latest_rows_held_out",
            .column = job_.schema.columns[*job_.schema.time].name,
            .message = fmt::format("training in rounds only validates on the latest {} rows, so "
                                   "the model misses any recent change",
                                   held_out_.size()),
            .remedy = {"strategy", "ensemble", "use {} to train on them too"}});
    } else if (!held_out_.empty() && repeats_ != RepeatedRows::kSpanFolds) {
      note({.code = "rows_held_out",
            .message = std::to_string(held_out_.size()) + " rows are held out for validation",
            .remedy = {.option = "validation", .advice = "use {} to supply your own"}});
    }
    if (warm_start_ && !data_.validation) {
      warn({.code = "optimistic_validation",
            .message = "if " + options_.init_from +
                       " was trained on these rows, the validation error is optimistic",
            .remedy = {.option = "validation", .advice = "use {} to supply unseen rows"}});
    }
    TableOrigin& origin = plan().table;
    origin.suspects_leak = job_.schema.suspects_leak;
    origin.split = data_.validation ? "" : split_name(job_.schema);
  }

  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  TablePlan& result_;
  const Population* population_;
  DataSet& data_ = result_.data;
  TrainingOptions& options_ = result_.options;
  TrainingJob& job_ = result_.job;
  model::Signature& signature_ = result_.signature;
  std::optional<WarmStart>& warm_start_ = result_.warm_start;
  std::optional<WarmStart> replaced_;  // An initial model without networks.
  model::Rows& rows_ = result_.rows;
  RepeatedRows& repeats_ = result_.repeats;
  model::Rows held_out_;         // Rows of the training table reserved for validation.
  std::size_t shard_count_ = 1;  // Of an ensemble.
  TargetProfile targets_;
  std::uint32_t folds_max_ = ml::kMembersMax;
};

}  // namespace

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

}  // namespace gradmill::engine
