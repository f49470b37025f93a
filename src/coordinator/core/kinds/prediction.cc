#include "coordinator/core/kinds/prediction.h"

#include <algorithm>
#include <chrono>
#include <numeric>
#include <variant>

#include "base/check.h"
#include "coordinator/core/job/job.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// Predictions are saved so often, and more seldom as the job goes on, so that its files stay few
// while a crash costs little of the work.
constexpr std::chrono::milliseconds kSaveInterval{250};
constexpr int kSavesOfAllTime = 64;
// Once so many bytes of predictions are unsaved, they are saved at once. A range ends with the
// batch that reaches them, since whoever wants a row of it reads it all.
constexpr std::uint64_t kSavedBytes = std::uint64_t{8} << 20U;
// What may be held in memory behind a batch that is late, if so many batches are enough for it.
constexpr std::uint64_t kHeldBytes = std::uint64_t{32} << 20U;
constexpr std::size_t kBatchesMin = 64;

Duration save_interval(const PredictionProgress& progress) {
  return std::max<Duration>(kSaveInterval,
                            (progress.saved_at - progress.begun_at) / kSavesOfAllTime);
}

/// Most batches that are not saved.
std::size_t window(const PredictionProgress& progress, std::size_t tasks_ahead) {
  return std::min<std::size_t>(
      tasks_ahead,
      std::max(kBatchesMin, kHeldBytes / progress.layout.row_bytes() / progress.batch_rows));
}

/// Share of rows that are as labelled, in percent, for people.
std::string accuracy_in_words(const PredictionProgress& progress) {
  const std::uint64_t labelled = progress.rows_saved - progress.unlabelled_saved;
  if (labelled == 0) {
    return "no row has a label";
  }
  const std::uint64_t right = labelled - progress.wrong_saved;
  const std::uint64_t hundredths = (right * 10'000 + labelled / 2) / labelled;
  const std::uint64_t fraction = hundredths % 100;
  return std::to_string(hundredths / 100) + (fraction < 10 ? ".0" : ".") +
         std::to_string(fraction) + " % match their labels";
}

}  // namespace

PredictionWork::PredictionWork(StoredJob& stored)
    : specification_(stored.specification), model_(std::move(stored.checkpoint.weights)) {
  progress_.rows =
      std::accumulate(stored.shard_rows.begin(), stored.shard_rows.end(), std::uint64_t{0});
  progress_.layout = plan().model.layout;
  progress_.batch_rows = stored.batch_rows > 0 ? stored.batch_rows : plan().batch_rows;
  progress_.durable = std::move(stored.predicted);
  for (const PredictedRange& range : progress_.durable) {
    GRADMILL_CHECK(range.first_row == progress_.rows_durable);
    progress_.rows_durable += range.rows;
    progress_.wrong_durable += range.wrong;
    progress_.unlabelled_durable += range.unlabelled;
  }
  GRADMILL_CHECK(progress_.rows_durable <= progress_.rows);
  progress_.rows_saved = progress_.rows_durable;
  progress_.rows_in = progress_.rows_durable;
  progress_.rows_cut = progress_.rows_durable;
  progress_.wrong_saved = progress_.wrong_durable;
  progress_.unlabelled_saved = progress_.unlabelled_durable;
}

std::string PredictionWork::in_words() const {
  return std::to_string(progress_.rows) + " rows to predict";
}

std::string PredictionWork::done_in_words() const {
  return "row " + std::to_string(progress_.rows_durable);
}

std::string PredictionWork::name_of(const Job& job, std::uint32_t task) const {
  const Batch& batch = progress_.batch(task);
  std::uint64_t row = batch.rows.first + 1;
  for (std::uint32_t before = 0; before < batch.shard; ++before) {
    row += job.shard_rows[before];
  }
  return "the batch of rows " + std::to_string(row) + " to " +
         std::to_string(row + batch.rows.count - 1);
}

double PredictionWork::work_per_row(const Job& /*job*/) const {
  return static_cast<double>(plan().model.file.bytes) / sizeof(float);
}

std::uint64_t PredictionWork::rows_of_largest_task(const Job& job) const {
  return std::min<std::uint64_t>(job.rows_of_largest_shard, progress_.batch_rows);
}

void PredictionWork::describe(const Job& /*job*/, std::uint32_t task, TaskOffer& offer) const {
  const Batch& batch = progress_.batch(task);
  offer.shard = specification_->shards[batch.shard];
  offer.rows = batch.rows;
  offer.weights = model_;
}

