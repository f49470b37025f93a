#include "ml/ensemble/fit_checkpoint.h"

#include <cstring>

#include "base/checksum.h"
#include "ml/ensemble/byte_archive.h"
#include "ml/ensemble/resumable_fit.h"

namespace gradmill::ml {
namespace {

/// A checkpoint has up to four vectors: the parameters, two moments and the best parameters.
std::uint64_t checkpoint_size_bound(std::uint64_t vector_bytes) {
  constexpr std::uint64_t kScalarBytesMax = 256;
  return kScalarBytesMax + 4 * vector_bytes + kCurvePointsMax * sizeof(EpochMetrics);
}

/// Defines the order of the fields for both reading and writing.
template <class Archive, class Checkpoint>
void serialize_checkpoint(Archive& archive, Checkpoint& checkpoint) {
  const auto fields = [&](auto&... values) { (archive.field(values), ...); };
  auto& state = checkpoint.state;
  auto& trainer = checkpoint.trainer;
  fields(checkpoint.fingerprint, state.step, state.epoch_loss);
  fields(state.best_epoch,
         state.best_score,
         state.best_squares,
         state.best_loss,
         checkpoint.best_parameters);
  fields(trainer.parameters, trainer.first, trainer.second, trainer.inputs);
  fields(trainer.beta1_power, trainer.beta2_power);
  archive.length(checkpoint.curve, kCurvePointsMax);
  for (auto& point : checkpoint.curve) {
    fields(point.epoch, point.training_loss, point.validation_error, point.score);
  }
}

}  // namespace

std::uint64_t checkpoint_bytes_max(const TrainingConfig& rule) {
  return checkpoint_size_bound(network_bytes(rule)) +
         compact_state_size_max(rule) * element_bytes(rule.precision);
}

bool is_intact_checkpoint(std::string_view checkpoint) {
  std::uint64_t stored = 0;
  if (checkpoint.size() < kCheckpointMagic.size() + sizeof stored) {
    return false;
  }
  const std::string_view body = checkpoint.substr(0, checkpoint.size() - sizeof stored);
  std::memcpy(&stored, checkpoint.data() + body.size(), sizeof stored);
  return body.starts_with(kCheckpointMagic) && checksum(body) == stored;
}

template <class T>
std::string encode_checkpoint(const FitCheckpoint<T>& checkpoint) {
  ArchiveWriter writer = {std::string(kCheckpointMagic)};
  writer.bytes.reserve(checkpoint_size_bound(checkpoint.trainer.parameters.size() * sizeof(T)));
  serialize_checkpoint(writer, checkpoint);
  writer.field(checksum(writer.bytes));
  return std::move(writer.bytes);
}

template <class T>
FitCheckpoint<T> decode_checkpoint(std::string_view bytes) {
  ArchiveReader reader = {bytes};
  reader.require(is_intact_checkpoint(bytes));
  reader.take(1, kCheckpointMagic.size());
  FitCheckpoint<T> checkpoint;
  serialize_checkpoint(reader, checkpoint);
  reader.require(reader.rest.size() == sizeof(std::uint64_t));  // The checksum.
  return checkpoint;
}

template std::string encode_checkpoint(const FitCheckpoint<float>&);
template std::string encode_checkpoint(const FitCheckpoint<double>&);
template FitCheckpoint<float> decode_checkpoint(std::string_view);
template FitCheckpoint<double> decode_checkpoint(std::string_view);

}  // namespace gradmill::ml
