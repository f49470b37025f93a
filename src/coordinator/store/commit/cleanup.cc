#include "coordinator/store/commit/cleanup.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <string>
#include <system_error>
#include <variant>
#include <vector>

#include "base/event_log.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/fit_files.h"
#include "coordinator/store/model_files.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kGenerations = 2;
constexpr std::size_t kModelsAtOnce = 16;
constexpr std::size_t kFitsAtOnce = 16;
constexpr std::chrono::milliseconds kReadingTurn{10};
constexpr std::size_t kShardsAtOnce = 64;
constexpr std::uint64_t kBytesInOneGo = std::uint64_t{64} << 20U;

void drop(FileSystem& files, const std::string& file) {
  if (is_own_file(file)) {
    files.remove(file);
  }
}

void drop_generations(const StatePaths& paths,
                      FileSystem& files,
                      std::uint64_t number,
                      StoreIndex& index) {
  const auto job = std::find_if(index.jobs.begin(), index.jobs.end(), [&](const auto& entry) {
    return entry.second.definition->number == number;
  });
  auto& rounds = index.generations[number];
  while (rounds.size() > kGenerations) {
    drop(files, weights_path(paths.job_folder(*job->second.definition), *rounds.begin()));
    rounds.erase(rounds.begin());
  }
}

/// As many as can go in a moment; whether these were all.
bool drop_fits(const StatePaths& paths, FileSystem& files, const StoreEntry& job) {
  const std::string folder = paths.job_folder(*job.definition);
  const std::string start = folder + "/";
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (const std::string& name : names_below(folder)) {
    const std::string file = start + name;
    if (name.starts_with(kFitPrefix) && !is_waiting_fit(name, job.progress) && is_own_file(file)) {
      if (++count > kFitsAtOnce || bytes >= kBytesInOneGo) {
        return false;
      }
      bytes += std::filesystem::file_size(file);
      files.remove(file);
    }
  }
  return true;
}

}  // namespace

void drop_needless(const StatePaths& paths,
                   FileSystem& files,
                   const CommitPlan& plan,
                   StoreIndex& index) {
  try {
    for (const auto& [number, round] : plan.generations()) {
      drop_generations(paths, files, number, index);
    }
    for (const Definition& definition : plan.removed()) {
      const std::string folder = paths.job_folder(definition);
      if (is_removed_in_parts(folder)) {
        index.left_folders.push_back(hide(folder, files));
      } else {
        remove_from(folder, own_files_in(folder), files);
      }
    }
    for (const std::string& file : plan.models().needless()) {
      drop(files, file);
    }
  } catch (const std::system_error&) {
    // The folder is sound, and client gc finds what is left.
    for (const Definition& definition : plan.removed()) {
      index.left_over.insert(paths.job_folder(definition));
    }
    for (const std::string& file : plan.models().needless()) {
      index.left_over.insert(file);
    }
  }
}

void drop_attempts(const StatePaths& paths,
                   FileSystem& files,
                   std::span<const Record> records,
                   StoreIndex& index) {
  for (const Record& record : records) {
    if (!std::holds_alternative<JobAdded>(record) &&
        !std::holds_alternative<StateChanged>(record) &&
        !std::holds_alternative<JobRemoved>(record)) {
      continue;
    }
    const auto attempts = index.attempts.extract(job_of(record));
    if (attempts.empty()) {
      continue;
    }
    const auto stored = index.jobs.find(attempts.key());
    for (const auto& [number, definition] : attempts.mapped()) {
      if (stored == index.jobs.end() || stored->second.definition->number != number) {
        try_remove_job(files, paths.job_folder(definition));
      }
      for (const BlobRef& ref : definition.specification->stored_blobs()) {
        index.leave(ref);
      }
    }
  }
}

