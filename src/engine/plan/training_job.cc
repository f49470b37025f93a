#include "engine/plan/training_job.h"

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
#include "base/freed_memory.h"
#include "base/stop.h"
#include "engine/encode/stored_shards.h"
#include "engine/plan/budget.h"
#include "engine/plan/folds.h"
#include "engine/plan/head_recipe.h"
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
#include "ml/mlp/mlp_learner.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/shard_blob.h"
#include "protocol/specification_check.h"
#include "table/profile/row_order.h"

namespace gradmill::engine {
namespace {

std::uint32_t quorum_of(const Quorum& quorum, std::size_t shards) {
  if (quorum.shards > shards) {
    throw invalid_option("quorum",
                         std::to_string(quorum.shards) + " is more than the " +
                             std::to_string(shards) + " training shards");
  }
  if (quorum.shards > 0) {
    return quorum.shards;
  }
  // In floating point, 0.07 * 100 is slightly above 7 and would round up to 8.
  constexpr double kRounding = 1e-9;
  const double least = std::ceil(quorum.share * static_cast<double>(shards) - kRounding);
  return std::max(1U, static_cast<std::uint32_t>(least));
}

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
  return has_class_metric || options.classes || !options.class_weights.empty() ||
         options.given.contains("label-smoothing") || options.shards_by_file();
}

table::ColumnType type_in_model(const table::EncodedColumn& column) {
  if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
    return number->date_format.empty() ? table::ColumnType::kNumber : table::ColumnType::kDate;
  }
  return std::holds_alternative<table::NgramInput>(column.input) ? table::ColumnType::kText
                                                                 : table::ColumnType::kCategory;
}

std::vector<float> shard_weights(const std::vector<double>& of_table, const model::Rows& rows) {
  std::vector<float> weights(of_table.empty() ? 0 : rows.size());
  for (std::size_t n = 0; n < weights.size(); ++n) {
    weights[n] = static_cast<float>(of_table[rows[n]]);
  }
  return weights;
}

/// Holds the intermediate state of plan_and_encode(). Each instance builds one job.
class TrainingJobBuilder {
 public:
  TrainingJobBuilder(DataSet data, TrainingOptions options, ColumnEmbeddings embeddings)
      : data_(std::move(data)), options_(std::move(options)), embeddings_(std::move(embeddings)) {}

  TrainingJob make() {
    plan_job();
    encode_tables();
    fit_plan_to_shards();
    standardize();
    create_learners();
    add_blobs();
    describe();
    check_specification(job_.specification);
    evaluation::check_model_fits_file(job_.specification);
    return std::move(job_);
  }

  JobPreview preview() {
    options_.budget = {};  // Its estimate needs the embeddings.
    plan_job();
    std::set<std::string> all = cell_values(data_.training, signature_.text_columns);
    if (data_.validation) {
      all.merge(cell_values(*data_.validation, signature_.text_columns));
    }
    return {std::move(all), plan().table, std::move(job_.schema)};
  }

 private:
  [[nodiscard]] TrainingPlan& plan() { return job_.specification.training(); }
  [[nodiscard]] bool is_ensemble() const { return job_.specification.ensemble() != nullptr; }
  /// Returns the network that is trained in rounds, or the first candidate.
  [[nodiscard]] ml::TrainingConfig& network() {
    return is_ensemble() ? candidates_.front() : job_.specification.rounds()->rule;
  }
  [[nodiscard]] bool has_classes() const {
    return job_.schema.task == table::Task::kClassification;
  }
  [[nodiscard]] std::span<const Blob> training_shards() const {
    return {job_.blobs.data(), shards_.size()};
  }
  [[nodiscard]] bool is_head() const { return embeddings_.width > 0; }
  [[nodiscard]] std::size_t feature_count() const {
    return signature_.encoder.features() + signature_.text_columns.size() * embeddings_.width;
  }
  void note(Diagnostic diagnostic) { job_.schema.notes.push_back(std::move(diagnostic)); }
  void warn(Diagnostic diagnostic) {
    if (!diagnostic.message.empty()) {
      job_.schema.warnings.push_back(std::move(diagnostic));
    }
  }

