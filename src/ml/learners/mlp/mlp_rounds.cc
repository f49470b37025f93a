#include "ml/learners/mlp/mlp_rounds.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "ml/ensemble/early_stopping.h"
#include "ml/ensemble/fit_start.h"
#include "ml/ensemble/member.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/learners/mlp/growth.h"
#include "ml/learners/mlp/round_slices.h"
#include "ml/learners/mlp/shard_round.h"
#include "ml/numerics/flush_subnormals.h"
#include "ml/threads/parallel.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

/// The positions in RoundState::blobs.
enum RoundBlob : std::size_t { kNextMessage, kBestMessage, kOuterState };

constexpr std::uint64_t kRoundValidationsMax = 16;
constexpr double kOuterMomentum = 0.7;

/// The part of a fit's state that the shards do not need.
template <class T>
struct OuterState {
  FitState best{};
  std::uint32_t kept_epoch = 0;
  std::uint32_t epoch_rounds = 0;  // The rounds that best.epoch_loss sums.
  std::vector<T> velocity{};
  std::vector<double> curve{};  // Per point: epoch, training loss, error, and score or NaN.

  auto fields() {
    return std::tie(best.epoch_loss,
                    best.best_epoch,
                    best.best_score,
                    best.best_squares,
                    best.best_loss,
                    kept_epoch,
                    epoch_rounds,
                    velocity,
                    curve);
  }
};

/// Adds `factor` times `values` to `sum`, which takes their size if it is empty.
template <class T>
void add_multiple(std::vector<T>& sum, const std::vector<T>& values, double factor) {
  sum.resize(sum.empty() ? values.size() : sum.size());
  require_input(sum.size() == values.size(), kMalformedRound);
  for (std::size_t n = 0; n < sum.size(); ++n) {
    sum[n] += static_cast<T>(factor) * values[n];
  }
}

/// Merges the answers of one round. It decodes them one at a time, to bound its memory.
template <class T>
class RoundMerge {
 public:
  RoundMerge(const TrainingConfig& rule,
             std::span<const Blob> state,
             std::span<const std::string_view> answers,
             Slice slice)
      : rule_(rule),
        slice_(slice),
        answers_(answers),
        next_{{state.begin(), state.end()}},
        message_(decode_fields<RoundMessage<T>>(*next_.blobs.at(kNextMessage).bytes)),
        outer_(decode_fields<OuterState<T>>(*next_.blobs.at(kOuterState).bytes)) {
    for (const std::string_view answer : answers) {
      total_weight_ += ArchiveReader{answer, kMalformedRound}.read<double>();
    }
    require_input(total_weight_ > 0, "a fit has no training rows");
  }

  RoundState run() {
    next_.progress.fraction = std::min(1.0, message_.round / (message_.schedule.rounds + 1.0));
    if (message_.predicted_values > 0) {
      finish();
    } else if (message_.round == 0) {
      initialize();
    } else {
      advance();
    }
    next_.blobs[kNextMessage] = round_blob(encode_fields(message_));
    next_.blobs[kOuterState] = round_blob(encode_fields(outer_));
    for (std::size_t at = 0; at + 3 < outer_.curve.size(); at += 4) {
      next_.progress.curve.push_back({static_cast<std::uint32_t>(outer_.curve[at]),
                                      outer_.curve[at + 1],
                                      outer_.curve[at + 2]});
      if (const double score = outer_.curve[at + 3]; std::isfinite(score)) {
        next_.progress.curve.back().score = score;
      }
    }
    return std::move(next_);
  }

 private:
  /// The sums of a round's updates.
  struct Update {
    std::vector<T> layers{};
    std::vector<T> second_moments{};
    std::vector<T> input_scales{};
    double training_loss = 0;
    std::vector<T> embeddings{};
    std::vector<std::uint32_t> touches{};
  };

  [[nodiscard]] RoundAnswer<T> answer_of(std::size_t shard) const {
    return decode_fields<RoundAnswer<T>>(answers_[shard]);
  }

