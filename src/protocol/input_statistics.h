// What input monitoring counts and reports. It has no value of any request.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/diagnostic.h"

namespace gradmill {

/// A model's further columns are not monitored, and its further classes count as one.
inline constexpr std::size_t kMonitoredMax = 1024;

/// A histogram of the values of some rows in each monitored column.
struct InputCounts {
  static constexpr std::size_t kBins = 10;
  /// Each value is of one kind. The order is part of the model file and of the protocol.
  enum Kind : std::uint8_t {
    kMissing,
    kUnknown,  ///< A category that the encoder lacks.
    kBelow,    ///< A number outside ColumnProfile::minimum and maximum.
    kAbove,
    kFirstBin,  ///< Any other value is in one of the bins of its ColumnProfile.
    kKinds = kFirstBin + kBins,
  };
  using Column = std::array<std::uint64_t, kKinds>;

  std::uint64_t rows = 0;
  std::vector<Column> columns{};  ///< In the encoder's order. May be empty if there are no rows.
};

/// The inputs and predictions of a served model; see InputStatistics in thrift/coordinator.thrift.
struct InputStatistics {
  struct Share {
    std::uint64_t count = 0;
    double share = 0;
    std::optional<double> training_share{};
  };
  struct Column {
    std::string name;
    Share missing{};
    std::optional<Share> unknown{};
    std::optional<Share> out_of_range{};
    double training_minimum = 0;  ///< Both are valid only with `out_of_range`.
    double training_maximum = 0;
  };
  struct Class {
    std::string label;
    Share predicted{};
  };

  std::uint64_t rows = 0;
  std::vector<Column> columns{};
  std::vector<Class> classes{};
  Diagnostics warnings{};
};

}  // namespace gradmill
