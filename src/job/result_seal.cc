#include "job/result_seal.h"

#include "base/binary_codec.h"
#include "base/checksum.h"

namespace gradmill::job {

bool is_inline_output(const Blob& output) {
  return output.bytes != nullptr && output.bytes->size() <= kInlineBytesMax;
}

std::uint64_t seal_of(const TaskResponse& response) {
  const TaskResult& result = response.result;
  BinaryWriter sealed;
  const auto add = [&](const auto&... fields) { (sealed.write(fields), ...); };
  add(response.task.job, response.task.step, response.task.index, response.task.attempt);
  add(response.state, response.weights, result.output.ref.bytes);
  if (is_inline_output(result.output)) {
    add(checksum(*result.output.bytes));
  } else {
    add(result.output.ref.digest);
  }
  add(result.payloads, result.loss, result.epochs);
  add(result.progress.fraction, result.progress.curve, result.progress.log.epoch_seconds);
  for (const ml::BatchLoss& point : result.progress.log.losses) {
    add(point.batch, point.loss);  // The receiver derives BatchLoss::batches.
  }
  return checksum(sealed.bytes);
}

}  // namespace gradmill::job
