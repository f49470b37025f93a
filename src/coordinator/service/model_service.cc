#include "coordinator/service/model_service.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/utc_time.h"
#include "coordinator/service/model_building.h"
#include "coordinator/service/model_report.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

/// Returns the alias change made at `time_ms` or, if the history has dropped it, the alias's
/// current target.
AliasMove move_at(const ModelRegistry& registry,
                  const std::string& model,
                  const std::string& alias,
                  std::int64_t time_ms) {
  const std::vector<AliasMove>& history = registry.at(model).history;
  const auto found = std::find_if(history.rbegin(), history.rend(), [&](const AliasMove& move) {
    return move.alias == alias && move.time_ms == time_ms;
  });
  if (found != history.rend()) {
    return *found;
  }
  const std::uint32_t present = registry.resolve(model + '@' + alias).version;
  return {.alias = alias, .from = present, .to = present};
}

/// The rest of the promotion rule runs in the caller, which may skip it to set an alias.
void check_same_target(const ModelRegistry::Model& entry,
                       const AliasMove& move,
                       BlobRepository& blobs) {
  const BlobLoader load = [&](const BlobRef& file) { return blobs.get(file); };
  const auto candidate = target_of(entry.versions.at(move.to)->file, load);
  const auto incumbent = target_of(entry.versions.at(move.from)->file, load);
  if (candidate && incumbent) {
    model::check_promoted_target(version_reference(entry.name, move.to),
                                 *candidate,
                                 version_reference(entry.name, move.from),
                                 *incumbent);
  }
}

}  // namespace

std::vector<wire::ModelSummary> ModelService::champions(const std::string& after,
                                                        std::size_t limit) const {
  return report_models(*models_.registry(), after, limit);
}

std::vector<wire::ModelSummary> ModelService::versions(const std::string& model) const {
  return report_versions(*models_.registry(), model);
}

wire::ModelDetails ModelService::details(std::string_view reference) const {
  return report_model(*models_.registry(), reference);
}

wire::ModelStatisticsResponse ModelService::statistics(std::string_view reference) const {
  const std::shared_ptr<const ModelVersion> version = resolve(reference);
  return recorders_.statistics(version->model, version->version, std::chrono::steady_clock::now());
}

ModelVersion ModelService::import_version(const std::string& model,
                                          const BlobRef& file,
                                          const std::string& call,
                                          const std::string& user) {
  check_model_name(model);
  const std::optional<Blob> blob = blobs_.find(file);
  if (!blob) {
    throw Error(ErrorCode::kUnavailable,
                "the model file was not found on the coordinator; upload it first");
  }
  const std::int64_t now = wall_now_ms();
  ModelAdded added = imported_version(model, *blob, now);
  added.version.created_by = user;
  const BlobPin pin = blobs_.pin({&added.file.ref, 1});
  // Storing an uploaded file again would read and hash all of it once more.
  if (added.file.ref != file || !blobs_.missing({&file, 1}).empty()) {
    blobs_.put(added.file);
  }
  const auto find = [&](const ModelRegistry& registry) {
    const ModelVersion* const existing = registry.with_file(model, added.version.file);
    added.version = existing == nullptr ? added.version : *existing;
    return existing != nullptr;
  };
  change_(
      {call, now},
      [&](ModelRegistry& registry) -> std::vector<Record> {
        if (find(registry)) {
          return {};
        }
        registry.add(added.version);
        return {added, registry.aliases(model)};
      },
      [&](const ModelRegistry& registry, std::int64_t /*made_ms*/) {
        if (!find(registry)) {
          throw Error(ErrorCode::kNotFound, "the version was imported but has since been deleted");
        }
      });
  return added.version;
}

std::shared_ptr<const ModelVersion> ModelService::find(std::string_view reference) const try {
  return resolve(reference);
} catch (const Error&) {
  return nullptr;
}

std::string ModelService::registered(const Job& job) const {
  const bool is_registered = job.state == JobState::kSucceeded && registers_model(job);
  return is_registered ? models_.registered(job.options.model, job.id, job.ended_ms) : "";
}

void ModelService::count_batch(const ServedModel& model, const QueryTiming& timing, TimePoint now) {
  const auto version = find(version_reference(model.model, model.version));
  if (version != nullptr && version->file == model.file) {
    recorders_.add_batch(model.model, model.version, timing, now);
  }
}

std::uint32_t ModelService::champion_of(const std::string& model) const {
  return models_.registry()->champion_of(model);
}

wire::AliasMove ModelService::promote(const std::string& reference,
                                      const std::string& alias,
                                      bool force,
                                      const std::string& call,
                                      std::optional<std::uint32_t> incumbent) {
  const std::string model = parse_model_reference(reference).model;
  AliasMove move;
  const std::int64_t now = wall_now_ms();
  change_(
      {call, now},
      [&](ModelRegistry& registry) -> std::vector<Record> {
        move = registry.promote(reference, alias, force, now, incumbent);
        if (move.from == move.to) {
          return {};
        }
        if (!force && move.from > 0) {
          check_same_target(registry.at(model), move, blobs_);
        }
        return {registry.aliases(model)};
      },
      [&](const ModelRegistry& registry, std::int64_t made_ms) {
        move = move_at(registry, model, alias, made_ms);
      });
  return report_move(move);
}

wire::AliasMove ModelService::roll_back(const std::string& model,
                                        const std::string& alias,
                                        std::uint32_t from,
                                        const std::string& call) {
  AliasMove move;
  const std::int64_t now = wall_now_ms();
  change_(
      {call, now},
      [&](ModelRegistry& registry) -> std::vector<Record> {
        move = registry.roll_back(model, alias, from, now);
        return {registry.aliases(model)};
      },
      [&](const ModelRegistry& registry, std::int64_t made_ms) {
        move = move_at(registry, model, alias, made_ms);
      });
  return report_move(move);
}

void ModelService::delete_version(const std::string& model,
                                  std::uint32_t version,
                                  const std::string& call) {
  const std::int64_t now = wall_now_ms();
  change_({call, now},
          [&](ModelRegistry& registry) -> std::vector<Record> {
            registry.remove_version(model, version, now);
            return {ModelRemoved{model, version}, registry.aliases(model)};
          },
          {});
}

void ModelService::delete_model(const std::string& model, const std::string& call) {
  change_({call, wall_now_ms()},
          [&](ModelRegistry& registry) -> std::vector<Record> {
            return {ModelRemoved{model}, registry.remove_model(model)};
          },
          {});
}

std::vector<ModelRemoved> ModelService::delete_old_versions(std::uint32_t keep) {
  std::vector<ModelRemoved> old;
  const std::int64_t now = wall_now_ms();
  const auto remove = [&](ModelRegistry& registry) {
    old = registry.old_versions(keep);
    std::set<std::string> changed;
    for (const ModelRemoved& version : old) {
      registry.remove_version(version.model, version.version, now);
      changed.insert(version.model);
    }
    std::vector<Record> records(old.begin(), old.end());
    for (const std::string& model : changed) {
      records.emplace_back(registry.aliases(model));
    }
    return records;
  };
  change_({"", now}, remove, {});
  return old;
}

void ModelService::on_commit(std::span<const Record> records) {
  for (const Record& record : records) {
    const auto* const removed = std::get_if<ModelRemoved>(&record);
    if (removed != nullptr && removed->version == 0) {
      recorders_.forget(removed->model);
    } else if (removed != nullptr) {
      recorders_.forget(removed->model, removed->version);
    }
  }
}

}  // namespace gradmill::coordinator
