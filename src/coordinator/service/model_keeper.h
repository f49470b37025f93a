// The registry of models with the store behind it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/event_log.h"
#include "coordinator/core/models/model_registry.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/blob_repository.h"

namespace gradmill::coordinator {

/// Shows what is durable, and changes it in the journal's thread alone, so that two changes never
/// start from the same state. Its lock is of the leaf level.
class ModelKeeper {
 public:
  explicit ModelKeeper(BlobRepository& blobs) : blobs_(blobs) {}

  /// Before all other calls.
  void restore(std::vector<ModelVersion> versions, std::vector<ModelAliases> aliases);

  // For any thread. All throw what ModelRegistry throws.

  /// The registry as it is durable now. However long somebody reads in it, he holds up nobody.
  [[nodiscard]] std::shared_ptr<const ModelRegistry> registry() const;
  [[nodiscard]] std::shared_ptr<const ModelVersion> resolve(std::string_view reference) const;
  /// Throws Error(kFailed) if no version of this model can be added: waiting would not help.
  void check_room(const std::string& model) const;
  /// NAME@VERSION of the version that this job registered when it ended; empty if there is none.
  [[nodiscard]] std::string registered(const std::string& model,
                                       const std::string& job,
                                       std::int64_t ended_ms) const;
  /// Whether some version has this model file.
  [[nodiscard]] bool has_file(const BlobRef& ref) const;
  /// Reads a model file, or returns nullopt if no version has it. Throws Error(kFailed) if it is
  /// missing or corrupt.
  [[nodiscard]] std::optional<Blob> file(const BlobRef& ref);

  /// The version, without a number, that is to be registered with the success of its job.
  void bring(ModelAdded made);
  /// Gives the record of a job's success the version that was brought for it, if there is one.
  void attach(StateChanged& moved);

  // For the journal's thread.

  /// Adds, behind all records, what registers the versions that are attached to them. A job whose
  /// model cannot be registered ends all the same.
  void complete(std::vector<Record>& records);
  /// Applies `edit` to a copy of the registry and returns the records to commit.
  [[nodiscard]] std::vector<Record> stage(
      const std::function<std::vector<Record>(ModelRegistry& registry)>& edit);
  /// Shows the changes of complete() or stage() to readers, once their records are durable.
  void publish();

 private:
  void add(ModelAdded added, std::vector<Record>& records);

  BlobRepository& blobs_;
  // Of the journal's thread.
  std::shared_ptr<ModelRegistry> staged_;  // the registry that is being committed, or null
  std::vector<LogEvent> news_;             // to be logged once staged_ is durable

  mutable std::mutex mutex_;
  // guarded by mutex_, as the next ones
  std::shared_ptr<const ModelRegistry> durable_ = std::make_shared<ModelRegistry>();
  std::map<std::string, std::shared_ptr<const ModelAdded>> made_;  // by job
};

}  // namespace gradmill::coordinator
