#include "ml/learners/mlp/shard_round.h"

#include <algorithm>
#include <cmath>

#include "ml/ensemble/fit_start.h"
#include "ml/inputs/input_relevance.h"

namespace gradmill::ml {
namespace {

/// Its arguments must outlive it.
template <class T>
class ShardRound {
 public:
  ShardRound(const TrainingConfig& rule,
             const SampleRows<T>& samples,
             const RoundMessage<T>& message,
             const FitControl& control)
      : rule_(rule),
        samples_(samples),
        message_(message),
        control_(control),
        rows_(split_fold(samples, message.spec, rule.members)),
        trainer_(rule, control.threads) {}

  RoundAnswer<T> run() {
    for (const std::uint32_t row : rows_.training) {
      answer_.weight += samples_.weights().empty() ? 1 : samples_.weights()[row];
    }
    if (!rows_.held_out.empty() && (message_.validates || message_.predicted_values > 0)) {
      evaluate();
    }
    if (!rows_.training.empty() && message_.round == 0 && uses_relevance(rule_)) {
      const LabelVariance labels(samples_, rows_.training, rule_.topology.outputs());
      answer_.relevance = input_relevance(rule_.inputs, labels, rule_.relevance_power);
    } else if (!rows_.training.empty() && message_.trains()) {
      const std::vector<T> start = resume();
      train();
      write_update(start);
    }
    return std::move(answer_);
  }

 private:
  void evaluate() {
    trainer_.start(rule_, flat_parameters(rule_, message_));
    trainer_.kernel().set_stop_token(control_.stop);
    const T* const block = trainer_.block().data();
    if (message_.validates) {
      answer_.metrics = evaluate_fold<T>(rule_, samples_, rows_.held_out, trainer_.kernel(), block);
    }
    // The coordinator scores the samples of all shards together, so each is small.
    constexpr std::uint64_t kScoredValues = CurveMetric::kValuesMax / 8;
    if (!message_.validates || message_.metric) {
      answer_.held_out =
          predict_fold<T>(rule_,
                          samples_,
                          rows_.held_out,
                          trainer_.kernel(),
                          block,
                          message_.validates ? kScoredValues : message_.predicted_values);
    }
  }

  /// Returns the parameters that the round starts from.
  std::vector<T> resume() {
    require_input(message_.layers.size() == member_spec(rule_).dense_size() &&
                      message_.accumulators.size() == rule_.inputs.embedding_rows(),
                  kMalformedRound);
    const RoundOptimizerState<T>& optimizer = message_.optimizer;
    TrainerSnapshot<T> snapshot = {
        flat_parameters(rule_, message_),
        std::vector<T>(rule_.optimizer == Optimizer::kSgd ? 0 : message_.layers.size()),
        from_bfloat16<T>(optimizer.second_moments),
        optimizer.beta1_power,
        optimizer.beta2_power,
        message_.accumulators};
    snapshot.inputs.insert(
        snapshot.inputs.end(), optimizer.input_scales.begin(), optimizer.input_scales.end());
    trainer_.start(rule_, snapshot.parameters, message_.relevance);
    require_input(message_.round == 1 || trainer_.restore(snapshot), kMalformedRound);
    return std::move(snapshot.parameters);
  }

  void train() {
    std::size_t seen = 0;
    trainer_.run_steps(rule_,
                       samples_,
                       {.position = {message_.round, message_.schedule.rounds},
                        .rows = rows_.training,
                        .end = message_.schedule.steps},
                       control_.stop,
                       [&](std::size_t rows, double loss) {
                         seen += rows;
                         answer_.training_loss += loss;
                         return std::isfinite(loss);
                       });
    answer_.training_loss /= static_cast<double>(std::max<std::size_t>(seen, 1));
  }

  void write_update(const std::vector<T>& start) {
    TrainerSnapshot<T> trained = trainer_.snapshot();
    const std::span<T> deltas(trained.parameters.data(),
                              message_.layers.size() + message_.embeddings.codes.size());
    std::transform(deltas.begin(), deltas.end(), start.begin(), deltas.begin(), std::minus<>());
    answer_.layer_deltas.append(deltas.first(message_.layers.size()), kLayerBlockWidth);
    answer_.optimizer = {
        to_bfloat16(trained.second),
        {trained.inputs.begin() + std::ssize(message_.accumulators), trained.inputs.end()},
        trained.beta1_power,
        trained.beta2_power};
    const std::size_t units = rule_.topology.units[1];
    for (std::uint32_t row = 0; row < message_.accumulators.size(); ++row) {
      const std::span<const T> delta = deltas.subspan(message_.layers.size() + row * units, units);
      if (std::ranges::any_of(delta, [](T value) { return value != 0; })) {
        answer_.touched.push_back(row);
        answer_.accumulator_deltas.push_back(trained.inputs[row] - message_.accumulators[row]);
        answer_.embedding_deltas.append(delta, units);
      }
    }
  }

  const TrainingConfig& rule_;
  const SampleRows<T>& samples_;
  const RoundMessage<T>& message_;
  const FitControl& control_;
  const FoldRows rows_;
  BatchTrainer<T> trainer_;
  RoundAnswer<T> answer_;
};

}  // namespace

template <class T>
RoundAnswer<T> run_shard_round(const TrainingConfig& rule,
                               const SampleRows<T>& samples,
                               const RoundMessage<T>& message,
                               const FitControl& control) {
  return ShardRound<T>(rule, samples, message, control).run();
}

template RoundAnswer<float> run_shard_round(const TrainingConfig&,
                                            const SampleRows<float>&,
                                            const RoundMessage<float>&,
                                            const FitControl&);
template RoundAnswer<double> run_shard_round(const TrainingConfig&,
                                             const SampleRows<double>&,
                                             const RoundMessage<double>&,
                                             const FitControl&);

}  // namespace gradmill::ml
