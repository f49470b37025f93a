// What a folder that was loaded no longer needs.
#include <array>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <system_error>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/fit_files.h"
#include "coordinator/store/load/damaged_files.h"
#include "coordinator/store/load/state_loader.h"

namespace gradmill::coordinator {
namespace {

bool is_kept(const std::string& name, const StoreEntry& entry) {
  const std::optional<std::uint32_t> round = round_in(name);
  return name == "job" || name == "state" || (round && *round <= entry.progress.round) ||
         is_waiting_fit(name, entry.progress);
}

}  // namespace

void StateLoader::tidy() {
  try {
    for (const std::uint64_t number : left_out_) {
      if (const auto folder = folders_.find(number); folder != folders_.end()) {
        const FoundJob& found = folder->second.found;
        keep_damaged(paths_, files_, found.path, found.name, loaded_.state.notes);
        folders_.erase(folder);
      }
    }
    std::vector<std::string> left_alone;
    std::map<std::uint64_t, const StoreEntry*> entries;
    for (const auto& [job, entry] : loaded_.index.jobs) {
      entries[entry.definition->number] = &entry;
    }
    for (const auto& [number, folder] : folders_) {
      if (const auto entry = entries.find(number); entry != entries.end()) {
        tidy_job(folder, *entry->second);
      } else if (may_be_wanted(folder)) {
        left_alone.push_back("jobs/" + folder.found.name);
      } else {
        remove_from(folder.found.path, leftovers_in(folder.found), files_);
      }
    }
    for (const Folder& twin : twins_) {
      if (may_be_wanted(twin)) {
        left_alone.push_back("jobs/" + twin.found.name);
      }
    }
    for (const std::string& folder : find_unfinished_jobs(paths_)) {
      remove_from(folder, own_files_in(folder), files_);
    }
    for (const std::string& name : temporary_files_in(paths_.jobs())) {
      files_.remove(paths_.jobs() + "/" + name);  // Large files whose commit never came.
    }
    files_.sync(std::array{paths_.jobs()});
    models_.tidy(loaded_, left_alone);
    tell_of_left_alone(left_alone);
    for (const std::string& name : paths_.names()) {
      if (is_temporary_name(name) && is_own_file(paths_.at(name))) {
        files_.remove(paths_.at(name));
      }
    }
    // A mark that files are gone would else hide the next disk that is not mounted.
    for (const std::string& mark :
         {paths_.suspect(), paths_.gone("jobs"), paths_.gone("models"), paths_.gone("shards")}) {
      if (is_empty_file(mark)) {
        files_.remove(mark);
      }
    }
    find_left_shards();
  } catch (const std::system_error&) {
    note("cannot remove some obsolete files");
  }
}

bool StateLoader::may_be_wanted(const Folder& folder) const {
  return folder.definition &&
         (is_of_another(folder) || (folder.definition->commit != commit_ &&
                                    !loaded_.left_behind.contains(folder.found.number)));
}

void StateLoader::find_left_shards() {
  // Who has something to put right may need the data of jobs that are not here.
  if (!loaded_.state.notes.empty() || is_there(paths_.damaged())) {
    return;
  }
  for (const std::string& name : names_below(paths_.shards())) {
    const std::optional<Digest> digest = digest_in(name);
    const std::string path = paths_.shards() + "/" + name;
    if (digest && !loaded_.index.uses.contains(*digest) && is_own_file(path)) {
      loaded_.index.left_shards[*digest] = std::filesystem::file_size(path);
    }
  }
}

void StateLoader::tell_of_left_alone(const std::vector<std::string>& names) {
  if (names.empty()) {
    return;
  }
  const std::size_t more = names.size() - 1;
  note(names.front() + (more == 0 ? "" : " (and " + std::to_string(more) + " more)") +
       " was ignored: it belongs to an unknown job or model (copied from elsewhere, or left over "
       "from a deletion); move it back or delete it");
}

void StateLoader::tidy_job(const Folder& folder, const StoreEntry& entry) {
  bool changed = false;
  for (const std::string& name : names_below(folder.found.path)) {
    if (!is_kept(name, entry) && !predicted_.is_kept(entry.definition->number, name) &&
        is_own_file(folder.found.path + "/" + name)) {
      files_.remove(folder.found.path + "/" + name);
      changed = true;
    }
  }
  auto& generations = loaded_.index.generations[entry.definition->number];
  generations.erase(generations.upper_bound(entry.progress.round), generations.end());
  if (changed) {
    files_.sync(std::array{folder.found.path});
  }
}

}  // namespace gradmill::coordinator
