#include "model/input_monitor.h"

#include <algorithm>
#include <utility>

#include "model/drift.h"

namespace gradmill::model {
namespace {

/// With this many rows, a PSI of 0.25 is significant.
constexpr std::uint64_t kPeriodRows = 250;

double count_ratio(std::uint64_t count, std::uint64_t total) {
  return total == 0 ? 0 : static_cast<double>(count) / static_cast<double>(total);
}

}  // namespace

InputMonitor::InputMonitor(const Signature& signature) : training_(signature.training) {
  for (std::size_t k = 0; k < training_.columns.size(); ++k) {
    is_categorical_.push_back(
        std::holds_alternative<table::CategoricalInput>(signature.encoder.columns()[k].input));
  }
  const table::Header& header = signature.encoder.header();
  const auto& labels = header.target_classes.empty() ? signature.labels : header.targets;
  classes_.resize(std::min(labels.size(), kMonitoredMax + 1));
  for (std::size_t n = 0; n < labels.size(); ++n) {
    Class& entry = classes_[std::min(n, kMonitoredMax)];
    entry.label = n < kMonitoredMax ? labels[n] : "(other)";
    entry.training += n < training_.classes.size() ? training_.classes[n] : 0;
  }
  counters_.earlier.columns.resize(training_.columns.size());
  counters_.classes.resize(classes_.size());
}

void InputMonitor::add(const InputCounts& inputs, const PredictionsView& predictions) {
  const std::lock_guard lock(mutex_);
  Period& current = counters_.current;
  if (current.rows >= kPeriodRows) {
    add_counts(counters_.earlier, counters_.previous.inputs);
    counters_.previous = std::exchange(current, {});
  }
  current.rows += predictions.rows();
  if (inputs.columns.size() == training_.columns.size()) {
    add_counts(current.inputs, inputs);
  }
  const auto classes = count_predictions(training_.prediction, predictions, current.predictions);
  if (classes.empty() || classes_.empty()) {
    count_targets(predictions);
    return;
  }
  for (std::size_t index = 0; index < classes.size(); ++index) {
    counters_.predictions += classes[index];
    counters_.classes[std::min(index, classes_.size() - 1)] += classes[index];
  }
}

void InputMonitor::count_targets(const PredictionsView& predictions) {
  for (std::size_t row = 0, rows = predictions.rows(); row < rows; ++row) {
    if (predictions.error_at(row)) {
      continue;
    }
    ++counters_.predictions;
    const auto labels = classes_.empty() ? std::nullopt : predictions.at(row);
    for (std::size_t n = 0; labels && n < predictions.layout.target_count; ++n) {
      if (labels->values[n] > 0.5) {
        ++counters_.classes[std::min(n, classes_.size() - 1)];
      }
    }
  }
}

InputStatistics InputMonitor::statistics() const {
  std::unique_lock lock(mutex_);
  Counters now = counters_;
  lock.unlock();
  Period& window = now.current;
  add_counts(window.inputs, now.previous.inputs);
  std::ranges::transform(
      window.predictions, now.previous.predictions, window.predictions.begin(), std::plus());
  InputCounts& total = now.earlier;
  add_counts(total, window.inputs);

  const auto compare = [&](std::uint64_t count, std::uint64_t rows, std::uint64_t training) {
    const std::uint64_t training_rows = training_.counts.rows;
    return InputStatistics::Share{
        count,
        count_ratio(count, rows),
        training_rows > 0 ? std::optional(count_ratio(training, training_rows)) : std::nullopt};
  };
  InputStatistics all = {.rows = now.predictions};
  for (std::size_t k = 0; k < training_.columns.size(); ++k) {
    const ColumnProfile& usual = training_.columns[k];
    const auto share = [&](auto... kinds) {
      return compare(
          (total.columns[k][kinds] + ...), total.rows, (training_.counts.columns[k][kinds] + ...));
    };
    InputStatistics::Column entry = {usual.name, share(InputCounts::kMissing)};
    if (is_categorical_[k]) {
      entry.unknown = share(InputCounts::kUnknown);
    } else if (usual.has_range()) {
      entry.out_of_range = share(InputCounts::kBelow, InputCounts::kAbove);
      entry.training_minimum = usual.minimum;
      entry.training_maximum = usual.maximum;
    }
    all.columns.push_back(std::move(entry));
  }
  add_drift_warnings(training_, window.inputs, "recent ", all.warnings);
  add_prediction_drift_warning(training_, window.predictions, "recent ", all.warnings);
  for (std::size_t n = 0; n < classes_.size(); ++n) {
    all.classes.push_back(
        {classes_[n].label, compare(now.classes[n], now.predictions, classes_[n].training)});
  }
  return all;
}

}  // namespace gradmill::model
