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
#include "base/freed_memory.h"
#include "base/number.h"
#include "base/number_text.h"
#include "engine/budget.h"
#include "engine/far_values.h"
#include "engine/recipe.h"
#include "engine/row_split.h"
#include "engine/split_warnings.h"
#include "engine/warm_start.h"
#include "evaluation/trained_model.h"
#include "formats/shard_blob.h"
#include "formats/text.h"
#include "ml/ensemble.h"
#include "ml/parameter_bytes.h"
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
  // A share such as 0.07 of 100 is a bit more than 7 as a product of binary numbers.
  constexpr double kRounding = 1e-9;
  const double least = std::ceil(quorum.share * static_cast<double>(shards) - kRounding);
  return std::max(1U, static_cast<std::uint32_t>(least));
}

/// The names of all columns, in an order that also tells which of them are learned.
std::vector<std::string> with_targets_last(const table::Header& header) {
  std::vector<std::string> names = header.names;
  const std::set<std::string> targets(header.targets.begin(), header.targets.end());
  std::erase_if(names, [&](const std::string& name) { return targets.contains(name); });
  names.insert(names.end(), header.targets.begin(), header.targets.end());
  return names;
}

/// Training squares targets and adds that up. `truth` is that of `rows`.
void check_targets(const ml::Shard& truth,
                   const Rows& rows,
                   const std::vector<std::string>& names) {
  for (std::size_t k = 0; k < truth.amounts; ++k) {
    const std::string column = "column " + formats::in_quotes(names[k]);
    double largest = 0;
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const double target = truth.targets[n * truth.amounts + k];
      if (std::abs(target) > 1e100) {
        throw invalid_input(column + " has " + number_text(target) + " in row " +
                            std::to_string(rows[n] + 1) +
                            ", and no target may be beyond 1e100; if that is a code for a gap, "
                            "take it out, else give the targets in another unit");
      }
      largest = std::max(largest, std::abs(target));
    }
    if (largest > 0 && largest < 1e-100) {
      throw invalid_input("the largest target in " + column +
                          " is below 1e-100; give them in another unit");
    }
  }
}

RowKeys sorted_keys(const RowKeys& all, const Rows& rows) {
  RowKeys keys;
  keys.reserve(rows.size());
  for (const std::uint32_t row : rows) {
    keys.push_back(all[row]);
  }
  std::sort(keys.begin(), keys.end());
  return keys;
}

std::vector<ml::Shard> targets_alone(std::span<const ml::Shard> shards) {
  std::vector<ml::Shard> all(shards.size());
  for (std::size_t n = 0; n < shards.size(); ++n) {
    all[n].rows = shards[n].rows;
    all[n].amounts = shards[n].amounts;
    all[n].targets = shards[n].targets;
  }
  return all;
}

/// Makes a job, a step after the other.
class JobMaker {
 public:
  JobMaker(DataSet data, TrainingWishes wishes)
      : data_(std::move(data)), wishes_(std::move(wishes)) {}