  void initialize() {
    for (std::size_t shard = 0; shard < answers_.size(); ++shard) {
      if (const RoundAnswer<T> answer = answer_of(shard); answer.weight > 0) {
        add_multiple(message_.relevance, answer.relevance, answer.weight / total_weight_);
      }
    }
    std::vector<T> flat = seeded_parameters<T>(
        member_rule(rule_, message_.spec.fold % rule_.members), message_.relevance);
    const std::size_t layers = member_spec(rule_).dense_size();
    const std::size_t units = rule_.topology.units[1];
    const SliceBounds bounds(rule_, slice_);
    const T* const rows = flat.data() + layers;
    message_.embeddings.append(
        bounds.of_rows(std::vector(rows, rows + member_spec(rule_).embedding_size()), units),
        units);
    message_.accumulators.assign(message_.embeddings.scales.size(),
                                 static_cast<T>(rule_.embedding_damping));
    flat.resize(layers);
    message_.layers = bounds.of_layers(flat);
    outer_.velocity.resize(message_.layers.size());
    message_.round = 1;
  }

  /// Each round validates the result of the round before, which saves a barrier.
  void advance() {
    Update update = {.layers = std::vector<T>(message_.layers.size()),
                     .embeddings = std::vector<T>(message_.embeddings.codes.size()),
                     .touches = std::vector<std::uint32_t>(message_.accumulators.size())};
    std::vector<FoldMetrics> metrics;
    HeldOut sample;
    for (std::size_t shard = 0; shard < answers_.size(); ++shard) {
      const RoundAnswer<T> answer = answer_of(shard);
      metrics.push_back(answer.metrics);
      sample.append(answer.held_out);
      if (message_.trains() && answer.weight > 0) {
        add_answer(answer, update);
      }
    }
    const bool overfits =
        message_.validates &&
        !validate(pooled_metrics(metrics, rule_.objective),
                  slice_.index == 0 ? message_.metric.score(std::move(sample)) : std::nullopt);
    if (overfits || !message_.trains() || !std::isfinite(update.training_loss)) {
      request_predictions();
      return;
    }
    outer_.best.epoch_loss += update.training_loss;
    ++outer_.epoch_rounds;
    apply(std::move(update));
    const auto validations_after = [&](std::uint64_t rounds) {
      return rounds * std::min<std::uint64_t>(rule_.epochs, kRoundValidationsMax) /
             message_.schedule.rounds;
    };
    message_.validates = validations_after(message_.round) > validations_after(message_.round - 1);
    ++message_.round;
  }

  void add_answer(const RoundAnswer<T>& answer, Update& update) {
    const double share = answer.weight / total_weight_;
    update.training_loss += share * answer.training_loss;
    answer.layer_deltas.add_to(update.layers, kLayerBlockWidth, static_cast<T>(share));
    add_multiple(update.second_moments, from_bfloat16<T>(answer.optimizer.second_moments), share);
    add_multiple(update.input_scales, answer.optimizer.input_scales, share);
    message_.optimizer.beta1_power = answer.optimizer.beta1_power;
    message_.optimizer.beta2_power = answer.optimizer.beta2_power;
    const std::size_t units = rule_.topology.units[1];
    answer.embedding_deltas.check_shape(answer.touched.size() * units, units);
    require_input(
        answer.accumulator_deltas.size() == answer.touched.size() &&
            std::ranges::all_of(answer.touched,
                                [&](std::size_t row) { return row < update.touches.size(); }),
        kMalformedRound);
    for (std::size_t n = 0; n < answer.touched.size(); ++n) {
      const std::size_t row = answer.touched[n];
      ++update.touches[row];
      message_.accumulators[row] += answer.accumulator_deltas[n];
      answer.embedding_deltas.add_block(n, units, 1, &update.embeddings[row * units]);
    }
  }

  void apply(Update update) {
    const auto momentum = static_cast<T>(kOuterMomentum);
    std::vector<T>& layers = message_.layers;
    require_input(layers.size() == outer_.velocity.size(), kMalformedRound);
    for (std::size_t n = 0; n < layers.size(); ++n) {
      T& velocity = outer_.velocity[n];
      velocity = momentum * velocity + update.layers[n];
      layers[n] += update.layers[n] + momentum * velocity;
    }
    message_.optimizer.second_moments = to_bfloat16(update.second_moments);
    message_.optimizer.input_scales = std::move(update.input_scales);

    const std::size_t units = rule_.topology.units[1];
    for (std::size_t row = 0; row < update.touches.size(); ++row) {
      const T share = 1 / static_cast<T>(std::max(1U, update.touches[row]));
      for (std::size_t at = row * units; at < (row + 1) * units; ++at) {
        update.embeddings[at] *= share;
      }
    }
    std::exchange(message_.embeddings, {}).add_to(update.embeddings, units);
    message_.embeddings.append(update.embeddings, units);
  }

