#include "coordinator/service/durable_registry.h"

#include <exception>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/service/model_building.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {

void DurableRegistry::restore(std::vector<ModelVersion> versions,
                              std::vector<ModelAliases> aliases) {
  staged_ = std::make_shared<ModelRegistry>();
  for (ModelVersion& version : versions) {
    staged_->restore(std::move(version));
  }
  for (ModelAliases& entry : aliases) {
    staged_->restore(std::move(entry));
  }
  publish();
}

std::shared_ptr<const ModelRegistry> DurableRegistry::registry() const {
  const std::lock_guard lock(mutex_);
  return durable_;
}

std::shared_ptr<const ModelVersion> DurableRegistry::resolve(std::string_view reference) const {
  return registry()->share(reference);
}

void DurableRegistry::check_capacity(const std::string& model) const try {
  registry()->check_limits(model);
} catch (const Error& error) {
  throw Error(ErrorCode::kFailed, error.what());
}

std::string DurableRegistry::registered(const std::string& model,
                                        const std::string& job,
                                        std::int64_t ended_ms) const {
  const std::shared_ptr<const ModelRegistry> current = registry();
  if (const std::optional<std::uint32_t> version = current->version_by(model, job, ended_ms)) {
    return version_reference(model, *version);
  }
  for (const std::string& name : current->names_starting_with(model + '-')) {  // See name_for().
    if (const std::optional<std::uint32_t> version = current->version_by(name, job, ended_ms)) {
      return version_reference(name, *version);
    }
  }
  return "";
}

bool DurableRegistry::has_file(const BlobRef& ref) const {
  return !registry()->with_file(ref).empty();
}

std::optional<Blob> DurableRegistry::file(const BlobRef& ref) {
  if (!has_file(ref)) {
    return std::nullopt;
  }
  if (std::optional<Blob> file = blobs_.find(ref)) {
    return file;
  }
  const std::shared_ptr<const ModelRegistry> current = registry();
  const std::vector<const ModelVersion*> versions = current->with_file(ref);
  if (versions.empty()) {
    return std::nullopt;  // Deleted during the read.
  }
  throw Error(ErrorCode::kFailed,
              "the file of " + version_reference(versions[0]->model, versions[0]->version) +
                  " is missing or corrupt in the store; import a copy or restore a backup");
}

void DurableRegistry::complete(std::vector<Record>& records) {
  for (std::size_t n = 0, count = records.size(); n < count; ++n) {
    const auto* const change = std::get_if<StateChanged>(&records[n]);
    const std::shared_ptr<const ModelAdded> made = change == nullptr ? nullptr : change->version;
    if (made == nullptr) {
      continue;
    }
    try {
      add(*made, records);
    } catch (const std::exception& error) {
      log_event({.level = LogLevel::kWarning,
                 .event = "model_not_registered",
                 .fields = {{"job", made->version.lineage.job}},
                 .message = error.what()});
    }
  }
}

std::string DurableRegistry::name_for(const ModelAdded& added, const std::vector<Record>& records) {
  const BlobLoader load = [&](const BlobRef& file) {
    for (const Record& record : records) {
      if (const auto* const other = std::get_if<ModelAdded>(&record);
          other != nullptr && other->file.ref == file) {
        return other->file;
      }
    }
    return file == added.file.ref ? added.file : blobs_.get(file);
  };
  const std::string& name = added.version.model;
  const std::optional<model::ModelTarget> target =
      staged_->representative(name) == nullptr ? std::nullopt : target_of(added.file.ref, load);
  if (!target) {
    return name;
  }
  return target->choose_name(name, [&](const std::string& choice) {
    const ModelVersion* const present = staged_->representative(choice);
    // An unreadable model is not replaced either, because a promotion has to read it.
    return present == nullptr || target_of(present->file, load).value_or(*target).matches(*target);
  });
}

void DurableRegistry::add(ModelAdded added, std::vector<Record>& records) {
  if (staged_ == nullptr) {
    staged_ = std::make_shared<ModelRegistry>(*registry());
  }
  // Only now is the name safe from other jobs, and a job on stored data knows its target.
  if (added.has_default_name) {
    added.version.model = name_for(added, records);
  }
  const std::string model = added.version.model;
  staged_->add(added.version);
  pending_logs_.push_back({.event = "model_registered",
                           .fields = {{"job", added.version.lineage.job}},
                           .message = version_reference(model, added.version.version)});
  // The job stays marked as fetched even if its version is deleted later.
  ResultTaken taken{added.version.lineage.job};
  records.emplace_back(std::move(added));
  records.emplace_back(staged_->aliases(model));
  records.emplace_back(std::move(taken));
}

void DurableRegistry::publish() {
  if (std::shared_ptr<const ModelRegistry> other = std::exchange(staged_, nullptr)) {
    const std::lock_guard lock(mutex_);
    durable_.swap(other);  // The old registry is freed outside the lock.
  }
  for (const LogEvent& event : std::exchange(pending_logs_, {})) {
    log_event(event);
  }
}

void DurableRegistry::discard() {
  staged_.reset();
  pending_logs_.clear();
}

std::vector<Record> DurableRegistry::stage(
    const std::function<std::vector<Record>(ModelRegistry& registry)>& edit) {
  auto changed = std::make_shared<ModelRegistry>(*registry());
  std::vector<Record> records = edit(*changed);
  if (!records.empty()) {
    staged_ = std::move(changed);
  }
  return records;
}

}  // namespace gradmill::coordinator
