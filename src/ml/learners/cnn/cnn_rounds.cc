// The part of cnn_fit.h that trains in rounds.
//
// Merging needs no deep learning library. The shards therefore validate an epoch at the start of
// the next round, and the first shard alone creates the initial weights and exports the best ones.
#include <algorithm>
#include <cmath>

#include "base/binary_codec.h"
#include "ml/learners/cnn/cnn_fit.h"
#include "ml/learners/cnn/epoch_history.h"
#include "ml/learners/cnn/image_shard.h"
#include "ml/parameter_bytes.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

/// A round has enough steps to outweigh both the transfer of the weights and the restart of Adam,
/// whose moments would triple that transfer.
constexpr double kRoundFlopPerByte = 2e4;
constexpr double kRoundStepsMin = 16;
/// Adam's first steps are too large, because its moments rest on few gradients.
constexpr std::uint32_t kRestartWarmUpSteps = 4;

enum class CnnRequest : std::uint32_t { kFeatures, kInitialize, kTrain, kExport };

/// The message of a round, or the first shard's attachment.
struct CnnMessage {
  struct Position {
    CnnRequest request = CnnRequest::kFeatures;
    std::uint32_t shards = 1;
    std::uint32_t rounds_per_epoch = 1;
    std::uint32_t round = 0;  // Counts the rounds of training.

    [[nodiscard]] std::uint32_t epochs_done() const { return round / rounds_per_epoch; }
    [[nodiscard]] std::uint32_t part() const { return round % rounds_per_epoch; }
  };

  Position at{};
  std::string_view weights{};
  Examples features{};

  [[nodiscard]] std::string encode() const {
    return (encode_binary(at) + encode_binary(features)).append(weights);
  }
  [[nodiscard]] static CnnMessage decode(std::string_view bytes) {
    BinaryReader reader = {bytes};
    CnnMessage message = {.at = reader.next<Position>(), .features = reader.next<Examples>()};
    BinaryReader::require(message.at.rounds_per_epoch > 0);
    message.weights = reader.rest;
    return message;
  }
};

/// What a shard's answer to kTrain has ahead of its weight update.
struct CnnReport {
  HeldOut held_out{};
  TrainingTotals totals{};
  std::uint32_t batches_before = 0;  // The shard's batches in all earlier rounds.
  std::vector<double> losses{};      // Of each batch, per image.
};

struct CnnRoundsState {
  EpochHistory history{};
  TrainingTotals totals{};  // Of the epoch that has not been validated.
  TrainingLog log{};

  [[nodiscard]] static CnnRoundsState decode(std::string_view bytes) {
    BinaryReader reader = {bytes};
    CnnRoundsState state = {reader.next<EpochHistory>(), reader.next<TrainingTotals>()};
    if (!reader.rest.empty()) {  // Version 0.3 kept no log.
      reader.read(state.log);
    }
    return state;
  }
};

auto as_tuple(MaybeConst<CnnReport> auto& report) {
  return std::tie(report.held_out, report.totals, report.batches_before, report.losses);
}
auto as_tuple(MaybeConst<CnnRoundsState> auto& state) {
  return std::tie(state.history, state.totals, state.log);
}

/// The indices of RoundState::blobs. The best weights are an earlier message.
enum CnnBlob : std::size_t { kCnnMessage, kCnnState, kCnnBest, kCnnAttachment };

Blob new_blob(std::string bytes) {
  const BlobRef ref = {{}, bytes.size()};
  return {ref, share_bytes(std::move(bytes))};
}

/// Returns the floats of a safetensors file.
std::string_view tensor_data(std::string_view file) {
  BinaryReader reader = {file};
  reader.take(reader.next<std::uint64_t>());
  BinaryReader::require(reader.rest.size() % sizeof(float) == 0);
  return reader.rest;
}

void append_difference(std::string_view after, std::string_view before, std::string& to) {
  BinaryReader::require(after.size() == before.size());
  const std::size_t start = to.size();
  to.resize(start + after.size());
  for (std::size_t n = 0; n < after.size(); n += sizeof(float)) {
    float value = 0;
    float earlier = 0;
    std::memcpy(&value, &after[n], sizeof value);
    std::memcpy(&earlier, &before[n], sizeof earlier);
    value -= earlier;
    std::memcpy(&to[start + n], &value, sizeof value);
  }
}

class CnnRounds final : public FitInRounds {
 public:
  explicit CnnRounds(CnnConfig config) : config_(std::move(config)) {}

  [[nodiscard]] RoundState start(const FitRequest& request,
                                 std::span<const std::uint64_t> shard_rows) const override {
    const double rounds =
        std::max(1.0, static_cast<double>(std::ranges::min(shard_rows)) / round_rows_min());
    const CnnMessage message = {{.shards = static_cast<std::uint32_t>(shard_rows.size()),
                                 .rounds_per_epoch = static_cast<std::uint32_t>(rounds)},
                                request.start};
    return config_.is_pretrained() ? before_training(message) : initialization(message);
  }

