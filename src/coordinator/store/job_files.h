// The files of jobs and shards in the state folder: their names, what is in them, and what is
// there.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "coordinator/core/record.h"
#include "coordinator/store/files/ahead_files.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/job_folder.h"
#include "coordinator/store/json/stored_texts.h"

namespace gradmill::coordinator {

/// Far above the text of a job with as many shards as are allowed and the longest messages.
inline constexpr std::uint64_t kTextBytesMax = std::uint64_t{64} << 20U;

/// Names of files, all below the state folder.
class StatePaths {
 public:
  explicit StatePaths(std::string root) : root_(std::move(root)) {}
  [[nodiscard]] const std::string& root() const { return root_; }
  [[nodiscard]] std::string at(std::string_view name) const;
  /// Of all that is in the folder itself, which people may give as a link.
  [[nodiscard]] std::vector<std::string> names() const;
  [[nodiscard]] std::string lock() const { return at("lock"); }
  [[nodiscard]] std::string identity() const { return at("identity"); }
  [[nodiscard]] std::string members() const { return at("members"); }
  [[nodiscard]] std::string database() const { return at("gradmill.db"); }
  /// What a full disk is relieved by.
  [[nodiscard]] std::string reserve() const { return at("reserve"); }
  /// There if the database has shown damage; the next start checks all of it.
  [[nodiscard]] std::string suspect() const { return at("suspect"); }
  [[nodiscard]] std::string shards() const { return at("shards"); }
  [[nodiscard]] std::string jobs() const { return at("jobs"); }
  [[nodiscard]] std::string models() const { return at("models"); }
  /// Where folders of jobs go that nothing can be made of.
  [[nodiscard]] std::string damaged() const { return at("damaged"); }
  /// The empty file by which people tell one start that the files of the folder are gone for good.
  [[nodiscard]] std::string gone(const std::string& folder) const { return at(folder + "/gone"); }
  [[nodiscard]] std::string shard(const Digest& digest) const;
  [[nodiscard]] std::string job_folder(const Definition& definition) const;

 private:
  std::string root_;
};

/// A folder of a job as its names tell.
struct FoundJob {
  std::uint64_t number = 0;
  // Of the folder.
  std::string name;
  std::string path;
  std::set<std::uint32_t> generations;  ///< Rounds of which there are weights.
  /// Bytes of the files of predicted ranges, by their first rows.
  std::map<std::uint64_t, std::uint64_t> predicted;
};

/// The folders of jobs, ascending: those of their names in which the store wrote something.
[[nodiscard]] std::vector<FoundJob> find_jobs(const StatePaths& paths,
                                              const std::set<std::string>& left_out = {});

/// Paths of the folders that were being made or removed when the process ended.
[[nodiscard]] std::vector<std::string> find_unfinished_jobs(const StatePaths& paths);

/// "NUMBER-ID": ids have no other characters than letters, digits, '-', '_' and '.'.
[[nodiscard]] std::string name_of_folder(const Definition& definition);
/// Whether the store made the folder for this job; not so of a copy.
[[nodiscard]] bool is_folder_of(const FoundJob& folder, const Definition& definition);

/// Those that may go if no stored job has the folder: all, unless its definition is that of another
/// folder, as in a copy: then none may; or cannot be read: then what an interrupted commit left.
[[nodiscard]] std::vector<std::string> leftovers_in(const FoundJob& job);

[[nodiscard]] std::string definition_path(const std::string& folder);
[[nodiscard]] std::string state_path(const std::string& folder);
[[nodiscard]] std::string weights_path(const std::string& folder, std::uint32_t round);

/// Of a file of weights; nothing if that is no such name.
[[nodiscard]] std::optional<std::uint32_t> round_in(std::string_view name);
/// Of the file of a predicted range; nothing if that is no such name.
[[nodiscard]] std::optional<std::uint64_t> first_row_in(std::string_view name);

/// A whole file, or nothing if there is none, but a link, say, or it has more than `bytes_max`.
[[nodiscard]] std::optional<std::string> read_if_there(const std::string& path,
                                                       std::uint64_t bytes_max);

/// Whether the shard is there, with every byte as it is in `blob`.
[[nodiscard]] bool is_stored(const StatePaths& paths, const Blob& blob);

/// The file among the shards that has this content, if it is sound.
[[nodiscard]] std::optional<Blob> read_shard(const StatePaths& paths, const BlobRef& ref);

/// What a verified file says, and which commit wrote it.
template <class T>
struct FromFile {
  T value;
  std::uint64_t commit = 0;
  /// Of a job's definition, a model and its aliases: whose they are; empty: nothing says it.
  std::string owner{};
};

/// Whether what has this owner was moved here from the state folder of another coordinator.
[[nodiscard]] inline bool is_of_another(const std::string& owner, const std::string& coordinator) {
  return !owner.empty() && !coordinator.empty() && owner != coordinator;
}

/// A progress text with the number of its job, so that a file in a wrong folder shows.
[[nodiscard]] std::string numbered(std::uint64_t number, const StoredProgress& progress);
/// Throws Damage, also if it is that of another job.
[[nodiscard]] StoredProgress progress_of_job(std::uint64_t number, std::string_view text);

// The parse_ functions return what the bytes of a file say, if every one is as it was written. The
// read_ functions do so with the file in the folder of the job, if it is there.

[[nodiscard]] FileContent definition_file(std::uint64_t commit, std::string text);
[[nodiscard]] std::optional<FromFile<Definition>> parse_definition(std::string_view bytes);
[[nodiscard]] std::optional<FromFile<Definition>> read_definition(const std::string& folder);

[[nodiscard]] FileContent state_file(std::uint64_t commit,
                                     std::uint64_t number,
                                     const StoredProgress& progress);
[[nodiscard]] std::optional<FromFile<StoredProgress>> parse_state(std::string_view bytes,
                                                                  std::uint64_t number);
[[nodiscard]] std::optional<FromFile<StoredProgress>> read_state(const std::string& folder,
                                                                 std::uint64_t number);

/// A checkpoint with what goes with it.
struct Generation {
  StoredProgress progress;
  Checkpoint checkpoint;
};

/// Those of generation 0. A prediction job's only names its model file and has no bytes: the file
/// is among the shards, once for all jobs.
[[nodiscard]] Blob first_weights_of(const JobAdded& added);
/// Keeps views of the checkpoint's bytes; `ahead` may have them in a file already.
[[nodiscard]] FileContent weights_file(std::uint64_t commit,
                                       std::uint64_t number,
                                       const StoredProgress& progress,
                                       const Checkpoint& checkpoint,
                                       const AheadFiles* ahead = nullptr);
/// What is large in such a file.
[[nodiscard]] LargeSections large_sections(const Checkpoint& checkpoint);
/// The generation of `round`. Its weights are as in first_weights_of(), unless format 1 wrote them.
[[nodiscard]] std::optional<FromFile<Generation>> parse_generation(std::string_view bytes,
                                                                   const Definition& definition,
                                                                   std::uint32_t round);
[[nodiscard]] std::optional<FromFile<Generation>> read_generation(const std::string& folder,
                                                                  const Definition& definition,
                                                                  std::uint32_t round);

}  // namespace gradmill::coordinator