void PredictionWork::go_on(const WorkEvent& event) {
  save_if_due(event);
  add_batches(event);
}

void PredictionWork::add_batches(const WorkEvent& event) {
  Job& job = event.job;
  const std::size_t ahead = window(progress_, event.host.tasks_ahead());
  const bool has_enough = job.round && (job.round->pending().size() > ahead / 4 ||
                                        progress_.batches.size() > ahead - ahead / 4);
  if (job.move || has_enough || event.host.is_held_back(job, event.now) ||
      progress_.rows_cut == progress_.rows) {
    return;
  }
  const std::vector<Batch> batches = cut_batches(
      job.shard_rows, progress_.rows_cut, progress_.batch_rows, ahead - progress_.batches.size());
  for (const Batch& batch : batches) {
    progress_.batches.push_back(batch);
    progress_.rows_cut += batch.rows.count;
  }
  if (job.round) {
    const bool had_none = job.round->pending().empty() && job.round->queued() == 0;
    job.round->extend(batches.size(), event.now);
    if (had_none) {
      event.host.tasks_came(job, event.now);
    }
    return;
  }
  if (progress_.rounds == 0) {
    progress_.begun_at = event.now;
    progress_.saved_at = event.now;
  }
  event.host.begin_round(job, ++progress_.rounds, batches.size(), event.now);
}

void PredictionWork::stop(const WorkEvent& event) {
  while (event.job.round && progress_.rows_saved < progress_.rows_in) {
    save_range(event);
  }
}

void PredictionWork::save_range(const WorkEvent& event) {
  Job& job = event.job;
  std::uint64_t rows = 0;
  std::uint32_t end = progress_.batches_saved;
  while (end < progress_.batches_in && rows * progress_.layout.row_bytes() < kSavedBytes) {
    rows += progress_.batch(end++).rows.count;
  }
  const std::uint64_t first =
      planted("range-overlaps") ? progress_.rows_durable : progress_.rows_saved;
  PredictedRange range{.first_row = first, .rows = rows, .wrong = 0, .predictions = {}};
  Predictions all;
  all.classes.reserve(rows * progress_.layout.row_bytes());
  all.values.reserve(rows * progress_.layout.value_bytes());
  for (; progress_.batches_saved < end; ++progress_.batches_saved) {
    const TaskResult& result = job.round->task(progress_.batches_saved).result;
    const PredictionsView predictions = unpacked(*result.delta.bytes, progress_.layout);
    progress_.batches.pop_front();
    all.classes += predictions.classes;
    all.values += predictions.values;
    range.wrong += result.wrong;
    range.unlabelled += result.unlabelled;
  }
  job.round->forget_before(progress_.batches_saved);
  range.predictions = make_blob(std::move(all.classes) + all.values);
  progress_.rows_saved += rows;
  progress_.wrong_saved += range.wrong;
  progress_.unlabelled_saved += range.unlabelled;
  progress_.saved_at = event.now;
  const std::uint64_t ticket = event.host.save_progress(
      job, RowsPredicted{job.id, range, event.host.tallies(job)}, event.now, event.actions);
  range.predictions.bytes.reset();
  unsaved_.emplace_back(ticket, std::move(range));
}

void PredictionWork::save_if_due(const WorkEvent& event) {
  const Job& job = event.job;
  if (!job.round) {
    return;
  }
  while (progress_.batches_in < job.round->size() &&
         job.round->task(progress_.batches_in).place == Round::Place::kDone) {
    progress_.rows_in += progress_.batch(progress_.batches_in).rows.count;
    ++progress_.batches_in;
  }
  // What has waited behind a late batch goes bit by bit, so that no commit is long.
  while (job.round && progress_.rows_saved < progress_.rows_in && is_save_due(event) &&
         (progress_.rows_saved - progress_.rows_durable) * progress_.layout.row_bytes() <
             2 * kSavedBytes) {
    save_range(event);
    end_if_over(event);
  }
}

bool PredictionWork::is_save_due(const WorkEvent& event) const {
  const Job& job = event.job;
  const bool is_window_full = progress_.batches_in - progress_.batches_saved >=
                              window(progress_, event.host.tasks_ahead()) / 2;
  const bool is_over = job.round->complete();
  const bool is_time =
      !job.unsaved_since && event.now - progress_.saved_at >= save_interval(progress_);
  return is_over || is_window_full || is_time ||
         (progress_.rows_in - progress_.rows_saved) * progress_.layout.row_bytes() >= kSavedBytes;
}

