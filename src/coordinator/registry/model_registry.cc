#include "coordinator/registry/model_registry.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/number_text.h"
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

std::string error_text(const std::optional<double>& error) {
  return error ? number_text(*error) : "none";
}

/// Returns the value that `of` has recorded for the selection metric of `judge`. An imported
/// version's metrics are ignored, because they were measured on unknown rows.
std::optional<double> recorded(const ModelVersion& of, const ModelVersion& judge) {
  const std::string& metric = judge.lineage.metric;
  if (metric.empty() || !of.lineage.validation_error) {
    return of.lineage.validation_error;
  }
  if (metric == "f1" && judge.labels.size() == 2) {  // The positive classes may differ.
    const std::string name = std::string(kF1Of) + judge.labels.at(judge.positive_class);
    return value_of({name, judge.objective}, of.lineage.metrics);
  }
  return uses_positive_class(metric) && of.positive_class != judge.positive_class
             ? std::nullopt
             : value_of(metric_by_name(metric, judge.objective), of.lineage.metrics);
}

/// Returns whether callers could switch between two models. Their backbones may differ.
bool has_same_interface(const ServedModel& served, const ServedModel& other) {
  const auto input_of = [](const ServedModel& model) {
    return model.backbone ? std::optional(model.backbone->input) : std::nullopt;
  };
  const bool takes_tables = (served.has_encoder || other.has_encoder) &&
                            input_of(served) != InputKind::kImage &&
                            input_of(other) != InputKind::kImage;
  return (takes_tables ||
          (served.features == other.features && input_of(served) == input_of(other))) &&
         served.labels == other.labels && served.layout.target_count == other.layout.target_count &&
         served.layout.embedding == other.layout.embedding;
}

/// Throws unless `version` is compatible with the alias's holder, is better by its own metric, and
/// is no worse by the holder's metric. A version with a suspected target leak loses to any other.
void check_is_better(const ModelVersion& version,
                     const ModelVersion& before,
                     const std::string& alias,
                     const std::optional<Remeasurement>& measured) {
  const std::string name = version_reference(version.model, version.version);
  const std::string other = version_reference(version.model, before.version);
  const std::string ending = ", which is " + alias;
  if (version.objective != before.objective ||
      !has_same_interface(served_model_of(version), served_model_of(before))) {
    throw promotion_refused(
        fmt::format("{} differs in its features or outputs from {}{}", name, other, ending));
  }
  if (before.lineage.suspects_leak && !version.lineage.suspects_leak) {
    return;
  }
  if (version.lineage.suspects_leak && !before.lineage.suspects_leak) {
    throw promotion_refused(
        fmt::format("{} has a suspected target leak, unlike {}{}", name, other, ending));
  }
  const bool is_measured = measured && measured->incumbent_version == before.version;
  // Returns the selection metric of `judge`, and its values for the candidate and the incumbent.
  const auto scores_by = [&](const ModelVersion& judge) {
    const Metric& metric = metric_by_name(judge.lineage.metric, judge.objective);
    return is_measured ? std::tuple(metric,
                                    value_of(metric, measured->candidate_metrics),
                                    value_of(metric, measured->incumbent_metrics))
                       : std::tuple(metric, recorded(version, judge), recorded(before, judge));
  };
  auto [metric, candidate, incumbent] = scores_by(version);
  if (!is_measured && candidate && incumbent &&
      version.lineage.validation_rows != before.lineage.validation_rows) {
    throw promotion_refused(
        fmt::format("{} was not validated on the same rows as {}{}", name, other, ending));
  }
  if (!candidate || !incumbent || !(metric.cost(*candidate) < metric.cost(*incumbent))) {
    throw promotion_refused(
        fmt::format("the {} of {} ({}) is not {} than that of {} ({}){}",
                    version.lineage.metric.empty() ? "validation error" : metric.name,
                    name,
                    error_text(candidate),
                    metric.higher_is_better ? "higher" : "lower",
                    other,
                    error_text(incumbent),
                    ending));
  }
  // Without this check, two versions with different metrics could each replace the other. The score
  // of an incumbent with a quality warning may be due to guessing.
  std::tie(metric, candidate, incumbent) = scores_by(before);
  if (candidate && incumbent && before.lineage.warning.empty() &&
      metric.cost(*candidate) > metric.cost(*incumbent)) {
    throw promotion_refused(
        fmt::format("{}, which is {}, is ranked by {} ({}), and the value for {} is {} ({})",
                    other,
                    alias,
                    metric.name,
                    error_text(incumbent),
                    name,
                    metric.higher_is_better ? "lower" : "higher",
                    error_text(candidate)));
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
  if (model.aliases.contains(std::string(kChampion)) || !version.lineage.warning.empty()) {
    return std::nullopt;
  }
  AliasMove move{
      version.created_ms, std::string(kChampion), 0, version.version, AliasChange::kRegistered};
  apply(model, move);
  return move;
}

const ModelRegistry::Model& ModelRegistry::at(const std::string& name) const {
  check_model_name(name);
  const Model* const found = find(name);
  if (found == nullptr) {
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
    return model.versions.rbegin()->second;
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
  return version != found->by_job.end() && found->versions.contains(version->second)
             ? std::optional(version->second)
             : std::nullopt;
}

AliasMove ModelRegistry::promote(std::string_view reference,
                                 const std::string& alias,
                                 bool force,
                                 std::int64_t now_ms,
                                 const std::optional<Remeasurement>& measured) {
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
  if (from > 0 && !force) {
    check_is_better(version, *model.versions.at(from), alias, measured);
  }
  apply(model, move);
  return move;
}

AliasMove ModelRegistry::roll_back(const std::string& name,
                                   const std::string& alias,
                                   std::uint32_t from,
                                   std::int64_t now_ms) {
  const std::uint32_t present = alias_at(at(name), name, alias);
  if (present != from) {
    throw invalid_input(fmt::format("the alias {} of the model {} now points to version {}, not {}",
                                    alias,
                                    quoted_name(name),
                                    present,
                                    from));
  }
  Model& model = edit(name);
  AliasStations& stations = model.aliases.at(alias);
  if (stations.size() < 2) {
    throw invalid_input(
        fmt::format("the alias {} of the model {} has no remaining version from before version {} "
                    "to roll back to",
                    alias,
                    quoted_name(name),
                    present));
  }
  stations.pop_back();
  AliasMove move{now_ms, alias, present, stations.back(), AliasChange::kRolledBack};
  add_to_history(model, move);
  return move;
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
  model.versions.erase(number);
  for (auto& [alias, stations] : model.aliases) {
    std::erase(stations, number);
  }
  AliasMove move{now_ms, "", number, 0, AliasChange::kDeleted};
  add_to_history(model, move);
  return move;
}

void ModelRegistry::remove_model(const std::string& name) {
  static_cast<void>(at(name));
  models_.erase(position_of(name));
}

}  // namespace gradmill::coordinator