  [[nodiscard]] std::vector<Blob> attachments(std::span<const Blob> state,
                                              std::size_t shard) const override {
    return shard == 0 && state.size() > kCnnAttachment ? std::vector{state[kCnnAttachment]}
                                                       : std::vector<Blob>();
  }

  [[nodiscard]] std::string run(const ShardOfFit& part,
                                std::string_view bytes,
                                const FitControl& control) const override {
    const CnnMessage message = CnnMessage::decode(bytes);
    const CnnRequest request = message.at.request;
    // An idle shard also opens its trainer, so that all of them load their libraries at once.
    const auto trainer = control.open_trainer(config_, control.threads, control.stop);
    ImageShard shard(config_,
                     *static_cast<const BorrowedShard*>(part.data.rows.get()),
                     *trainer,
                     message.at.shards);
    if (request == CnnRequest::kInitialize || request == CnnRequest::kExport) {
      return part.attachments.empty()
                 ? "idle"
                 : run_alone(request,
                             CnnMessage::decode(*part.attachments.front().bytes),
                             shard,
                             *trainer);
    }
    trainer->load_weights(message.weights);
    if (request == CnnRequest::kTrain) {
      return train(message, shard, *trainer, control);
    }
    Examples features;
    while (shard.extract_features(features)) {
    }
    return encode_binary(features);
  }

  [[nodiscard]] RoundState merge(std::span<const Blob> state,
                                 std::span<const std::string_view> answers,
                                 double seconds) const override {
    BinaryReader::require(state.size() > kCnnBest);
    CnnMessage message = CnnMessage::decode(*state[kCnnMessage].bytes);
    if (message.at.request == CnnRequest::kFeatures) {
      for (const std::string_view answer : answers) {
        message.features.append(decode_binary<Examples>(answer));
      }
      return initialization(message);
    }
    if (message.at.request == CnnRequest::kInitialize) {
      message.at.request = CnnRequest::kTrain;
      return before_training({message.at, answers.front()});
    }
    if (message.at.request == CnnRequest::kTrain) {
      return average(state, message, answers, seconds);
    }
    const CnnRoundsState last = CnnRoundsState::decode(*state[kCnnState].bytes);
    const CnnParameters exported = CnnParameters::decode(answers.front());
    return {.progress = {1, last.history.curve, last.log},
            .result = last.history.result(config_, exported.head, exported.backbone)};
  }

  [[nodiscard]] std::uint64_t answer_bytes_max() const override {
    return config_.weight_bytes_max() + held_out_bytes_max(config_.classes) +
           kProbeRowsMax * (config_.features() + 2ULL) * sizeof(float) +
           static_cast<std::uint64_t>(2 * round_rows_min()) * sizeof(double);
  }

 private:
  /// A round has up to twice as many rows of each shard, and fewer only if they are a whole epoch.
  [[nodiscard]] double round_rows_min() const {
    const double flop = kRoundFlopPerByte * static_cast<double>(config_.weight_bytes_max());
    return std::max(kRoundStepsMin * config_.batch_size, flop / config_.flop_per_image());
  }

  [[nodiscard]] static RoundState before_training(const CnnMessage& message) {
    return {{new_blob(message.encode()),
             new_blob(encode_binary(CnnRoundsState())),
             new_blob(CnnMessage().encode())}};
  }

  [[nodiscard]] static RoundState initialization(const CnnMessage& start) {
    CnnMessage message = {start.at};
    message.at.request = CnnRequest::kInitialize;
    RoundState next = before_training(message);
    next.blobs.push_back(new_blob(start.encode()));
    return next;
  }

  [[nodiscard]] bool validates(const CnnMessage::Position& at) const {
    return at.part() == 0 && (at.round > 0 || config_.is_pretrained());
  }

  [[nodiscard]] std::string run_alone(CnnRequest request,
                                      const CnnMessage& input,
                                      ImageShard& shard,
                                      NetworkTrainer& trainer) const {
    trainer.load_weights(input.weights);
    if (request == CnnRequest::kExport) {
      return CnnParameters{.head = trainer.head(), .backbone = trainer.backbone()}.encode();
    }
    if (config_.is_pretrained()) {
      shard.start_fine_tuning(input.features);
    }
    return trainer.weights();
  }

