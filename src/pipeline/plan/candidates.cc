#include "pipeline/plan/candidates.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "ml/config/hyperparameters.h"
#include "ml/crosses/cross.h"
#include "ml/learners/mlp/growth.h"
#include "ml/numerics/random_draws.h"
#include "pipeline/plan/metric_choice.h"

namespace gradmill::pipeline {
namespace {

using ml::InputEncoding;

constexpr double kDampedEmbeddingRate = 0.6;

/// Returns the factor on the epochs of a large table, whose work grows like the square root of its
/// rows.
double epoch_factor(std::size_t rows) {
  return std::clamp(std::sqrt(kRowsOfLargeTable / static_cast<double>(rows)), 1.0 / 6, 1.0);
}

/// Builds one candidate. Its arguments must outlive it.
class CandidateBuilder {
 public:
  CandidateBuilder(const DataShape& data, const TrainingOptions& options)
      : data_(data), options_(options), rule_(options.rule) {
    set_common_hyperparameters();
  }

  ml::TrainingConfig make(const NetworkRecipe& recipe) {
    // Beyond the rows of a large table, adapt_to_many_rows() continues this law.
    const auto rows = static_cast<double>(std::min(data_.rows, kRowsOfLargeTable));
    epochs_ = recipe.epochs > 0 ? recipe.epochs
                                : std::min(240.0, recipe.steps * 64 / std::sqrt(1000 * rows));
    rule_.learning_rate *= recipe.rate_factor;
    rule_.dropout = recipe.dropout;
    // On large tables, smoothing made the first epochs validate best.
    rule_.label_smoothing = has_classes() && !is_large(data_) ? recipe.label_smoothing : 0;
    rule_.smooth_start = has_classes() && recipe.has_bins ? 0.7 : 0;
    if (!data_.inputs.empty()) {
      set_table_hyperparameters(recipe);
      set_inputs(recipe);
    }
    if (recipe.loss == NetworkRecipe::kSquaredError) {
      use_squared_error();
    } else if (recipe.loss == NetworkRecipe::kOtherDeviance) {
      use_other_deviance();
    }
    if (is_large(data_)) {
      adapt_to_many_rows();
    }
    rule_.output = output_for_metric(data_, options_.metric).value_or(rule_.output);
    relax_clipping();
    rule_.epochs = static_cast<std::uint32_t>(std::lround(epochs_));
    apply_overrides(options_, rule_);
    rule_.members = static_cast<std::uint32_t>(
        std::min<std::size_t>({rule_.members, data_.rows, data_.folds_max}));
    set_topology(recipe.hidden);
    limit_embeddings();
    if (recipe.variation > 0) {
      vary(recipe.variation - 1);
    }
    return rule_;
  }

 private:
  /// Redraws those of kVariedOptions that the user has not set.
  void vary(std::uint32_t seed) {
    const ml::TrainingConfig before = rule_;
    ml::SplitMix64 random(ml::SplitMix64(seed).next());
    rule_.learning_rate *= ml::draw_log_uniform(random, 0.4, 2.5);
    rule_.dropout = ml::draw_one_of(random, {0.1, 0.3, 0.5});
    rule_.weight_decay = ml::draw_one_of(random, {0.01, 0.1, 1.0});
    for (const char* const name : kVariedOptions) {
      if (const ml::Hyperparameter* const parameter = ml::find_hyperparameter(name);
          options_.values.contains(ml::api_name(name))) {
        parameter->set(rule_, parameter->get(before));
      }
    }
  }

  void set_inputs(const NetworkRecipe& recipe) {
    ml::InputLayout& inputs = rule_.inputs;
    inputs.cross_inputs = cross_inputs_for(recipe.statistics, data_);
    if (!recipe.embeds_categories && inputs.cross_inputs > 0 && data_.category_inputs > 0) {
      recode_fields(inputs, InputEncoding::kEmbedding, InputEncoding::kIgnored);
    }
    if (recipe.embeds_codes) {
      for (const std::size_t field : data_.day_fields) {
        inputs.fields[field].encoding = InputEncoding::kIgnored;
      }
      rule_.embedding_rate =
          has_fields(InputEncoding::kCode) ? kEmbeddingRate : rule_.embedding_rate;
    }
    recode_fields(inputs,
                  InputEncoding::kCode,
                  recipe.embeds_codes ? InputEncoding::kEmbedding : InputEncoding::kIgnored);
    if (recipe.has_bins) {
      return;
    }
    inputs.clip = 6;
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
    rule_.dropout_fade = 0.5;
    rule_.learning_rate_fan_in = 100;
    rule_.members = fold_count();
    rule_.output = default_output(data_, options_);
  }

