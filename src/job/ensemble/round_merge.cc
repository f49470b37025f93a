#include "job/ensemble/round_merge.h"

#include <algorithm>
#include <cmath>

#include "base/binary_codec.h"
#include "base/buckets.h"
#include "base/json_codec.h"
#include "job/task_output.h"
#include "protocol/specification_codec.h"

namespace gradmill::job {
namespace {

/// The attachments are the blobs of the state, and then the answers.
struct MergeTaskRequest {
  std::string learner;
  ml::Slice slice;
  double seconds = 0;
  std::uint64_t state_blobs = 0;
};

struct MergeTaskOutput {
  /// The blobs of the next state, as indices into those of the last state and then the payloads.
  std::vector<std::uint64_t> blobs{};
  ml::FitProgress progress{};
  bool has_ended = false;
  ml::TrainingResult result{};  ///< Its record is the only payload.
};

auto as_tuple(MaybeConst<MergeTaskRequest> auto& request) {
  return std::tie(request.learner, request.slice, request.seconds, request.state_blobs);
}

auto as_tuple(MaybeConst<MergeTaskOutput> auto& output) {
  return std::tie(output.blobs,
                  output.progress.fraction,
                  output.progress.curve,
                  output.progress.log,
                  output.has_ended,
                  output.result.epochs,
                  output.result.loss,
                  output.result.diverged);
}

bool is_valid_merge(const TaskResult& result, std::size_t state_blobs, bool is_slice) try {
  constexpr std::size_t kStateBlobsMax = 16;
  const auto output = decode_binary<MergeTaskOutput>(*result.output.bytes);
  const ml::FitProgress& progress = output.progress;
  const bool has_state = is_slice ? output.blobs.size() == state_blobs : !output.blobs.empty();
  return (output.has_ended ? result.payloads.size() == 1 : has_state) &&
         output.blobs.size() <= kStateBlobsMax &&
         std::ranges::all_of(
             output.blobs,
             [&](std::uint64_t index) { return index < state_blobs + result.payloads.size(); }) &&
         progress.fraction >= 0 && progress.fraction <= 1 &&
         progress.curve.size() <= ml::kCurvePointsMax &&
         std::ranges::all_of(progress.curve, &ml::EpochMetrics::is_finite) &&
         progress.log.is_valid();
} catch (const Error&) {
  return false;
}

}  // namespace

ml::RoundState RoundMerge::run(const BlobLoader& load) const {
  std::vector<Blob> blobs;
  for (const auto* const inputs : {&state, &answers}) {
    for (const Blob& input : *inputs) {
      static_cast<void>(verified_bytes(blobs.emplace_back(load_blob(input, load))));
    }
  }
  std::vector<std::string_view> bytes;
  for (const Blob& answer : std::span(blobs).subspan(state.size())) {
    bytes.push_back(*answer.bytes);
  }
  const std::span<const Blob> before = std::span(blobs).first(state.size());
  const std::shared_ptr<const ml::FitInRounds> rounds = learner->in_rounds();
  BinaryReader::require(rounds != nullptr && !state.empty() && !answers.empty() &&
                        slice.index < slice.count &&
                        (slice.count == 1 || rounds->slicing() != nullptr));
  return slice.count == 1 ? rounds->merge(before, bytes, seconds)
                          : rounds->slicing()->merge(before, bytes, slice);
}

Task RoundMerge::task(TaskKey key) const {
  std::vector<Blob> attachments = state;
  attachments.insert(attachments.end(), answers.begin(), answers.end());
  const MergeTaskRequest request = {encode_json(learner), slice, seconds, state.size()};
  return {.key = key,
          .input = stage_input(kMergeStage, encode_binary(request), std::move(attachments)),
          .output_bytes_max = kStageOutputBytesMax,
          .verify = [blobs = state.size(), is_slice = slice.count > 1](const TaskResult& result) {
            return is_valid_merge(result, blobs, is_slice) ? "" : "sent a malformed average";
          }};
}

ml::RoundState RoundMerge::state_after(const TaskResult& result, const BlobLoader& load) const {
  auto output = decode_binary<MergeTaskOutput>(verified_bytes(result.output));
  ml::RoundState next = {.progress = std::move(output.progress)};
  for (const std::uint64_t index : output.blobs) {
    next.blobs.push_back(index < state.size() ? state[index]
                                              : result.payloads[index - state.size()].blob);
  }
  if (output.has_ended) {
    next.result = std::move(output.result);
    next.result->delta = verified_bytes(load_blob(result.payloads.front().blob, load));
  }
  return next;
}

std::string run_merge(const StageInput& input) { return run_merge_of(nullptr, input); }

std::string run_merge_of(ml::LearnerPtr learner, const StageInput& input) {
  const auto request = decode_binary<MergeTaskRequest>(input.request);
  BinaryReader::require(request.state_blobs <= input.attachments.size());
  const auto first_answer =
      input.attachments.begin() + static_cast<std::ptrdiff_t>(request.state_blobs);
  const RoundMerge merge = {
      learner != nullptr ? std::move(learner) : decode_json<ml::LearnerPtr>(request.learner),
      request.slice,
      request.seconds,
      {input.attachments.begin(), first_answer},
      {first_answer, input.attachments.end()}};
  ml::RoundState next = merge.run(loader_of({}));
  MergeTaskOutput output = {{},
                            std::move(next.progress),
                            next.result.has_value(),
                            std::move(next.result).value_or(ml::TrainingResult())};
  if (output.has_ended) {
    input.emit({unhashed_blob(std::move(output.result.delta))});
  }
  std::vector<Blob> known = merge.state;
  for (const Blob& blob : output.has_ended ? std::vector<Blob>() : next.blobs) {
    const auto index = static_cast<std::size_t>(std::ranges::find(known, blob.bytes, &Blob::bytes) -
                                                known.begin());
    if (index == known.size()) {
      input.emit({known.emplace_back(blob)});
    }
    output.blobs.push_back(index);
  }
  return encode_binary(output);
}

}  // namespace gradmill::job
