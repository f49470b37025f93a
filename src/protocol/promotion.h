// What the promotion rule knows about a model version.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/diagnostic.h"
#include "ml/metrics/metric.h"
#include "protocol/model_name.h"

namespace gradmill {

/// The code of the quality warning about a model that is no better than a constant prediction.
inline constexpr const char* kPoorModelCode = "poor_model";
/// The code of the quality warning about a suspected leak, which alone blocks no promotion.
inline constexpr const char* kSuspectedLeakCode = "unreliable_score";

/// Returns whether the first version of a model becomes its champion with this quality warning.
[[nodiscard]] inline bool allows_automatic_promotion(const Diagnostic& warning) {
  return warning.message.empty() || warning.code == kSuspectedLeakCode;
}

/// What a comparison needs to know about a registered version.
struct VersionSummary {
  std::string model;
  std::uint32_t version = 0;
  BlobRef file;
  std::vector<std::string> labels;
  bool has_backbone = false;
  std::string positive_class;  ///< Empty unless there are two classes.
  std::string job;             ///< Empty if the version was imported.
  std::string job_digest;      ///< Distinguishes jobs that reuse an ID.
  std::string metric;          ///< The name of the selection metric.
  Metrics metrics;             ///< As recorded in training.
  /// Equal for versions that were validated on the same rows with the same split; empty if unknown.
  std::string validation_key;
  Diagnostic quality_warning;  ///< Has no message if there is none.
  bool suspects_leak = false;
  bool is_optimistic = false;  ///< Whether it may have been trained on its validation rows.

  /// Returns NAME@VERSION.
  [[nodiscard]] std::string reference() const { return version_reference(model, version); }
};

}  // namespace gradmill
