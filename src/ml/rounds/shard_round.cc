#include "ml/rounds/shard_round.h"

#include <algorithm>
#include <cmath>

#include "ml/ensemble/fit_start.h"
#include "ml/inputs/input_relevance.h"
#include "ml/inputs/target_statistics.h"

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

  RoundAnswer<T> run(std::span<const Blob> tables) {
    for (const std::uint32_t row : rows_.training) {
      answer_.weight += samples_.weights().empty() ? 1 : samples_.weights()[row];
    }
    if (!rows_.held_out.empty() && (message_.validates || message_.predicted_values > 0)) {
      evaluate(tables.empty() ? nullptr : &tables.front());
    }
    if (!rows_.training.empty() && message_.round == 0) {
      summarize();
    } else if (!rows_.training.empty() && message_.trains()) {
      resume(tables.empty() ? nullptr : &tables.back());
      train();
      write_update();
    }
    return std::move(answer_);
  }

 private:
  void summarize() {
    const bool has_statistics = rule_.inputs.statistics_size() > 0;
    if (!has_statistics && !uses_relevance(rule_)) {
      return;
    }
    const LabelVariance labels(samples_, rows_.training, rule_.topology.outputs());
    if (has_statistics) {
      answer_.label_summary = summarize_labels(rule_.inputs, labels);
    }
    if (uses_relevance(rule_)) {
      answer_.relevance = input_relevance(rule_.inputs, labels, rule_.relevance_power);
    }
  }

  void evaluate(const Blob* tables) {
    trainer_.start(rule_, flat_parameters(message_, tables));
    trainer_.kernel().set_stop_token(control_.stop);
    const T* const block = trainer_.block().data();
    if (message_.validates) {
      answer_.metrics = evaluate_fold<T>(rule_, samples_, rows_.held_out, trainer_.kernel(), block);
    } else {
      answer_.held_out = predict_fold<T>(
          rule_, samples_, rows_.held_out, trainer_.kernel(), block, message_.predicted_values);
    }
  }

  void resume(const Blob* tables) {
    require_input(message_.embeddings.size() == member_spec(rule_).embedding_size() &&
                      message_.accumulators.size() == rule_.inputs.embedding_rows(),
                  kMalformedRound);
    const DenseState<T>& dense = message_.dense;
    TrainerSnapshot<T> snapshot = {
        flat_parameters(message_, tables),
        std::vector<T>(rule_.optimizer == Optimizer::kSgd ? 0 : dense.layers.size()),
        dense.second_moments,
        dense.beta1_power,
        dense.beta2_power,
        message_.accumulators};
    snapshot.inputs.insert(
        snapshot.inputs.end(), dense.input_scales.begin(), dense.input_scales.end());
    trainer_.start(rule_, snapshot.parameters, {.relevance = message_.relevance});
    require_input(message_.round == 1 || trainer_.restore(snapshot), kMalformedRound);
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

  void write_update() {
    TrainerSnapshot<T> trained = trainer_.snapshot();
    const auto embeddings = trained.parameters.begin() + std::ssize(message_.dense.layers);
    answer_.dense = {
        {trained.parameters.begin(), embeddings},
        std::move(trained.second),
        {trained.inputs.begin() + std::ssize(message_.accumulators), trained.inputs.end()},
        trained.beta1_power,
        trained.beta2_power};
    const std::size_t units = rule_.topology.units[1];
    for (std::uint32_t row = 0; row < message_.accumulators.size(); ++row) {
      const T* const before = &message_.embeddings[row * units];
      const T* const after = &*embeddings + row * units;
      if (!std::equal(before, before + units, after)) {
        answer_.touched.push_back(row);
        answer_.accumulator_deltas.push_back(trained.inputs[row] - message_.accumulators[row]);
        std::transform(after,
                       after + units,
                       before,
                       std::back_inserter(answer_.embedding_deltas),
                       std::minus<>());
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
                               std::span<const Blob> tables,
                               const FitControl& control) {
  return ShardRound<T>(rule, samples, message, control).run(tables);
}

template RoundAnswer<float> run_shard_round(const TrainingConfig&,
                                            const SampleRows<float>&,
                                            const RoundMessage<float>&,
                                            std::span<const Blob>,
                                            const FitControl&);
template RoundAnswer<double> run_shard_round(const TrainingConfig&,
                                             const SampleRows<double>&,
                                             const RoundMessage<double>&,
                                             std::span<const Blob>,
                                             const FitControl&);

}  // namespace gradmill::ml