  [[nodiscard]] std::string train(const CnnMessage& message,
                                  ImageShard& shard,
                                  NetworkTrainer& trainer,
                                  const FitControl& control) const {
    const CnnMessage::Position& at = message.at;
    CnnReport report;
    while (validates(at) && shard.predict_held_out(report.held_out)) {
    }
    if (at.epochs_done() == config_.epochs) {
      return encode_binary(report);
    }
    const auto first_step = [&](std::uint64_t part) {
      return static_cast<std::uint32_t>(part * shard.steps() / at.rounds_per_epoch);
    };
    const std::uint32_t first = first_step(at.part());
    const std::uint32_t count = first_step(at.part() + 1) - first;
    const double warm_up = std::min(kRestartWarmUpSteps, 1 + count / kRestartWarmUpSteps);
    report.batches_before = at.epochs_done() * shard.steps() + first;
    FitProgress progress;
    for (std::uint32_t n = 0; n < count && std::isfinite(report.totals.loss); ++n) {
      const TrainingTotals batch =
          shard.train(at.epochs_done(), first + n, std::min(1.0, (n + 1) / warm_up));
      report.totals.add(batch);
      report.losses.push_back(batch.loss / batch.images);
      if (control.on_progress) {
        progress.fraction = (at.round + (n + 1.0) / count) / at.rounds_per_epoch / config_.epochs;
        progress.log.add_loss(report.batches_before + n + 1, report.losses.back());
        control.on_progress(progress);
      }
    }
    std::string answer = encode_binary(report);
    append_difference(tensor_data(trainer.weights()), tensor_data(message.weights), answer);
    return answer;
  }

  /// Joins the reports in `answers`, and lists their weight updates in `deltas`. The losses are
  /// those of the first shard's batches, each averaged with the other shards' batch of that step.
  [[nodiscard]] static CnnReport pool(std::span<const std::string_view> answers,
                                      std::vector<WeightedDelta>& deltas) {
    CnnReport all;
    for (const std::string_view answer : answers) {
      BinaryReader reader = {answer};
      auto report = reader.next<CnnReport>();
      for (std::uint32_t& row : report.held_out.rows) {
        row = static_cast<std::uint32_t>(row * answers.size() + deltas.size());
      }
      all.held_out.append(report.held_out);
      all.totals.add(report.totals);
      if (deltas.empty()) {
        all.batches_before = report.batches_before;
        all.losses = report.losses;
      }
      for (std::size_t n = 0; n < std::min(all.losses.size(), report.losses.size()); ++n) {
        all.losses[n] +=
            (report.losses[n] - all.losses[n]) / static_cast<double>(deltas.size() + 1);
      }
      deltas.push_back({reader.rest, 1});  // The shards have equal sizes.
    }
    return all;
  }

  [[nodiscard]] RoundState average(std::span<const Blob> blobs,
                                   const CnnMessage& message,
                                   std::span<const std::string_view> answers,
                                   double seconds) const {
    std::vector<WeightedDelta> deltas;
    const CnnReport report = pool(answers, deltas);
    CnnRoundsState state = CnnRoundsState::decode(*blobs[kCnnState].bytes);
    CnnMessage::Position at = message.at;
    const EpochVerdict verdict =
        validates(at)
            ? state.history.add(
                  config_, at.epochs_done(), std::exchange(state.totals, {}), report.held_out)
            : EpochVerdict::kWorse;
    if (verdict == EpochVerdict::kDiverged || !std::isfinite(report.totals.loss)) {
      return {.result = TrainingResult{.delta = "", .diverged = true}};
    }
    state.totals.add(report.totals);
    state.log.add_seconds(std::min(at.epochs_done(), config_.epochs - 1), seconds);
    for (std::uint32_t batch = report.batches_before; const double loss : report.losses) {
      state.log.add_loss(++batch, loss);
    }
    const Blob& best = blobs[verdict == EpochVerdict::kBest ? kCnnMessage : kCnnBest];
    if (at.epochs_done() == config_.epochs) {
      at.request = CnnRequest::kExport;
      return {{new_blob(CnnMessage{at}.encode()), new_blob(encode_binary(state)), best, best},
              {1, state.history.curve, state.log}};
    }
    const std::string_view before = tensor_data(message.weights);
    for (const WeightedDelta& update : deltas) {
      BinaryReader::require(update.delta.size() == before.size());
    }
    ++at.round;
    const std::string_view header =
        message.weights.substr(0, message.weights.size() - before.size());
    ServerState stateless;
    std::string next = CnnMessage{at, header}.encode() +
                       server_step(before, deltas, Precision::kFloat, {}, stateless);
    return {{new_blob(std::move(next)), new_blob(encode_binary(state)), best},
            {static_cast<double>(at.round) / at.rounds_per_epoch / config_.epochs,
             state.history.curve,
             state.log}};
  }

  const CnnConfig config_;
};

}  // namespace

std::shared_ptr<const FitInRounds> cnn_in_rounds(const CnnConfig& config) {
  return std::make_shared<const CnnRounds>(config);
}

}  // namespace gradmill::ml
