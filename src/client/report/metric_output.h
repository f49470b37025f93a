// Metrics for people and scripts.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "protocol/metric.h"

namespace gradmill::client {

/// On one line, without those of single classes: accuracy 0.93, auc 0.971.
[[nodiscard]] std::string metrics_text(const Metrics& metrics);

/// An object; `f1_by_class` in it has the F1 scores by label.
[[nodiscard]] nlohmann::ordered_json metrics_in_json(const Metrics& metrics);

}  // namespace gradmill::client
