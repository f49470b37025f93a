// Makes the rows anew from the files.
#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/load/state_loader.h"

namespace gradmill::coordinator {

void StateLoader::move_database_aside() {
  loaded_.database.reset();
  const std::string aside = free_name(paths_.database() + ".damaged-");
  // The log first: beside another database it would be taken for that one's.
  for (const char* suffix : {"-wal", "-shm", ""}) {
    if (is_there(paths_.database() + suffix)) {
      files_.rename(paths_.database() + suffix, aside + suffix);
    }
  }
  files_.sync(std::array{paths_.root()});
}

void StateLoader::move_companions_aside() {
  for (const std::string& path : foreign_companions(paths_.database())) {
    const std::string aside = free_name(path + ".left-alone-");
    files_.rename(path, aside);
    note("a database file is damaged or was not created by gradmill; it was renamed to " + aside);
  }
}

void StateLoader::rebuild(const std::string& why) {
  move_database_aside();
  rebuilt_ = true;
  make_tables_ = true;
  content_ = {};
  loaded_.left_behind.clear();
  loaded_.models_removed.clear();
  loaded_.database = std::make_unique<Database>(paths_.database());
  std::map<std::string, std::uint64_t> newest;
  for (const auto& [number, folder] : folders_) {
    // As with models: one of another coordinator counts where there is no other.
    if (folder.definition) {
      std::uint64_t& known = newest[folder.definition->value.job];
      if (known == 0 || is_of_another(folders_.at(known)) || !is_of_another(folder)) {
        known = number;
      }
    }
  }
  for (const auto& [number, folder] : folders_) {
    if (folder.is_copy) {
      continue;
    }
    if (!folder.definition) {
      note("the job in the directory jobs/" + folder.found.name +
           " was skipped: its specification is damaged; the directory is kept in damaged/");
      left_out_.push_back(number);
      continue;
    }
    const Definition& definition = folder.definition->value;
    if (newest[definition.job] != number) {
      continue;
    }
    loaded_.index.commits = std::max(loaded_.index.commits, folder.definition->commit);
    if (folder.state) {
      loaded_.index.commits = std::max(loaded_.index.commits, folder.state->commit);
    }
    if (auto progress = progress_in(folder)) {
      if (definition.specification->prediction()) {
        loaded_.index.commits =
            std::max(loaded_.index.commits,
                     predicted_.rebuild(folder.found, definition, folder.state, *progress));
      }
      content_.jobs.emplace_back(definition, std::move(*progress));
    } else {
      leave_out(definition, words_for_damaged_weights(*definition.specification));
    }
  }
  models_.rebuild(content_, loaded_.index.commits, loaded_.state.notes);
  // Files that are away may be of later commits. Were such a number given again, a start would take
  // the file for what an interrupted commit left, and remove it.
  constexpr std::uint64_t kBeyondAllOfOneRun = std::uint64_t{1} << 32U;
  loaded_.index.commits =
      std::max({loaded_.index.commits, last_start_, members_ ? members_->commit : 0}) +
      kBeyondAllOfOneRun;
  note("the database was damaged (" + why +
       ") and has been rebuilt from the other state files: round metrics and job events are lost" +
       (members_ ? "" : ", as is the list of joined nodes"));
}

std::optional<StoredProgress> StateLoader::progress_in(const Folder& folder) {
  if (folder.state && has_ended(folder.state->value.state)) {
    return folder.state->value;
  }
  const auto& generations = folder.found.generations;
  for (auto round = generations.rbegin(); round != generations.rend(); ++round) {
    auto generation = read_generation(folder.found.path, folder.definition->value, *round);
    if (generation) {
      loaded_.index.commits = std::max(loaded_.index.commits, generation->commit);
      StoredProgress progress = std::move(generation->value.progress);
      progress.state = folder.state ? folder.state->value.state : JobState::kPending;
      if (folder.state && folder.state->commit > generation->commit) {
        progress.place = folder.state->value.place;
      }
      progress.end = {};
      progress.ended_ms = 0;
      if (round != generations.rbegin()) {
        note("job " + folder.definition->value.job + " resumes from " + in_rounds(*round) +
             ": its later weights are damaged");
      }
      if (!folder.state && is_there(state_path(folder.found.path))) {
        note("job " + folder.definition->value.job +
             " resumes, although it may have been paused or have ended: its state is damaged");
      }
      return progress;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill::coordinator
