#include "client/report/metric_output.h"

#include <cmath>
#include <optional>

#include <fmt/core.h>

#include "client/report/formatting.h"

namespace gradmill::client {

std::string metrics_text(const Metrics& metrics) {
  std::string text;
  for (const Metric& metric : kMetrics) {
    if (const std::optional<double> value = value_of(metric, metrics)) {
      text += (text.empty() ? "" : ", ") + std::string(metric.name) +
              fmt::format(" {:.{}g}", *value, std::abs(*value) < 1000 ? 4 : 7);
    }
  }
  for (const char* const name : {"hamming_loss", "subset_accuracy", kThresholdKey}) {
    if (const auto found = metrics.find(name); found != metrics.end()) {
      text += fmt::format(", {} {:.4g}", name, found->second);
    }
  }
  return metrics.contains("class_offsets") ? text + ", with tuned class offsets" : text;
}

std::string named_score_text(const Metrics& metric) {
  if (metric.empty()) {
    return "";
  }
  const auto& [name, value] = *metric.begin();
  return name == "error" ? "accuracy " + score_text(1 - value) : name + ' ' + score_text(value);
}

std::string fine_tuning_text(const Metrics& metrics) {
  std::string text;
  for (const Metric& metric : kMetrics) {
    const auto frozen = metrics.find(fmt::format("frozen_{}", metric.name));
    const auto tuned = metrics.find(fmt::format("fine_tuned_{}", metric.name));
    if (frozen != metrics.end() && tuned != metrics.end()) {
      const double gain = metric.cost(frozen->second) - metric.cost(tuned->second);
      text = fmt::format("validation {}: frozen {:.4g}, fine-tuned {:.4g}{}",
                         metric.name,
                         frozen->second,
                         tuned->second,
                         gain > 0   ? "; kept the fine-tuned model"
                         : gain < 0 ? "; kept the frozen model"
                                    : "");
      if (gain != 0) {  // After a tie, there is another metric, which has decided.
        break;
      }
    }
  }
  return text;
}

nlohmann::ordered_json metrics_to_json(const Metrics& metrics) {
  auto json = nlohmann::ordered_json::object();
  for (const auto& [name, value] : metrics) {
    (name.starts_with(kF1Of) ? json["f1_by_class"][name.substr(kF1Of.size())] : json[name]) = value;
  }
  return json;
}

}  // namespace gradmill::client
