#include "model/monitoring/input_monitor.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "model/drift.h"

namespace gradmill::model {
namespace {

using ToleratedShares = std::array<double, InputCounts::kKinds>;

constexpr std::uint64_t kHalfLifeRows = 100;

double count_ratio(std::uint64_t count, std::uint64_t total) {
  return total == 0 ? 0 : static_cast<double>(count) / static_cast<double>(total);
}

/// Returns the number of values among which those of `kind` are counted. Zero is the same in
/// every unit, so it says nothing about the scale.
std::uint64_t trials_of(std::size_t kind, const InputCounts::Column& counts, std::uint64_t rows) {
  return kind >= InputCounts::kSmall ? counts[InputCounts::kNonZero] : rows;
}

/// Tolerates twice the odds of the training rows, plus a margin. Without training rows, only the
/// encoder tells whether missing and unknown values are normal.
ToleratedShares tolerated_shares(const table::EncodedColumn& known,
                                 const ColumnProfile& usual,
                                 const InputCounts::Column& training,
                                 std::uint64_t rows) {
  ToleratedShares shares{};
  if (rows == 0) {
    const auto* const number = std::get_if<table::NumericInput>(&known.input);
    const auto* const category = std::get_if<table::CategoricalInput>(&known.input);
    const bool was_complete = number != nullptr ? !number->has_missing_indicator
                                                : category != nullptr && !category->has_others;
    shares.fill(tolerated_unseen_share(known));
    shares[InputCounts::kMissing] = was_complete ? shares[InputCounts::kMissing] : 1;
    return shares;
  }
  for (std::size_t kind = 0; kind < shares.size(); ++kind) {
    // Two pseudo-observations allow for what a small training table has missed.
    const double expected =
        std::max(count_ratio(training[kind] + 2, trials_of(kind, training, rows) + 2),
                 kind == InputCounts::kUnknown ? usual.unseen : 0);
    const double doubled = 2 * expected / (1 + expected);
    const double margin = kind >= InputCounts::kSmall ? 0.1 : 0.02;
    shares[kind] = doubled + margin * (1 - doubled);
  }
  return shares;
}

/// Reduces the weight of earlier rows. A sparse column keeps enough non-zero values for a test.
void decay_counts(InputCounts& recent) {
  constexpr std::uint64_t kNonZeroMin = 10;
  const InputCounts before = recent;
  rescale_counts(recent, kHalfLifeRows);
  for (std::size_t k = 0; k < recent.columns.size(); ++k) {
    if (recent.columns[k][InputCounts::kNonZero] < kNonZeroMin) {
      const InputCounts::Column& old = before.columns[k];
      for (const auto kind : {InputCounts::kNonZero, InputCounts::kSmall, InputCounts::kLarge}) {
        recent.columns[k][kind] =
            old[kind] * kNonZeroMin / std::max(kNonZeroMin, old[InputCounts::kNonZero]);
      }
    }
  }
}

/// A one-sided binomial test. By the Chernoff bound, its level is below 1e-4.
bool exceeds_share(std::uint64_t count, std::uint64_t trials, double tolerated) {
  const auto term = [](double p, double q) { return p > 0 ? p * std::log(p / q) : 0; };
  const double share = count_ratio(count, trials);
  return share > tolerated &&
         static_cast<double>(trials) * (term(share, tolerated) + term(1 - share, 1 - tolerated)) >
             std::log(1e4);
}

/// Returns the code of a warning, and what it says about the values.
std::pair<const char*, std::string> describe_excess(InputCounts::Kind kind,
                                                    const ColumnProfile& usual) {
  switch (kind) {
    case InputCounts::kMissing:
      return {"missing_values", "values are missing, far more than in training"};
    case InputCounts::kUnknown:
      return {"unseen_values", "values are unknown categories; check their spelling"};
    case InputCounts::kBelow:
    case InputCounts::kAbove:
      return {"out_of_range",
              fmt::format("values are {} the training range of {:.7g} to {:.7g}; check the unit",
                          kind == InputCounts::kBelow ? "below" : "above",
                          usual.minimum,
                          usual.maximum)};
    default:
      return {"unusual_scale",
              fmt::format("non-zero values are far {} than in training, where the usual magnitude "
                          "was {:.7g} to {:.7g}; check the unit",
                          kind == InputCounts::kSmall ? "smaller" : "larger",
                          usual.small,
                          usual.large)};
  }
}

}  // namespace

std::optional<Diagnostic> InputMonitor::Column::warning(const InputCounts::Column& counts,
                                                        std::uint64_t rows) const {
  for (const InputCounts::Kind kind : {InputCounts::kAbove,
                                       InputCounts::kBelow,
                                       InputCounts::kLarge,
                                       InputCounts::kSmall,
                                       InputCounts::kUnknown,
                                       InputCounts::kMissing}) {
    const std::uint64_t trials = trials_of(kind, counts, rows);
    if (exceeds_share(counts[kind], trials, tolerated[kind])) {
      const auto [code, finding] = describe_excess(kind, usual);
      return Diagnostic{.code = code,
                        .column = name,
                        .message = fmt::format("column {}: {:.0f}% of the recent {}",
                                               formats::in_quotes(name),
                                               100 * count_ratio(counts[kind], trials),
                                               finding)};
    }
  }
  return std::nullopt;
}

InputMonitor::InputMonitor(const Signature& signature)
    : training_rows_(signature.training.counts.rows) {
  const TrainingProfile& training = signature.training;
  for (std::size_t k = 0; k < training.columns.size(); ++k) {
    const table::EncodedColumn& known = signature.encoder.columns()[k];
    const InputCounts::Column& counts = training.counts.columns[k];
    columns_.push_back({known.name,
                        std::holds_alternative<table::CategoricalInput>(known.input),
                        training.columns[k],
                        counts,
                        tolerated_shares(known, training.columns[k], counts, training_rows_)});
  }
  const table::Header& header = signature.encoder.header();
  const auto& labels = header.target_classes.empty() ? signature.labels : header.targets;
  classes_.resize(std::min(labels.size(), kMonitoredMax + 1));
  for (std::size_t n = 0; n < labels.size(); ++n) {
    Class& entry = classes_[std::min(n, kMonitoredMax)];
    entry.label = n < kMonitoredMax ? labels[n] : "(other)";
    entry.training += n < training.classes.size() ? training.classes[n] : 0;
  }
  counters_.total.columns.resize(columns_.size());
  counters_.recent.columns.resize(columns_.size());
  counters_.classes.resize(classes_.size());
}

void InputMonitor::Counters::merge_pending() {
  add_counts(total, pending);
  add_counts(recent, pending);
  pending = {};
}

void InputMonitor::add(const InputCounts& inputs, const PredictionsView& predictions) {
  const std::lock_guard lock(mutex_);
  if (inputs.columns.size() == columns_.size()) {
    if (counters_.recent.rows + counters_.pending.rows >= 2 * kHalfLifeRows) {
      counters_.merge_pending();
      decay_counts(counters_.recent);
    }
    add_counts(counters_.pending, inputs);
  }
  if (predictions.classes.empty() || classes_.empty()) {
    count_targets(predictions);
  } else {
    count_classes(predictions);
  }
}

void InputMonitor::count_classes(const PredictionsView& predictions) {
  // Reads the arrays directly, because the view's accessors are too slow for large requests.
  const std::size_t stride = predictions.layout.value_bytes();
  const std::size_t last = classes_.size() - 1;
  std::uint64_t counted = 0;
  for (std::size_t row = 0, rows = predictions.rows(); row < rows; ++row) {
    float probability = 0;
    std::uint16_t index = 0;
    std::memcpy(&probability, &predictions.values[row * stride], sizeof probability);
    std::memcpy(&index, &predictions.classes[row * sizeof index], sizeof index);
    if (!std::isnan(probability)) {  // NaN marks an error.
      ++counted;
      ++counters_.classes[std::min<std::size_t>(index, last)];
    }
  }
  counters_.predictions += counted;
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
  now.merge_pending();

  const auto compare = [&](std::uint64_t count, std::uint64_t rows, std::uint64_t training) {
    return InputStatistics::Share{
        count,
        count_ratio(count, rows),
        training_rows_ > 0 ? std::optional(count_ratio(training, training_rows_)) : std::nullopt};
  };
  InputStatistics all = {.rows = now.predictions};
  for (std::size_t k = 0; k < columns_.size(); ++k) {
    const Column& column = columns_[k];
    const auto share = [&](auto... kinds) {
      return compare(
          (now.total.columns[k][kinds] + ...), now.total.rows, (column.training[kinds] + ...));
    };
    InputStatistics::Column entry = {column.name, share(InputCounts::kMissing)};
    if (column.is_categorical) {
      entry.unknown = share(InputCounts::kUnknown);
    } else if (column.usual.has_range()) {
      entry.out_of_range = share(InputCounts::kBelow, InputCounts::kAbove);
      entry.training_minimum = column.usual.minimum;
      entry.training_maximum = column.usual.maximum;
    }
    all.columns.push_back(std::move(entry));
    if (auto warning = column.warning(now.recent.columns[k], now.recent.rows);
        warning && all.warnings.size() < kDriftWarningsMax) {
      all.warnings.push_back(*std::move(warning));
    }
  }
  for (std::size_t n = 0; n < classes_.size(); ++n) {
    all.classes.push_back(
        {classes_[n].label, compare(now.classes[n], now.predictions, classes_[n].training)});
  }
  return all;
}

}  // namespace gradmill::model
