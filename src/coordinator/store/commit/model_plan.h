// What a batch of records changes about models.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/record.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/store_entry.h"

namespace gradmill::coordinator {

/// The part of a CommitPlan that is about models. The records must outlive it. For one thread.
class ModelPlan {
 public:
  ModelPlan(const StatePaths& paths, const StoreIndex& index, const AheadFiles& ahead)
      : paths_(paths), index_(index), ahead_(ahead) {}

  /// Takes its number from `next_number`, unless the version is there already.
  void apply(const ModelAdded& record, std::uint64_t& next_number);
  void apply(const ModelAliases& record);
  void apply(const ModelRemoved& record);

  void gather_files(FileBatch& batch, std::uint64_t commit) const;
  void write_rows(Database& database) const;
  void update(StoreIndex& index) const;
  /// Of the files that gather_files() adds.
  [[nodiscard]] std::vector<std::string> new_paths() const;
  /// Numbers of the versions that the commit removes; their files may go.
  [[nodiscard]] const std::vector<std::uint64_t>& removed() const { return removed_; }
  /// Files of aliases of models that are not here, whose names new models of the commit need.
  [[nodiscard]] std::vector<std::string> in_the_way() const;
  /// Other files that it makes needless.
  [[nodiscard]] std::vector<std::string> needless() const;

 private:
  using Key = std::pair<std::string, std::uint32_t>;
  [[nodiscard]] std::optional<std::uint64_t> number_of(const Key& key) const;
  void remove(const Key& key);
  /// Whether somebody else has a file there, where no stored version or model has one.
  [[nodiscard]] bool is_taken(const std::string& path) const;

  const StatePaths& paths_;
  const StoreIndex& index_;
  const AheadFiles& ahead_;
  std::map<Key, std::optional<std::uint64_t>> touched_;  // Nothing: removed.
  std::map<std::uint64_t, const ModelAdded*> added_;
  std::map<std::string, const ModelAliases*> aliases_;  // Null: removed.
  std::vector<std::uint64_t> removed_;
  std::vector<std::function<void(Database&)>> rows_;
};

}  // namespace gradmill::coordinator
