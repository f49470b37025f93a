#include "ml/learners/cnn/cnn_fit.h"

#include <cmath>

#include "base/binary_codec.h"
#include "base/checksum.h"
#include "base/stop.h"
#include "base/time.h"
#include "ml/ensemble/byte_archive.h"
#include "ml/learners/cnn/epoch_history.h"
#include "ml/learners/cnn/image_shard.h"

namespace gradmill::ml {
namespace {

enum class CnnPhase : std::uint8_t { kProbing, kTraining, kValidating, kFinished, kDiverged };

/// With the weights, the optimiser's state and the TrainingLog, this is a checkpoint.
struct CnnFitState {
  CnnPhase phase = CnnPhase::kProbing;
  std::uint32_t epochs_done = 0;
  std::uint32_t step = 0;
  Examples features{};
  TrainingTotals totals{};
  HeldOut held_out{};
  EpochHistory history{};
  std::string best_weights{};
};

auto as_tuple(MaybeConst<CnnFitState> auto& state) {
  return std::tie(state.phase,
                  state.epochs_done,
                  state.step,
                  state.features,
                  state.totals,
                  state.held_out,
                  state.history,
                  state.best_weights);
}

class CnnFit {
 public:
  CnnFit(const CnnConfig& config, const FitControl& control) : config_(config), control_(control) {}

  FitResult run(const BorrowedShard& images, std::string_view start, std::string_view checkpoint) {
    const auto trainer = control_.open_trainer(config_, control_.threads, control_.stop);
    ImageShard shard(config_, images, *trainer, 1);
    if (checkpoint.empty()) {
      trainer->load_weights(start);
      state_.phase = config_.is_pretrained() ? CnnPhase::kProbing : CnnPhase::kTraining;
    } else {
      restore(checkpoint, *trainer);
    }
    FitResult result;
    do {
      throw_if_stopped(control_.stop);
      timed_advance(shard, *trainer);
      const double within_epoch = static_cast<double>(state_.step) / shard.steps();
      result.progress = {
          (state_.epochs_done + within_epoch) / config_.epochs, state_.history.curve, log_};
      if (control_.on_progress) {
        control_.on_progress(result.progress);
      }
    } while (state_.phase < CnnPhase::kFinished && !control_.yield.stop_requested());
    if (state_.phase < CnnPhase::kFinished) {
      result.checkpoint = save(*trainer);
    } else if (state_.phase == CnnPhase::kFinished) {
      result.training = best_result(*trainer);
    } else {
      result.training.diverged = true;
    }
    return result;
  }

  [[nodiscard]] FitResult cancelled() const {
    FitResult result;
    if (control_.wants_partial_result && !state_.best_weights.empty()) {
      result.training = best_result(*control_.open_trainer(config_, control_.threads, {}));
      result.progress.curve = state_.history.curve;
      result.progress.log = log_;
    }
    result.training.cancelled = true;
    return result;
  }

 private:
  void timed_advance(ImageShard& shard, NetworkTrainer& trainer) {
    // Epoch 0 is the head on the frozen backbone.
    const std::uint32_t epoch = state_.epochs_done + (state_.phase == CnnPhase::kTraining ? 1 : 0);
    const TimePoint start = TimePoint::clock::now();
    advance(shard, trainer);
    if (epoch > 0) {
      log_.add_seconds(epoch - 1, to_seconds(TimePoint::clock::now() - start));
    }
  }

  void advance(ImageShard& shard, NetworkTrainer& trainer) {
    if (state_.phase == CnnPhase::kTraining) {
      const TrainingTotals batch = shard.train(state_.epochs_done, state_.step++, 1);
      state_.totals.add(batch);
      log_.add_loss(state_.epochs_done * shard.steps() + state_.step, batch.loss / batch.images);
      if (!std::isfinite(state_.totals.loss)) {
        state_.phase = CnnPhase::kDiverged;
      } else if (state_.step == shard.steps()) {
        state_.step = 0;
        ++state_.epochs_done;
        state_.phase = CnnPhase::kValidating;
      }
    } else if (state_.phase == CnnPhase::kProbing) {
      if (!shard.extract_features(state_.features)) {
        shard.start_fine_tuning(std::exchange(state_.features, {}));
        state_.phase = CnnPhase::kValidating;
      }
    } else if (!shard.predict_held_out(state_.held_out)) {
      end_epoch(trainer.weights());
    }
  }

  void end_epoch(std::string weights) {
    const EpochVerdict verdict = state_.history.add(config_,
                                                    state_.epochs_done,
                                                    std::exchange(state_.totals, {}),
                                                    std::exchange(state_.held_out, {}));
    if (verdict == EpochVerdict::kBest) {
      state_.best_weights = std::move(weights);
    }
    state_.phase = verdict == EpochVerdict::kDiverged    ? CnnPhase::kDiverged
                   : state_.epochs_done < config_.epochs ? CnnPhase::kTraining
                                                         : CnnPhase::kFinished;
  }

  [[nodiscard]] TrainingResult best_result(NetworkTrainer& trainer) const {
    trainer.load_weights(state_.best_weights);
    return state_.history.result(config_, trainer.head(), trainer.backbone());
  }

  [[nodiscard]] std::string save(NetworkTrainer& trainer) const {
    BinaryWriter writer = {std::string(kCheckpointMagic)};
    writer.bytes.reserve(4 * config_.weight_bytes_max());
    writer.write(state_);
    writer.write(trainer.weights());
    writer.write(trainer.optimizer_state());
    writer.write(log_);
    writer.write(checksum(writer.bytes));
    return std::move(writer.bytes);
  }

  void restore(std::string_view checkpoint, NetworkTrainer& trainer) {
    require_input(is_intact_checkpoint(checkpoint), "the checkpoint is corrupt");
    BinaryReader reader = {checkpoint.substr(kCheckpointMagic.size())};
    reader.read(state_);
    trainer.load_weights(reader.take(reader.next<std::uint64_t>()));
    trainer.load_optimizer_state(reader.take(reader.next<std::uint64_t>()));
    if (reader.rest.size() > sizeof(std::uint64_t)) {  // In version 0.3, the checksum follows.
      reader.read(log_);
    }
  }

  const CnnConfig& config_;
  const FitControl& control_;
  CnnFitState state_;
  TrainingLog log_;
};

}  // namespace

FitResult fit_cnn(const CnnConfig& config,
                  const BorrowedShard& images,
                  std::string_view start,
                  std::string_view checkpoint,
                  const FitControl& control) {
  CnnFit fit(config, control);
  try {
    return fit.run(images, start, checkpoint);
  } catch (const Error&) {
    if (!control.stop.stop_requested()) {
      throw;
    }
    return fit.cancelled();
  }
}

}  // namespace gradmill::ml