  /// Takes the `metrics` of the message's parameters, and returns whether to continue.
  bool validate(const FoldMetrics& metrics, std::optional<double> score) {
    require_input(metrics.rows > 0, "a fit has no held-out rows");
    const auto epoch = static_cast<std::uint32_t>(std::uint64_t{message_.round - 1} * rule_.epochs /
                                                  message_.schedule.rounds);
    const double training_loss =
        std::exchange(outer_.best.epoch_loss, 0) / std::exchange(outer_.epoch_rounds, 0);
    if (std::isfinite(metrics.error)) {
      outer_.curve.insert(
          outer_.curve.end(),
          {static_cast<double>(epoch), training_loss, metrics.error, score.value_or(NAN)});
    }
    const bool is_best = metrics.score < outer_.best.best_score;
    if (is_best) {
      set_best_epoch(outer_.best, epoch, metrics);
    }
    if (is_best || (!message_.trains() && keeps_last_epoch(outer_.best, metrics))) {
      next_.blobs[kBestMessage] = next_.blobs[kNextMessage];
      outer_.kept_epoch = epoch;
    }
    return !is_overfitting(rule_, outer_.best, epoch, metrics, training_loss);
  }

  void request_predictions() {
    if (outer_.best.best_epoch == 0) {
      next_.result.emplace().diverged = true;
      return;
    }
    message_ = decode_fields<RoundMessage<T>>(*next_.blobs[kBestMessage].bytes);
    message_.round = message_.schedule.rounds + 1;
    message_.validates = false;
    message_.predicted_values =
        std::max<std::uint64_t>(rule_.topology.outputs(), kHeldOutValuesMax / answers_.size());
  }

  void finish() {
    if (slice_.index > 0) {
      next_.result.emplace();
      return;
    }
    if (slice_.count > 1) {
      const std::vector<char> whole = answer_of(0).whole_message;
      message_ = decode_fields<RoundMessage<T>>({whole.data(), whole.size()});
    }
    FitRecord record = {.spec = message_.spec, .best_epoch = outer_.best.best_epoch};
    for (std::size_t shard = 0; shard < answers_.size(); ++shard) {
      append_shard_rows(answer_of(shard).held_out, shard, answers_.size(), record.held_out);
    }
    const std::string parameters = bytes_from<T>(flat_parameters(rule_, message_));
    record.parameters = parameters;
    next_.result = {.delta = encode_fit_record(record),
                    .epochs = outer_.kept_epoch,
                    .loss = outer_.best.best_loss};
    next_.result->diverged = !all_finite(parameters, rule_.precision);
  }

  const TrainingConfig& rule_;
  const Slice slice_;
  const std::span<const std::string_view> answers_;
  RoundState next_;
  RoundMessage<T> message_;
  OuterState<T> outer_;
  double total_weight_ = 0;
};

std::uint64_t typical_answer_bytes(const TrainingConfig& rule) {
  return 3 * member_spec(rule).dense_size() + member_spec(rule).embedding_size();
}

template <class T>
class MlpInRounds final : public FitInRounds, private RoundSlicing {
 public:
  explicit MlpInRounds(TrainingConfig rule) : rule_(std::move(rule)) {}

  [[nodiscard]] RoundState start(const FitRequest& request,
                                 std::span<const std::uint64_t> shard_rows) const override {
    require_input(request.start.empty(), kMalformedRound);
    RoundMessage<T> message = {.spec = request.spec,
                               .schedule = round_schedule(rule_, shard_rows),
                               .metric = request.metric};
    OuterState<T> outer;
    const Blob first = round_blob(encode_fields(message));
    return {{first, first, round_blob(encode_fields(outer))}};
  }

  [[nodiscard]] std::string run(const ShardOfFit& shard,
                                std::string_view bytes,
                                const FitControl& control) const override {
    RoundAnswer<T> answer = answer_to(decode_fields<RoundMessage<T>>(bytes), shard, control);
    return encode_fields(answer);
  }

  [[nodiscard]] RoundState merge(std::span<const Blob> state,
                                 std::span<const std::string_view> answers,
                                 double /*seconds*/) const override {
    return merge(state, answers, Slice{});
  }

