#include "engine/training_job.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/freed_memory.h"
#include "base/number.h"
#include "base/number_text.h"
#include "engine/budget.h"
#include "engine/head_recipe.h"
#include "engine/outliers.h"
#include "engine/recipe.h"
#include "engine/row_split.h"
#include "engine/split_warnings.h"
#include "engine/warm_start.h"
#include "ml/ensemble.h"
#include "ml/parameter_bytes.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/shard_blob.h"
#include "protocol/metric.h"
#include "protocol/model_metadata.h"
#include "protocol/specification_check.h"
#include "table/row_order.h"

namespace gradmill::engine {
namespace {

std::uint32_t quorum_of(const Quorum& quorum, std::size_t shards) {
  if (quorum.shards > shards) {
    throw invalid_input("--quorum: " + std::to_string(quorum.shards) + " is more than the " +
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

/// Returns all column names with the targets last, so that row hashes reflect the choice of target.
std::vector<std::string> with_targets_last(const table::Header& header) {
  std::vector<std::string> names = header.names;
  const std::set<std::string> targets(header.targets.begin(), header.targets.end());
  std::erase_if(names, [&](const std::string& name) { return targets.contains(name); });
  names.insert(names.end(), header.targets.begin(), header.targets.end());
  return names;
}

/// Rejects regression targets whose sum of squares could overflow or underflow. `truth` holds the
/// targets of `rows`.
void check_targets(const ml::Shard& truth,
                   const model::Rows& rows,
                   const std::vector<std::string>& names) {
  for (std::size_t k = 0; k < truth.target_count; ++k) {
    const std::string column = "column " + formats::in_quotes(names[k]);
    double largest = 0;
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const double target = truth.targets[n * truth.target_count + k];
      if (std::abs(target) > 1e100) {
        throw invalid_input(column + " has " + number_text(target) + " in row " +
                            std::to_string(rows[n] + 1) +
                            ", but targets must not exceed 1e100 in magnitude; remove the value "
                            "if it marks missing data, or rescale the targets");
      }
      largest = std::max(largest, std::abs(target));
    }
    if (largest > 0 && largest < 1e-100) {
      throw invalid_input("the largest target in " + column +
                          " is below 1e-100; rescale the targets");
    }
  }
}

RowKeys sorted_keys(const RowKeys& all, const model::Rows& rows) {
  RowKeys keys;
  keys.reserve(rows.size());
  for (const std::uint32_t row : rows) {
    keys.push_back(all[row]);
  }
  std::sort(keys.begin(), keys.end());
  return keys;
}

std::vector<ml::Shard> targets_only(std::span<const ml::Shard> shards) {
  std::vector<ml::Shard> all(shards.size());
  for (std::size_t n = 0; n < shards.size(); ++n) {
    all[n].rows = shards[n].rows;
    all[n].target_count = shards[n].target_count;
    all[n].targets = shards[n].targets;
  }
  return all;
}

/// Returns the warning about the label column from a non-empty list of schema warnings, which may
/// start with warnings about features.
const std::string& label_column_warning(const std::vector<std::string>& warnings) {
  const auto found = std::ranges::find_if(
      warnings, [](const std::string& line) { return line.find("--label") != std::string::npos; });
  return found == warnings.end() ? warnings.front() : *found;
}

/// Holds the intermediate state of make_training_job(). Each instance builds one job.
class TrainingJobBuilder {
 public:
  TrainingJobBuilder(DataSet data, TrainingOptions options, ColumnEmbeddings embeddings)
      : data_(std::move(data)), options_(std::move(options)), embeddings_(std::move(embeddings)) {}

  TrainingJob make() {
    if (!options_.init_from.empty()) {
      warm_start_.emplace(options_);
      signature_ = warm_start_->signature();
      signature_.prepare_table(data_.training, data_.files.training.front());
    }
    analyze_table();
    choose_embedded_columns();
    choose_labels();
    choose_plan();
    signature_.check_encoded_size(
        data_.training.rows() + (data_.validation ? data_.validation->rows() : 0),
        options_.feature_bytes_max);
    compute_sample_weights();
    choose_shards();
    choose_validation_shards();
    encode_tables();
    fit_plan_to_shards();
    standardize();
    add_blobs();
    describe();
    check_specification(job_.specification);
    evaluation::check_model_fits_file(job_.specification);
    return std::move(job_);
  }

 private:
  [[nodiscard]] TrainingPlan& plan() { return job_.specification.training(); }
  [[nodiscard]] bool has_classes() const {
    return job_.schema.task == table::Task::kClassification;
  }
  [[nodiscard]] std::span<const ml::Shard> training_shards() const {
    return {encoded_.data(), shards_.size()};
  }
  [[nodiscard]] bool is_head() const { return embeddings_.width > 0; }
  [[nodiscard]] std::size_t feature_count() const {
    return signature_.encoder.features() + signature_.text_columns.size() * embeddings_.width;
  }
  void note(std::string line) { job_.schema.notes.push_back(std::move(line)); }
  void warn(std::string line) {
    if (!line.empty()) {
      job_.schema.warnings.push_back(std::move(line));
    }
  }

  void analyze_table() {
    const std::vector<table::Column>& columns = data_.training.columns;
    table::SchemaOptions options = options_.columns;
    options.keeps_numeric_columns = !options_.uses_default_recipe();
    options.has_backbone = is_head();
    for (std::size_t left = std::min<std::size_t>(options_.target_count, columns.size()); left > 0;
         --left) {
      options.label += columns[columns.size() - left].name + (left > 1 ? "," : "");
    }
    job_.schema = table::infer_schema(data_.training, options);
    table::set_invalid_dates_missing(data_.training, job_.schema);
    rows_ = table::canonical_row_order(data_.training, job_.schema);
    std::vector<std::string> targets;
    for (const std::size_t target : job_.schema.targets) {
      targets.push_back(columns[target].name);
    }
    if (warm_start_ && targets != signature_.encoder.header().targets) {
      throw invalid_input("--init-from: " + options_.init_from + " predicts column " +
                          formats::in_quotes(signature_.encoder.header().targets.front()) +
                          ", but the job has different targets");
    }
    const std::size_t classes = job_.schema.classes.size();
    const bool is_unlearnable = classes < 2 || (2 * classes > rows_.size() && !options.task);
    const bool has_predefined_classes = warm_start_ || options_.classes;
    if (has_classes() && is_unlearnable && !has_predefined_classes &&
        !job_.schema.warnings.empty()) {
      throw invalid_input(label_column_warning(job_.schema.warnings));
    }
    const std::size_t fewest = options_.uses_default_recipe() || !data_.validation ? 4 : 1;
    if (rows_.size() < fewest) {
      throw invalid_input("too few labelled rows: " + std::to_string(rows_.size()) + "; at least " +
                          std::to_string(fewest) + " are needed for training and validation");
    }
  }

  void choose_embedded_columns() {
    for (std::size_t n = 0; n < job_.schema.columns.size(); ++n) {
      if (job_.schema.is_input(n) && !job_.schema.is_feature(n)) {
        signature_.text_columns.push_back(job_.schema.columns[n].name);
      }
    }
    if (is_head() && signature_.text_columns.empty()) {
      throw invalid_input(
          "the table has no text column for the backbone; mark one with --as COLUMN=text");
    }
  }

  /// Returns the class count when integer labels serve as class indices, including indices that no
  /// row uses. Returns 0 if the labels are not such integers.
  [[nodiscard]] std::uint32_t numbered_classes() const {
    std::uint32_t count = 0;
    for (const table::ValueFrequency& one : job_.schema.classes) {
      const std::optional<std::uint32_t> number = parse_integer<std::uint32_t>(one.value);
      if (number && *number < options_.classes.value_or(formats::kClassesMax)) {
        count = std::max(count, *number + 1);
      } else if (options_.classes) {
        throw invalid_input("the label " + formats::in_quotes(one.value) +
                            " is not an integer below --classes " +
                            std::to_string(*options_.classes));
      } else {
        return 0;
      }
    }
    return options_.classes.value_or(count);
  }

  void choose_labels() {
    std::vector<std::string>& labels = signature_.labels;
    if (!warm_start_ && (options_.classes || options_.shards_by_file())) {
      labels = formats::numbered_labels(numbered_classes());
    }
    const std::set<std::string> known(labels.begin(), labels.end());
    for (const table::ValueFrequency& one : job_.schema.classes) {
      if (!known.contains(one.value)) {
        labels.push_back(one.value);
      }
    }
    if (labels.size() > formats::kClassesMax) {
      throw invalid_input("the label has " + std::to_string(labels.size()) +
                          " values; a model supports at most " +
                          std::to_string(formats::kClassesMax) + " classes");
    }
    if (warm_start_ && labels.size() > known.size()) {
      note("new classes added to those of " + options_.init_from + ": " +
           std::to_string(labels.size() - known.size()) + ", e.g. " +
           formats::in_quotes(labels.back()));
    }
  }

  /// Fits the encoder to the training rows, then chooses a plan for the resulting feature count.
  void fit() {
    if (!warm_start_) {
      const table::EncoderOptions encoding =
          encoder_options(data_.training, job_.schema, rows_, options_);
      signature_.encoder = table::Encoder::fitted(data_.training, job_.schema, rows_, encoding);
      if (options_.has_appended_weights) {
        table::Header header = signature_.encoder.header();
        header.names.pop_back();
        signature_.encoder = table::Encoder(std::move(header), signature_.encoder.columns());
      }
      damped_ = encoding.downweighted.size();
    }
    const DataShape shape = {
        .rows = rows_.size() + held_out_.size(),
        .features = static_cast<std::uint32_t>(feature_count()),
        .outputs = static_cast<std::uint32_t>(has_classes() ? signature_.labels.size()
                                                            : job_.schema.targets.size()),
        .objective = has_classes() ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError};
    if (shape.features > ml::kUnitsMax) {
      throw invalid_input("the columns encode to " + std::to_string(shape.features) +
                          " features, but the limit is " + std::to_string(ml::kUnitsMax) +
                          "; use --ignore to exclude columns");
    }
    plan() = plan_for(shape, is_head() ? with_head_recipe(shape, options_) : options_);
    if (ml::parameter_count(plan().rule.topology) == 0) {
      throw invalid_input("a network with " + std::to_string(shape.features) + " features and " +
                          std::to_string(shape.outputs) +
                          (has_classes() ? " classes" : " targets") + " would have more than " +
                          std::to_string(ml::kParametersMax) +
                          " parameters; use fewer hidden units");
    }
  }

  void size_search_to_budget() {
    const auto rows = std::span(rows_).first(std::min<std::size_t>(256, rows_.size()));
    ml::Shard sample = signature_.features(data_.training, rows);
    embeddings_.prepare({&data_.training}, signature_.text_columns);
    embeddings_.append_to(sample, data_.training, rows, signature_.text_columns);
    const std::uint32_t candidates =
        plan().is_ensemble()
            ? candidates_within_budget(options_.budget, plan().rule, rows_.size(), sample)
            : 0;
    if (candidates == 0) {
      note("the budget leaves no time for a search; omit --budget to reproduce this run");
      return;
    }
    plan().rule.search = candidates;
    plan().rounds = ml::fit_count(plan().rule);
    note("the budget allows " + std::to_string(candidates) + " candidates; use --search " +
         std::to_string(candidates) + " to reproduce this run");
  }

  void choose_plan() {
    fit();
    if (!plan().is_ensemble() && !data_.validation) {
      held_out_ = hold_out(rows_);
      fit();  // Refit so that the held-out rows do not leak into the encoder.
    }
    if (options_.budget.count() > 0) {
      size_search_to_budget();
    }
    const ml::Objective objective = plan().rule.objective;
    const std::string default_metric =
        has_classes() && !options_.class_weights.empty() ? "balanced_accuracy" : plan().metric;
    const Metric& metric =
        metric_called(options_.metric.empty() ? default_metric : options_.metric, objective);
    plan().metric = metric.name == metric_called("", objective).name ? "" : metric.name;
    if (!signature_.encoder.is_plain()) {
      plan().table.encoder = signature_.encoder.text();
    }
    if (signature_.labels != formats::numbered_labels(plan().rule.topology.outputs())) {
      plan().table.labels = signature_.labels;
    }
    if (is_head()) {
      plan().table.backbone = embeddings_.backbone;
      plan().table.text_columns = signature_.text_columns;
    }
  }

  void compute_sample_weights() {
    const std::optional<std::size_t> column = job_.schema.weight;
    if (!column && options_.class_weights.empty()) {
      return;
    }
    if (options_.shards_by_file()) {
      throw invalid_input(
          "sample and class weights cannot be used with optimizer gd; choose another --optimizer");
    }
    if (column) {
      warn(dominant_weight_warning(data_.training.columns[*column], rows_));
    }
    weights_.assign(data_.training.rows(), 0);
    for (const std::uint32_t row : rows_) {
      weights_[row] = column ? data_.training.columns[*column].cells[row].number() : 1;
    }
    scale_weights();
    if (!options_.class_weights.empty()) {
      apply_class_weights();
      scale_weights();
    }
  }

  /// Scales the sample weights to a maximum of 1, with a floor that avoids float underflow.
  void scale_weights() {
    const double largest = *std::max_element(weights_.begin(), weights_.end());
    for (const std::uint32_t row : rows_) {
      weights_[row] = std::max(weights_[row] / largest, 1e-30);
    }
  }

  void apply_class_weights() {
    if (!has_classes()) {
      throw invalid_input(
          "--class-weight cannot be used with regression; use --task classification to treat the "
          "label values as classes");
    }
    const std::vector<std::uint16_t> labels = signature_.ground_truth(data_.training, rows_).labels;
    std::vector<double> sums(signature_.labels.size());
    for (std::size_t n = 0; n < rows_.size(); ++n) {
      sums[labels[n]] += weights_[rows_[n]];
    }
    std::vector<double> factors(sums.size(), 1);
    for (const auto& [label, factor] : options_.class_weights.by_label) {
      factors[model::find_class_index(signature_.labels, label, "--class-weight")] = factor;
    }
    for (std::size_t n = 0; n < rows_.size(); ++n) {
      weights_[rows_[n]] *=
          options_.class_weights.balanced ? 1 / sums[labels[n]] : factors[labels[n]];
    }
  }

  void choose_shards() {
    if (options_.shards_by_file()) {
      shards_ = split_by_file(rows_, data_.training);
      warn(class_skew_warning(data_, signature_, shards_));
      std::erase(shards_, model::Rows());
    } else {
      shards_ = split_round_robin(
          rows_,
          plan().is_ensemble() ? 1 : shard_count(rows_.size() + held_out_.size(), feature_count()));
    }
    check_targets(
        signature_.ground_truth(data_.training, rows_), rows_, signature_.encoder.header().targets);
  }

  /// Returns the names of the target columns, followed by those of the feature columns.
  [[nodiscard]] std::vector<std::string> used_columns() const {
    std::vector<std::string> used = signature_.encoder.header().targets;
    for (const table::EncodedColumn& column : signature_.encoder.columns()) {
      used.push_back(column.name);
    }
    used.insert(used.end(), signature_.text_columns.begin(), signature_.text_columns.end());
    return used;
  }

  /// Prepares the validation table and returns its labelled rows.
  [[nodiscard]] model::Rows validation_rows() {
    const std::string& name = data_.files.validation.front();
    signature_.prepare_table(*data_.validation, name);
    for (const std::string& line : data_.validation->notes) {
      note("validation data: " + line);
    }
    try {
      model::Rows rows = signature_.labelled_rows(*data_.validation);
      if (rows.empty()) {
        throw invalid_input("no row has a label");
      }
      if (rows.size() < data_.validation->rows()) {
        warn("validation rows without a label: " +
             std::to_string(data_.validation->rows() - rows.size()) + "; these rows are excluded");
      }
      if (const std::string unknown = signature_.unknown_labels(*data_.validation, rows);
          !unknown.empty()) {
        warn("validation rows with a label not seen in training: " + unknown);
      }
      return rows;
    } catch (const Error& error) {
      throw invalid_input(name + ": " + error.what());
    }
  }

  /// Returns whether any of `rows` has a feature value that must be imputed.
  [[nodiscard]] bool needs_imputation(const table::Table& table, const model::Rows& rows) const {
    const std::vector<std::string>& targets = signature_.encoder.header().targets;
    return std::ranges::any_of(table.columns, [&](const table::Column& column) {
      return std::ranges::any_of(
                 rows, [&](std::uint32_t row) { return !column.cells[row].is_number(); }) &&
             std::ranges::find(targets, column.name) == targets.end();
    });
  }

  void choose_validation_shards() {
    model::Rows rows = data_.validation ? validation_rows() : held_out_;
    const table::Table& table = data_.validation ? *data_.validation : data_.training;
    if (!has_classes()) {
      const std::size_t all = rows.size();
      warn(exclude_validation_outliers(
          data_.training, rows_, table, rows, signature_.encoder, plan()));
      plan().table.lacks_far_rows = rows.size() < all;
    }
    if (plan().table.encoder.empty() && needs_imputation(table, rows)) {
      // Store the medians, or the model could not predict rows that its validation error includes.
      plan().table.encoder = signature_.encoder.text();
    }
    const std::vector<std::string> used = used_columns();
    const RowKeys of_training = table::row_hashes(data_.training, used);
    const RowKeys of_validation = data_.validation ? table::row_hashes(table, used) : RowKeys();
    const RowKeys& keys = data_.validation ? of_validation : of_training;
    if (std::string same = duplicate_files_warning(data_, of_training, keys); !same.empty()) {
      warn(std::move(same));
    } else {
      const RowKeys training_rows = sorted_keys(of_training, rows_);
      warn(data_.validation ? leakage_warning(training_rows, sorted_keys(keys, rows))
                            : duplicate_rows_warning(training_rows));
    }
    const RowKeys whole = table::row_hashes(table, with_targets_last(signature_.encoder.header()));
    plan().table.validation_rows =
        sha256(ml::bytes_from<std::uint64_t>(sorted_keys(whole, rows.empty() ? rows_ : rows)));
    std::sort(rows.begin(), rows.end(), [&](std::uint32_t a, std::uint32_t b) {
      return keys[a] < keys[b];
    });
    validation_shards_ = options_.shards_by_file()
                             ? split_by_file(rows, table)
                             : split_round_robin(rows, shard_count(rows.size(), feature_count()));
    std::erase(validation_shards_, model::Rows());
  }

  /// Encodes `table` shard by shard, freeing each part so that only one shard is held twice.
  void encode(table::Table table, std::vector<model::Rows> shards) {
    const std::vector<std::string> names = used_columns();
    const std::set<std::string> used(names.begin(), names.end());
    std::erase_if(table.columns,
                  [&](const table::Column& one) { return !used.contains(one.name); });
    for (table::Table& part : table::split_table(std::move(table), std::move(shards))) {
      release_freed_memory();
      const model::Rows rows = model::rows_from(0, part.rows());
      encoded_.push_back(signature_.shard(part, rows));
      embeddings_.append_to(encoded_.back(), part, rows, signature_.text_columns);
      part = {};
    }
  }

  /// Encodes the training and validation tables into shards, consuming both tables.
  void encode_tables() {
    std::vector<model::Rows> of_training = shards_;
    if (data_.validation) {
      embeddings_.prepare({&data_.training, &*data_.validation}, signature_.text_columns);
    } else {
      embeddings_.prepare({&data_.training}, signature_.text_columns);
      of_training.insert(of_training.end(), validation_shards_.begin(), validation_shards_.end());
    }
    encode(std::exchange(data_.training, {}), std::move(of_training));
    if (data_.validation) {
      encode(std::exchange(*data_.validation, {}), validation_shards_);
    }
    for (std::size_t n = 0; n < shards_.size() && !weights_.empty(); ++n) {
      for (const std::uint32_t row : shards_[n]) {
        encoded_[n].weights.push_back(static_cast<float>(weights_[row]));
      }
    }
  }

  void fit_plan_to_shards() {
    bool are_bytes = true;
    for (const ml::Shard& shard : training_shards()) {
      are_bytes = are_bytes && std::holds_alternative<std::vector<std::uint8_t>>(shard.values);
    }
    // The default tolerance was tuned on small unscaled integers. On other data it mistakes the
    // slow start of gradient descent for convergence.
    if (options_.shards_by_file() && !options_.given.contains("min-loss-change") &&
        (!are_bytes || options_.standardize != Standardize::kNo)) {
      plan().rule.min_loss_change = 0;
    }
    if (options_.quorum) {
      plan().quorum = quorum_of(*options_.quorum, shards_.size());
      plan().round_deadline = options_.round_deadline;
    }
  }

  /// Chooses the standardization. A warm start must reuse the one its weights were trained with.
  /// Otherwise regression targets are always standardized, and features only on request.
  void standardize() {
    ml::Standardization& all = plan().rule.standardization;
    if (warm_start_) {
      all = warm_start_->standardization();
    } else if (options_.standardize != Standardize::kNo) {
      all = ml::standardization_of(training_shards());
    } else if (!has_classes()) {
      all = ml::standardization_of(targets_only(training_shards()));
      all.mean.insert(all.mean.begin(), feature_count(), 0);
      all.deviation.insert(all.deviation.begin(), feature_count(), 1);
    }
    if (is_head()) {
      standardize_embeddings(
          all, training_shards(), signature_.encoder.features(), embeddings_.width);
    }
  }

  void add_blobs() {
    std::vector<BlobRef>& shards = job_.specification.shards;
    for (std::size_t n = 0; n < encoded_.size(); ++n) {
      release_freed_memory();
      const ml::Shard shard = std::move(encoded_[n]);
      const BlobRef ref = job_.blobs.emplace_back(make_blob(formats::encode_shard(shard))).ref;
      if (n < shards_.size()) {
        shards.insert(shards.end(), plan().is_ensemble() ? plan().rounds : 1, ref);
      } else {
        plan().validation.push_back(ref);
      }
    }
    if (warm_start_) {
      plan().initial_weights = job_.blobs.emplace_back(warm_start_->weights(plan().rule)).ref;
    }
  }

  void describe() {
    if (const std::vector<std::string>& files = data_.files.ignored; !files.empty()) {
      note("files ignored because they are not named like the train* files: " +
           std::to_string(files.size()) + ", e.g. " + files.front());
    }
    if (damped_ > 0) {
      note("columns with no individual relation to the label: " + std::to_string(damped_) +
           "; they are down-weighted");
    }
    if (!held_out_.empty()) {
      note(std::to_string(held_out_.size()) +
           " rows are held out for validation; use --validation FILE to supply your own");
    }
    if (warm_start_ && !data_.validation) {
      warn("if " + options_.init_from +
           " was trained on these rows, the validation error is optimistic; "
           "use --validation FILE to supply unseen rows");
    }
    const std::string topology = topology_text(plan().rule.topology);
    if (plan().rule.search > 0) {
      note("searching among " + std::to_string(plan().rule.search) + " candidates of up to " +
           topology + ": " + std::to_string(plan().rounds) + " fits, of which the last " +
           std::to_string(ml::network_count(plan().rule)) + " form the ensemble");
    } else if (plan().is_ensemble()) {
      note("training " + std::to_string(plan().rule.members) + " networks of " + topology +
           ", one per cross-validation fold");
    } else if (options_.uses_default_recipe()) {
      note("the table is large: training one network of " + topology + " in " +
           std::to_string(plan().rounds) + " rounds over " + std::to_string(shards_.size()) +
           " shards; use --members N to train an ensemble instead");
    }
  }

  DataSet data_;
  TrainingOptions options_;
  ColumnEmbeddings embeddings_;
  std::optional<WarmStart> warm_start_;
  model::Signature signature_;
  model::Rows rows_;                 // Training rows.
  model::Rows held_out_;             // Rows of the training table reserved for validation.
  std::vector<model::Rows> shards_;  // Partition of rows_.
  std::vector<model::Rows>
      validation_shards_;           // Partition of held_out_ or of the validation table.
  std::vector<ml::Shard> encoded_;  // Training shards, then validation shards.
  std::vector<double> weights_;     // Sample weight per table row; empty if unweighted.
  std::size_t damped_ = 0;          // Number of columns that the encoder down-weights.
  TrainingJob job_;
};

}  // namespace

TrainingJob make_training_job(DataSet data, TrainingOptions options, ColumnEmbeddings embeddings) {
  return TrainingJobBuilder(std::move(data), std::move(options), std::move(embeddings)).make();
}

}  // namespace gradmill::engine
