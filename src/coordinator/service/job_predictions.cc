// The requests that are specific to prediction jobs.
#include <algorithm>
#include <iterator>

#include <fmt/core.h>

#include "base/error.h"
#include "coordinator/service/job_intake.h"
#include "coordinator/service/job_service.h"
#include "model/formats/item_shard.h"

namespace gradmill::coordinator {
namespace {

PredictionLayout prediction_layout_of(const Job& job) {
  return job.definition.specification->prediction()->model.layout;
}

void check_batch_size(const Job& job, std::uint32_t batch_rows) {
  require_input(!job.definition.specification->prediction()->source,
                "the job has a task for each partition of its input, and no batch size");
  if (batch_rows == 0 || batch_rows > kBatchRowsMax) {
    throw invalid_input(fmt::format("the batch size must be 1 to {} rows", kBatchRowsMax));
  }
  const std::vector<BlobRef>& shards = job.definition.specification->shards;
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const std::uint64_t rows = job.definition.shard_rows[n];
    // All items of a shard fit in one call.
    const std::uint64_t input_bytes =
        job.definition.specification->runs_backbone() ? 0 : shards[n].bytes / rows;
    check_batch_bytes(static_cast<std::uint32_t>(std::min<std::uint64_t>(batch_rows, rows)),
                      std::max(input_bytes, prediction_layout_of(job).output_bytes()));
  }
}

struct ShardPosition {
  BlobRef shard;
  std::uint64_t offset = 0;
};

/// Returns where the name of an existing row is stored, or nullopt if the rows have no names.
std::optional<ShardPosition> name_position(const job::Definition& definition, std::uint64_t row) {
  const JobSpecification& specification = *definition.specification;
  const std::optional<BackboneInfo>& backbone = specification.prediction()->model.backbone;
  if (!backbone || backbone->input == InputKind::kTextTable) {
    return std::nullopt;
  }
  std::size_t shard = 0;
  while (row >= definition.shard_rows[shard]) {
    row -= definition.shard_rows[shard++];
  }
  return ShardPosition{specification.shards[shard], row};
}

/// Names the rows of `page`, and ends the page with the shard or when the response is full.
void add_item_names(JobPredictions& page,
                    const Blob& shard,
                    std::uint64_t offset,
                    const PredictionLayout& layout) {
  const std::vector<std::string_view> names = formats::view_item_shard(*shard.bytes).names;
  const std::uint64_t end = std::min<std::uint64_t>(names.size(), offset + page.rows);
  std::uint64_t bytes = 0;
  for (std::uint64_t row = offset; row < end && bytes < kBatchBytesMax; ++row) {
    bytes += layout.row_bytes() + sizeof(std::uint32_t) + names[row].size();
    page.names.emplace_back(names[row]);
  }
  page.rows = static_cast<std::uint32_t>(page.names.size());
}

}  // namespace

const Job& JobService::prediction_job(const std::string& id) const {
  const Job& job = scheduler_.job_at(id);
  if (job.definition.specification->prediction() == nullptr) {
    throw invalid_input(fmt::format("job '{}' is a training job and has no predictions", id));
  }
  return job;
}

JobPredictions JobService::predictions(const std::string& id,
                                       std::uint64_t first_row,
                                       std::uint32_t rows_max,
                                       std::chrono::milliseconds wait) {
  std::unique_lock lock = scheduler_.lock();
  if (const std::uint64_t rows = prediction_job(id).durable.summary.rows; first_row > rows) {
    throw invalid_input(fmt::format("job '{}' has {} rows", id, rows));
  }
  scheduler_.await(lock, wait, [&] {
    const Job& current = prediction_job(id);
    return has_ended(current.state) || current.durable.summary.rows_done > first_row;
  });
  scheduler_.check_running();

  const Job& job = prediction_job(id);
  const std::uint64_t rows_done = job.durable.summary.rows_done;
  JobPredictions found;
  found.first_row = first_row;
  found.submitted_ms = job.submitted_ms;
  found.ended = has_ended(job.state);
  if (rows_done <= first_row) {
    return found;
  }
  require_input(
      !job.definition.specification->prediction()->source,
      fmt::format("job '{0}' writes a file; fetch it with: gradmill job output {0} --output FILE",
                  id));
  const PredictionLayout layout = prediction_layout_of(job);
  const auto [begin, ref] = *std::prev(job.durable.outputs.upper_bound(first_row));
  const std::uint64_t end = begin + ref.bytes / layout.row_bytes();
  const std::optional<ShardPosition> names = name_position(job.definition, first_row);
  lock.unlock();

  const std::optional<Blob> output = store_.blob(ref);
  if (!output) {
    throw Error(
        ErrorCode::kFailed,
        fmt::format(
            "the predictions of rows {} to {} of job '{}' are no longer readable; resubmit the job",
            begin + 1,
            end,
            id));
  }
  found.rows = static_cast<std::uint32_t>(
      std::min<std::uint64_t>({rows_max, end - first_row, kCallBytesMax / layout.row_bytes()}));
  if (names) {
    add_item_names(found, blobs_.load_input(names->shard), names->offset, layout);
  }
  found.predictions = copy_of(unpacked(*output->bytes, layout).part(first_row - begin, found.rows));
  found.ended = found.ended && first_row + found.rows == rows_done;
  return found;
}

void JobService::set_batch_rows(const std::string& id,
                                std::uint32_t batch_rows,
                                const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  const auto is_current_size = [&] {
    return prediction_job(id).durable.summary.batch_rows == batch_rows && calls_.is_durable(id);
  };
  if (!calls_.accepted_at(call) && !is_current_size()) {
    calls_.check_store();
    const Job& job = prediction_job(id);
    if (has_ended(job.state) || job.changing_state) {
      throw invalid_input(fmt::format("job '{}' has ended or is changing state", id));
    }
    check_batch_size(job, batch_rows);
    calls_.apply(call,
                 [&](TimePoint now) { return scheduler_->set_batch_rows(id, batch_rows, now); });
  }
  calls_.await_durable(lock, id);
  calls_.store_key(call);
}

}  // namespace gradmill::coordinator
