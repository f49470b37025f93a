// What a batch of records changes, worked out before anything is changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/record.h"
#include "coordinator/store/commit/model_plan.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/predicted_files.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/store_entry.h"

namespace gradmill::coordinator {

/// Of one commit. The records must outlive it. For one thread.
class CommitPlan {
 public:
  /// `ahead` has files that were written before.
  CommitPlan(const StatePaths& paths, const StoreIndex& index, const AheadFiles& ahead);

  /// Records of jobs that are not there, and submissions of those that are, change nothing.
  void add(const Record& record);

  /// Adds the files that must be durable before the rows.
  void gather_files(FileBatch& batch);
  /// Changes the rows, within a transaction.
  void write_rows(Database& database) const;
  /// Changes the index as the rows were changed.
  void update(StoreIndex& index) const;

  /// Rounds whose weights gather_files() adds, by the job's number.
  [[nodiscard]] std::map<std::uint64_t, std::uint32_t> generations() const;
  /// Ensembles that have gone on or ended, so that some of their fits may be needless.
  [[nodiscard]] std::set<std::string> advanced_ensembles() const;
  /// Jobs that are new.
  [[nodiscard]] std::vector<Definition> added() const;
  /// Of the folders of these, and of the files of models that gather_files() adds.
  [[nodiscard]] std::vector<std::string> new_paths() const;
  /// Jobs that are gone.
  [[nodiscard]] const std::vector<Definition>& removed() const { return removed_; }
  [[nodiscard]] const ModelPlan& models() const { return models_; }

 private:
  struct Touched {
    StoreEntry entry;
    const JobAdded* added = nullptr;
    std::string definition_text;  // Of those that were added.
    bool moved = false;
    bool has_news = false;  // Those are in the rows alone, until the next file of the job has them.
    std::optional<Checkpoint> checkpoint;
    std::vector<PredictedAt> predicted;
    std::vector<const FinishedFit*> fits;
  };

  void apply(const JobAdded& record);
  void apply(const JobStarted& record);
  void apply(const ResultTaken& record);
  void apply(const RoundFinished& record);
  void apply(const FitFinished& record);
  void apply(const RowsPredicted& record);
  void apply(const BatchSizeChanged& record);
  void apply(const StateChanged& record);
  void apply(const JobRemoved& record);
  void apply(const JobLogged& record);
  void apply(const NodeAdded& record);
  void apply(const NodeRemoved& record);
  void apply(const NodeTakenOut& record);
  void apply(const SchedulingSet& record);
  void keep(const StoredNode& node);
  void apply(const ModelAdded& record) { models_.apply(record, next_number_); }
  void apply(const ModelAliases& record) { models_.apply(record); }
  void apply(const ModelRemoved& record) { models_.apply(record); }
  void apply(const CallMade& record);
  /// Whether somebody else has a folder where that of the job would be.
  [[nodiscard]] bool is_taken(const std::string& job, std::uint64_t number) const;
  /// The members as the records so far leave them, to be changed.
  StoredMembers& members();
  /// The job as the records so far leave it; null if there is none.
  Touched* find(const std::string& job);
  void gather_job(FileBatch& batch, const Touched& touched) const;

  const StatePaths& paths_;
  const StoreIndex& index_;
  const AheadFiles& ahead_;
  std::uint64_t commit_;
  std::uint64_t next_number_;
  std::map<std::string, std::optional<Touched>> touched_;  // Nothing: removed.
  std::vector<Definition> removed_;
  std::optional<StoredMembers> members_;  // Nothing: not changed.
  ModelPlan models_;
  std::vector<std::function<void(Database&)>> rows_;
};

}  // namespace gradmill::coordinator
