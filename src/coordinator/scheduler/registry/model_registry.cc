#include "coordinator/scheduler/registry/model_registry.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "protocol/model_name.h"
#include "protocol/promotion.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kNamedMax = 8;

Error not_found(const std::string& message) { return {ErrorCode::kNotFound, message}; }

/// Returns "; available: A, B, ...", or the text `none` if there are no items.
template <class Items, class Name>
std::string list_available(const Items& items, const std::string& none, const Name& name) {
  if (items.empty()) {
    return "; " + none;
  }
  std::string text;
  std::size_t count = 0;
  for (const auto& item : items) {
    if (count++ == kNamedMax) {
      return "; available:" + text + ", ...";
    }
    text += (text.empty() ? " " : ", ") + name(item);
  }
  return "; available:" + text;
}

/// Throws if an alias has moved since the caller saw it at version `expected`.
void check_unmoved(const std::string& model,
                   const std::string& alias,
                   std::uint32_t present,
                   std::uint32_t expected) {
  if (present != expected) {
    throw invalid_input(fmt::format("the alias {} of the model {} now points to version {}, not {}",
                                    alias,
                                    quoted_name(model),
                                    present,
                                    expected));
  }
}

}  // namespace

ModelRegistry::Models::const_iterator ModelRegistry::position_of(const std::string& name) const {
  return std::partition_point(
      models_.begin(), models_.end(), [&](const auto& model) { return model->name < name; });
}

const ModelRegistry::Model* ModelRegistry::find(const std::string& name) const {
  const auto place = position_of(name);
  return place != models_.end() && (*place)->name == name ? place->get() : nullptr;
}

ModelRegistry::Model& ModelRegistry::edit(const std::string& name) {
  auto place = models_.begin() + (position_of(name) - models_.cbegin());
  if (find(name) == nullptr) {
    const auto model = std::make_shared<Model>();
    model->name = name;
    model->last = deleted_->contains(name) ? deleted_->at(name) : 0;
    place = models_.insert(place, model);
  } else if (place->use_count() > 1) {
    *place = std::make_shared<Model>(**place);
  }
  return *std::const_pointer_cast<Model>(*place);  // No Model is created const.
}

void ModelRegistry::restore(ModelVersion version) {
  Model& model = edit(version.model);
  model.last = std::max(model.last, version.version);
  put(model, std::move(version));
}

void ModelRegistry::put(Model& model, ModelVersion version) {
  const std::uint32_t number = version.version;
  if (!version.lineage.job.empty()) {
    model.by_job[{version.lineage.job, version.created_ms}] = number;
  }
  model.versions.insert_or_assign(number, std::make_shared<const ModelVersion>(std::move(version)));
}

void ModelRegistry::restore(ModelAliases aliases) {
  if (find(aliases.model) == nullptr) {
    if (deleted_.use_count() > 1) {
      deleted_ = std::make_shared<LastVersions>(*deleted_);
    }
    (*deleted_)[aliases.model] = aliases.last_version;
    return;
  }
  Model& model = edit(aliases.model);
  model.last = std::max(model.last, aliases.last_version);
  model.aliases = std::move(aliases.stations);
  model.history = std::move(aliases.history);
}

void ModelRegistry::apply(Model& model, const AliasMove& move) {
  AliasStations& stations = model.aliases[move.alias];
  std::erase(stations, move.to);
  stations.push_back(move.to);
  add_to_history(model, move);
}

void ModelRegistry::add_to_history(Model& model, const AliasMove& move) {
  model.history.push_back(move);
  if (model.history.size() > kHistoryMax) {
    model.history.erase(model.history.begin());
  }
}

ModelAliases ModelRegistry::aliases(const std::string& name) const {
  const Model& model = at(name);
  return {name, model.last, model.history, model.aliases};
}

void ModelRegistry::check_limits(const std::string& name) const {
  check_model_name(name);
  const Model* const model = find(name);
  if (model == nullptr && models_.size() >= kModelsMax) {
    throw Error(ErrorCode::kUnavailable,
                fmt::format("the registry has reached its limit of {} models; delete some first",
                            kModelsMax));
  }
  if (model != nullptr && model->versions.size() >= kVersionsMax) {
    throw Error(ErrorCode::kUnavailable,
                fmt::format("the model {} has reached its limit of {} versions; delete some first",
                            quoted_name(name),
                            kVersionsMax));
  }
}

