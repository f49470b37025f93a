// What clients ask of prediction jobs.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/service/job_intake.h"
#include "coordinator/service/job_service.h"

namespace gradmill::coordinator {
namespace {

/// The durable range that has this row.
const PredictedRange& range_with_row(const PredictionProgress& progress, std::uint64_t row) {
  const auto behind = std::upper_bound(
      progress.durable.begin(),
      progress.durable.end(),
      row,
      [](std::uint64_t one, const PredictedRange& range) { return one < range.first_row; });
  return *std::prev(behind);
}

}  // namespace

const PredictionProgress& JobService::prediction_at(const std::string& id) const {
  const Job& job = scheduler_.job_at(id);
  const PredictionProgress* const progress = prediction_of(job);
  if (progress == nullptr) {
    throw invalid_input("job '" + id + "' is a training job and has no predictions");
  }
  return *progress;
}

JobPredictions JobService::predictions(const std::string& id,
                                       std::uint64_t first_row,
                                       std::uint32_t rows_max,
                                       std::chrono::milliseconds wait,
                                       const std::string& caller) {
  JobPredictions found;
  found.first_row = first_row;
  PredictedRange range;
  PredictionLayout layout;
  {
    std::unique_lock lock = scheduler_.lock();
    const std::uint64_t rows = prediction_at(id).rows;
    if (first_row > rows) {
      throw invalid_input("job '" + id + "' has " + std::to_string(rows) + " rows");
    }
    scheduler_.await(lock, wait, [&] {
      return has_ended(scheduler_.job_at(id).state) || prediction_at(id).rows_durable > first_row;
    });
    scheduler_.check_running();
    const PredictionProgress& progress = prediction_at(id);
    found.submitted_ms = scheduler_.job_at(id).submitted_ms;
    if (progress.rows_durable <= first_row) {
      found.ended = has_ended(scheduler_.job_at(id).state);
      return found;
    }
    range = range_with_row(progress, first_row);
    layout = progress.layout;
    found.ended = has_ended(scheduler_.job_at(id).state) &&
                  range.first_row + range.rows == progress.rows_durable;
  }
  const std::shared_ptr<void> turn =
      readers_.await_turn(caller, FairLine::Clock::now() + std::chrono::seconds(3));
  if (turn == nullptr) {
    throw Error(ErrorCode::kUnavailable,
                "too many of your requests are waiting for predictions; try again");
  }
  const std::optional<Blob> blob = store_.predictions(id, range.first_row);
  if (!blob || blob->ref != range.predictions.ref) {
    throw Error(ErrorCode::kFailed,
                "the predictions of rows " + std::to_string(range.first_row + 1) + " to " +
                    std::to_string(range.first_row + range.rows) + " of job '" + id +
                    "' are no longer readable; resubmit the job");
  }
  const std::uint64_t skipped = first_row - range.first_row;
  const std::uint64_t count =
      std::min<std::uint64_t>({rows_max, range.rows - skipped, kCallBytesMax / layout.row_bytes()});
  found.rows = static_cast<std::uint32_t>(count);
  found.predictions = copy_of(unpacked(*blob->bytes, layout).part(skipped, count));
  found.ended = found.ended && skipped + count == range.rows;
  return found;
}

void JobService::set_batch_rows(const std::string& id,
                                std::uint32_t batch_rows,
                                const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  if (calls_.made(call) || prediction_at(id).batch_rows == batch_rows) {
    // Of an earlier call, perhaps, since when the job may have ended.
    calls_.await_durable(lock, id);
    calls_.count_as_made(call);
    return;
  }
  calls_.check_store();
  const Job& job = scheduler_.job_at(id);
  if (has_ended(job.state) || job.move) {
    throw invalid_input("job '" + id + "' has ended or is changing state");
  }
  if (batch_rows == 0 || batch_rows > kBatchRowsMax) {
    throw invalid_input("the batch size must be 1 to " + std::to_string(kBatchRowsMax) + " rows");
  }
  for (std::size_t n = 0; n < job.shard_rows.size(); ++n) {
    const auto rows =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(batch_rows, job.shard_rows[n]));
    check_batch_bytes(rows,
                      std::max(job.specification->shards[n].bytes / job.shard_rows[n],
                               prediction_at(id).layout.output_bytes()));
  }
  calls_.ask(call,
             [&](TimePoint now) { return scheduler_->tell(id, BatchRowsSet{batch_rows}, now); });
  calls_.await_durable(lock, id);
}

}  // namespace gradmill::coordinator
