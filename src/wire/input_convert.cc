#include "wire/input_convert.h"

#include <algorithm>

#include "base/error.h"
#include "wire/diagnostic_convert.h"

namespace gradmill::wire {
namespace {

MonitoredShare monitored_share(const gradmill::InputStatistics::Share& from) {
  MonitoredShare to;
  to.count = static_cast<std::int64_t>(from.count);
  to.share = from.share;
  if (from.training_share) {
    to.__set_training_share(*from.training_share);
  }
  return to;
}

}  // namespace

InputCounts to_wire(const gradmill::InputCounts& counts) {
  InputCounts to;
  to.rows = static_cast<std::int32_t>(counts.rows);
  for (const auto& column : counts.columns) {
    for (const std::uint64_t count : column) {
      to.counts.push_back(static_cast<std::int32_t>(count));
    }
  }
  return to;
}

gradmill::InputCounts from_wire(const InputCounts& counts) {
  constexpr std::size_t kKinds = gradmill::InputCounts::kKinds;
  const std::vector<std::int32_t>& values = counts.counts;
  require_input(counts.rows >= 0 && values.size() % kKinds == 0 &&
                    values.size() <= kKinds * kMonitoredMax &&
                    std::ranges::all_of(values, [&](auto n) { return n >= 0 && n <= counts.rows; }),
                "the input counts are inconsistent");
  gradmill::InputCounts to = {static_cast<std::uint64_t>(counts.rows)};
  to.columns.resize(values.size() / kKinds);
  for (std::size_t n = 0; n < values.size(); ++n) {
    to.columns[n / kKinds][n % kKinds] = static_cast<std::uint64_t>(values[n]);
  }
  return to;
}

InputStatistics to_wire(const gradmill::InputStatistics& statistics) {
  InputStatistics to;
  to.rows = static_cast<std::int64_t>(statistics.rows);
  for (const auto& from : statistics.columns) {
    MonitoredColumn& column = to.columns.emplace_back();
    column.name = from.name;
    column.missing = monitored_share(from.missing);
    if (from.unknown) {
      column.__set_unknown(monitored_share(*from.unknown));
    }
    if (from.out_of_range) {
      column.__set_out_of_range(monitored_share(*from.out_of_range));
      column.__set_training_minimum(from.training_minimum);
      column.__set_training_maximum(from.training_maximum);
    }
  }
  for (const auto& from : statistics.classes) {
    MonitoredClass& entry = to.classes.emplace_back();
    entry.label = from.label;
    entry.predicted = monitored_share(from.predicted);
  }
  to.warnings = to_wire(statistics.warnings);
  return to;
}

}  // namespace gradmill::wire
