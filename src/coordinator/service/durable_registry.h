// The durable model registry.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/event_log.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/scheduler/registry/model_registry.h"
#include "coordinator/service/blob_repository.h"

namespace gradmill::coordinator {

/// Gives readers snapshots of the durable registry. Only the journal's thread changes it, which
/// serializes the changes. Its mutex is a leaf lock.
class DurableRegistry {
 public:
  explicit DurableRegistry(BlobRepository& blobs) : blobs_(blobs) {}

  /// Loads the stored state. Call it before any other method.
  void restore(std::vector<ModelVersion> versions, std::vector<ModelAliases> aliases);

  // These methods are thread-safe and throw like ModelRegistry.

  /// Returns an immutable snapshot. Holding it does not block writers.
  [[nodiscard]] std::shared_ptr<const ModelRegistry> registry() const;
  [[nodiscard]] std::shared_ptr<const ModelVersion> resolve(std::string_view reference) const;
  /// Throws Error(kFailed) if the limit on models or versions is reached.
  void check_capacity(const std::string& model) const;
  /// Returns the version that a job registered, as NAME@VERSION, or an empty string.
  [[nodiscard]] std::string registered(const std::string& model,
                                       const std::string& job,
                                       std::int64_t ended_ms) const;
  /// Returns whether any version has this model file.
  [[nodiscard]] bool has_file(const BlobRef& ref) const;
  /// Reads a model file, or returns nullopt if no version has it. Throws Error(kFailed) if it is
  /// missing or corrupt.
  [[nodiscard]] std::optional<Blob> file(const BlobRef& ref);

  // These methods run on the journal's thread.

  /// Appends the records that register the versions attached to StateChanged records. A job
  /// succeeds even if its version cannot be registered.
  void complete(std::vector<Record>& records);
  /// Applies `edit` to a copy of the registry and returns the records to commit.
  [[nodiscard]] std::vector<Record> stage(
      const std::function<std::vector<Record>(ModelRegistry& registry)>& edit);
  /// Shows the changes of complete() or stage() to readers, once their records are durable.
  void publish();
  /// Drops those changes instead.
  void discard();

 private:
  void add(ModelAdded added, std::vector<Record>& records);
  /// Returns the first of the names for `added` that is free or has a model with the same target.
  /// `records` are the uncommitted changes, whose files are not in the store yet.
  [[nodiscard]] std::string name_for(const ModelAdded& added, const std::vector<Record>& records);

  BlobRepository& blobs_;
  // Journal thread only.
  std::shared_ptr<ModelRegistry> staged_;  // The registry that is being committed, or null.
  std::vector<LogEvent> pending_logs_;     // Logged once staged_ is durable.

  mutable std::mutex mutex_;  // Guards durable_.
  std::shared_ptr<const ModelRegistry> durable_ = std::make_shared<ModelRegistry>();
};

}  // namespace gradmill::coordinator
