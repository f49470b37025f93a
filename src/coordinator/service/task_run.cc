#include "coordinator/service/task_run.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "coordinator/service/task_transfers.h"
#include "job/result_seal.h"

namespace gradmill::coordinator {
namespace {

class AttemptDriver {
 public:
  AttemptDriver(NodeLink& link,
                const StartAttempt& attempt,
                UploadTracker& uploads,
                const AttemptHooks& hooks)
      : link_(link),
        task_(*attempt.task),
        uploads_(uploads),
        hooks_(hooks),
        transfers_(link, attempt, uploads, hooks),
        request_(attempt.request),
        confirm_start_(attempt.confirm_start),
        poll_interval_(request_.input.is_resumable() ? kFitPollInterval : kTaskPollInterval) {}

  AttemptOutcome run() {
    if (task_.prepare) {
      read_input([&] { task_.prepare(request_.input, hooks_.load); });
    }
    request_.stores_payloads = transfers_.stores_payloads();
    inline_weights_ =
        can_inline_weights() && uploads_.mark_inlined(request_.input.weights.ref.digest);
    TaskResponse response = start();
    for (;;) {
      if (response.task != request_.id) {
        return {AttemptStatus::kInvalidResult, "responded for the wrong task attempt"};
      }
      switch (response.state) {
        case TaskState::kMissing:
          upload(response.missing);
          response = start();
          break;
        case TaskState::kRunning:
          hooks_.on_running(std::move(response.result.progress));
          response = poll();
          break;
        case TaskState::kDone:
          return outcome_with(fetch_result(response));
        case TaskState::kYielded:
          return {.status = AttemptStatus::kYielded, .result = fetch_result(response)};
        case TaskState::kFailed:
          return {response.too_large ? AttemptStatus::kTooLarge : AttemptStatus::kNodeError,
                  response.message};
        case TaskState::kDiverged:
          if (request_.input.is_inference()) {
            return {AttemptStatus::kInvalidResult, "reported divergence for a prediction task"};
          }
          if (request_.input.operation == Operation::kStage) {
            return {AttemptStatus::kInvalidResult, "reported divergence for a stage"};
          }
          return {AttemptStatus::kDiverged};
        case TaskState::kRefused:
          return {AttemptStatus::kRefused};
        case TaskState::kBusy:
          return {AttemptStatus::kBusy};
        case TaskState::kCancelled:
          return {AttemptStatus::kCancelled};
        case TaskState::kNotFound:
          return {AttemptStatus::kNotFound};
      }
    }
  }

 private:
  static constexpr std::chrono::milliseconds kTaskPollInterval{1000};
  static constexpr std::chrono::milliseconds kFitPollInterval{200};  // Bounds the yield latency.

  [[nodiscard]] bool can_inline_weights() const {
    const TaskInput& input = request_.input;
    const std::uint64_t bytes = input.weights.ref.bytes;
    // The message of a round goes to every node, so the store should deliver it.
    return bytes <= kInlineBytesMax &&
           (input.operation != Operation::kFitRound || !transfers_.is_direct(input.weights)) &&
           (!input.batch || bytes + input.batch->values.size() <= kCallBytesMax);
  }

  TaskResponse start() {
    // A call counts against the node's message budget until it returns, so large calls do not wait.
    constexpr std::uint64_t kWaitingCallBytesMax = 256 << 10;
    TaskRequest request = request_;
    TaskInput& input = request.input;
    std::uint64_t bytes = input.batch ? input.batch->values.size() : 0;
    if (inline_weights_) {
      input.weights = transfers_.with_bytes(input.weights);
      bytes += input.weights.ref.bytes;
    } else {
      input.weights.bytes.reset();
    }
    if (input.checkpoint && input.checkpoint->ref.bytes <= kInlineBytesMax) {
      bytes += input.checkpoint->ref.bytes;
    }
    upload_sequence_ = uploads_.sequence();
    const bool waits = !confirm_start_ && bytes <= kWaitingCallBytesMax;
    return link_.run_task(request, waits ? poll_interval_ : std::chrono::milliseconds(0));
  }

  /// Reconnects if the connection breaks. A long attempt needs hundreds of polls, so it would
  /// otherwise never finish on a lossy network. A call that times out is not retried.
  TaskResponse poll() {
    constexpr int kTriesMax = 10;
    constexpr std::chrono::seconds kTimedOutAfter{3};
    for (int tries = 1;; ++tries) {
      transfers_.throw_if_cancelled();
      const TimePoint sent_at = TimePoint::clock::now();
      try {
        TaskResponse response =
            link_.poll_task(request_.id, hooks_.intent() == AttemptIntent::kYield, poll_interval_);
        if (tries > 1 && response.state == TaskState::kNotFound) {  // The node may have restarted.
          throw AttemptError(AttemptStatus::kConnectionLost, "lost the task with the connection");
        }
        return response;
      } catch (const ConnectionRefused&) {
        throw;
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kUnreachable || tries == kTriesMax ||
            TimePoint::clock::now() - sent_at >= kTimedOutAfter) {
          throw;
        }
      }
    }
  }