  void plan_job() {
    if (data_.has_appended_weights) {
      options_.columns.weight = data_.training.columns.back().name;
    }
    if (!options_.init_from.empty()) {
      warm_start_.emplace(data_.initial_model, options_);
      signature_ = warm_start_->signature();
      data_.training.format.date_format = options_.columns.date_format;
      for (const Diagnostic& warning :
           signature_.prepare_table(data_.training, data_.files.training.front())) {
        data_.training.notes.push_back(warning);
      }
    }
    analyze_table();
    if (warm_start_) {
      warm_start_->exclude_new_columns(job_.schema);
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
      for (const table::EncodedColumn& column : signature_.encoder.columns()) {
        options.types.try_emplace(column.name, type_in_model(column));
      }
    }
    options.uses_text =
        warm_start_ ? signature_.encoder.is_compact() : options_.uses_default_recipe();
    for (std::size_t left = std::min<std::size_t>(options_.target_count, columns.size()); left > 0;
         --left) {
      options.label += join_list({columns[columns.size() - left].name}) + (left > 1 ? "," : "");
    }
    job_.schema = table::infer_schema(data_.training, options);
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
    if (warm_start_ && signature_.labels.size() > inherited) {
      note({.code = "classes_added",
            .message = fmt::format("new classes added to those of {}: {}, e.g. {}",
                                   options_.init_from,
                                   signature_.labels.size() - inherited,
                                   formats::in_quotes(signature_.labels.back()))});
    }
  }

  void fit_encoder() {
    table::Encoder& encoder = signature_.encoder;
    encoder = table::Encoder::fitted(data_.training,
                                     job_.schema,
                                     encoder_sample(rows_),
                                     encoder_options(job_.schema, options_, is_head()));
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
    DataShape shape = {
        .rows = rows_.size() + held_out_.size(),
        .features = static_cast<std::uint32_t>(feature_count()),
        .outputs = static_cast<std::uint32_t>(has_classes() ? signature_.labels.size()
                                                            : job_.schema.targets.size()),
        .objective = has_classes() ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError};
    shape.set_columns(signature_.encoder);
    if (!has_classes()) {
      shape.targets = profile_targets(signature_, data_.training, rows_);
    }
    if (options_.uses_default_recipe() && held_out_.empty()) {
      shape.folds_max = fold_count(data_.training, job_.schema, rows_, folds_max_);
    }
    Recipe recipe = plan_for(shape, is_head() ? with_head_recipe(shape, options_) : options_);
    job_.specification = std::move(recipe.specification);
    candidates_ = std::move(recipe.networks);
    check_data_scopes(shape, options_, is_ensemble(), data_.validation.has_value());
    if (warm_start_) {
      warm_start_->adopt(network());
      if (network().output.link == ml::Link::kLog && !shape.targets.is_non_negative) {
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
    embeddings_.append_to(sample, data_.training, rows, signature_.text_columns);
    const auto remaining = options_.budget - (std::chrono::steady_clock::now() - started_);
    create_learners();
    const std::uint32_t candidates =
        is_ensemble() ? candidates_within_budget(remaining,
                                                 job_.specification.ensemble()->portfolio,
                                                 candidates_,
                                                 rows_.size(),
                                                 sample)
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
          .remedy = {"search", std::to_string(candidates), "use {} to reproduce this run"}});
  }

