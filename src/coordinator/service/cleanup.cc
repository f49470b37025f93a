#include "coordinator/service/cleanup.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/event_log.h"
#include "protocol/model_name.h"
#include "wire/garbage_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

/// The steps that follow the deletion of expired jobs.
struct Cleanup {
  Coordinator& coordinator;
  JobStore& store;
  FileStore& files;
  std::uint32_t keep_versions;  ///< 0 keeps all.
  wire::CollectGarbageResponse& response;

  void preview() const {
    Deletions pending = {.jobs = response.jobs, .checkpoints = response.released_jobs > 0};
    if (keep_versions > 0) {
      pending.models = coordinator.models().old_versions(keep_versions);
      pending.files = files.old_versions(keep_versions);
    }
    std::ranges::copy(obsolete_jobs(pending), std::back_inserter(response.jobs));
    pending.jobs = response.jobs;
    report(pending.models);
    report(pending.files);
    report(store.list_garbage(pending));
  }

  void run() const {
    if (keep_versions > 0) {
      attempt([&] { delete_file_versions(); });
    }
    attempt([&] { report(coordinator.collector().collect_after([&] { release_blobs(); })); });
    // This step writes before it deletes, so it comes last in case the disk was full.
    attempt([&] { files.repack(); });
    attempt([&] {  // Some steps free their space without a collection.
      response.bytes = std::max(response.bytes,
                                response.stored_bytes - static_cast<std::int64_t>(store.bytes()));
    });
    for (const std::string& name : response.files) {
      if (const std::optional<Digest> digest = parse_digest(name)) {
        coordinator.blobs().cache().erase(*digest);
      }
    }
  }

  /// Returns the jobs whose output repeats deleted data, and reports those that must stay instead.
  [[nodiscard]] std::vector<std::string> obsolete_jobs(const Deletions& pending) const {
    std::vector<std::string> jobs;
    std::vector<std::string> spared;
    for (const std::string& job : store.jobs_with_deleted_content(pending)) {
      (coordinator.removal().is_spared(job) ? spared : jobs).push_back(job);
    }
    if (!spared.empty() && !response.unfinished) {
      constexpr std::size_t kNamesMax = 20;
      response.__set_problem(fmt::format(
          "jobs that repeat parts of deleted files are kept, because they are unfetched or have a "
          "name, tag or note: {}{}; erase them with gradmill job delete",
          fmt::join(std::span(spared).first(std::min(spared.size(), kNamesMax)), ", "),
          spared.size() > kNamesMax ? " and others" : ""));
    }
    return jobs;
  }

  void delete_file_versions() const {
    const std::vector<FileRef> old = files.old_versions(keep_versions);
    for (std::span<const FileRef> rest = old; !rest.empty();) {
      const auto batch = rest.first(std::min(rest.size(), kFilesPerCallMax));
      rest = rest.subspan(batch.size());
      files.remove(batch, "");
      report(batch);
    }
  }

  void release_blobs() const {
    if (keep_versions > 0) {
      attempt([&] { report(coordinator.models().delete_old_versions(keep_versions)); });
    }
    for (const std::string& job : obsolete_jobs({})) {
      attempt([&] {
        coordinator.removal().remove(job);
        response.jobs.push_back(job);
      });
    }
    store.release_job_data();
  }

  void attempt(const std::function<void()>& step) const try { step(); } catch (const Error& error) {
    response.unfinished = true;
    response.__set_problem(error.what());
    log_event({.level = LogLevel::kWarning,
               .event = "garbage_left",
               .message = "garbage collection was incomplete: " + error.log_message()});
  }

  void report(std::span<const ModelRemoved> versions) const {
    for (const ModelRemoved& removed : versions) {
      response.versions.push_back(version_reference(removed.model, removed.version));
    }
  }

  void report(std::span<const FileRef> versions) const {
    for (const FileRef& removed : versions) {
      response.versions.push_back(std::string(kStoreScheme) + removed.text());
    }
  }

  void report(const Garbage& garbage) const {
    std::ranges::copy(garbage.files, std::back_inserter(response.files));
    response.bytes += static_cast<std::int64_t>(garbage.bytes);
  }
};

}  // namespace

wire::CollectGarbageResponse clean_up(Coordinator& coordinator,
                                      FileStore& files,
                                      const wire::CollectGarbageRequest& request) {
  const auto keep =
      wire::unsigned_from<std::uint32_t>(request.keep_versions, "the number of versions to keep");
  std::optional<std::chrono::milliseconds> discard_unfetched;
  if (request.__isset.discard_unfetched_ms) {
    discard_unfetched =
        wire::milliseconds_from(request.discard_unfetched_ms, "the age of unfetched results");
  }
  wire::CollectGarbageResponse response =
      coordinator.removal().collect_garbage(request.dry_run,
                                            wire::retention_from(request),
                                            wire::call_from(request.call_id),
                                            discard_unfetched);
  const Cleanup cleanup = {coordinator, coordinator.store(), files, keep, response};
  if (request.dry_run) {
    cleanup.preview();
  } else {
    cleanup.run();
  }
  if (!request.__isset.discard_unfetched_ms) {
    response.unfetched_jobs = static_cast<std::int64_t>(coordinator.jobs().unfetched());
  }
  // The store's size does not include orphaned objects.
  response.stored_bytes = std::max(response.stored_bytes, response.bytes);
  return response;
}

}  // namespace gradmill::coordinator