  void upload(const std::vector<Digest>& missing) {
    constexpr int kUploadPassesMax = 3;
    if (++upload_passes_ > kUploadPassesMax) {
      throw Error(ErrorCode::kFailed, "still reports blobs as missing after receiving them");
    }
    inline_weights_ = false;
    std::map<Digest, Blob> inputs = inputs_by_digest();
    std::vector<Blob> wanted;
    for (const Digest& digest : missing) {
      auto input = inputs.extract(digest);
      if (!input) {
        throw Error(ErrorCode::kFailed, "requested a blob that does not belong to its task");
      }
      if (digest == request_.input.weights.ref.digest && can_inline_weights()) {
        inline_weights_ = true;
      } else {
        wanted.push_back(std::move(input.mapped()));
      }
    }
    transfers_.send(wanted, upload_sequence_);
    transfers_.throw_if_cancelled();
  }

  [[nodiscard]] std::map<Digest, Blob> inputs_by_digest() const {
    const TaskInput& input = request_.input;
    std::map<Digest, Blob> inputs = {{input.weights.ref.digest, input.weights}};
    if (input.checkpoint) {
      inputs.emplace(input.checkpoint->ref.digest, *input.checkpoint);
    }
    for (const Blob& attachment : input.attachments) {
      inputs.emplace(attachment.ref.digest, attachment);
    }
    if (input.has_shard()) {
      inputs.emplace(input.shard.digest, Blob{input.shard, nullptr});
    }
    return inputs;
  }

  /// Every result and checkpoint passes here before the scheduler, the store or a bucket gets it.
  TaskResult fetch_result(const TaskResponse& response) {
    TaskResult result = response.result;
    std::uint64_t bytes = result.output.ref.bytes;
    for (const Payload& payload : result.payloads) {
      bytes = std::max(bytes, payload.blob.ref.bytes);
    }
    std::string defect;
    if (response.weights != request_.input.weights.ref.digest) {
      defect = "started from the wrong weights";
    } else if (bytes > task_.output_bytes_max) {  // Before it costs memory.
      defect = fmt::format(
          "sent a result of {} bytes; the task's limit is {}", bytes, task_.output_bytes_max);
    } else if (response.seal != job::seal_of(response) || !fetch_output(result.output)) {
      defect = "sent a result that does not match its checksum";
    } else {
      defect = job::check_result(task_, response.state, result);
    }
    if (!defect.empty()) {
      throw AttemptError(AttemptStatus::kInvalidResult, defect);
    }
    transfers_.collect(result.payloads);
    return result;
  }

  [[nodiscard]] AttemptOutcome outcome_with(TaskResult result) const {
    const std::optional<RowError> fault =
        task_.items.find_fault ? task_.items.find_fault(*result.output.bytes) : std::nullopt;
    if (!fault) {
      return {.status = AttemptStatus::kDone, .result = std::move(result)};
    }
    // The scheduler reads these bytes under its lock, so they must not stay in the disk cache.
    result.output.bytes = share_bytes(std::string(*result.output.bytes));
    return {AttemptStatus::kWorkerFault, std::string(row_error_text(*fault)), std::move(result)};
  }

  /// Downloads the output unless it came inline. Returns whether it is intact.
  bool fetch_output(Blob& output) {
    if (job::is_inline_output(output)) {
      output.ref.digest = {};  // An unverified digest must not reach the store.
      return output.bytes->size() == output.ref.bytes;
    }
    try {
      output = link_.get_blob(output.ref);
      return true;
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kInvalidInput) {
        throw;
      }
      return false;
    }
  }

  NodeLink& link_;
  const job::Task& task_;
  UploadTracker& uploads_;
  const AttemptHooks& hooks_;
  TaskTransfers transfers_;
  TaskRequest request_;
  const bool confirm_start_;
  const std::chrono::milliseconds poll_interval_;
  bool inline_weights_ = false;
  std::uint64_t upload_sequence_ = 0;  // At the latest start().
  int upload_passes_ = 0;
};

}  // namespace

AttemptOutcome run_attempt(NodeLink& link,
                           const StartAttempt& attempt,
                           UploadTracker& uploads,
                           const AttemptHooks& hooks) {
  try {
    return AttemptDriver(link, attempt, uploads, hooks).run();
  } catch (const AttemptError& error) {
    return {error.status, error.what()};
  } catch (const std::exception&) {
    return outcome_of_link_error();
  }
}

AttemptOutcome outcome_of_link_error() {
  try {
    throw;
  } catch (const OutOfResources& error) {
    return {AttemptStatus::kUnavailable, error.what()};
  } catch (const Error& error) {
    return {AttemptStatus::kConnectionLost, error.what()};
  } catch (const std::exception&) {  // This process lacks memory, threads or file descriptors.
    return {AttemptStatus::kUnavailable, message_for_peers()};
  }
}

}  // namespace gradmill::coordinator
