#include "model/evaluation/interval_calibration.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <numeric>

#include "base/binary_codec.h"
#include "ml/crosses/cell_sums.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "model/evaluation/difficulty.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/formats/shard_blob.h"
#include "table/encode/encoder.h"

namespace gradmill::evaluation {
namespace {

constexpr std::size_t kDifficultyRowsMin = 200;
constexpr std::size_t kDifficultyRowsMax = 8000;
// These bound the work, and the size of the model's header.
constexpr std::uint32_t kDifficultyInputsMax = 512;
constexpr std::size_t kDifficultyCategoriesMax = 4096;

/// Adds an input whose values have the given mean and deviation.
void add_difficulty_column(Difficulty& to, std::size_t column, double mean, double deviation) {
  to.columns.push_back(static_cast<std::uint32_t>(column));
  to.standardization.mean.push_back(mean);
  to.standardization.deviation.push_back(deviation);
}

/// Fits one network to each half of the held-out rows, and scores it on the other half.
class DifficultyFitter {
 public:
  /// `specification` must outlive this object.
  explicit DifficultyFitter(const JobSpecification& specification)
      : specification_(specification), problem_(specification.learner()->problem()) {
    difficulty_.powers.resize(problem_.outputs);
    crosses_.folds = 2;  // The halves.
    crosses_.labels.assign(problem_.outputs, {.center = 1, .scale = 4});
  }

  /// Returns nullopt if there are too few rows, or if the intervals would not improve.
  std::optional<IntervalCalibration> fit(const ml::HeldOut& held_out, const BlobLoader& load) {
    draw_sample(held_out);
    if (sample_.rows.size() < kDifficultyRowsMin || !set_targets()) {
      return std::nullopt;
    }
    add_predicted_values();
    add_features();
    split_in_halves(read_rows(load));
    outputs_.resize(targets_.size());
    if (2 * std::min(halves_[0].size(), halves_[1].size()) < kDifficultyRowsMin) {
      return std::nullopt;
    }
    count_categories();
    if (!cross_fit(0) || !cross_fit(1)) {
      return std::nullopt;
    }
    for (std::size_t target = 0; target < problem_.outputs; ++target) {
      difficulty_.powers[target] = best_power(target);
    }
    if (std::ranges::max(difficulty_.powers) == 0) {
      return std::nullopt;
    }
    std::vector<float> scales(outputs_.size());
    for (std::size_t n = 0; n < scales.size(); ++n) {
      scales[n] = difficulty_scale(outputs_[n], difficulty_.powers[n % problem_.outputs]);
    }
    return {{residual_quantiles(problem_, sample_, scales), difficulty_.text()}};
  }

 private:
  /// Returns the number of shards that HeldOut::rows interleaves.
  [[nodiscard]] std::size_t shard_count() const {
    return specification_.ensemble() != nullptr ? specification_.shards.size()
                                                : specification_.training().validation.size();
  }

  /// Takes evenly spaced rows of the calibration shards.
  void draw_sample(const ml::HeldOut& held_out) {
    const std::size_t readable = calibration_shards(specification_).size();
    std::vector<std::size_t> usable;
    for (std::size_t n = 0; readable > 0 && n < held_out.rows.size(); ++n) {
      if (held_out.rows[n] % shard_count() < readable) {
        usable.push_back(n);
      }
    }
    const std::size_t count = std::min(usable.size(), kDifficultyRowsMax);
    for (std::size_t n = 0; n < count; ++n) {
      const std::size_t row = usable[n * usable.size() / count];
      sample_.rows.push_back(held_out.rows[row]);
      sample_.weights.push_back(held_out.weights.empty() ? 1 : held_out.weights[row]);
      for (std::size_t k = row * problem_.outputs; k < (row + 1) * problem_.outputs; ++k) {
        sample_.truth.push_back(held_out.truth[k]);
        sample_.outputs.push_back(held_out.outputs[k]);
      }
    }
  }

