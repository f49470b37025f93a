// What clients ask about models.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/core/job/job.h"
#include "coordinator/core/models/model.h"
#include "coordinator/core/record.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/statistics/model_recorders.h"

namespace gradmill::coordinator {

/// Thread-safe. A `reference` is NAME, NAME@VERSION or NAME@ALIAS; what is wrong with one, or is
/// not there, is an Error(kInvalidInput) or Error(kNotFound). A `call` is as in DurableCalls.
class ModelService {
 public:
  using Edit = std::function<std::vector<Record>(ModelRegistry& registry)>;
  using Again = std::function<void(const ModelRegistry& registry, std::int64_t made_ms)>;
  /// Runs `edit` on the registry and makes durable what it returns. If the call was made already,
  /// `again`, which gets the time of that, takes its place; it may be empty.
  using Change = std::function<void(const CallMade& call, const Edit& edit, const Again& again)>;

  ModelService(const ModelKeeper& models, BlobRepository& blobs, Change change)
      : models_(models), blobs_(blobs), change_(std::move(change)) {}

  [[nodiscard]] std::shared_ptr<const ModelVersion> resolve(std::string_view reference) const {
    return models_.resolve(reference);
  }
  /// The champion of each model, by name; of the first `limit` whose names come behind `after`.
  [[nodiscard]] std::vector<wire::ModelSummary> champions(const std::string& after = {},
                                                          std::size_t limit = SIZE_MAX) const;
  /// Newest first.
  [[nodiscard]] std::vector<wire::ModelSummary> versions(const std::string& model) const;
  [[nodiscard]] wire::ModelDetails details(std::string_view reference) const;
  /// How long queries to the version took.
  [[nodiscard]] wire::ModelStatisticsResponse statistics(std::string_view reference) const;
  /// For those who answer such queries.
  [[nodiscard]] ModelRecorders& recorders() noexcept { return recorders_; }
  /// Counts a batch of a prediction job, unless its model was deleted: another file may have that
  /// name and number by now.
  void count_batch(const ServedModel& model, const QueryTiming& timing, TimePoint now);
  /// Drops the statistics of the versions that the committed records deleted.
  void on_commit(std::span<const Record> records);

  // Changes are durable on return, or throw like DurableCalls::transact().

  /// Registers an uploaded model file, or returns the model's version that already has this file.
  ModelVersion import_version(const std::string& model,
                              const BlobRef& file,
                              const std::string& call = {});
  /// As resolve(); null if there is no such version.
  [[nodiscard]] std::shared_ptr<const ModelVersion> find(std::string_view reference) const;
  /// What the registry has the job's result as, NAME@VERSION; empty if it has not.
  [[nodiscard]] std::string registered(const Job& job) const;
  /// Its version; 0 if the model has none.
  [[nodiscard]] std::uint32_t champion_of(const std::string& model) const;
  /// See ModelRegistry.
  wire::AliasMove promote(const std::string& reference,
                          const std::string& alias,
                          bool force,
                          const std::string& call = {},
                          const std::optional<Remeasurement>& measured = {});
  /// Only if the alias stands for `from`.
  wire::AliasMove roll_back(const std::string& model,
                            const std::string& alias,
                            std::uint32_t from,
                            const std::string& call = {});
  void delete_version(const std::string& model,
                      std::uint32_t version,
                      const std::string& call = {});
  void delete_model(const std::string& model, const std::string& call = {});

 private:
  const ModelKeeper& models_;
  BlobRepository& blobs_;
  const Change change_;
  ModelRecorders recorders_;
};

}  // namespace gradmill::coordinator
