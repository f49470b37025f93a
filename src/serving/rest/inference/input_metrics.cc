#include "serving/rest/inference/input_metrics.h"

namespace gradmill::rest {
namespace {

/// The shares that have the same labels, summed.
using SharesByLabels = std::map<MetricFamilies::Labels, InputStatistics::Share>;

/// Returns the label of the column or class at `index`. Later ones share a label.
std::string bounded_label(const std::string& name, std::size_t index) {
  constexpr std::size_t kNamedMax = 100;
  constexpr std::size_t kBytesMax = 200;
  return index < kNamedMax ? name.substr(0, kBytesMax) : "(other)";
}

void accumulate_share(InputStatistics::Share& sum, const InputStatistics::Share& part) {
  sum.count += part.count;
  if (part.training_share) {
    sum.training_share = sum.training_share.value_or(0) + *part.training_share;
  }
}

SharesByLabels column_series(const InputStatistics& inputs) {
  SharesByLabels series;
  for (std::size_t k = 0; k < inputs.columns.size(); ++k) {
    const InputStatistics::Column& column = inputs.columns[k];
    const auto add = [&](const char* kind, const std::optional<InputStatistics::Share>& share) {
      if (share) {
        accumulate_share(series[{{"column", bounded_label(column.name, k)}, {"kind", kind}}],
                         *share);
      }
    };
    add("missing", column.missing);
    add("unknown", column.unknown);
    add("out_of_range", column.out_of_range);
  }
  return series;
}

SharesByLabels class_series(const InputStatistics& inputs) {
  SharesByLabels series;
  for (std::size_t n = 0; n < inputs.classes.size(); ++n) {
    const MetricFamilies::Labels labels = {{"class", bounded_label(inputs.classes[n].label, n)}};
    accumulate_share(series[labels], inputs.classes[n].predicted);
  }
  return series;
}

}  // namespace

void add_input_metrics(MetricFamilies& all,
                       const std::string& name,
                       std::uint32_t version,
                       const InputStatistics& inputs) {
  const auto add =
      [&](const char* metric, const char* help, const MetricFamilies::Labels& own, auto value) {
        MetricFamilies::Labels labels = {{"model", name}, {"version", std::to_string(version)}};
        labels.insert(labels.end(), own.begin(), own.end());
        all.add(metric, help, std::move(labels), static_cast<double>(value));
      };
  add("input_rows_total", "Number of rows predicted online.", {}, inputs.rows);
  for (const auto& [labels, share] : column_series(inputs)) {
    add("input_values_total",
        "Number of missing, unknown and out-of-range values, by column.",
        labels,
        share.count);
    if (share.training_share) {
      add("input_training_ratio",
          "Missing, unknown and out-of-range values per training row, by column.",
          labels,
          *share.training_share);
    }
  }
  for (const auto& [labels, share] : class_series(inputs)) {
    add("predicted_classes_total", "Number of online predictions, by class.", labels, share.count);
    if (share.training_share) {
      add("class_training_ratio",
          "Share of the training rows, by class.",
          labels,
          *share.training_share);
    }
  }
  for (const Diagnostic& warning : inputs.warnings) {
    add("input_warning",
        "Present while the recent values of a column differ from the training rows.",
        {{"column", warning.column}, {"code", warning.code}},
        1);
  }
}

}  // namespace gradmill::rest
