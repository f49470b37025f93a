#include "coordinator/service/model_keeper.h"

#include <exception>
#include <iterator>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {

void ModelKeeper::restore(std::vector<ModelVersion> versions, std::vector<ModelAliases> aliases) {
  for (ModelVersion& version : versions) {
    next_.restore(std::move(version));
  }
  for (ModelAliases& one : aliases) {
    next_.restore(std::move(one));
  }
  is_ahead_ = true;
  publish();
}

std::shared_ptr<const ModelRegistry> ModelKeeper::registry() const {
  const std::lock_guard lock(mutex_);
  return durable_;
}

std::shared_ptr<const ModelVersion> ModelKeeper::resolve(std::string_view reference) const {
  return registry()->share(reference);
}

void ModelKeeper::check_room(const std::string& model) const try {
  registry()->check_room(model);
} catch (const Error& error) {
  throw Error(ErrorCode::kFailed, error.what());
}

std::string ModelKeeper::registered(const std::string& model,
                                    const std::string& job,
                                    std::int64_t ended_ms) const {
  const std::optional<std::uint32_t> version = registry()->version_by(model, job, ended_ms);
  return version ? version_reference(model, *version) : "";
}

bool ModelKeeper::has_file(const BlobRef& ref) const { return !registry()->with_file(ref).empty(); }

std::optional<Blob> ModelKeeper::file(const BlobRef& ref) {
  const std::shared_ptr<const ModelRegistry> all = registry();
  const std::vector<const ModelVersion*> versions = all->with_file(ref);
  for (const ModelVersion* const version : versions) {
    if (std::optional<Blob> file = lent_.find(ref, [&] { return store_.model(*version); })) {
      return file;
    }
  }
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const ModelRegistry> newest = coming_ != nullptr ? coming_ : durable_;
  lock.unlock();
  const std::vector<const ModelVersion*> staying = newest->with_file(ref);
  if (const auto damaged = std::ranges::find_first_of(versions, staying);
      damaged != versions.end()) {
    throw Error(ErrorCode::kFailed,
                "the file of version " + std::to_string((*damaged)->version) + " of the model " +
                    (*damaged)->model +
                    " is damaged or missing in the state directory; import a copy to repair it");
  }
  return std::nullopt;  // They were deleted meanwhile.
}

void ModelKeeper::bring(ModelAdded made) {
  const std::lock_guard lock(mutex_);
  const std::string job = made.version.lineage.job;
  made_[job] = std::make_shared<const ModelAdded>(std::move(made));
}

void ModelKeeper::attach(StateChanged& moved) {
  const std::lock_guard lock(mutex_);
  if (auto made = made_.extract(moved.job); !made.empty()) {
    moved.version = std::move(made.mapped());
  }
}

void ModelKeeper::complete(std::vector<Record>& records) {
  take_back();
  for (std::size_t n = 0, count = records.size(); n < count; ++n) {
    const auto* const moved = std::get_if<StateChanged>(&records[n]);
    const std::shared_ptr<const ModelAdded> made = moved == nullptr ? nullptr : moved->version;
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

void ModelKeeper::add(ModelAdded added, std::vector<Record>& records) {
  const std::string model = added.version.model;
  next_.check_room(model);
  next_.add(added.version);
  is_ahead_ = true;
  news_.push_back({.event = "model_registered",
                   .fields = {{"job", added.version.lineage.job}},
                   .message = version_reference(model, added.version.version)});
  // Stored, since a start cannot tell it from the registry once the version is deleted.
  ResultTaken taken{added.version.lineage.job};
  records.emplace_back(std::move(added));
  records.emplace_back(next_.aliases(model));
  records.emplace_back(std::move(taken));
}

void ModelKeeper::take_back() {
  if (std::exchange(is_ahead_, false)) {
    next_ = *registry();
  }
  news_.clear();
}

void ModelKeeper::publish() {
  if (std::exchange(is_ahead_, false)) {
    auto other = std::make_shared<const ModelRegistry>(next_);  // Freed after the lock.
    const std::lock_guard lock(mutex_);
    durable_.swap(other);
  }
  for (const LogEvent& event : std::exchange(news_, {})) {
    log_event(event);
  }
}

void ModelKeeper::change(
    const std::function<std::vector<Record>(ModelRegistry& registry)>& change) {
  take_back();
  ModelRegistry changed = next_;
  const std::vector<Record> records = change(changed);
  if (records.empty()) {
    return;
  }
  announce(std::make_shared<const ModelRegistry>(changed));
  try {
    store_.commit(records);
  } catch (...) {
    announce(nullptr);
    throw;
  }
  next_ = std::move(changed);
  is_ahead_ = true;
  publish();
  announce(nullptr);
}

void ModelKeeper::announce(std::shared_ptr<const ModelRegistry> coming) {
  const std::lock_guard lock(mutex_);
  coming_.swap(coming);
}

}  // namespace gradmill::coordinator