std::optional<AliasMove> ModelRegistry::add(ModelVersion& version) {
  check_limits(version.model);
  Model& model = edit(version.model);
  version.version = ++model.last;
  put(model, version);
  if (model.aliases.contains(std::string(kChampion)) ||
      !allows_automatic_promotion(decode_diagnostic(version.lineage.warning))) {
    return std::nullopt;
  }
  AliasMove move{
      version.created_ms, std::string(kChampion), 0, version.version, AliasChange::kRegistered};
  apply(model, move);
  return move;
}

const ModelRegistry::Model& ModelRegistry::at(const std::string& name) const {
  const Model* const found = find(name);
  if (found == nullptr) {
    check_model_name(name);
    throw not_found(
        fmt::format("no such model {}{}",
                    quoted_name(name),
                    list_available(models_, "no model is registered yet", [](const auto& entry) {
                      return quoted_name(entry->name);
                    })));
  }
  return *found;
}

const std::shared_ptr<const ModelVersion>& ModelRegistry::version_at(const Model& model,
                                                                     const std::string& name,
                                                                     std::uint32_t version) {
  const auto found = model.versions.find(version);
  if (found == model.versions.end()) {
    throw not_found(
        fmt::format("the model {} has no version {}{}",
                    quoted_name(name),
                    version,
                    list_available(model.versions, "it has none", [](const auto& entry) {
                      return std::to_string(entry.first);
                    })));
  }
  return found->second;
}

std::uint32_t ModelRegistry::alias_at(const Model& model,
                                      const std::string& name,
                                      const std::string& alias) {
  check_model_alias(alias);
  const auto found = model.aliases.find(alias);
  if (found == model.aliases.end()) {
    throw not_found(fmt::format("the model {} has no alias {}{}",
                                quoted_name(name),
                                quoted_name(alias),
                                list_available(model.aliases, "it has none", [](const auto& entry) {
                                  return entry.first;
                                })));
  }
  return found->second.back();
}

std::shared_ptr<const ModelVersion> ModelRegistry::share(std::string_view text) const {
  const ModelReference reference = parse_model_reference(text);
  const Model& model = at(reference.model);
  if (text == reference.model && !model.aliases.contains(reference.alias)) {
    throw Error(
        ErrorCode::kNotFound,
        Diagnostic{
            .code = "no_champion",
            .message = fmt::format(
                "the model {0} has no champion; name a version, such as {1}, or promote one "
                "with: gradmill model promote {1}",
                quoted_name(model.name),
                as_argument(version_reference(model.name, model.versions.rbegin()->first)))});
  }
  return version_at(model,
                    reference.model,
                    reference.version > 0 ? reference.version
                                          : alias_at(model, reference.model, reference.alias));
}

std::uint32_t ModelRegistry::champion_of(const std::string& name) const {
  const Model* const model = find(name);
  if (model == nullptr) {
    return 0;
  }
  const auto found = model->aliases.find(std::string(kChampion));
  return found == model->aliases.end() ? 0 : found->second.back();
}

const ModelVersion* ModelRegistry::representative(const std::string& name) const {
  const Model* const model = find(name);
  if (model == nullptr || model->versions.empty()) {
    return nullptr;
  }
  const std::uint32_t champion = champion_of(name);
  return (champion > 0 ? model->versions.at(champion) : model->versions.rbegin()->second).get();
}

std::vector<std::string> ModelRegistry::names_starting_with(const std::string& prefix) const {
  std::vector<std::string> names;
  for (auto next = position_of(prefix); next != models_.end() && (*next)->name.starts_with(prefix);
       ++next) {
    names.push_back((*next)->name);
  }
  return names;
}

std::vector<const ModelVersion*> ModelRegistry::with_file(const BlobRef& file) const {
  std::vector<const ModelVersion*> found;
  for (const auto& model : models_) {
    for (const auto& [number, version] : model->versions) {
      if (version->file == file) {
        found.push_back(version.get());
      }
    }
  }
  return found;
}

