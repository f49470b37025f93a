#include "coordinator/store/stray_jobs.h"

#include <system_error>
#include <utility>

#include "base/error.h"
#include "coordinator/store/files/file_identity.h"

namespace gradmill::coordinator {

std::optional<StrayJobs::List> StrayJobs::find(const std::set<std::string>& stored,
                                               Clock::time_point deadline) {
  List jobs;
  std::map<std::string, Known> still_there;
  for (const std::string& name : names_below(paths_.jobs())) {
    const std::string folder = paths_.jobs() + "/" + name;
    if (stored.contains(name) || !is_real_folder(folder)) {
      continue;
    }
    std::error_code none;
    const auto written = std::filesystem::last_write_time(definition_path(folder), none);
    std::optional<Known> known = recall(name);
    if (!known || known->written != written) {
      known = {written, read(name)};
      const std::lock_guard lock(mutex_);
      known_[name] = *known;
      if (Clock::now() >= deadline) {
        return std::nullopt;
      }
    }
    if (known->job != nullptr) {
      jobs.push_back(known->job);
    }
    still_there[name] = *std::move(known);
  }
  const std::lock_guard lock(mutex_);
  known_.swap(still_there);
  return jobs;
}

std::optional<StrayJobs::Known> StrayJobs::recall(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(name);
  return known == known_.end() ? std::nullopt : std::optional(known->second);
}

std::shared_ptr<const StrayJob> StrayJobs::read(const std::string& name) const try {
  const auto definition = read_definition(paths_.jobs() + "/" + name);
  if (!definition || name_of_folder(definition->value) != name) {
    return nullptr;
  }
  return std::make_shared<const StrayJob>(
      StrayJob{name, definition->value.specification->stored_blobs()});
} catch (const Error&) {
  return nullptr;  // It may not be read, so that it is no job of a coordinator of this user.
}

}  // namespace gradmill::coordinator