  /// The targets are the square roots of the absolute residuals, which resist outliers, relative to
  /// their mean. Returns false if a residual overflows.
  bool set_targets() {
    std::vector<double> means(problem_.outputs);
    for (std::size_t n = 0; n < sample_.truth.size(); ++n) {
      targets_.push_back(std::sqrt(std::abs(sample_.truth[n] - sample_.outputs[n])));
      means[n % means.size()] += targets_[n] / static_cast<double>(sample_.rows.size());
    }
    for (std::size_t n = 0; n < targets_.size(); ++n) {
      targets_[n] = means[n % means.size()] > 0 ? targets_[n] / means[n % means.size()] : 1;
    }
    return std::ranges::all_of(means, [](double mean) { return std::isfinite(mean); });
  }

  /// Predicted values may span orders of magnitude, so they are encoded by quantile bins.
  void add_predicted_values() {
    const std::size_t bins = std::clamp<std::size_t>(64 / problem_.outputs, 1, 8);
    for (std::size_t target = 0; target < problem_.outputs; ++target) {
      std::vector<double> sorted;
      for (std::size_t n = target; n < sample_.outputs.size(); n += problem_.outputs) {
        sorted.push_back(sample_.outputs[n]);
      }
      std::ranges::sort(sorted);
      const std::size_t last = sorted.size() - 1;
      const double median = sorted[last / 2];
      const double half_range = sorted[last - last / 10] / 2 - sorted[last / 10] / 2;
      const double spread = half_range > 0 ? half_range : 1;
      std::vector<float> edges;
      for (std::size_t bin = 0; bin <= bins; ++bin) {
        const auto edge = static_cast<float>(
            std::clamp((sorted[last * bin / bins] - median) / spread, -1e6, 1e6));
        if (edges.empty() || edge > edges.back() + 1e-6F) {
          edges.push_back(edge);
        }
      }
      edges.resize(edges.size() > 1 ? edges.size() : 0);
      layout_.fields.push_back({.encoding = ml::InputEncoding::kNumber, .edges = edges});
      add_difficulty_column(difficulty_, problem_.row_width + target, median, spread);
    }
  }

  /// Adds the features that fit the limits, in their cheapest encodings. Texts are left out.
  void add_features() {
    using enum ml::InputEncoding;
    const std::string& encoder = specification_.training().table.encoder;
    ml::InputLayout all =
        encoder.empty() ? ml::InputLayout() : table::Encoder::from_text(encoder).input_layout();
    const bool is_compact = all.row_width() == problem_.row_width;
    if (!is_compact) {
      all.fields.assign(problem_.row_width, {.encoding = kNumber});
    }
    const ml::Standardization& known = problem_.standardization;
    const bool is_standard = is_compact || known.empty();
    std::size_t inputs = layout_.dense_inputs();
    std::size_t categories = problem_.outputs <= ml::kCrossLabelsMax ? 0 : kDifficultyCategoriesMax;
    std::size_t end = 0;
    for (ml::InputField& field : all.fields) {
      end += field.width;
      field.edges.clear();
      const bool is_cross = field.encoding == kEmbedding;
      const std::size_t added = is_cross ? crosses_.inputs_per_cross() : layout_.inputs_of(field);
      if (field.encoding == kBag || field.encoding == kCode ||
          inputs + added > kDifficultyInputsMax ||
          (is_cross && categories + field.vocabulary > kDifficultyCategoriesMax)) {
        continue;
      }
      inputs += added;
      if (is_cross) {
        categories += field.vocabulary;
        crosses_.crosses.push_back(
            {{{.position = layout_.row_width(), .levels = field.vocabulary + 1}}});
        layout_.cross_inputs += crosses_.inputs_per_cross();
        field.encoding = kIgnored;
      }
      layout_.fields.push_back(field);
      for (std::size_t n = end - field.width; n < end; ++n) {
        add_difficulty_column(
            difficulty_, n, is_standard ? 0 : known.mean[n], is_standard ? 1 : known.deviation[n]);
      }
    }
    crosses_.row_width = layout_.row_width();
  }

  /// Sums the targets of both halves by category.
  void count_categories() {
    if (layout_.cross_inputs > 0) {
      const std::array shards = {shard_of(halves_[0]), shard_of(halves_[1])};
      const std::string counts = ml::count_cells(crosses_, {{shards[0], shards[1]}});
      cell_sums_ = ml::merge_cells(crosses_, 0, crosses_.crosses.size(), {{counts}});
      difficulty_.network.crosses = tables_without(std::nullopt);
    }
  }

