#include "coordinator/store/load/model_loader.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/load/alias_recovery.h"
#include "coordinator/store/load/damaged_files.h"

namespace gradmill::coordinator {
namespace {

std::string words_for(const ModelVersion& version) {
  return "version " + std::to_string(version.version) + " of the model " + version.model;
}

}  // namespace

void ModelLoader::find() {
  found_ = find_models(paths_);
  for (const std::string& name : found_.aliases) {
    if (auto aliases = read_aliases(paths_, name)) {
      aliases_.emplace(name, std::move(*aliases));
    }
  }
}

std::uint64_t ModelLoader::next_number() const {
  const auto last =
      std::find_if(found_.numbers.rbegin(), found_.numbers.rend(), [&](std::uint64_t number) {
        return is_own_file(model_path(paths_, number));
      });
  return last == found_.numbers.rend() ? 1 : *last + 1;
}

bool ModelLoader::is_behind(const DatabaseContent& content, std::uint64_t next) const {
  std::set<std::uint64_t> known;
  for (const NumberedModel& model : content.models) {
    known.insert(model.number);
  }
  const bool by_aliases = std::any_of(aliases_.begin(), aliases_.end(), [&](const auto& one) {
    return one.second.commit > next && !is_of_another(one.second.owner, coordinator_);
  });
  return by_aliases ||
         std::any_of(found_.numbers.begin(), found_.numbers.end(), [&](std::uint64_t number) {
           const bool is_new = !known.contains(number) && is_own_file(model_path(paths_, number));
           const auto file = is_new ? read_model(paths_, number) : std::nullopt;
           return file && file->commit > next && !is_of_another(file->owner, coordinator_);
         });
}

void ModelLoader::rebuild(DatabaseContent& content,
                          std::uint64_t& commits,
                          std::vector<std::string>& notes) {
  // The number of a version rises: of two files the later one is not what a deletion left.
  // Those of another coordinator count where there is no other: this may be a copy of its folder.
  std::map<std::pair<std::string, std::uint32_t>, FromFile<NumberedModel>> newest;
  for (const std::uint64_t number : found_.numbers) {
    if (!is_own_file(model_path(paths_, number))) {
      notes.push_back("models/" + std::to_string(number) +
                      " was ignored: it is not a gradmill model, or is too damaged to recognise");
    } else if (auto file = read_model(paths_, number)) {
      commits = std::max(commits, file->commit);
      const ModelVersion& version = file->value.version;
      const auto [known, is_new] = newest.try_emplace({version.model, version.version}, *file);
      if (!is_new && (is_of_another(known->second.owner, coordinator_) ||
                      !is_of_another(file->owner, coordinator_))) {
        known->second = *std::move(file);
      }
    } else {
      notes.push_back("the model in models/" + std::to_string(number) +
                      " was skipped: it is damaged; the file is kept in damaged/");
      damaged_.push_back(number);
    }
  }
  for (auto& [key, model] : newest) {
    content.models.push_back(std::move(model.value));
  }
  for (const auto& [name, aliases] : aliases_) {
    commits = std::max(commits, aliases.commit);
    content.aliases.push_back(aliases.value);
  }
}

void ModelLoader::recover(DatabaseContent& content,
                          std::uint64_t commit,
                          FileBatch& batch,
                          LoadedState& loaded) {
  std::map<std::string, ModelAliases> aliases;
  for (NumberedModel& model : content.models) {
    ModelVersion& version = model.version;
    if (!std::binary_search(found_.numbers.begin(), found_.numbers.end(), model.number)) {
      if (is_empty_file(paths_.gone("models"))) {
        loaded.state.notes.push_back(words_for(version) + " was skipped: its file is lost");
        left_out_.push_back(std::move(model));
        continue;
      }
      // It keeps its aliases: else another version would answer, also once the file is back.
      loaded.state.notes.push_back(
          words_for(version) + " cannot be used: its file models/" + std::to_string(model.number) +
          " is missing; restore the file, import a copy, or delete the version");
    }
    loaded.index.models[{version.model, version.version}] = model.number;
    aliases[version.model].model = version.model;
    loaded.state.models.push_back(std::move(version));
  }
  for (ModelAliases& stored : content.aliases) {
    if (const auto known = aliases.find(stored.model); known != aliases.end()) {
      known->second = std::move(stored);
    } else {
      without_versions_.insert(aliases_name(stored.model));
    }
  }
  std::map<std::string, std::vector<const ModelVersion*>> versions;
  for (const ModelVersion& version : loaded.state.models) {
    versions[version.model].push_back(&version);
  }
  for (auto& [model, known] : aliases) {
    const std::string stored = text_of(known);
    mend_aliases(versions[model], known, loaded.state.notes);
    if (text_of(known) != stored) {
      mended_.push_back(known);
    }
    const std::string name = aliases_name(model);
    const auto file = aliases_.find(name);
    if (file == aliases_.end() || text_of(file->second.value) != text_of(known)) {
      batch.add(paths_.models() + "/" + name, aliases_content(commit, known, coordinator_));
    }
    loaded.state.aliases.push_back(std::move(known));
  }
}

void ModelLoader::write_rows(Database& database, const LoadedState& loaded, bool rebuilt) const {
  for (const NumberedModel& model : left_out_) {
    database.remove_model(model.number);
  }
  for (const ModelAliases& aliases : mended_) {
    database.put_aliases(aliases.model, text_of(aliases));
  }
  if (!rebuilt) {
    return;
  }
  for (const ModelVersion& version : loaded.state.models) {
    const NumberedModel model{loaded.index.models.at({version.model, version.version}), version};
    database.put_model(model, text_of(model));
  }
  for (const ModelAliases& aliases : loaded.state.aliases) {
    database.put_aliases(aliases.model, text_of(aliases));
  }
}

bool ModelLoader::may_be_wanted(const std::string& name,
                                const LeftoverModel& leftover,
                                const LoadedState& loaded) const {
  const auto number = number_in<std::uint64_t>(name);
  if (number && loaded.models_removed.contains(*number)) {
    return false;
  }
  const bool was_interrupted = leftover.commit == loaded.index.commits;
  if (is_of_another(leftover.owner, coordinator_)) {
    return true;
  }
  if (number) {
    return !was_interrupted;
  }
  // Aliases whose versions are away stay for their return, unless a deletion was cut short.
  return without_versions_.contains(name) ||
         (aliases_.contains(name) && !was_interrupted && loaded.models_removed.empty());
}

void ModelLoader::tidy(LoadedState& loaded, std::vector<std::string>& left_alone) {
  std::set<std::string> kept;
  for (const auto& [key, number] : loaded.index.models) {
    kept.insert(std::to_string(number));
    kept.insert(aliases_name(key.first));
  }
  for (const std::uint64_t number : damaged_) {
    const std::string name = "model-" + std::to_string(number);
    keep_damaged(paths_, files_, model_path(paths_, number), name, loaded.state.notes);
  }
  bool changed = !damaged_.empty();
  const FoundModels found = find_models(paths_);
  std::vector<std::string> names = found.others;
  for (const std::uint64_t number : found.numbers) {
    names.push_back(std::to_string(number));
  }
  names.insert(names.end(), found.aliases.begin(), found.aliases.end());
  std::set<std::string> wanted_aliases;
  for (const std::string& name : names) {
    const auto leftover = kept.contains(name) ? std::nullopt : find_leftover(paths_, name);
    if (leftover && (wanted_aliases.contains(name) || may_be_wanted(name, *leftover, loaded))) {
      wanted_aliases.insert(aliases_name(leftover->model));
      left_alone.push_back("models/" + name);
    } else if (leftover) {
      files_.remove(paths_.models() + "/" + name);
      changed = true;
    }
  }
  if (changed) {
    files_.sync(std::array{paths_.models()});
  }
}

}  // namespace gradmill::coordinator