std::optional<TimePoint> PredictionWork::next_step(const Job& job) const {
  if (job.unsaved_since || progress_.rows_in == progress_.rows_saved) {
    return std::nullopt;
  }
  return progress_.saved_at + save_interval(progress_);
}

void PredictionWork::task_diverged(const WorkEvent& event, std::uint32_t task) {
  event.host.end(event.job,
                 JobState::kFailed,
                 {"internal",
                  "nodes reported that " + name_of(event.job, task) +
                      " diverged, which is only possible in training"},
                 event.now,
                 event.actions);
}

void PredictionWork::take(const WorkEvent& event, WorkNews news) {
  const std::uint32_t batch_rows = std::get<BatchRowsSet>(news).batch_rows;
  if (progress_.batch_rows == batch_rows) {
    return;
  }
  progress_.batch_rows = batch_rows;
  ++event.job.version;
  event.host.save(BatchSizeChanged{event.job.id, batch_rows}, event.actions);
  if (event.job.round) {
    reclaim_batches(event);
  }
}

void PredictionWork::reclaim_batches(const WorkEvent& event) {
  event.host.take_back_queued(event.job);
  event.job.round->cut_untouched();
  while (progress_.batches_saved + progress_.batches.size() > event.job.round->size()) {
    progress_.rows_cut -= progress_.batches.back().rows.count;
    progress_.batches.pop_back();
  }
}

void PredictionWork::end_if_over(const WorkEvent& event) {
  const std::uint64_t missed = planted("ended-before-all-rows") ? progress_.batch_rows : 0;
  if (progress_.rows_saved + missed < progress_.rows) {
    return;
  }
  std::string message = "all " + std::to_string(progress_.rows) + " rows predicted";
  if (plan().labelled) {
    message += "; " + accuracy_in_words(progress_);
  }
  event.host.end(event.job, JobState::kSucceeded, {"succeeded", message}, event.now, event.actions);
}

void PredictionWork::round_dropped(Job& job) {
  progress_.batches.clear();
  progress_.batches_saved = 0;
  progress_.batches_in = 0;
  progress_.rows_in = progress_.rows_saved;
  progress_.rows_cut = progress_.rows_saved;
  job.offers_before = job.last_offer;
}

void PredictionWork::saved(const WorkEvent& /*event*/, std::uint64_t ticket) {
  GRADMILL_CHECK(!unsaved_.empty() && unsaved_.front().first == ticket);
  PredictedRange range = std::move(unsaved_.front().second);
  unsaved_.pop_front();
  GRADMILL_CHECK(range.first_row == progress_.rows_durable);
  progress_.rows_durable += range.rows;
  progress_.wrong_durable += range.wrong;
  progress_.unlabelled_durable += range.unlabelled;
  progress_.durable.push_back(std::move(range));
}

Blob PredictionWork::release() { return std::exchange(model_, {}); }

void PredictionWork::check_invariants(const Job& job) const {
  GRADMILL_CHECK(model_.bytes != nullptr);
  GRADMILL_CHECK(progress_.rows_durable <= progress_.rows_saved &&
                 progress_.rows_saved <= progress_.rows);
  GRADMILL_CHECK(job.unsaved_since.has_value() == (progress_.rows_durable < progress_.rows_saved));
  GRADMILL_CHECK(!job.round || !job.move);
  GRADMILL_CHECK(progress_.rows_saved <= progress_.rows_in &&
                 progress_.rows_in <= progress_.rows_cut && progress_.rows_cut <= progress_.rows);
  GRADMILL_CHECK(progress_.batches_saved <= progress_.batches_in);
  if (job.round) {
    GRADMILL_CHECK(progress_.batches_in <= job.round->size());
    GRADMILL_CHECK(job.round->first() == progress_.batches_saved);
    GRADMILL_CHECK(job.round->size() == progress_.batches_saved + progress_.batches.size());
  }
}

const PredictionProgress* prediction_of(const Job& job) {
  const auto* const work = dynamic_cast<const PredictionWork*>(job.work.get());
  return work == nullptr ? nullptr : &work->progress();
}

}  // namespace gradmill::coordinator