  /// Decides how the split treats repeated rows. An ensemble must have been planned already.
  void handle_repeated_rows() {
    repeats_ = classify_repeated_rows(
        data_.training, job_.schema, rows_, is_ensemble() ? network().members : 1);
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
    const ml::Objective objective = network().objective;
    const std::string default_metric =
        has_classes() && !options_.class_weights.empty() ? "balanced_accuracy" : plan().metric;
    const Metric& metric =
        metric_by_name(options_.metric.empty() ? default_metric : options_.metric, objective);
    plan().metric = metric.name == metric_by_name("", objective).name ? "" : metric.name;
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
      plan().table.backbone = embeddings_.backbone;
      plan().table.text_columns = signature_.text_columns;
    }
  }

  void compute_sample_weights() {
    weights_ = sample_weights(data_.training, job_.schema, signature_, rows_, options_);
    if (job_.schema.weight) {
      plan().has_sample_weights = true;
      plan().class_weights = weights_.of_class;
      warn(
          {.code = "dominant_weight",
           .column = data_.training.columns[*job_.schema.weight].name,
           .message = dominant_weight_warning(data_.training.columns[*job_.schema.weight], rows_)});
    }
  }

  void choose_shards() {
    if (options_.shards_by_file()) {
      shards_ = split_by_file(rows_, data_.training);
      warn({.code = "skewed_shards",
            .message = class_skew_warning(data_, signature_, shards_),
            .remedy = {.option = "optimizer", .advice = "or use another {}"}});
      std::erase(shards_, model::Rows());
    } else if (is_ensemble()) {
      shards_ = {rows_};
      blocks_ = assign_blocks(data_.training, job_.schema, rows_, network().members, repeats_);
    } else {
      const auto count = options_.uses_default_recipe() ? recipe_shard_count : shard_count;
      shards_ = split_round_robin(rows_, count(rows_.size() + held_out_.size(), feature_count()));
    }
  }

  void choose_validation_shards() {
    auto [rows, weights] = select_validation_rows(
        data_, signature_, rows_, held_out_, job_, repeats_ == RepeatedRows::kIndependent);
    validation_weights_ = std::move(weights);
    const table::Table& table = data_.validation ? *data_.validation : data_.training;
    validation_shards_ = options_.shards_by_file()
                             ? split_by_file(rows, table)
                             : split_round_robin(rows, shard_count(rows.size(), feature_count()));
    std::erase(validation_shards_, model::Rows());
  }

  /// Encodes `table` shard by shard, so that only one shard must fit in memory.
  void encode(table::Table table, std::vector<model::Rows> shards) {
    const std::vector<std::string> names = used_columns(signature_);
    const std::set<std::string> used(names.begin(), names.end());
    std::erase_if(table.columns,
                  [&](const table::Column& column) { return !used.contains(column.name); });
    for (table::Column& column : table.columns) {
      if (job_.schema.has_classes() &&
          std::ranges::count(signature_.encoder.header().targets, column.name) > 0) {
        column.restore_text();  // A part has no spellings.
      }
    }
    for (table::Table& part : table::split_table(std::move(table), std::move(shards))) {
      throw_if_stopped(options_.stop);
      release_freed_memory();
      const model::Rows rows = model::rows_from(0, part.rows());
      ml::Shard shard = signature_.shard(part, rows);
      embeddings_.append_to(shard, part, rows, signature_.text_columns);
      part = {};
      if (const std::size_t index = job_.blobs.size(); index < shards_.size()) {
        shard.blocks = blocks_;
        shard.weights = shard_weights(weights_.of_row, shards_[index]);
      } else {
        shard.weights =
            shard_weights(validation_weights_, validation_shards_[index - shards_.size()]);
      }
      job_.blobs.push_back(store_shard(shard));
    }
  }

  /// Encodes the training and validation tables into shards, consuming both tables.
  void encode_tables() {
    std::vector<model::Rows> of_training = shards_;
    if (!data_.validation) {
      of_training.insert(of_training.end(), validation_shards_.begin(), validation_shards_.end());
    }
    encode(std::exchange(data_.training, {}), std::move(of_training));
    if (data_.validation) {
      encode(std::exchange(*data_.validation, {}), validation_shards_);
    }
    release_freed_memory();
  }

  void fit_plan_to_shards() {
    bool are_bytes = true;
    for (const Blob& shard : training_shards()) {
      are_bytes = are_bytes && !formats::view_shard(*shard.bytes).has_floats;
    }
    // The default tolerance was tuned on small unscaled integers. On other data it mistakes the
    // slow start of gradient descent for convergence.
    if (options_.shards_by_file() && !options_.given.contains("min-loss-change") &&
        (!are_bytes || options_.standardize != Standardize::kNo)) {
      network().min_loss_change = 0;
    }
    if (options_.quorum) {
      job_.specification.rounds()->quorum = quorum_of(*options_.quorum, shards_.size());
      job_.specification.rounds()->round_deadline = options_.round_deadline;
    }
  }

  /// Chooses the standardization. A warm start must reuse the one its weights were trained with.
  /// Otherwise regression targets are always standardized, and features only on request.
  void standardize() {
    ml::Standardization& all = network().standardization;
    if (warm_start_) {
      all = warm_start_->standardization();
    } else if (options_.standardize != Standardize::kNo && !signature_.encoder.is_compact()) {
      all = full_standardization(training_shards());
    } else if (!has_classes()) {
      all = target_standardization(training_shards());
    }
    if (is_head()) {
      std::vector<ml::Shard> decoded;
      for (const Blob& shard : training_shards()) {
        decoded.push_back(formats::decode_shard(*shard.bytes));
      }
      standardize_embeddings(all, decoded, signature_.encoder.features(), embeddings_.width);
    }
    for (ml::TrainingConfig& candidate : candidates_) {
      candidate.standardization = all;
    }
  }

  void create_learners() {
    if (EnsemblePlan* const ensemble = job_.specification.ensemble()) {
      ensemble->portfolio.candidates = ml::mlp_portfolio(candidates_).candidates;
      ensemble->portfolio.search = network().search;
    }
  }

  void add_blobs() {
    std::vector<BlobRef>& shards = job_.specification.shards;
    for (std::size_t n = 0; n < job_.blobs.size(); ++n) {
      const BlobRef ref = job_.blobs[n].ref;
      if (n < shards_.size()) {
        shards.push_back(ref);
      } else {
        plan().validation.push_back(ref);
      }
    }
    if (warm_start_) {
      plan().initial_weights = job_.blobs.emplace_back(warm_start_->weights(network())).ref;
    }
  }

  void describe() {
    if (const std::vector<std::string>& files = data_.files.ignored; !files.empty()) {
      note({.code = "files_ignored",
            .message = "files ignored because they are not named like the train* files: " +
                       std::to_string(files.size()) + ", e.g. " + files.front()});
    }
    for (Diagnostic& diagnostic : merged_category_notes(signature_.encoder, job_.schema)) {
      note(std::move(diagnostic));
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
    if (options_.uses_default_recipe()) {
      note(recipe_note(job_.specification));
    }
    constexpr std::size_t kStoredWarningsMax = 32;
    TableOrigin& origin = plan().table;
    std::ranges::transform(
        job_.schema.warnings, std::back_inserter(origin.warnings), encode_diagnostic);
    origin.warnings.resize(std::min(origin.warnings.size(), kStoredWarningsMax));
    origin.suspects_leak = job_.schema.suspects_leak;
    origin.split = data_.validation ? "" : split_name(job_.schema);
  }

  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  DataSet data_;
  TrainingOptions options_;
  ColumnEmbeddings embeddings_;
  std::optional<WarmStart> warm_start_;
  std::vector<ml::TrainingConfig> candidates_;  // Of an ensemble.
  model::Signature signature_;
  model::Rows rows_;                 // Training rows.
  model::Rows held_out_;             // Rows of the training table reserved for validation.
  std::vector<model::Rows> shards_;  // Partition of rows_.
  std::vector<model::Rows>
      validation_shards_;  // Partition of held_out_ or of the validation table.
  RowWeights weights_;
  std::vector<double> validation_weights_;
  RepeatedRows repeats_ = RepeatedRows::kIndependent;
  std::uint32_t folds_max_ = ml::kMembersMax;
  std::vector<std::uint8_t> blocks_;  // See ml::Shard::blocks.
  TrainingJob job_;                   // Its blobs start with the training shards.
};

}  // namespace

TrainingJob plan_and_encode(DataSet data, TrainingOptions options, ColumnEmbeddings embeddings) {
  return TrainingJobBuilder(std::move(data), std::move(options), std::move(embeddings)).make();
}

JobPreview preview_training_job(DataSet data, TrainingOptions options, std::uint32_t width) {
  return TrainingJobBuilder(std::move(data), std::move(options), {.width = width}).preview();
}

}  // namespace gradmill::engine
