// Serves the requests about registered models.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/ports/job_store.h"
#include "coordinator/scheduler/record.h"
#include "coordinator/scheduler/registry/model.h"
#include "coordinator/scheduler/views.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/statistics/model_recorders.h"

namespace gradmill::coordinator {

/// Thread-safe. A `reference` is NAME, NAME@VERSION or NAME@ALIAS. Methods throw
/// Error(kInvalidInput) if it is malformed and Error(kNotFound) if it is unknown. See DurableCalls
/// for `call`.
class ModelService {
 public:
  using Edit = std::function<std::vector<Record>(ModelRegistry& registry)>;
  using OnRetry = std::function<void(const ModelRegistry& registry, std::int64_t made_ms)>;
  /// Applies `edit` to the registry and commits its records. For a retried call, runs `on_retry`
  /// instead, if it is set, with the time of the first attempt.
  using Change =
      std::function<void(const CallMade& call, const Edit& edit, const OnRetry& on_retry)>;

  ModelService(const DurableRegistry& models, BlobRepository& blobs, Change change)
      : models_(models), blobs_(blobs), change_(std::move(change)) {}

  [[nodiscard]] std::shared_ptr<const ModelVersion> resolve(std::string_view reference) const {
    return models_.resolve(reference);
  }
  /// Returns the champions of the first `limit` models whose names sort after `after`.
  [[nodiscard]] std::vector<wire::ModelSummary> champions(const std::string& after = {},
                                                          std::size_t limit = SIZE_MAX) const;
  /// Returns a model's versions, newest first.
  [[nodiscard]] std::vector<wire::ModelSummary> versions(const std::string& model) const;
  [[nodiscard]] wire::ModelDetails details(std::string_view reference) const;
  /// Returns the latency and throughput of a version's predictions.
  [[nodiscard]] wire::ModelStatisticsResponse statistics(std::string_view reference) const;
  /// Returns the recorders to which model serving reports.
  [[nodiscard]] ModelRecorders& recorders() noexcept { return recorders_; }
  /// Records a prediction job's batch, unless its version was deleted.
  void count_batch(const ServedModel& model, const QueryTiming& timing, TimePoint now);
  /// Drops the statistics of the versions that the committed records deleted.
  void on_commit(std::span<const Record> records);

  // Changes are durable on return, or throw like DurableCalls::transact().

  /// Registers an uploaded model file, or returns the model's version that already has this file.
  ModelVersion import_version(const std::string& model,
                              const BlobRef& file,
                              const std::string& call = {},
                              const std::string& user = {});
  /// Like resolve(), but returns null for an unknown version.
  [[nodiscard]] std::shared_ptr<const ModelVersion> find(std::string_view reference) const;
  /// Returns the version that a job registered, as NAME@VERSION, or an empty string.
  [[nodiscard]] std::string registered(const Job& job) const;
  /// Returns the champion's version number, or 0 if there is no champion.
  [[nodiscard]] std::uint32_t champion_of(const std::string& model) const;
  /// See ModelRegistry.
  wire::AliasMove promote(const std::string& reference,
                          const std::string& alias,
                          bool force,
                          const std::string& call = {},
                          std::optional<std::uint32_t> incumbent = {});
  /// Rolls the alias back, provided that it points to version `from`.
  wire::AliasMove roll_back(const std::string& model,
                            const std::string& alias,
                            std::uint32_t from,
                            const std::string& call = {});
  void delete_version(const std::string& model,
                      std::uint32_t version,
                      const std::string& call = {});
  void delete_model(const std::string& model, const std::string& call = {});
  /// See ModelRegistry::old_versions().
  [[nodiscard]] std::vector<ModelRemoved> old_versions(std::uint32_t keep) const {
    return models_.registry()->old_versions(keep);
  }
  /// Deletes old_versions() in one transaction, and returns them. `keep` is at least 1.
  std::vector<ModelRemoved> delete_old_versions(std::uint32_t keep);

 private:
  const DurableRegistry& models_;
  BlobRepository& blobs_;
  const Change change_;
  ModelRecorders recorders_;
};

}  // namespace gradmill::coordinator
