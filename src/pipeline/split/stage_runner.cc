#include "pipeline/split/stage_runner.h"

#include <atomic>
#include <filesystem>
#include <fstream>

#include "base/binary_codec.h"
#include "base/concurrently.h"
#include "base/plain_text.h"
#include "base/spilled_bytes.h"
#include "base/stop.h"
#include "job/task_output.h"
#include "ml/threads/parallel.h"
#include "protocol/file_name.h"

namespace gradmill::pipeline {
namespace {

constexpr char kStageSucceeded = '+';
constexpr char kStageFailed = '-';

std::optional<Diagnostic> stage_error(const Blob& output) {
  return output.bytes->ends_with(kStageSucceeded)
             ? std::nullopt
             : std::optional(decode_diagnostic(stage_result(output)));
}

/// Keeps bytes without a status from being reported as an error in the user's data.
std::string stage_output_defect(const TaskResult& result) {
  const std::string_view output = *result.output.bytes;
  return output.ends_with(kStageSucceeded) || output.ends_with(kStageFailed)
             ? ""
             : "sent a result without a status";
}

/// Unwinds a workflow that must wait for tasks.
struct Suspension : std::exception {};

}  // namespace

std::string run_with_status(job::Stage stage, const job::StageInput& input) try {
  return stage(input) + kStageSucceeded;
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return encode_diagnostic(error.diagnostic()) + kStageFailed;
}

std::string_view stage_result(const Blob& output) {
  return output.bytes->substr(0, output.bytes->size() - 1);
}

const Blob& StageOutput::only_part() const {
  BinaryReader::require(parts.size() == 1);
  return parts.front();
}

void emit_part(const job::StageInput& input, std::string bytes) {
  const BlobRef ref = {{}, bytes.size()};
  input.emit({{ref, share_or_spill(std::move(bytes))}});
}

Blob StageRunner::load(const BlobRef& ref) {
  const auto range = ranges_.find(ref);
  return range == ranges_.end() ? load_stored(ref)
                                : load_blob({ref, nullptr, range->second}, {}, buckets_);
}

Buckets& StageRunner::buckets() const {
  require_input(buckets_ != nullptr, "s3:// URLs are not supported here");
  return *buckets_;
}

FileExtent StageRunner::add_range(const ObjectVersion& object,
                                  std::uint64_t offset,
                                  std::uint64_t bytes) {
  const Blob range = object_range(object, offset, bytes);
  ranges_.emplace(range.ref, range.origin);
  return {range.ref, 0, bytes};
}

FileContent StageRunner::add_object(const ObjectVersion& object) {
  static_cast<void>(buckets());
  FileContent content;
  for (std::uint64_t offset = 0; offset < object.bytes; offset += kFileChunkBytesMax) {
    content.push_back(
        add_range(object, offset, std::min(kFileChunkBytesMax, object.bytes - offset)));
  }
  return content;
}

FileContent StageRunner::narrow(FileContent content) {
  for (FileExtent& extent : content) {
    if (const auto range = ranges_.find(extent.chunk); range != ranges_.end()) {
      extent = add_range(
          range->second->object.value(), range->second->offset + extent.offset, extent.bytes);
    }
  }
  return content;
}

std::vector<StageOutput> StageRunner::run(std::vector<StageCall> calls) {
  for (StageCall& call : calls) {
    for (Blob& attachment : call.input.attachments) {
      if (const auto range = ranges_.find(attachment.ref); range != ranges_.end()) {
        attachment.origin = range->second;
      }
    }
  }
  return execute(std::move(calls));
}

TaskResult StageRunner::run_here(StageCall call, const std::stop_token& stop) {
  constexpr std::uint64_t kHeldBytesMax = std::uint64_t{16} << 20U;  // A row group can be huge.
  constexpr std::size_t kConcurrentRequests = 8;
  std::vector<Blob>& attachments = call.input.attachments;
  const bool is_remote = !attachments.empty() && ranges_.contains(attachments.front().ref);
  std::atomic<std::uint64_t> bytes = 0;
  call_concurrently(attachments.size(), is_remote ? kConcurrentRequests : 1, [&](std::size_t n) {
    throw_if_stopped(stop);
    if (Blob& attachment = attachments[n]; attachment.bytes == nullptr) {
      attachment = load_part(attachment);
      // If it has other owners, spilling would free nothing.
      const std::uint64_t size = attachment.ref.bytes;
      if (attachment.bytes.use_count() == 1 && bytes.fetch_add(size) + size > kHeldBytesMax) {
        attachment.bytes = share_or_spill(std::string(*attachment.bytes));
      }
    }
  });
  TaskResult result = job::run_stage(call.input, 1, stop);
  if (!call.destination.empty() && result.payloads.size() == 1) {
    buckets().write(call.destination, *std::exchange(result.payloads, {}).front().blob.bytes);
  }
  return result;
}

BlobRef LocalStageRunner::add(std::uint64_t bytes, std::function<SharedBytes()> read) {
  const BlobRef ref = {sha256(std::to_string(blobs_.size())), bytes};
  blobs_[ref] = std::move(read);
  return ref;
}

FileContent LocalStageRunner::add_file(const std::string& path) {
  std::error_code failure;
  const auto written_at = std::filesystem::last_write_time(path, failure);
  const std::uint64_t size = std::filesystem::file_size(path, failure);
  FileContent content;
  for (std::uint64_t offset = 0; !failure && offset < size; offset += kFileChunkBytesMax) {
    const std::uint64_t count = std::min(kFileChunkBytesMax, size - offset);
    const auto read = [=] {
      std::string bytes(count, '\0');
      std::ifstream file(path, std::ios::binary);
      file.seekg(static_cast<std::streamoff>(offset)).read(bytes.data(), std::ssize(bytes));
      std::error_code ignored;
      require_input(file && std::filesystem::last_write_time(path, ignored) == written_at,
                    plain_line(path) + ": cannot be read, or changed while it was being read");
      return share_bytes(std::move(bytes));
    };
    content.push_back({add(count, read), 0, count});
  }
  return content;
}

Blob LocalStageRunner::load_stored(const BlobRef& ref) {
  throw_if_stopped(stop_);
  const auto found = blobs_.find(ref);
  return found != blobs_.end() ? Blob{ref, found->second()} : others_(ref);
}

BlobRef LocalStageRunner::keep(std::string bytes) {
  SharedBytes kept = share_or_spill(std::move(bytes));
  return add(kept->size(), [kept] { return kept; });
}

std::vector<StageOutput> LocalStageRunner::execute(std::vector<StageCall> calls) {
  std::vector<TaskResult> results(calls.size());
  std::atomic<std::size_t> failed = calls.size();  // Later calls need not run.
  ml::coarse_parallel_for(calls.size(), threads_, [&](std::size_t n, int /*worker*/) {
    if (n < failed) {
      results[n] = run_here(std::move(calls[n]), stop_);
      results[n].output.bytes = share_or_spill(std::string(*results[n].output.bytes));
      if (stage_error(results[n].output)) {
        failed = n;
      }
    }
  });
  const auto add_bytes = [this](const SharedBytes& bytes) {
    return add(bytes->size(), [bytes] { return bytes; });
  };
  std::vector<StageOutput> outputs;
  for (TaskResult& result : results) {
    if (const std::optional<Diagnostic> error = stage_error(result.output)) {
      throw invalid_input(*error);
    }
    StageOutput& output = outputs.emplace_back(StageOutput{add_bytes(result.output.bytes)});
    for (Payload& payload : result.payloads) {
      if (Blob& blob = payload.blob; blob.ref.digest != Digest{}) {
        blobs_[blob.ref] = [bytes = blob.bytes] { return bytes; };
      } else if (payload.slices.empty()) {
        blob.ref = add_bytes(blob.bytes);
      }
      std::ranges::move(payload.parts(), std::back_inserter(output.parts));
    }
  }
  return outputs;
}

job::WorkflowStep JobStageRunner::replay(const job::DurableState& state,
                                         const BlobLoader& load,
                                         Buckets* buckets,
                                         const std::stop_token& stop,
                                         const std::function<void(JobStageRunner&)>& workflow) {
  JobStageRunner runner(state, load, buckets, stop);
  try {
    workflow(runner);
  } catch (const Suspension&) {  // The step has the tasks.
  }
  return std::move(runner.step_);
}

Blob JobStageRunner::load_stored(const BlobRef& ref) {
  throw_if_stopped(stop_);
  return added_.contains(ref) ? Blob{ref, added_.at(ref)} : load_(ref);
}

std::string JobStageRunner::once(const std::function<std::string()>& compute) {
  const TaskKey key = last_ = {last_.step + 1, 0};
  const auto found = outputs_.find(job::output_key(key));
  return std::string(*load(found != outputs_.end()
                               ? found->second
                               : add(job::output_key(key), job::unhashed_blob(compute())))
                          .bytes);
}

BlobRef JobStageRunner::keep(std::string bytes) {
  ++last_.index;
  return add(job::output_key(last_), job::unhashed_blob(std::move(bytes)));
}

std::vector<BlobRef> JobStageRunner::await(
    std::size_t count, const std::function<job::Task(std::uint32_t)>& make_task) {
  std::vector<BlobRef> results;
  for (TaskKey key = {++last_.step, 0}; key.index < count; ++key.index) {
    if (const auto found = outputs_.find(job::output_key(key)); found != outputs_.end()) {
      results.push_back(found->second);
    } else {
      step_.tasks.emplace_back(make_task(key.index)).key = key;
    }
  }
  if (!step_.tasks.empty()) {
    throw Suspension();
  }
  return results;
}

std::vector<StageOutput> JobStageRunner::execute(std::vector<StageCall> calls) {
  const std::vector<BlobRef> results = await(calls.size(), [&](std::uint32_t n) {
    return job::Task{.key = {},
                     .input = calls[n].input,
                     .rows = std::max<std::uint64_t>(1, calls[n].rows),
                     .output_bytes_max = job::kStageOutputBytesMax,
                     .verify = stage_output_defect,
                     .items = calls[n].items,
                     .destination = calls[n].destination};
  });
  const bool were_checked =
      outputs_.lower_bound(job::output_key({last_.step + 1, 0})) != outputs_.end();
  std::vector<StageOutput> outputs;
  for (TaskKey key = {last_.step, 0}; key.index < calls.size(); ++key.index) {
    BlobRef result = results[key.index];
    std::optional<Diagnostic> error = were_checked ? std::nullopt : stage_error(load(result));
    if (error && error->code == "missing_extra") {
      for (auto& [part, output] : job::outputs_of(key, run_here(calls[key.index], stop_))) {
        add(part, std::move(output));
      }
      result = step_.commit.outputs.at(job::output_key(key)).ref;
      error = stage_error(load(result));
    }
    if (error) {
      throw invalid_input(*error);
    }
    outputs.push_back({result, parts_of(key)});
  }
  return outputs;
}

std::vector<Blob> JobStageRunner::parts_of(TaskKey task) {
  const std::uint64_t key = job::output_key(task, job::kPayloadListPart);
  const bool is_new = step_.commit.outputs.contains(key);
  if (!is_new && !outputs_.contains(key)) {
    return {};
  }
  const Blob list = is_new ? step_.commit.outputs.at(key) : load(outputs_.at(key));
  std::vector<Blob> parts;
  for (const Payload& payload : decode_binary<std::vector<Payload>>(*list.bytes)) {
    std::ranges::move(payload.parts(), std::back_inserter(parts));
  }
  return parts;
}

BlobRef JobStageRunner::add(std::uint64_t key, Blob output) {
  if (output.ref.digest == Digest{}) {
    output = {{sha256(*output.bytes), output.ref.bytes},
              share_or_spill(std::string(*output.bytes))};
  }
  added_[output.ref] = output.bytes;
  return (step_.commit.outputs[key] = std::move(output)).ref;
}

}  // namespace gradmill::pipeline