  [[nodiscard]] ml::CrossTablesPtr tables_without(std::optional<std::uint32_t> half) const {
    return cell_sums_.empty() ? nullptr
                              : std::make_shared<const ml::CrossTables>(
                                    ml::cross_tables({{cell_sums_}}, layout_.cross_inputs, half));
  }

  /// Sets the inputs of the sample, and returns its rows by block; see ml::Shard::blocks.
  std::map<std::size_t, std::vector<std::size_t>> read_rows(const BlobLoader& load) {
    const std::span<const BlobRef> shards = calibration_shards(specification_);
    // Validation shards do not record which rows are related, so such rows cannot be divided.
    const bool are_independent = specification_.training().table.split.empty();
    std::map<std::size_t, std::vector<std::size_t>> blocks;
    Blob blob;
    formats::ShardView shard;
    for (std::size_t n = 0; n < sample_.rows.size(); ++n) {
      if (const BlobRef& ref = shards[sample_.rows[n] % shard_count()]; n == 0 || blob.ref != ref) {
        blob = load(ref);
        shard = formats::view_shard(*blob.bytes);
      }
      const std::size_t row = sample_.rows[n] / shard_count();
      BinaryReader::require(row < shard.rows && shard.features == problem_.row_width);
      const RawRows all = {shard.has_floats ? ElementType::kFloat : ElementType::kByte,
                           shard.rows,
                           shard.features,
                           shard.values};
      const std::vector<float> values = difficulty_.inputs(
          view_of(all).slice(row, 1), {&sample_.outputs[n * problem_.outputs], problem_.outputs});
      inputs_.insert(inputs_.end(), values.begin(), values.end());
      const std::size_t dealt = are_independent ? n % 16 : 0;
      blocks[shard.blocks.empty() ? dealt : static_cast<std::uint8_t>(shard.blocks[row])].push_back(
          n);
    }
    return blocks;
  }

  /// Keeps each block together, and with it each group, period or repeated row.
  void split_in_halves(const std::map<std::size_t, std::vector<std::size_t>>& blocks) {
    blocks_.resize(sample_.rows.size());
    std::array<std::size_t, 2> counts{};
    for (const auto& [block, rows] : blocks) {
      const std::size_t half = halves_[1].size() < halves_[0].size() ? 1 : 0;
      for (const std::size_t row : rows) {
        halves_[half].push_back(row);
        blocks_[row] = static_cast<std::uint8_t>(counts[half] % 2 * 2 + half);
      }
      ++counts[half];
    }
  }

  [[nodiscard]] ml::Shard shard_of(std::span<const std::size_t> rows) const {
    const auto width = static_cast<std::uint32_t>(difficulty_.columns.size());
    ml::Shard shard = {static_cast<std::uint32_t>(rows.size()), width, 0, problem_.outputs, {}};
    auto& values = shard.values.emplace<std::vector<float>>();
    for (const std::size_t row : rows) {
      const float* const inputs = &inputs_[row * width];
      const double* const targets = &targets_[row * problem_.outputs];
      values.insert(values.end(), inputs, inputs + width);
      shard.targets.insert(shard.targets.end(), targets, targets + problem_.outputs);
      shard.blocks.push_back(blocks_[row]);
    }
    return shard;
  }

  [[nodiscard]] ml::TrainingConfig network_config() const {
    constexpr std::size_t kRowVisits = 8000;  // Over all epochs. More would overfit wide tables.
    const std::size_t rows = sample_.rows.size() / 2;
    ml::TrainingConfig config;
    config.topology.units = {layout_.dense_inputs(), 16, problem_.outputs};
    config.objective = problem_.objective;
    config.optimizer = ml::Optimizer::kAdam;
    config.schedule = ml::Schedule::kOneCycle;
    config.learning_rate = 0.02;
    config.batch_size = 64;
    config.epochs = static_cast<std::uint32_t>(std::clamp<std::size_t>(kRowVisits / rows, 2, 20));
    config.input_l1 = 0.4;
    config.output_init_scale = 0.1;
    config.seed = specification_.learner()->seed();
    config.members = 2;
    config.inputs = layout_;
    config.output = {ml::Link::kLog, 0.05, std::ranges::max(targets_)};
    // The log link multiplies its output by the mean target.
    config.standardization.mean.assign(layout_.row_width(), 0);
    config.standardization.mean.resize(layout_.row_width() + problem_.outputs, 1);
    config.standardization.deviation.assign(config.standardization.mean.size(), 1);
    return config;
  }

