// Formatting evaluation metrics as text and JSON.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "ml/metrics/metric.h"

namespace gradmill::client {

/// Formats metrics on one line, such as "accuracy 0.93, auc 0.971". Per-class metrics are omitted.
[[nodiscard]] std::string metrics_text(const Metrics& metrics);

/// Formats the only entry of `metric`, such as "auc 0.9710", or returns "" if there is none. The
/// error rate is shown as accuracy.
[[nodiscard]] std::string named_score_text(const Metrics& metric);

/// Converts metrics to a JSON object, grouping the per-class F1 scores under `f1_by_class`.
[[nodiscard]] nlohmann::ordered_json metrics_to_json(const Metrics& metrics);

/// Compares the scores before and after fine-tuning. Returns "" for other models.
[[nodiscard]] std::string fine_tuning_text(const Metrics& metrics);

}  // namespace gradmill::client
