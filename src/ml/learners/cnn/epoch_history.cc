#include "ml/learners/cnn/epoch_history.h"

#include <algorithm>
#include <cmath>

#include "base/binary_codec.h"
#include "ml/metrics/scores.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

/// Returns nullopt if a logit is not finite.
std::optional<Metrics> score_logits(const CnnConfig& config, HeldOut held_out) {
  const std::size_t rows = held_out.truth.size();
  require_input(
      rows > 0 && held_out.outputs.size() == rows * config.classes &&
          std::ranges::all_of(held_out.truth,
                              [&](double label) { return label >= 0 && label < config.classes; }),
      "the predictions for the held-out images are malformed");
  Scores scores(std::vector<std::string>(config.classes), rows, false, config.positive_class);
  for (std::size_t row = 0; row < rows; ++row) {
    const std::span<double> outputs(&held_out.outputs[row * config.classes], config.classes);
    if (!exact_softmax(outputs)) {
      return std::nullopt;
    }
    scores.add(static_cast<std::uint32_t>(held_out.truth[row]),
               static_cast<std::uint32_t>(std::ranges::max_element(outputs) - outputs.begin()),
               outputs);
  }
  return scores.metrics();
}

}  // namespace

std::string CnnParameters::encode() const {
  BinaryWriter writer;
  writer.write(scores);
  writer.write(is_frozen);
  writer.write(std::string(head));
  return std::move(writer.bytes.append(backbone));
}

CnnParameters CnnParameters::decode(std::string_view bytes) {
  BinaryReader reader = {bytes};
  return {reader.next<Metrics>(),
          reader.next<bool>(),
          reader.take(reader.next<std::uint64_t>()),
          reader.rest};
}

EpochVerdict EpochHistory::add(const CnnConfig& config,
                               std::uint32_t epoch,
                               const TrainingTotals& totals,
                               const HeldOut& held_out) {
  const std::optional<Metrics> metrics = score_logits(config, held_out);
  // Adam and batch normalisation keep the loss finite long after the weights have become useless.
  const double loss_max = 100 * exact_log(config.classes) * totals.images;
  if (!metrics || !std::isfinite(totals.loss + totals.errors) || totals.loss > loss_max) {
    return EpochVerdict::kDiverged;
  }
  const Metric& metric = metric_by_name(config.metric, Objective::kCrossEntropy);
  const Rank rank = {metric.cost(value_of(metric, *metrics).value_or(0)), metrics->at("log_loss")};
  const bool is_best = (!frozen || rank < *frozen) && (!trained || rank < *trained);
  if (epoch == 0) {
    frozen = rank;
  } else {
    trained = std::min(rank, trained.value_or(rank));
    const double images = std::max(1.0, totals.images);
    curve.push_back({.epoch = epoch,
                     .training_loss = totals.loss / images,
                     .validation_error = metrics->at("error"),
                     .validation_loss = rank.second,
                     .training_error = totals.errors / images});
    if (CurveMetric::named(config.metric, config.positive_class)) {
      curve.back().score = value_of(metric, *metrics);
    }
  }
  if (!is_best) {
    return EpochVerdict::kWorse;
  }
  best_epoch = epoch;
  best = held_out;
  return EpochVerdict::kBest;
}

TrainingResult EpochHistory::result(const CnnConfig& config,
                                    std::string_view head,
                                    std::string_view backbone) const {
  CnnParameters parameters = {.is_frozen = best_epoch == 0, .head = head, .backbone = backbone};
  if (frozen && trained) {
    const Metric& metric = metric_by_name(config.metric, Objective::kCrossEntropy);
    const std::string name(metric.name);
    parameters.scores = {{"frozen_" + name, metric.cost(frozen->first)},
                         {"fine_tuned_" + name, metric.cost(trained->first)}};
    if (frozen->first == trained->first) {
      parameters.scores.insert(
          {{"frozen_log_loss", frozen->second}, {"fine_tuned_log_loss", trained->second}});
    }
  }
  // In a record, epoch 0 would mean divergence.
  return {.delta = encode_fit_record({{}, std::max(1U, best_epoch), best, parameters.encode()}),
          .epochs = best_epoch,
          .loss = (best_epoch == 0 ? frozen : trained).value_or(Rank()).second *
                  static_cast<double>(best.rows.size())};
}

}  // namespace gradmill::ml