void drop_some_of_jobs(FileSystem& files, StoreIndex& index) {
  if (index.left_folders.empty()) {
    return;
  }
  try {
    const std::string& folder = index.left_folders.back();
    const std::vector<std::string> names = some_own_files_in(folder);
    remove_from(folder, names, files);
    if (names.empty()) {
      index.left_folders.pop_back();
    }
  } catch (const std::system_error&) {
    index.left_folders.pop_back();  // The folder is sound, and client gc finds what is left.
  }
}

void drop_some_fits(const StatePaths& paths, FileSystem& files, StoreIndex& index) {
  if (index.left_fits.empty()) {
    return;
  }
  auto name = index.left_fits.extract(index.left_fits.begin());
  const auto job = index.jobs.find(name.value());
  try {
    if (job != index.jobs.end() && !drop_fits(paths, files, job->second)) {
      index.left_fits.insert(std::move(name));
    }
  } catch (const std::system_error&) {  // The folder is sound, and the next start removes them.
  }
}

void drop_some_models(const StatePaths& paths, FileSystem& files, StoreIndex& index) {
  std::set<std::uint64_t>& numbers = index.left_models;
  std::uint64_t bytes = 0;
  for (std::size_t n = 0; n < kModelsAtOnce && bytes < kBytesInOneGo && !numbers.empty(); ++n) {
    const std::string file = model_path(paths, numbers.extract(numbers.begin()).value());
    try {
      bytes += is_real_file(file) ? std::filesystem::file_size(file) : 0;
      drop(files, file);
    } catch (const std::system_error&) {
      index.left_over.insert(file);  // The folder is sound, and client gc finds what is left.
    }
  }
}

void drop_some_shards(const StatePaths& paths,
                      FileSystem& files,
                      StrayJobs& strays,
                      StoreIndex& index) {
  if (index.left_shards.empty()) {
    return;
  }
  std::uint64_t bytes = 0;
  try {
    const auto others = strays.find(index.folders(), StrayJobs::Clock::now() + kReadingTurn);
    if (!others) {
      return;
    }
    for (const auto& job : *others) {
      for (const BlobRef& ref : job->blobs) {
        index.left_shards.erase(ref.digest);
      }
    }
    for (std::size_t n = 0;
         n < kShardsAtOnce && bytes < kBytesInOneGo && !index.left_shards.empty();
         ++n) {
      const auto shard = index.left_shards.extract(index.left_shards.begin());
      const std::string path = paths.shard(shard.key());
      if (const auto ahead = index.ahead.find(shard.key()); ahead != index.ahead.end()) {
        ahead->second = shard.mapped();
      } else if (is_file_of(path, shard.mapped())) {
        files.remove(path);
        bytes += shard.mapped();
      }
    }
  } catch (const std::system_error&) {
    index.left_shards.clear();  // The folder is sound, and client gc finds what is left.
  }
}

void move_aside(FileSystem& files, const std::string& path) {
  const std::string aside = free_name(path + ".left-alone-");
  files.rename(path, aside);
  log_event({.level = LogLevel::kWarning,
             .event = "state_repaired",
             .message =
                 "a new model has the same name as an ignored model, whose aliases were moved to " +
                 aside});
}

bool drop_spare_generations(const StatePaths& paths,
                            FileSystem& files,
                            std::span<const Record> records,
                            StoreIndex& index) {
  bool dropped = false;
  for (const Record& record : records) {
    const auto* const moved = std::get_if<StateChanged>(&record);
    const bool needs_room = std::holds_alternative<RoundFinished>(record) ||
                            (moved != nullptr && moved->version != nullptr);
    const auto job = needs_room ? index.jobs.find(job_of(record)) : index.jobs.end();
    if (job == index.jobs.end()) {
      continue;
    }
    const StoreEntry& entry = job->second;
    auto& rounds = index.generations[entry.definition->number];
    while (!rounds.empty() && *rounds.begin() < entry.progress.round) {
      drop(files, weights_path(paths.job_folder(*entry.definition), *rounds.begin()));
      rounds.erase(rounds.begin());
      dropped = true;
    }
  }
  return dropped;
}

}  // namespace gradmill::coordinator
