#include "pipeline/split/stage_runner.h"

#include <atomic>
#include <filesystem>
#include <fstream>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "base/spilled_bytes.h"
#include "base/stop.h"
#include "ml/threads/parallel.h"
#include "protocol/file_name.h"

namespace gradmill::pipeline {
namespace {

constexpr char kStageSucceeded = '+';
constexpr char kStageFailed = '-';
constexpr std::uint64_t kStageOutputBytesMax = std::uint64_t{4} << 30U;

std::optional<Diagnostic> stage_error(const Blob& output) {
  return output.bytes->ends_with(kStageSucceeded)
             ? std::nullopt
             : std::optional(decode_diagnostic(stage_result(output)));
}

std::string run_stage_here(TaskInput input, StageRunner& runner, const std::stop_token& stop) {
  constexpr std::uint64_t kHeldBytesMax = std::uint64_t{16} << 20U;  // A row group can be huge.
  std::uint64_t bytes = 0;
  for (Blob& attachment : input.attachments) {
    attachment = runner.load(attachment.ref);
    if (attachment.bytes.use_count() > 1) {
      continue;  // The runner holds it anyway.
    }
    bytes += attachment.ref.bytes;
    if (bytes > kHeldBytesMax) {
      attachment.bytes = share_or_spill(std::string(*attachment.bytes));
    }
  }
  return job::run_stage(input, 1, stop);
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

Blob LocalStageRunner::load(const BlobRef& ref) {
  throw_if_stopped(stop_);
  const auto found = blobs_.find(ref);
  return found != blobs_.end() ? Blob{ref, found->second()} : others_(ref);
}

BlobRef LocalStageRunner::keep(std::string bytes) {
  SharedBytes kept = share_or_spill(std::move(bytes));
  return add(kept->size(), [kept] { return kept; });
}

std::vector<BlobRef> LocalStageRunner::run(std::vector<StageCall> calls) {
  std::vector<Blob> outputs(calls.size());
  std::atomic<std::size_t> failed = calls.size();  // Later calls need not run.
  ml::coarse_parallel_for(calls.size(), threads_, [&](std::size_t n, int /*worker*/) {
    if (n < failed) {
      outputs[n].bytes = share_or_spill(run_stage_here(calls[n].input, *this, stop_));
      if (stage_error(outputs[n])) {
        failed = n;
      }
    }
  });
  std::vector<BlobRef> results;
  for (const Blob& output : outputs) {
    if (const std::optional<Diagnostic> error = stage_error(output)) {
      throw invalid_input(*error);
    }
    results.push_back(add(output.bytes->size(), [output] { return output.bytes; }));
  }
  return results;
}

job::WorkflowStep JobStageRunner::replay(const job::DurableState& state,
                                         const BlobLoader& load,
                                         const std::stop_token& stop,
                                         const std::function<void(JobStageRunner&)>& workflow) {
  JobStageRunner runner(state, load, stop);
  try {
    workflow(runner);
  } catch (const Suspension&) {  // The step has the tasks.
  }
  return std::move(runner.step_);
}

Blob JobStageRunner::load(const BlobRef& ref) {
  throw_if_stopped(stop_);
  return added_.contains(ref) ? Blob{ref, added_.at(ref)} : load_(ref);
}

std::string JobStageRunner::once(const std::function<std::string()>& compute) {
  const TaskKey key = last_ = {last_.step + 1, 0};
  const auto found = outputs_.find(job::output_key(key));
  return std::string(*load(found != outputs_.end() ? found->second : add(key, compute())).bytes);
}

BlobRef JobStageRunner::keep(std::string bytes) {
  ++last_.index;
  return add(last_, std::move(bytes));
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

std::vector<BlobRef> JobStageRunner::run(std::vector<StageCall> calls) {
  std::vector<BlobRef> results = await(calls.size(), [&](std::uint32_t n) {
    return job::Task{.key = {},
                     .input = calls[n].input,
                     .rows = std::max<std::uint64_t>(1, calls[n].rows),
                     .output_bytes_max = kStageOutputBytesMax,
                     .items = calls[n].items};
  });
  const bool were_checked =
      outputs_.lower_bound(job::output_key({last_.step + 1, 0})) != outputs_.end();
  for (std::uint32_t n = 0; n < calls.size() && !were_checked; ++n) {
    std::optional<Diagnostic> error = stage_error(load(results[n]));
    if (error && error->code == "missing_extra") {
      results[n] = add({last_.step, n}, run_stage_here(calls[n].input, *this, stop_));
      error = stage_error(load(results[n]));
    }
    if (error) {
      throw invalid_input(*error);
    }
  }
  return results;
}

BlobRef JobStageRunner::add(TaskKey key, std::string bytes) {
  const BlobRef ref = {sha256(bytes), bytes.size()};
  added_[ref] = share_or_spill(std::move(bytes));
  step_.commit.outputs[job::output_key(key)] = {ref, added_[ref]};
  return ref;
}

}  // namespace gradmill::pipeline
