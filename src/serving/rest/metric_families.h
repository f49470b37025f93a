// The Prometheus text format.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <prometheus/histogram.h>
#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "base/plain_text.h"

namespace gradmill::rest {

inline constexpr std::string_view kMetricsType = "text/plain; version=0.0.4; charset=utf-8";

/// Groups samples into metric families. Names are given without the "gradmill_" prefix.
class MetricFamilies {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  /// Adds a counter if the name ends in "_total", and otherwise a gauge.
  void add(const std::string& name, const char* help, Labels labels, double value) {
    prometheus::ClientMetric sample;
    sample.counter.value = sample.gauge.value = value;
    add(name,
        help,
        std::move(labels),
        name.ends_with("_total") ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge,
        std::move(sample));
  }
  void add(const std::string& name,
           const char* help,
           Labels labels,
           prometheus::ClientMetric histogram) {
    add(name, help, std::move(labels), prometheus::MetricType::Histogram, std::move(histogram));
  }
  [[nodiscard]] std::string text() const { return prometheus::TextSerializer().Serialize(all_); }

 private:
  void add(const std::string& name,
           const char* help,
           Labels labels,
           prometheus::MetricType type,
           prometheus::ClientMetric sample) {
    const auto [place, is_new] = places_.emplace(name, all_.size());
    if (is_new) {
      all_.push_back({"gradmill_" + name, help, type, {}});
    }
    for (prometheus::ClientMetric::Label& label : labels) {
      label.value = plain_value(label.value);
    }
    sample.label = std::move(labels);
    all_[place->second].metric.push_back(std::move(sample));
  }

  std::vector<prometheus::MetricFamily> all_;
  std::map<std::string, std::size_t> places_;
};

/// A histogram of seconds.
struct DurationHistogram : prometheus::Histogram {
  DurationHistogram()
      : Histogram({1e-5, 3e-5, 1e-4, 3e-4, 1e-3, 3e-3, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30, 100}) {}
};

}  // namespace gradmill::rest