  TrainingJob make() {
    if (!wishes_.init_from.empty()) {
      start_.emplace(wishes_);
      signature_ = start_->signature();
      signature_.adopt(data_.training, data_.files.training.front());
    }
    understand();
    choose_labels();
    choose_plan();
    signature_.check_room(data_.training.rows() + (data_.validation ? data_.validation->rows() : 0),
                          wishes_.feature_bytes_max);
    weigh_rows();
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
  void note(std::string line) { job_.schema.notes.push_back(std::move(line)); }
  void warn(std::string line) {
    if (!line.empty()) {
      job_.schema.warnings.push_back(std::move(line));
    }
  }

  void understand() {
    const std::vector<table::Column>& columns = data_.training.columns;
    table::SchemaWishes wishes = wishes_.columns;
    wishes.keeps_numbers = !wishes_.follows_recipe();
    for (std::size_t left = std::min<std::size_t>(wishes_.amounts, columns.size()); left > 0;
         --left) {
      wishes.label += columns[columns.size() - left].name + (left > 1 ? "," : "");
    }
    job_.schema = table::schema_of(data_.training, wishes);
    table::blank_strays_among_dates(data_.training, job_.schema);
    rows_ = table::rows_in_order(data_.training, job_.schema);
    std::vector<std::string> targets;
    for (const std::size_t target : job_.schema.targets) {
      targets.push_back(columns[target].name);
    }
    if (start_ && targets != signature_.encoder.header().targets) {
      throw invalid_input("--init-from: " + wishes_.init_from + " tells column " +
                          formats::in_quotes(signature_.encoder.header().targets.front()) +
                          ", and the job has other targets");
    }
    const std::size_t classes = job_.schema.classes.size();
    const bool is_hopeless = classes < 2 || (2 * classes > rows_.size() && !wishes.task);
    const bool is_warning_enough =
        start_ || wishes_.classes || (wishes_.keeps_files() && classes == 1);
    if (has_classes() && is_hopeless && !is_warning_enough && !job_.schema.warnings.empty()) {
      throw invalid_input(job_.schema.warnings.front());
    }
    const std::size_t fewest = wishes_.follows_recipe() || !data_.validation ? 4 : 1;
    if (rows_.size() < fewest) {
      throw invalid_input("rows with a label: " + std::to_string(rows_.size()) + "; at least " +
                          std::to_string(fewest) +
                          " are needed to learn from some and validate on others");
    }
  }

  /// The course's labels are their own places, also where a number has no row.
  [[nodiscard]] std::uint32_t numbered_classes() const {
    std::uint32_t count = 0;
    for (const table::ValueRows& one : job_.schema.classes) {
      const std::optional<std::uint32_t> number = parse_integer<std::uint32_t>(one.value);
      if (number && *number < wishes_.classes.value_or(formats::kClassesMax)) {
        count = std::max(count, *number + 1);
      } else if (wishes_.classes) {
        throw invalid_input("the label " + formats::in_quotes(one.value) +
                            " is no number below --classes " + std::to_string(*wishes_.classes));
      } else {
        return 0;
      }
    }
    return wishes_.classes.value_or(count);
  }

  void choose_labels() {
    std::vector<std::string>& labels = signature_.labels;
    if (!start_ && (wishes_.classes || wishes_.keeps_files())) {
      labels = formats::numbered_labels(numbered_classes());
    }
    const std::set<std::string> known(labels.begin(), labels.end());
    for (const table::ValueRows& one : job_.schema.classes) {
      if (!known.contains(one.value)) {
        labels.push_back(one.value);
      }
    }
    if (labels.size() > formats::kClassesMax) {
      throw invalid_input("the label has " + std::to_string(labels.size()) +
                          " values; a model tells at most " + std::to_string(formats::kClassesMax) +
                          " classes");
    }
    if (start_ && labels.size() > known.size()) {
      note("labels that are new to " + wishes_.init_from +
           " and get a place: " + std::to_string(labels.size() - known.size()) + ", as " +
           formats::in_quotes(labels.back()));
    }
  }

  /// Fits the encoder, and the plan to that.
  void fit() {
    if (!start_) {
      const table::EncoderOptions options =
          encoder_options(data_.training, job_.schema, rows_, wishes_);
      signature_.encoder = table::Encoder::fitted(data_.training, job_.schema, rows_, options);
      damped_ = options.damped.size();
    }
    const DataShape shape = {
        .rows = rows_.size() + held_out_.size(),
        .features = static_cast<std::uint32_t>(signature_.encoder.features()),
        .outputs = static_cast<std::uint32_t>(has_classes() ? signature_.labels.size()
                                                            : job_.schema.targets.size()),
        .objective = has_classes() ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError};
    if (shape.features > ml::kUnitsMax) {
      throw invalid_input("the columns make " + std::to_string(shape.features) +
                          " features, and a network takes " + std::to_string(ml::kUnitsMax) +
                          "; --ignore leaves some out");
    }
    plan() = plan_for(shape, wishes_);
    if (ml::parameter_count(plan().rule.topology) == 0) {
      throw invalid_input("the hidden units, with " + std::to_string(shape.features) +
                          " features and " + std::to_string(shape.outputs) +
                          (has_classes() ? " classes" : " targets") + ", make more than " +
                          std::to_string(ml::kParametersMax) + " parameters");
    }
  }

  void spend_budget() {
    const ml::Shard sample = signature_.features(
        data_.training, std::span(rows_).first(std::min<std::size_t>(256, rows_.size())));
    const std::uint32_t candidates =
        plan().is_ensemble() ? candidates_within(wishes_.budget, plan().rule, rows_.size(), sample)
                             : 0;
    if (candidates == 0) {
      note(
          "the budget leaves no time for a search; the same command without --budget repeats this "
          "run exactly");
      return;
    }
    plan().rule.search = candidates;
    plan().rounds = ml::fit_count(plan().rule);
    note("the budget allows " + std::to_string(candidates) + " candidates; --search " +
         std::to_string(candidates) + " repeats this run exactly");
  }

  void choose_plan() {
    fit();
    if (!plan().is_ensemble() && !data_.validation) {
      held_out_ = hold_out(rows_);
      fit();  // The encoder is to know nothing of those.
    }
    if (wishes_.budget.count() > 0) {
      spend_budget();
    }
    const ml::Objective objective = plan().rule.objective;
    const bool is_for_rare_classes =
        wishes_.metric.empty() && has_classes() && !wishes_.class_weights.empty();
    const Metric& metric =
        metric_called(is_for_rare_classes ? "balanced_accuracy" : wishes_.metric, objective);
    plan().metric = metric.name == metric_called("", objective).name ? "" : metric.name;
    if (!signature_.encoder.is_plain()) {
      plan().table.encoder = signature_.encoder.text();
    }
    if (signature_.labels != formats::numbered_labels(plan().rule.topology.outputs())) {
      plan().table.labels = signature_.labels;
    }
  }

  void weigh_rows() {
    const std::optional<std::size_t> column = job_.schema.weight;
    if (!column && wishes_.class_weights.empty()) {
      return;
    }
    if (wishes_.keeps_files()) {
      throw invalid_input(
          "weights of rows and classes do not go with optimizer gd; take another --optimizer");
    }
    if (column) {
      warn(heavy_row_warning(data_.training.columns[*column], rows_));
    }
    weights_.assign(data_.training.rows(), 0);
    for (const std::uint32_t row : rows_) {
      weights_[row] = column ? data_.training.columns[*column].cells[row].number() : 1;
    }
    scale_weights();
    if (!wishes_.class_weights.empty()) {
      weigh_classes();
      scale_weights();
    }
  }

  /// To at most 1, and no less than a float holds.
  void scale_weights() {
    const double largest = *std::max_element(weights_.begin(), weights_.end());
    for (const std::uint32_t row : rows_) {
      weights_[row] = std::max(weights_[row] / largest, 1e-30);
    }
  }

  void weigh_classes() {
    if (!has_classes()) {
      throw invalid_input(
          "--class-weight does not go with a regression; --task classification makes classes of "
          "the label");
    }
    const std::vector<std::uint16_t> labels = signature_.truth(data_.training, rows_).labels;
    std::vector<double> sums(signature_.labels.size());
    for (std::size_t n = 0; n < rows_.size(); ++n) {
      sums[labels[n]] += weights_[rows_[n]];
    }
    std::vector<double> factors(sums.size(), 1);
    for (const auto& [label, factor] : wishes_.class_weights.by_label) {
      factors[place_of_label(signature_.labels, label, "--class-weight")] = factor;
    }
    for (std::size_t n = 0; n < rows_.size(); ++n) {
      weights_[rows_[n]] *=
          wishes_.class_weights.balanced ? 1 / sums[labels[n]] : factors[labels[n]];
    }
  }

  void choose_shards() {
    if (wishes_.keeps_files()) {
      shards_ = by_file(rows_, data_.training);
      warn(uneven_labels_warning(data_, signature_, shards_));
      std::erase(shards_, Rows());
    } else {
      shards_ = dealt(rows_,
                      plan().is_ensemble() ? 1
                                           : shard_count(rows_.size() + held_out_.size(),
                                                         signature_.encoder.features()));
    }
    check_targets(
        signature_.truth(data_.training, rows_), rows_, signature_.encoder.header().targets);
  }

  /// The names of the targets, and of the columns that make features.
  [[nodiscard]] std::vector<std::string> used_columns() const {
    std::vector<std::string> used = signature_.encoder.header().targets;
    for (const table::EncodedColumn& column : signature_.encoder.columns()) {
      used.push_back(column.name);
    }
    return used;
  }

  /// Those of the validation table that have a label.
  [[nodiscard]] Rows validation_rows() {
    const std::string& name = data_.files.validation.front();
    signature_.adopt(*data_.validation, name);
    for (const std::string& line : data_.validation->notes) {
      note("of the validation rows: " + line);
    }
    try {
      Rows rows = signature_.labelled_rows(*data_.validation);
      if (rows.empty()) {
        throw invalid_input("no row has a label");
      }
      if (rows.size() < data_.validation->rows()) {
        warn("validation rows without a label: " +
             std::to_string(data_.validation->rows() - rows.size()) + "; they are left out");
      }
      if (const std::string unknown = signature_.unknown_labels(*data_.validation, rows);
          !unknown.empty()) {
        warn("validation rows with a label that no training row has: " + unknown);
      }
      return rows;
    } catch (const Error& error) {
      throw invalid_input(name + ": " + error.what());
    }
  }

  /// Whether the encoder puts a median in for a feature of one of these rows.
  [[nodiscard]] bool fills_gaps(const table::Table& table, const Rows& rows) const {
    const std::vector<std::string>& targets = signature_.encoder.header().targets;
    return std::ranges::any_of(table.columns, [&](const table::Column& column) {
      return std::ranges::any_of(
                 rows, [&](std::uint32_t row) { return !column.cells[row].is_number(); }) &&
             std::ranges::find(targets, column.name) == targets.end();
    });
  }

  void choose_validation_shards() {
    Rows rows = data_.validation ? validation_rows() : held_out_;
    const table::Table& table = data_.validation ? *data_.validation : data_.training;
    if (!has_classes()) {
      const std::size_t all = rows.size();
      warn(leave_out_far_rows(data_.training, rows_, table, rows, signature_.encoder, plan()));
      plan().table.lacks_far_rows = rows.size() < all;
    }
    if (plan().table.encoder.empty() && fills_gaps(table, rows)) {
      // Without its medians the model would have no answer for rows that its error counts.
      plan().table.encoder = signature_.encoder.text();
    }
    const std::vector<std::string> used = used_columns();
    const RowKeys of_training = table::row_keys(data_.training, used);
    const RowKeys of_validation = data_.validation ? table::row_keys(table, used) : RowKeys();
    const RowKeys& keys = data_.validation ? of_validation : of_training;
    if (std::string same = same_files_warning(data_, of_training, keys); !same.empty()) {
      warn(std::move(same));
    } else {
      const RowKeys learned = sorted_keys(of_training, rows_);
      warn(data_.validation ? leak_warning(learned, sorted_keys(keys, rows))
                            : copies_warning(learned));
    }
    const RowKeys whole = table::row_keys(table, with_targets_last(signature_.encoder.header()));
    plan().table.validation_rows =
        sha256(ml::bytes_from<std::uint64_t>(sorted_keys(whole, rows.empty() ? rows_ : rows)));
    std::sort(rows.begin(), rows.end(), [&](std::uint32_t a, std::uint32_t b) {
      return keys[a] < keys[b];
    });
    validation_shards_ = wishes_.keeps_files()
                             ? by_file(rows, table)
                             : dealt(rows, shard_count(rows.size(), signature_.encoder.features()));
    std::erase(validation_shards_, Rows());
  }

  /// The table shrinks as the shards grow, so that only one of them is there twice.
  void encode(table::Table table, std::vector<Rows> shards) {
    const std::vector<std::string> names = used_columns();
    const std::set<std::string> used(names.begin(), names.end());
    std::erase_if(table.columns,
                  [&](const table::Column& one) { return !used.contains(one.name); });
    for (table::Table& part : table::split_up(std::move(table), std::move(shards))) {
      give_back_freed_memory();
      encoded_.push_back(signature_.shard(part, rows_from(0, part.rows())));
      part = {};
    }
  }

  /// No table is left after this.
  void encode_tables() {
    std::vector<Rows> of_training = shards_;
    if (!data_.validation) {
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
    // The default was found on small whole numbers as they are. On others the slow start of gd
    // looks like its end.
    if (wishes_.keeps_files() && !wishes_.given.contains("min-loss-change") &&
        (!are_bytes || wishes_.standardize != Standardize::kNo)) {
      plan().rule.min_loss_change = 0;
    }
    if (wishes_.quorum) {
      plan().quorum = quorum_of(*wishes_.quorum, shards_.size());
      plan().round_deadline = wishes_.round_deadline;
    }
  }

  /// Weights mean nothing without the standardization that they were trained with, so a model
  /// brings its own. Targets are always standardized, whatever their unit.
  void standardize() {
    ml::Standardization& all = plan().rule.standardization;
    if (start_) {
      all = start_->standardization();
    } else if (wishes_.standardize != Standardize::kNo) {
      all = ml::standardization_of(training_shards());
    } else if (!has_classes()) {
      all = ml::standardization_of(targets_alone(training_shards()));
      all.mean.insert(all.mean.begin(), signature_.encoder.features(), 0);
      all.deviation.insert(all.deviation.begin(), signature_.encoder.features(), 1);
    }
  }

  void add_blobs() {
    std::vector<BlobRef>& shards = job_.specification.shards;
    for (std::size_t n = 0; n < encoded_.size(); ++n) {
      give_back_freed_memory();
      const ml::Shard shard = std::move(encoded_[n]);
      const BlobRef ref = job_.blobs.emplace_back(make_blob(formats::encode_shard(shard))).ref;
      if (n < shards_.size()) {
        shards.insert(shards.end(), plan().is_ensemble() ? plan().rounds : 1, ref);
      } else {
        plan().validation.push_back(ref);
      }
    }
    if (start_) {
      plan().initial_weights = job_.blobs.emplace_back(start_->weights(plan().rule)).ref;
    }
  }

  void describe() {
    if (const std::vector<std::string>& files = data_.files.left_out; !files.empty()) {
      note("files that are left out, since others are called train: " +
           std::to_string(files.size()) + ", as " + files.front());
    }
    if (damped_ > 0) {
      note("columns that tell nothing of the label by themselves: " + std::to_string(damped_) +
           "; they get less weight");
    }
    if (!held_out_.empty()) {
      note(std::to_string(held_out_.size()) +
           " rows are held out for validation; --validation FILE names others");
    }
    if (start_ && !data_.validation) {
      warn("if " + wishes_.init_from +
           " has learned from these rows, the validation error looks better than it is; "
           "--validation FILE names others");
    }
    const std::string topology = topology_text(plan().rule.topology);
    if (plan().rule.search > 0) {
      note("searching among " + std::to_string(plan().rule.search) + " candidates of up to " +
           topology + ": " + std::to_string(plan().rounds) + " fits, of which the last " +
           std::to_string(ml::network_count(plan().rule)) + " make the model");
    } else if (plan().is_ensemble()) {
      note("training " + std::to_string(plan().rule.members) + " networks of " + topology +
           ", each without its share of the rows");
    } else if (wishes_.follows_recipe()) {
      note("the table is large: training one network of " + topology + " in " +
           std::to_string(plan().rounds) + " rounds over " + std::to_string(shards_.size()) +
           " shards; --members N makes an ensemble all the same");
    }
  }

  DataSet data_;
  TrainingWishes wishes_;
  std::optional<WarmStart> start_;
  Signature signature_;
  Rows rows_;                            // to learn from
  Rows held_out_;                        // of the same table
  std::vector<Rows> shards_;             // of rows_
  std::vector<Rows> validation_shards_;  // of held_out_, or of the validation table
  std::vector<ml::Shard> encoded_;       // of both, in this order, until they are blobs
  std::vector<double> weights_;          // of all rows of the table, or none
  std::size_t damped_ = 0;               // columns, by the encoder
  TrainingJob job_;
};

}  // namespace

TrainingJob make_training_job(DataSet data, TrainingWishes wishes) {
  return JobMaker(std::move(data), std::move(wishes)).make();
}

}  // namespace gradmill::engine
