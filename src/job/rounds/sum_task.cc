#include "job/rounds/sum_task.h"

#include "base/binary_codec.h"
#include "job/task_output.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::job {
namespace {

/// The rows of each shard, and whether the deltas are doubles.
using SumRequest = std::pair<std::vector<std::uint64_t>, bool>;

}  // namespace

std::vector<std::uint64_t> delta_slice_sizes(std::uint64_t bytes, std::size_t slices) {
  const std::uint64_t size = bytes / sizeof(double) / slices * sizeof(double);
  std::vector<std::uint64_t> sizes(slices, size);
  sizes.back() = bytes - (slices - 1) * size;
  return sizes;
}

Task sum_task(TaskKey key,
              std::vector<Blob> deltas,
              const std::vector<std::uint64_t>& rows,
              ml::Precision precision) {
  const std::uint64_t bytes =
      deltas.front().ref.bytes / ml::element_bytes(precision) * sizeof(double);
  const SumRequest request = {rows, precision == ml::Precision::kDouble};
  return {.key = key,
          .input = stage_input(kSumStage, encode_binary(request), std::move(deltas)),
          .rows = rows.front(),
          .output_bytes_max = bytes,
          .verify = [bytes](const TaskResult& result) {
            return result.payloads.size() == 1 && result.payloads.front().blob.ref.bytes == bytes
                       ? ""
                       : "sent a sum of the wrong size";
          }};
}

std::string run_sum(const StageInput& input) {
  const auto [rows, is_double] = decode_binary<SumRequest>(input.request);
  const ml::Precision precision = is_double ? ml::Precision::kDouble : ml::Precision::kFloat;
  BinaryReader::require(!rows.empty() && rows.size() == input.attachments.size());
  std::vector<ml::WeightedDelta> deltas;
  for (const Blob& delta : input.attachments) {
    BinaryReader::require(
        delta.bytes->size() == input.attachments.front().bytes->size() &&
        reinterpret_cast<std::uintptr_t>(delta.bytes->data()) % ml::element_bytes(precision) == 0);
    deltas.push_back({*delta.bytes, rows[deltas.size()]});
  }
  input.emit({unhashed_blob(ml::weighted_sum(deltas, precision))});
  return "";
}

}  // namespace gradmill::job
