#include "pipeline/plan/candidates.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "ml/crosses/cross.h"
#include "ml/learners/mlp/growth.h"
#include "pipeline/plan/metric_choice.h"

namespace gradmill::pipeline {
namespace {

using ml::InputEncoding;

constexpr std::size_t kRowsOfSmallTable = 4000;
constexpr double kEpochsOfTinyTable = 100;

/// Returns enough epochs for 1200 steps of the default batch size, but 12 to 240.
double standard_epochs(std::size_t rows) {
  const double rows_of_steps = 1200.0 * (rows < kRowsOfSmallTable ? 64 : 128);
  return std::clamp(rows_of_steps / static_cast<double>(rows), 12.0, 240.0);
}

/// Returns enough epochs for a hard problem: at least 48, falling to 10 for very large tables.
double generous_epochs(std::size_t rows) {
  const auto count = static_cast<double>(rows);
  const double rows_of_steps = rows < kRowsOfSmallTable ? 1200 * 64 : 2400 * 128;
  return std::clamp(rows_of_steps / count, std::clamp(1.5e6 / count, 10.0, 48.0), 240.0);
}

/// Returns the factor on the epochs of a large table, whose work grows like the square root of its
/// rows.
double epoch_factor(std::size_t rows) {
  return std::clamp(std::sqrt(kRowsOfLargeTable / static_cast<double>(rows)), 1.0 / 6, 1.0);
}

/// Builds one candidate. Its arguments must outlive it.
class CandidateBuilder {
 public:
  CandidateBuilder(const DataShape& data, const TrainingOptions& options)
      : data_(data), options_(options), rule_(options.rule), epochs_(standard_epochs(data.rows)) {
    set_common_hyperparameters();
    if (!data_.inputs.empty()) {
      set_table_hyperparameters();
    }
  }

  ml::TrainingConfig make(CandidateKind kind) {
    switch (kind) {
      case CandidateKind::kBinned:
      case CandidateKind::kUncrossed:
        rule_.dropout = has_classes() ? rule_.dropout : 0.05;
        break;
      case CandidateKind::kSelective:
        make_selective();
        break;
      case CandidateKind::kSmooth:
        make_smooth();
        break;
      case CandidateKind::kWide:
        make_wide();
        weigh_by_relevance();
        break;
      case CandidateKind::kShallow:
        make_shallow();
        break;
      case CandidateKind::kFast:
        make_fast();
        break;
    }
    if (is_large(data_)) {
      adapt_to_many_rows();
      if (kind == CandidateKind::kSmooth &&
          has_fields(InputEncoding::kCode)) {  // Many rows support a model of every code.
        recode_fields(rule_.inputs, InputEncoding::kCode, InputEncoding::kEmbedding);
        rule_.embedding_rate = kEmbeddingRate;
      }
    }
    if (kind == CandidateKind::kUncrossed) {
      rule_.inputs.cross_inputs = data_.single_inputs;
    } else if (is_large(data_) || kind == CandidateKind::kFast) {
      rule_.inputs.cross_inputs = data_.cross_inputs;
    }
    return finish();
  }

  /// The data must have table columns.
  ml::TrainingConfig make(const NetworkRecipe& recipe) {
    hidden_ = recipe.hidden;
    // Beyond the rows of a large table, adapt_to_many_rows() continues this law.
    const auto rows = static_cast<double>(std::min(data_.rows, kRowsOfLargeTable));
    epochs_ = std::min(240.0, recipe.steps * 64 / std::sqrt(1000 * rows));
    rule_.learning_rate *= recipe.rate_factor;
    rule_.dropout = recipe.dropout;
    rule_.weight_decay = recipe.weight_decay;
    rule_.label_smoothing = has_classes() ? recipe.label_smoothing : 0;
    rule_.smooth_start = 0;
    rule_.output_init_scale = 0.1;
    if (rule_.optimizer == ml::Optimizer::kAdam) {
      rule_.input_l1 = recipe.input_l1;
      rule_.input_scale_rate = recipe.input_scale_rate;
      rule_.relevance_power = recipe.relevance_power;
      if (recipe.relevance_power > 0) {
        weigh_by_relevance();
      }
    }
    set_inputs(recipe);
    if (recipe.loss == NetworkRecipe::kSquaredError) {
      use_squared_error();
    } else if (recipe.loss == NetworkRecipe::kOtherDeviance) {
      use_other_deviance();
    }
    if (is_large(data_)) {
      adapt_to_many_rows();
    }
    return finish();
  }

