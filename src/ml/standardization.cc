#include "ml/standardization.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <variant>

#include "base/check.h"

namespace gradmill::ml {
namespace {

constexpr std::size_t kByteValues = 256;

}  // namespace

Standardization standardization_of(std::span<const Shard> shards) {
  std::vector<double> mean;
  double rows = 0;
  for (const Shard& shard : shards) {
    add_column_sums(shard, {}, mean);
    rows += shard.rows;
  }
  GRADMILL_CHECK(rows > 0);
  for (double& value : mean) {
    value /= rows;
  }
  std::vector<double> squares;
  for (const Shard& shard : shards) {
    add_column_sums(shard, mean, squares);
  }
  return standardization_from(std::move(mean), squares, rows);
}

void add_column_sums(const Shard& shard, std::span<const double> mean, std::vector<double>& sums) {
  const std::size_t columns = std::size_t{shard.features} + shard.target_count;
  sums.resize(sums.empty() ? columns : sums.size());
  GRADMILL_CHECK(sums.size() == columns && (mean.empty() || mean.size() == columns));
  const auto add = [&](std::size_t column, double value) {
    sums[column] += mean.empty() ? value : (value - mean[column]) * (value - mean[column]);
  };
  for (std::size_t row = 0; row < shard.rows; ++row) {
    for (std::size_t k = 0; k < shard.features; ++k) {
      add(k, shard.value(row, k));
    }
    for (std::size_t k = 0; k < shard.target_count; ++k) {
      add(shard.features + k, shard.targets[row * shard.target_count + k]);
    }
  }
}

Standardization standardization_from(std::vector<double> mean,
                                     std::span<const double> squares,
                                     double rows) {
  Standardization result = {std::move(mean), {}};
  for (const double sum : squares) {
    // Do not scale a column that is constant or whose variance overflows.
    const double deviation = std::sqrt(sum / rows);
    result.deviation.push_back(deviation > 0 && std::isfinite(deviation) ? deviation : 1);
  }
  return result;
}

bool changes_features(const Standardization& stats, std::size_t features) {
  const auto differs = [&](const std::vector<double>& list, double from) {
    return std::any_of(list.begin(),
                       list.begin() + static_cast<std::ptrdiff_t>(std::min(features, list.size())),
                       [&](double value) { return value != from; });
  };
  return differs(stats.mean, 0) || differs(stats.deviation, 1);
}

template <class T>
std::vector<T> standardized_bytes(const Standardization& stats, std::size_t features) {
  std::vector<T> byte_table(stats.empty() ? 0 : features * kByteValues);
  for (std::size_t k = 0; k < features && !stats.empty(); ++k) {
    for (std::size_t byte = 0; byte < kByteValues; ++byte) {
      byte_table[k * kByteValues + byte] = standardized<T>(static_cast<float>(byte), stats, k);
    }
  }
  return byte_table;
}

template <class T>
void write_standardized(std::span<const std::uint8_t> row,
                        const Standardization& stats,
                        std::span<const T> byte_table,
                        T* target) {
  if (!byte_table.empty()) {
    for (std::size_t k = 0; k < row.size(); ++k) {
      target[k] = byte_table[k * kByteValues + row[k]];
    }
  } else if (stats.empty()) {
    for (std::size_t k = 0; k < row.size(); ++k) {
      target[k] = static_cast<T>(row[k]);
    }
  } else {
    for (std::size_t k = 0; k < row.size(); ++k) {
      target[k] = standardized<T>(row[k], stats, k);
    }
  }
}

template <class T>
void write_standardized(std::span<const float> row, const Standardization& stats, T* target) {
  for (std::size_t k = 0; k < row.size(); ++k) {
    target[k] = standardized<T>(row[k], stats, k);
  }
}

template <class T>
StandardizedRows<T>::StandardizedRows(const BorrowedShard& shard,
                                      const Standardization& standardization)
    : shard_(shard), standardization_(standardization) {
  if (shard.rows >= kByteValues && std::holds_alternative<const std::uint8_t*>(shard.values)) {
    byte_table_ = standardized_bytes<T>(standardization, shard.features);
  }
}

template <class T>
void StandardizedRows<T>::write(std::size_t row, T* target) const {
  const std::size_t features = shard_.features;
  if (const auto* bytes = std::get_if<const std::uint8_t*>(&shard_.values)) {
    write_standardized<T>(
        {*bytes + row * features, features}, standardization_, byte_table_, target);
  } else {
    const float* const floats = std::get<const float*>(shard_.values);
    write_standardized<T>({floats + row * features, features}, standardization_, target);
  }
}

template std::vector<float> standardized_bytes(const Standardization&, std::size_t);
template std::vector<double> standardized_bytes(const Standardization&, std::size_t);
template void write_standardized(std::span<const std::uint8_t>,
                                 const Standardization&,
                                 std::span<const float>,
                                 float*);
template void write_standardized(std::span<const std::uint8_t>,
                                 const Standardization&,
                                 std::span<const double>,
                                 double*);
template void write_standardized(std::span<const float>, const Standardization&, float*);
template void write_standardized(std::span<const float>, const Standardization&, double*);
template class StandardizedRows<float>;
template class StandardizedRows<double>;

}  // namespace gradmill::ml