  /// Adds a member that sees only one half, even for stopping. Returns false if it diverges.
  bool cross_fit(std::uint32_t half) {
    const ml::MlpLearner learner(network_config());
    const ml::Shard own = shard_of(halves_[half]);
    const ml::FitSpec spec = {.fold = half, .refit_epoch = learner.config().epochs};
    ml::BorrowedShard training = own;
    if (!cell_sums_.empty()) {
      training.cross_inputs =
          share_bytes(ml::cross_fitted_inputs({{cell_sums_}}, training, 1 - half));
    }
    const std::string record =
        learner.fit(learner.prepare(training), {spec}, "", {}).training.delta;
    if (!ml::fit_record_defect(record, learner, spec).empty()) {
      return false;
    }
    const ml::WeightedMember member = {learner.member(ml::decode_fit_record(record).parameters, 1)};
    difficulty_.network.problem = learner.problem();
    difficulty_.network.members.push_back(member);

    const std::vector<std::size_t>& rows = halves_[1 - half];
    const ml::Shard other = shard_of(rows);
    std::vector<double> outputs(other.targets.size());
    ml::Predictor(learner.problem(), {&member, 1}, tables_without(1 - half))
        .predict_outputs(
            {other.rows, other.features, std::get<std::vector<float>>(other.values).data()},
            outputs.data());
    for (std::size_t n = 0; n < outputs.size(); ++n) {
      outputs_[rows[n / problem_.outputs] * problem_.outputs + n % problem_.outputs] = outputs[n];
    }
    return true;
  }

  /// Returns the power with the lowest loss, or 0 unless it gains two standard errors. The power 2
  /// undoes the square root of the targets, and a smaller power shrinks a noisy estimate.
  [[nodiscard]] double best_power(std::size_t target) const {
    const auto count = static_cast<double>(sample_.rows.size());
    const std::vector<double> unscaled = interval_losses(problem_, sample_, {}, target);
    std::vector<float> scales(outputs_.size());
    double best = 0;
    double best_gain = 0;
    for (const double power : {1.5, 2.0}) {
      for (std::size_t n = target; n < scales.size(); n += problem_.outputs) {
        scales[n] = difficulty_scale(outputs_[n], power);
      }
      std::vector<double> gains = interval_losses(problem_, sample_, scales, target);
      std::ranges::transform(unscaled, gains, gains.begin(), std::minus());
      const double gain = std::accumulate(gains.begin(), gains.end(), 0.0);
      const double variance =
          std::inner_product(gains.begin(), gains.end(), gains.begin(), -gain * gain / count);
      if (gain > best_gain && gain * gain > 4 * variance) {
        best = power;
        best_gain = gain;
      }
    }
    return best;
  }

  const JobSpecification& specification_;
  const ml::Problem problem_;
  Difficulty difficulty_;
  ml::InputLayout layout_;
  ml::CrossPlan crosses_;
  std::string cell_sums_;
  ml::HeldOut sample_;
  std::array<std::vector<std::size_t>, 2> halves_;  // Indices into the sample.
  // These are row-major, in the order of the sample.
  std::vector<float> inputs_;
  std::vector<double> targets_;
  std::vector<std::uint8_t> blocks_;  // The inner folds of target statistics.
  std::vector<double> outputs_;       // Of the member that has not seen the row.
};

}  // namespace

std::span<const BlobRef> calibration_shards(const JobSpecification& specification) {
  if (!supports_intervals(specification.learner()->problem())) {
    return {};
  }
  return specification.ensemble() != nullptr
             ? std::span(specification.shards).first(specification.shards.empty() ? 0 : 1)
             : std::span(specification.training().validation);
}

IntervalCalibration calibrate_intervals(const JobSpecification& specification,
                                        const ml::HeldOut& held_out,
                                        const BlobLoader& load) {
  if (auto normalized = DifficultyFitter(specification).fit(held_out, load)) {
    return *std::move(normalized);
  }
  return {residual_quantiles(specification.learner()->problem(), held_out)};
}

}  // namespace gradmill::evaluation