 private:
  ml::TrainingConfig finish() {
    rule_.output = output_for_metric(data_, options_.metric).value_or(rule_.output);
    relax_clipping();
    recode_fields(rule_.inputs, InputEncoding::kCode, InputEncoding::kIgnored);
    rule_.epochs = static_cast<std::uint32_t>(std::lround(epochs_));
    apply_overrides(options_, rule_);
    rule_.members = static_cast<std::uint32_t>(
        std::min<std::size_t>({rule_.members, data_.rows, data_.folds_max}));
    set_topology();
    return rule_;
  }

  void set_inputs(const NetworkRecipe& recipe) {
    ml::InputLayout& inputs = rule_.inputs;
    inputs.clip = 6;
    inputs.cross_inputs = cross_inputs_for(recipe.statistics, data_);
    if (!recipe.embeds_categories && inputs.cross_inputs > 0 && data_.category_inputs > 0) {
      recode_fields(inputs, InputEncoding::kEmbedding, InputEncoding::kIgnored);
    }
    // The encoder gives bins to the numbers that have enough distinct values.
    for (ml::InputField& field : inputs.fields) {
      if (!std::exchange(field.edges, {}).empty() && recipe.frequency_max > 0) {
        field.encoding = InputEncoding::kPeriodic;
        inputs.periodic_width = recipe.periodic_width;
        rule_.frequency_max = recipe.frequency_max;
      }
    }
  }

  void use_squared_error() {
    if (rule_.output.link == ml::Link::kLog) {
      rule_.output.link = ml::Link::kIdentity;
    }
  }

  void use_other_deviance() {
    if (data_.targets.spans_magnitudes && ml::is_exponential(rule_.output.link)) {
      rule_.output.link = rule_.output.link == ml::Link::kLog ? ml::Link::kGamma : ml::Link::kLog;
    }
  }

  [[nodiscard]] bool has_classes() const { return ml::has_classes(data_.objective); }
  [[nodiscard]] bool has_fields(InputEncoding encoding) const {
    return count_fields(rule_.inputs, encoding) > 0;
  }

  /// More folds also mean more rows per member, but further candidates gain more.
  [[nodiscard]] std::uint32_t fold_count() const {
    if (options_.is_thorough() && !has_table_columns(data_)) {
      return 16;
    }
    return options_.effort == Effort::kFast ? 4 : 8;
  }

  void set_common_hyperparameters() {
    rule_.objective = data_.objective;
    rule_.batch_size =
        options_.given.contains("batch-size")
            ? static_cast<std::uint32_t>(std::min<std::size_t>(rule_.batch_size, data_.rows))
        : data_.rows < kRowsOfSmallTable ? 64

                                         : 128;
    rule_.learning_rate = 0.006 * std::sqrt(rule_.batch_size / 128.0);
    rule_.label_smoothing = 0;  // Smoothing would inflate the probabilities of rare classes.
    rule_.dropout = 0.15;
    rule_.dropout_fade = 0.5;
    rule_.learning_rate_fan_in = 100;
    rule_.smooth_start = has_classes() ? 0.7 : 0;
    rule_.members = fold_count();
    rule_.output = default_output(data_, options_);
  }

  /// Sets what applies to compact rows, but not to heads.
  void set_table_hyperparameters() {
    rule_.inputs = data_.inputs;
    rule_.schedule = options_.given.contains("schedule") ? rule_.schedule : ml::Schedule::kOneCycle;
    rule_.weight_decay = 0.01;
    rule_.output_init_scale = has_classes() ? 0 : 0.1;
    rule_.embedding_rate = rule_.inputs.embedding_rows() > 0 ? kEmbeddingRate : 0;
    rule_.category_dropout = has_fields(InputEncoding::kEmbedding) ? 0.05 : 0;
    rule_.text_dropout = has_fields(InputEncoding::kBag) ? 0.5 : 0;
  }

  void make_wide() {
    if (data_.rows >= kRowsOfTinyTable) {
      hidden_ = {256, 256};
    }
    epochs_ = data_.rows < kRowsOfTinyTable ? kEpochsOfTinyTable : generous_epochs(data_.rows);
  }

  /// Clipping protects against outliers, but distorts a target that follows a long-tailed column.
  /// Many rows have enough examples in that tail.
  void relax_clipping() {
    if (!has_classes() && !ml::is_exponential(rule_.output.link) && !rule_.inputs.empty()) {
      rule_.inputs.clip =
          std::clamp(static_cast<float>(data_.rows) / 5000, rule_.inputs.clip, 30.0F);
    }
  }

  void make_shallow() {
    hidden_ = {128};
    rule_.dropout = 0.3;
    epochs_ *= options_.effort == Effort::kFast ? 0.6 : 1;
  }