  /// Sets what applies to compact rows, but not to heads.
  void set_table_hyperparameters(const NetworkRecipe& recipe) {
    rule_.inputs = data_.inputs;
    rule_.schedule = options_.given.contains("schedule") ? rule_.schedule : ml::Schedule::kOneCycle;
    rule_.weight_decay = recipe.weight_decay;
    rule_.output_init_scale = recipe.output_init_scale;
    rule_.embedding_rate = rule_.inputs.embedding_rows() > 0 ? kEmbeddingRate : 0;
    if (recipe.embedding_damping > 0) {
      rule_.embedding_damping = recipe.embedding_damping;
      rule_.embedding_rate = kDampedEmbeddingRate;
    }
    rule_.category_dropout = has_fields(InputEncoding::kEmbedding) ? 0.05 : 0;
    rule_.text_dropout = has_fields(InputEncoding::kBag) ? 0.5 : 0;
    if (rule_.optimizer == ml::Optimizer::kAdam) {
      rule_.input_l1 = recipe.input_l1;
      rule_.input_scale_rate = recipe.input_scale_rate;
      rule_.relevance_power = recipe.relevance_power > 0 && has_many_columns(data_)
                                  ? std::max(1.0, recipe.relevance_power)
                                  : recipe.relevance_power;
    }
  }

  /// Clipping protects against outliers, but distorts a target that follows a long-tailed column.
  /// Many rows have enough examples in that tail.
  void relax_clipping() {
    if (!has_classes() && !ml::is_exponential(rule_.output.link) && !rule_.inputs.empty()) {
      rule_.inputs.clip =
          std::clamp(static_cast<float>(data_.rows) / 5000, rule_.inputs.clip, 30.0F);
    }
  }

  /// Many rows need fewer epochs and less regularisation.
  void adapt_to_many_rows() {
    const double factor = epoch_factor(data_.rows);
    // Averaged steps make less progress, so a fit in rounds gets the work of two whole fits.
    epochs_ = std::max(1.0, epochs_ * factor * (training_shard_count(data_, options_) > 1 ? 2 : 1));
    rule_.dropout *= factor;
    rule_.input_l1 *= factor * factor;
  }

  void set_topology(std::vector<std::uint32_t> hidden) {
    // Embeddings are as wide as the first layer, so a large vocabulary needs a narrower layer.
    constexpr std::uint64_t kEmbeddingValuesMax = 20'000'000;  // Of all members together.
    const std::uint64_t vectors = std::uint64_t{rule_.inputs.embedding_rows()} * rule_.members;
    while (!hidden.empty() && hidden.front() > 16 &&
           vectors * hidden.front() > kEmbeddingValuesMax) {
      hidden.front() /= 2;
    }
    std::vector<std::uint32_t>& units = rule_.topology.units;
    units = options_.given.contains("hidden") ? options_.hidden : hidden;
    units.insert(units.begin(),
                 rule_.inputs.empty() ? data_.features : rule_.inputs.dense_inputs());
    units.push_back(data_.outputs);
  }

  /// The terms of all members may take a few bytes for each term in the training data. Categories
  /// are all kept, because a row has only one, and a network cannot make up for its loss.
  void limit_embeddings() {
    constexpr double kBytesPerTerm = 4;
    constexpr double kBytesMin = 1.5e6;
    constexpr double kBytesMax = 12e6;
    if (rule_.inputs.embedding_rows() == 0 || rule_.precision != ml::Precision::kFloat) {
      return;
    }
    double terms = 0;
    double categories = 0;
    for (const ml::InputField& field : rule_.inputs.fields) {
      terms += field.encoding == InputEncoding::kBag ? field.width / 2.0 : 0;
      categories += field.encoding == InputEncoding::kEmbedding ? field.vocabulary : 0;
    }
    const double bytes =
        std::clamp(kBytesPerTerm * terms * static_cast<double>(data_.rows), kBytesMin, kBytesMax);
    const std::uint32_t members =
        is_large(data_) ? large_table_members(data_, options_) : rule_.members;
    rule_.embeddings_kept = static_cast<std::uint32_t>(
        categories + std::max(1.0, bytes / members / rule_.topology.units[1]));
  }

  const DataShape& data_;
  const TrainingOptions& options_;
  ml::TrainingConfig rule_;
  double epochs_ = 0;
};

}  // namespace

ml::TrainingConfig make_candidate(const NetworkRecipe& recipe,
                                  const DataShape& data,
                                  const TrainingOptions& options) {
  const DataShape read = recipe.reads_derived ? data : without_derived(data);
  return CandidateBuilder(recipe.reads_text ? read : without_text(read), options).make(recipe);
}

DataShape without_derived(DataShape data) {
  for (ml::InputField& field : std::span(data.inputs.fields).last(data.derived_fields)) {
    field = {.encoding = InputEncoding::kIgnored};
  }
  return data;
}

std::uint32_t large_table_members(const DataShape& data, const TrainingOptions& options) {
  const std::uint32_t usual = training_shard_count(data, options) > 1 ? 1 : 2;
  return options.given.contains("members") ? options.rule.members
         : options.is_thorough()           ? 4 * usual
                                           : usual;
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