const ModelVersion* ModelRegistry::with_file(const std::string& name, const BlobRef& file) const {
  const Model* const model = find(name);
  if (model == nullptr) {
    return nullptr;
  }
  const auto& versions = model->versions;
  const auto found = std::find_if(versions.begin(), versions.end(), [&](const auto& entry) {
    return entry.second->file == file;
  });
  return found == versions.end() ? nullptr : found->second.get();
}

std::optional<std::uint32_t> ModelRegistry::version_by(const std::string& model,
                                                       const std::string& job,
                                                       std::int64_t ended_ms) const {
  const Model* const found = find(model);
  if (found == nullptr) {
    return std::nullopt;
  }
  const auto version = found->by_job.find({job, ended_ms});
  return version != found->by_job.end() ? std::optional(version->second) : std::nullopt;
}

AliasMove ModelRegistry::promote(std::string_view reference,
                                 const std::string& alias,
                                 bool force,
                                 std::int64_t now_ms,
                                 std::optional<std::uint32_t> incumbent) {
  check_model_alias(alias);
  const ModelVersion& version = resolve(reference);
  Model& model = edit(version.model);
  const auto present = model.aliases.find(alias);
  const std::uint32_t from = present == model.aliases.end() ? 0 : present->second.back();
  AliasMove move{
      now_ms, alias, from, version.version, force ? AliasChange::kForced : AliasChange::kPromoted};
  if (from == version.version) {
    return move;
  }
  if (from == 0 && model.aliases.size() >= kAliasesMax) {
    throw Error(
        ErrorCode::kUnavailable,
        fmt::format("the model {} has reached its limit of {} aliases; move one of them instead",
                    quoted_name(version.model),
                    kAliasesMax));
  }
  check_unmoved(version.model, alias, from, incumbent.value_or(from));
  apply(model, move);
  return move;
}

AliasMove ModelRegistry::roll_back(const std::string& name,
                                   const std::string& alias,
                                   std::uint32_t from,
                                   std::int64_t now_ms) {
  const std::uint32_t present = alias_at(at(name), name, alias);
  check_unmoved(name, alias, present, from);
  Model& model = edit(name);
  AliasStations& stations = model.aliases.at(alias);
  if (stations.size() < 2) {
    throw invalid_input(fmt::format("{}@{} has no previous version to roll back to", name, alias));
  }
  stations.pop_back();
  AliasMove move{now_ms, alias, present, stations.back(), AliasChange::kRolledBack};
  add_to_history(model, move);
  return move;
}

std::vector<ModelRemoved> ModelRegistry::old_versions(std::uint32_t keep) const {
  std::vector<ModelRemoved> old;
  for (const auto& model : models_) {
    std::set<std::uint32_t> aliased;
    for (const auto& [alias, stations] : model->aliases) {
      aliased.insert(stations.back());
    }
    std::size_t newer = model->versions.size();
    for (const auto& [number, version] : model->versions) {
      if (--newer >= keep && !aliased.contains(number)) {
        old.push_back({model->name, number});
      }
    }
  }
  return old;
}

AliasMove ModelRegistry::remove_version(const std::string& name,
                                        std::uint32_t number,
                                        std::int64_t now_ms) {
  static_cast<void>(version_at(at(name), name, number));
  Model& model = edit(name);
  for (const auto& [alias, stations] : model.aliases) {
    if (stations.back() == number) {
      throw invalid_input(
          fmt::format("version {} of the model {} has the alias {}; promote another version to "
                      "that alias first, or delete the whole model",
                      number,
                      quoted_name(name),
                      alias));
    }
  }
  if (model.versions.size() == 1) {
    throw invalid_input(fmt::format(
        "version {} of the model {} is its only version; delete the whole model instead",
        number,
        quoted_name(name)));
  }
  const ModelVersion& removed = *model.versions.at(number);
  model.by_job.erase({removed.lineage.job, removed.created_ms});
  model.versions.erase(number);
  for (auto& [alias, stations] : model.aliases) {
    std::erase(stations, number);
  }
  AliasMove move{now_ms, "", number, 0, AliasChange::kDeleted};
  add_to_history(model, move);
  return move;
}

ModelAliases ModelRegistry::remove_model(const std::string& name) {
  ModelAliases tombstone = {name, at(name).last, {}};
  models_.erase(position_of(name));
  restore(tombstone);
  return tombstone;
}

}  // namespace gradmill::coordinator