  void make_smooth() {
    hidden_ = {128, 64};
    epochs_ *= 2;
    rule_.dropout = 0.05;
    rule_.input_scale_rate = 0.06;
    rule_.output_init_scale = 0.1;
    rule_.inputs.clip = 6;
    for (ml::InputField& field : rule_.inputs.fields) {
      field.edges.clear();
    }
    recode_days(InputEncoding::kIgnored);
    use_squared_error();
  }

  void make_selective() {
    use_other_deviance();
    if (has_classes() && data_.category_inputs > 0) {  // Their statistics stand for categories.
      recode_fields(rule_.inputs, InputEncoding::kEmbedding, InputEncoding::kIgnored);
    }
    select_inputs();
    if (has_classes()) {
      hidden_ = {128, 64};
      rule_.dropout = 0.15;
    }
  }

  void make_fast() {
    if (data_.outputs <= ml::kCrossLabelsMax && !data_.inputs.empty()) {
      select_inputs();
      return;
    }
    // Problems with many classes keep more epochs, because each class needs enough updates.
    epochs_ = generous_epochs(data_.rows) * std::clamp(data_.outputs / 25.0, 0.32, 1.0);
    rule_.learning_rate = 0.006;
  }

  void select_inputs() {
    hidden_ = {64, 64};
    epochs_ *= 0.6;
    rule_.dropout = 0.05;
    rule_.output_init_scale = 0.1;
    if (rule_.optimizer == ml::Optimizer::kAdam) {
      rule_.input_scale_rate = 0.06;
      rule_.input_l1 = 0.1;
    }
    weigh_by_relevance();
    rule_.inputs.cross_inputs = data_.single_inputs;
  }

  /// Many rows need fewer epochs and less regularisation.
  void adapt_to_many_rows() {
    const double factor = epoch_factor(data_.rows);
    // Averaged steps make less progress, so a fit in rounds gets the work of two whole fits.
    epochs_ = std::max(1.0, epochs_ * factor * (training_shard_count(data_, options_) > 1 ? 2 : 1));
    rule_.dropout *= factor;
    rule_.input_l1 *= factor * factor;
  }

  void weigh_by_relevance() {
    if (has_many_columns(data_) && !rule_.inputs.empty() &&
        rule_.optimizer == ml::Optimizer::kAdam) {
      rule_.relevance_power = std::max(1.0, rule_.relevance_power);
    }
  }

  void recode_days(InputEncoding encoding) {
    for (const std::size_t field : data_.day_fields) {
      rule_.inputs.fields[field].encoding = encoding;
    }
  }

  void set_topology() {
    // Embeddings are as wide as the first layer, so a large vocabulary needs a narrower layer.
    constexpr std::uint64_t kEmbeddingValuesMax = 20'000'000;  // Of all members together.
    const std::uint64_t vectors = std::uint64_t{rule_.inputs.embedding_rows()} * rule_.members;
    while (hidden_.front() > 16 && vectors * hidden_.front() > kEmbeddingValuesMax) {
      hidden_.front() /= 2;
    }
    std::vector<std::uint32_t>& units = rule_.topology.units;
    units = options_.given.contains("hidden") ? options_.hidden : hidden_;
    units.insert(units.begin(),
                 rule_.inputs.empty() ? data_.features : rule_.inputs.dense_inputs());
    units.push_back(data_.outputs);
  }

  const DataShape& data_;
  const TrainingOptions& options_;
  ml::TrainingConfig rule_;
  double epochs_;
  std::vector<std::uint32_t> hidden_ = {128, 128};
};

}  // namespace

ml::TrainingConfig make_candidate(CandidateKind kind,
                                  const DataShape& data,
                                  const TrainingOptions& options) {
  return CandidateBuilder(data, options).make(kind);
}

ml::TrainingConfig make_candidate(const NetworkRecipe& recipe,
                                  const DataShape& data,
                                  const TrainingOptions& options) {
  return CandidateBuilder(data, options).make(recipe);
}

std::size_t count_fields(const ml::InputLayout& layout, InputEncoding encoding) {
  return static_cast<std::size_t>(
      std::ranges::count(layout.fields, encoding, &ml::InputField::encoding));
}

void recode_fields(ml::InputLayout& layout, InputEncoding from, InputEncoding to) {
  for (ml::InputField& field : layout.fields) {
    field.encoding = field.encoding == from ? to : field.encoding;
  }
}

bool has_many_columns(const DataShape& data) {
  return data.columns > 16 && 16 * data.columns > data.rows;
}

bool has_only_text(const DataShape& data) {
  return data.columns > 0 && count_fields(data.inputs, InputEncoding::kBag) == data.columns;
}

}  // namespace gradmill::pipeline
