// Runs the served model in this process.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/byte_budget.h"
#include "model/model_target.h"
#include "serving/model_server/model_source.h"
#include "serving/model_server/server_options.h"
#include "serving/rest/inference/model_host.h"
#include "serving/rest/inference/request_metrics.h"

namespace gradmill::model_server {

/// Holds the current version of one model. A request keeps the version that it found, so load()
/// disturbs none. Thread-safe, except that only one thread may call load().
class LocalHost final : public rest::ModelHost {
 public:
  /// Throws like load().
  LocalHost(ServerOptions options, const ModelRevision& first);

  /// Makes `revision` the current version. Throws Error, and changes nothing, if it cannot run
  /// or has another target.
  void load(const ModelRevision& revision);
  [[nodiscard]] std::shared_ptr<const rest::TableModel> current() const;

  /// Counts a request that was rejected before it reached the model.
  void count_refusal(const ServedModel& model, int status) { requests_.refused(model, status); }
  /// Returns what the current version has received, or nullopt if input monitoring is off.
  [[nodiscard]] std::optional<InputStatistics> inputs() const;
  /// Adds the model's Prometheus metrics to `all`.
  void collect(rest::MetricFamilies& all);

  [[nodiscard]] std::shared_ptr<const rest::TableModel> find(const std::string& reference) override;
  [[nodiscard]] std::vector<ModelReference> champions() const override;
  [[nodiscard]] std::vector<std::int64_t> versions(const std::string& model) const override;
  [[nodiscard]] wire::QueryStatistics statistics(const std::string& model,
                                                 std::uint32_t version) const override;
  [[nodiscard]] std::string outage(bool needs_backbone) const override;
  [[nodiscard]] std::shared_ptr<void> reserve_table(const std::string& caller,
                                                    std::uint64_t bytes) override;

 private:
  class Runner;

  [[nodiscard]] std::shared_ptr<Runner> runner() const;

  const ServerOptions options_;
  model::ModelTarget target_;  // Of the current version. Only load() uses it.
  // One unit per thread. They bound the memory of concurrent large requests.
  const std::shared_ptr<ByteBudget> computing_;
  const std::shared_ptr<ByteBudget> parsing_;
  rest::RequestMetrics requests_;
  mutable std::mutex mutex_;  // Guards the members below.
  std::shared_ptr<const rest::TableModel> model_;
  std::shared_ptr<Runner> runner_;
};

}  // namespace gradmill::model_server
