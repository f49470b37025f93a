#include "job/prediction/prediction_kind.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/overload.h"
#include "job/planted.h"
#include "job/prediction/batches.h"

namespace gradmill::job {
namespace {

// The interval between outputs grows with the job's running time. A long job thus has few outputs,
// and a crash still loses only a small fraction of its work.
constexpr std::chrono::milliseconds kOutputIntervalMin{250};
constexpr int kOutputsPerRunningTime = 64;
// An output ends with the batch that reaches this size, because readers load whole outputs.
constexpr std::uint64_t kOutputBytes = std::uint64_t{8} << 20U;
// The window bounds the predictions that can pile up behind a straggler or a slow store.
constexpr std::uint64_t kWindowBytes = std::uint64_t{32} << 20U;
constexpr std::uint64_t kWindowBatchesMin = 64;
constexpr std::uint64_t kWindowBatchesMax = 4096;

class PredictionKind final : public Kind {
 public:
  PredictionKind(const Definition& definition, const DurableState& state)
      : specification_(definition.specification),
        cutter_(definition.shard_rows),
        row_bytes_(specification_->prediction()->model.layout.row_bytes()),
        summary_(state.summary),
        next_row_(summary_.rows_done),
        finished_rows_(summary_.rows_done) {}

  void handle(Event event, TimePoint now, Effects& effects) override {
    std::visit(Overload{[&](Started&) { started_at_ = merged_at_ = now; },
                        [&](TaskFinished& task) { finished(task); },
                        [&](TaskDiverged& task) { diverged(task.key, effects); },
                        [&](Committed&) { --unacknowledged_; },
                        [&](BatchSizeChanged& size) { resize_batches(size.rows, effects); },
                        [](auto&) {}},
               event);
    if (!effects.outcome) {
      advance(now, effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    return {.round = 1,
            .tasks_done = batches_done_,
            .rows_done = finished_rows_,
            .fraction = fraction_of(finished_rows_, summary_.rows)};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    const auto found = open_.find(key);
    return found == open_.end() ? "a batch"
                                : fmt::format("the batch of rows {} to {}",
                                              found->second.first_row + 1,
                                              found->second.end_row());
  }

  [[nodiscard]] ShareUnit share_unit() const override { return ShareUnit::kRows; }

 private:
  [[nodiscard]] std::size_t window() const {
    return std::clamp(
        kWindowBytes / row_bytes_ / summary_.batch_rows, kWindowBatchesMin, kWindowBatchesMax);
  }

  void advance(TimePoint now, Effects& effects) {
    if (summary_.rows_done == summary_.rows) {
      effects.outcome = prediction_outcome(*specification_->prediction(), summary_);
      return;
    }
    if (!ready_.empty() && !merging_ && unacknowledged_ == 0) {
      if (const TimePoint due = merge_time(); now >= due) {
        start_merge(now, effects);
      } else {
        effects.timer = due;
      }
    }
    while (next_row_ < summary_.rows && ready_.size() + open_.size() < window()) {
      const TaskKey key = {1, next_batch_++};
      const Batch& batch = open_[key] = cutter_.cut(next_row_, summary_.batch_rows);
      effects.tasks.push_back(batch_task(specification_, key, batch));
      next_row_ = batch.end_row();
    }
  }

  void finished(const TaskFinished& task) {
    ++batches_done_;
    finished_rows_ += open_.at(task.key).rows;
    open_.at(task.key).predictions = task.result.output;
    while (!open_.empty() && open_.begin()->second.is_finished()) {
      ready_.push_back(std::move(open_.begin()->second));
      open_.erase(open_.begin());
    }
  }

  void diverged(TaskKey key, Effects& effects) const {
    effects.outcome =
        Outcome{false,
                "internal",
                fmt::format("nodes reported that {} diverged, which is only possible in training",
                            task_name(key))};
  }

  /// Cancels the batches after the last finished batch, so that their rows are cut again.
  void resize_batches(std::uint32_t rows, Effects& effects) {
    summary_.batch_rows = rows;
    commit({.summary = summary_}, effects);
    while (!open_.empty() && !open_.rbegin()->second.is_finished()) {
      const auto last = std::prev(open_.end());
      effects.cancelled.push_back(last->first);
      next_row_ = last->second.first_row;
      open_.erase(last);
    }
  }

  /// Returns when the ready batches should become an output.
  [[nodiscard]] TimePoint merge_time() const {
    const std::uint64_t end = ready_.back().end_row();
    if (end == summary_.rows || ready_.size() >= window() / 2 ||
        (end - summary_.rows_done) * row_bytes_ >= kOutputBytes) {
      return merged_at_;
    }
    return merged_at_ + std::max<Duration>(kOutputIntervalMin,
                                           (merged_at_ - started_at_) / kOutputsPerRunningTime);
  }

  void start_merge(TimePoint now, Effects& effects) {
    std::vector<Batch> leading;
    for (std::uint64_t bytes = 0; !ready_.empty() && bytes < kOutputBytes; ready_.pop_front()) {
      bytes += ready_.front().rows * row_bytes_;
      leading.push_back(std::move(ready_.front()));
    }
    auto run = [this, specification = specification_, batches = std::move(leading)](
                   const BlobLoader& load, const std::stop_token& /*stop*/) -> Continuation {
      const MergedBatches merged = merge_batches(*specification, batches, load);
      return [this, merged](TimePoint then, Effects& later) {
        commit_output(merged, later);
        advance(then, later);
      };
    };
    effects.computations.push_back({std::move(run)});
    merging_ = true;
    merged_at_ = now;
  }

  void commit_output(const MergedBatches& merged, Effects& effects) {
    const std::uint64_t first_row =
        planted("range-overlaps") ? summary_.rows_done / 2 : summary_.rows_done;
    summary_.rows_done += merged.rows;
    summary_.misclassified += merged.misclassified;
    summary_.unlabelled += merged.unlabelled;
    commit({.summary = summary_, .outputs = {{first_row, merged.predictions}}}, effects);
    merging_ = false;
  }

  void commit(Commit change, Effects& effects) {
    effects.commits.push_back(std::move(change));
    ++unacknowledged_;
  }

  const std::shared_ptr<const JobSpecification> specification_;
  const BatchCutter cutter_;
  const std::uint64_t row_bytes_;  // Of a prediction.
  // In row order, rows are committed, being merged, ready, open, or not yet in a batch.
  Summary summary_;
  bool merging_ = false;
  std::deque<Batch> ready_;        // Finished.
  std::map<TaskKey, Batch> open_;  // From the first unfinished batch on.
  std::uint64_t next_row_;
  std::uint64_t
      finished_rows_;  // Nodes prefer different shards, so these are not the leading rows.
  std::uint32_t next_batch_ = 0;
  std::uint32_t batches_done_ = 0;
  std::size_t unacknowledged_ = 0;
  TimePoint started_at_{};
  TimePoint merged_at_{};
};

}  // namespace

std::unique_ptr<Kind> make_prediction_kind(const Definition& definition,
                                           const DurableState& state) {
  return std::make_unique<PredictionKind>(definition, state);
}

Outcome prediction_outcome(const PredictionPlan& plan, const Summary& summary) {
  std::string message = fmt::format(
      "all {} rows {}", summary.rows, plan.model.layout.embedding > 0 ? "embedded" : "predicted");
  const std::uint64_t labelled = summary.rows - summary.unlabelled;
  if (plan.labelled && labelled == 0) {
    message += "; no row has a label";
  } else if (plan.labelled) {
    const auto correct = static_cast<double>(labelled - summary.misclassified);
    message +=
        fmt::format("; {:.2f} % match their labels", 100 * correct / static_cast<double>(labelled));
  }
  return {true, "succeeded", message};
}

}  // namespace gradmill::job
