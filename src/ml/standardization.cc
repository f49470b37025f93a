#include "ml/standardization.h"

#include <algorithm>
#include <cstddef>
#include <variant>

#include <Eigen/Core>

#include "base/check.h"

namespace gradmill::ml {
namespace {

constexpr std::size_t kByteValues = 256;

}  // namespace

Standardization standardization_of(std::span<const Shard> shards) {
  return standardization_of(shards.size(),
                            [&](std::size_t n) -> const Shard& { return shards[n]; });
}

Standardization standardization_of(std::size_t count,
                                   const std::function<const Shard&(std::size_t)>& load) {
  GRADMILL_CHECK(count > 0);
  const Shard& first = load(0);
  const std::size_t features = first.features;
  const std::size_t target_count = first.target_count;
  const auto mean_of = [&](const auto& term) {
    Eigen::ArrayXd x = Eigen::ArrayXd::Zero(static_cast<Eigen::Index>(features + target_count));
    Eigen::ArrayXd sum = x;
    double rows = 0;
    for (std::size_t n = 0; n < count; ++n) {
      const Shard& shard = load(n);
      GRADMILL_CHECK(shard.features == features && shard.target_count == target_count);
      rows += shard.rows;
      for (std::size_t row = 0; row < shard.rows; ++row) {
        for (std::size_t k = 0; k < features; ++k) {
          x[static_cast<Eigen::Index>(k)] = shard.value(row, k);
        }
        for (std::size_t k = 0; k < target_count; ++k) {
          x[static_cast<Eigen::Index>(features + k)] = shard.targets[row * target_count + k];
        }
        sum += term(x);
      }
    }
    GRADMILL_CHECK(rows > 0);
    return Eigen::ArrayXd(sum / rows);
  };
  const Eigen::ArrayXd mean = mean_of([](const auto& x) -> const auto& { return x; });
  Eigen::ArrayXd deviation = mean_of([&](const auto& x) { return (x - mean).square(); }).sqrt();
  // Do not scale a column that is constant or whose variance overflows.
  deviation = (deviation > 0 && deviation.isFinite()).select(deviation, 1);
  return {{mean.begin(), mean.end()}, {deviation.begin(), deviation.end()}};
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