  [[nodiscard]] std::uint64_t answer_bytes_max() const override {
    return checkpoint_bytes_max(rule_) + sizeof(double) * 3 * kHeldOutValuesMax;
  }

  [[nodiscard]] const RoundSlicing* slicing() const override { return this; }

 private:
  [[nodiscard]] std::size_t state_blobs() const override { return kOuterState + 1; }

  [[nodiscard]] std::uint64_t answer_bytes() const override { return typical_answer_bytes(rule_); }

  [[nodiscard]] std::vector<std::string> run(const ShardOfFit& shard,
                                             std::span<const std::string_view> messages,
                                             const FitControl& control) const override {
    RoundMessage<T> message = join_messages<T>(messages);
    RoundAnswer<T> all = answer_to(message, shard, control);
    std::vector<std::string> answers;
    for (Slice slice = {0, static_cast<std::uint32_t>(messages.size())}; slice.index < slice.count;
         ++slice.index) {
      RoundAnswer<T> part = SliceBounds(rule_, slice).of_answer(all);
      part.held_out = std::exchange(all.held_out, {});
      if (message.predicted_values > 0 && shard.index == 0 && slice.index == 0) {
        const std::string whole = encode_fields(message);
        part.whole_message.assign(whole.begin(), whole.end());
      }
      answers.push_back(encode_fields(part));
    }
    return answers;
  }

  [[nodiscard]] RoundState merge(std::span<const Blob> state,
                                 std::span<const std::string_view> answers,
                                 Slice slice) const override {
    const FlushSubnormals flush;
    require_input(state.size() == state_blobs(), kMalformedRound);
    return RoundMerge<T>(rule_, state, answers, slice).run();
  }

  [[nodiscard]] RoundAnswer<T> answer_to(const RoundMessage<T>& message,
                                         const ShardOfFit& shard,
                                         const FitControl& control) const {
    const auto& samples =
        std::get<SampleRows<T>>(static_cast<const Samples*>(shard.data.rows.get())->layout);
    const TrainingConfig own = member_rule(rule_, message.spec.fold % rule_.members);
    RoundAnswer<T> answer;
    with_team(training_team_size(control.threads),
              [&] { answer = run_shard_round(own, samples, message, control); });
    return answer;
  }

  const TrainingConfig rule_;
};

}  // namespace

RoundSchedule round_schedule(const TrainingConfig& rule,
                             std::span<const std::uint64_t> shard_rows) {
  // The floating-point operations that take 10 to 25 times as long as each overhead.
  constexpr double kWorkPerTask = 1e9;
  constexpr double kWorkPerShuffledRow = 5000;
  constexpr double kWorkPerByte =
      2500;  // Of all shards, because they share the coordinator's link.
  // A short fit converges better with more rounds, especially on many shards, and gets them while
  // its traffic per shard is negligible.
  constexpr double kNegligibleBytesPerShard = 12e6;
  const std::uint64_t mean_rows =
      std::reduce(shard_rows.begin(), shard_rows.end()) / shard_rows.size();
  const auto rows = static_cast<double>(mean_rows);
  const auto answer_bytes = static_cast<double>(shard_rows.size() * typical_answer_bytes(rule));
  const double worthwhile =
      fit_work(rule, mean_rows) /
      (kWorkPerTask + kWorkPerByte * answer_bytes + kWorkPerShuffledRow * rows);
  const auto shards = static_cast<double>(shard_rows.size());
  const double fewest =
      std::clamp(kNegligibleBytesPerShard * shards / answer_bytes, 8.0, shards > 8 ? 64.0 : 32.0);
  const double steps = rule.epochs * std::ceil(rows * (1 - 1.0 / rule.members) / rule.batch_size);
  const double rounds =
      std::floor(std::min<double>({std::max(fewest, worthwhile), steps, kStepsMax}));
  return {static_cast<std::uint32_t>(rounds),
          static_cast<std::uint32_t>(std::min<double>(std::ceil(steps / rounds), kStepsMax))};
}

std::shared_ptr<const FitInRounds> mlp_in_rounds(const TrainingConfig& rule) {
  if (rule.members < 2 || rule.optimizer == Optimizer::kGd) {
    return nullptr;
  }
  if (rule.precision == Precision::kFloat) {
    return std::make_shared<const MlpInRounds<float>>(rule);
  }
  return std::make_shared<const MlpInRounds<double>>(rule);
}

}  // namespace gradmill::ml
