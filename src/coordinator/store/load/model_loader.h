// Finds out which models a state folder holds.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/load/loaded_state.h"
#include "coordinator/store/model_files.h"
#include "coordinator/store/sqlite/database.h"

namespace gradmill::coordinator {

/// The part of a StateLoader that is about models, by the same rules: rows decide, files that go
/// further are what a crash left, and where the rows are damaged the files decide. For one thread.
class ModelLoader {
 public:
  /// `coordinator` is whose the folder was before this start, once that is known.
  ModelLoader(const StatePaths& paths, FileSystem& files, const std::string& coordinator)
      : paths_(paths), files_(files), coordinator_(coordinator) {}

  /// Looks what files there are.
  void find();
  [[nodiscard]] bool empty() const { return found_.numbers.empty() && aliases_.empty(); }
  /// Above all numbers of files that the store wrote.
  [[nodiscard]] std::uint64_t next_number() const;
  /// Whether some file was written after commit `next`.
  [[nodiscard]] bool is_behind(const DatabaseContent& content, std::uint64_t next) const;
  /// Fills `content` from the files; `commits` is raised to the newest that wrote one.
  void rebuild(DatabaseContent& content, std::uint64_t& commits, std::vector<std::string>& notes);
  /// Takes over what the rows say and the files keep, and mends what is not so in the files.
  void recover(DatabaseContent& content,
               std::uint64_t commit,
               FileBatch& batch,
               LoadedState& loaded);
  /// The versions that recover() has left out, for want of their files.
  [[nodiscard]] const std::vector<NumberedModel>& left_out() const { return left_out_; }
  /// Within a transaction; all rows if they are made anew.
  void write_rows(Database& database, const LoadedState& loaded, bool rebuilt) const;
  /// Removes files that no row knows, but for those that somebody may want: adds the names of
  /// these, below the state folder, to `left_alone`. Throws std::system_error.
  void tidy(LoadedState& loaded, std::vector<std::string>& left_alone);

 private:
  /// Whether the file, which no row knows, may be all that somebody has of a model: it is neither
  /// what an interrupted commit left, nor of a model that was being removed.
  [[nodiscard]] bool may_be_wanted(const std::string& name,
                                   const LeftoverModel& leftover,
                                   const LoadedState& loaded) const;

  const StatePaths& paths_;
  FileSystem& files_;
  const std::string& coordinator_;
  FoundModels found_;
  std::map<std::string, FromFile<ModelAliases>> aliases_;  // Sound files, by name.
  // Names of the files of aliases whose model is in the database, with no version left.
  std::set<std::string> without_versions_;
  std::vector<ModelAliases> mended_;  // Rows that say something else.
  std::vector<NumberedModel> left_out_;
  std::vector<std::uint64_t> damaged_;  // Numbers; their files are kept.
};

}  // namespace gradmill::coordinator
