// The inputs and the result of comparing a candidate version with the incumbent of an alias.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/error.h"
#include "ml/metrics/metric.h"

namespace gradmill {

/// What a comparison needs to know about a registered version.
struct VersionSummary {
  std::string model;
  std::uint32_t version = 0;
  BlobRef file;
  std::vector<std::string> labels;
  bool has_backbone = false;
  std::string job;         ///< Empty if the version was imported.
  std::string job_digest;  ///< Distinguishes jobs that reuse an ID.
  std::string metric;      ///< The name of the selection metric.
  /// Equal for versions that were validated on the same rows with the same split; empty if unknown.
  std::string validation_key;
  Diagnostic quality_warning;  ///< Has no message if there is none.
  bool suspects_leak = false;
};

/// The selection metrics of both versions, measured on the same rows.
struct Remeasurement {
  std::uint32_t incumbent_version = 0;
  Metrics candidate_metrics{};
  Metrics incumbent_metrics{};
};

/// Returns the Error(kInvalidInput) for a promotion that succeeds only if it is forced.
[[nodiscard]] inline Error promotion_refused(const std::string& reason) {
  return invalid_input(
      Diagnostic{.code = "promotion_refused",
                 .message = reason,
                 .remedy = {.option = "force", .advice = "use {} to promote it anyway"}});
}

}  // namespace gradmill
