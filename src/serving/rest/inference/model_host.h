// The interface between the prediction routes and the server that offers them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/model_name.h"
#include "serving/rest/inference/table_model.h"

namespace gradmill::rest {

/// The models of a server: a coordinator's registry, or the model of `gradmill serve`. Thread-safe.
class ModelHost {
 public:
  virtual ~ModelHost() = default;

  /// Resolves NAME, NAME@VERSION or NAME@ALIAS. Throws Error(kNotFound) or Error(kInvalidInput).
  [[nodiscard]] virtual std::shared_ptr<const TableModel> find(const std::string& reference) = 0;
  /// Returns the default version of each model.
  [[nodiscard]] virtual std::vector<ModelReference> champions() const = 0;
  /// Returns a model's versions, oldest first.
  [[nodiscard]] virtual std::vector<std::int64_t> versions(const std::string& model) const = 0;
  /// Returns the number of requests and rows of a version, and their mean durations.
  [[nodiscard]] virtual wire::QueryStatistics statistics(const std::string& model,
                                                         std::uint32_t version) const = 0;
  /// Returns why predictions cannot be served now, or "" if they can.
  [[nodiscard]] virtual std::string outage(bool needs_backbone) const = 0;
  /// Waits until a table of this size may be parsed. The result holds the reservation. Throws
  /// Error(kUnavailable) on a timeout.
  [[nodiscard]] virtual std::shared_ptr<void> reserve_table(const std::string& caller,
                                                            std::uint64_t bytes) = 0;
};

}  // namespace gradmill::rest
