#include "ml/training/server_optimizer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include <Eigen/Core>

#include "base/check.h"

namespace gradmill::ml {
namespace {

// Elements per strip, sized to fit in the cache. Each element still sums the shards in order.
constexpr std::size_t kStrip = 2048;
using Strip = Eigen::Array<double, Eigen::Dynamic, 1, Eigen::ColMajor, kStrip, 1>;
// The work per call to advance(), in strips summed over all deltas.
constexpr std::size_t kStripsAtOnce = 512;

template <class T>
T element(std::string_view bytes, std::size_t index) {
  T value;
  std::memcpy(&value, bytes.data() + index * sizeof(T), sizeof(T));
  return value;
}

/// Views the elements [first, first + size) of a byte buffer as an Eigen array.
template <class T>
auto elements(std::string_view bytes, std::size_t first, std::size_t size) {
  using Elements = Eigen::Array<T, Eigen::Dynamic, 1>;
  return Eigen::Map<const Elements>(reinterpret_cast<const T*>(bytes.data()) + first, size);
}

/// Appends the elements [first, last) of `from` to `to`. An empty `from` means all zeros.
void copy_range(const std::vector<double>& from,
                std::size_t first,
                std::size_t last,
                std::vector<double>& to) {
  if (from.empty()) {
    to.resize(last);
  } else {
    to.insert(to.end(),
              from.begin() + static_cast<std::ptrdiff_t>(first),
              from.begin() + static_cast<std::ptrdiff_t>(last));
  }
}

/// Returns whether all values are finite. It compares the largest magnitude with the bit pattern of
/// infinity, because a maximum vectorises well.
template <class Bits>
bool finite(std::string_view bytes, Bits infinity) {
  Bits largest = 0;
  for (std::size_t k = 0; k < bytes.size() / sizeof(Bits); ++k) {
    const Bits magnitude = element<Bits>(bytes, k) & (~Bits{0} >> 1U);
    largest = std::max(largest, magnitude);
  }
  return largest < infinity;
}

/// Returns the weighted sums of the elements [first, first + size) of the deltas.
template <class T>
Strip sum_strip(std::span<const WeightedDelta> deltas, std::size_t first, std::size_t size) {
  Strip sums = Strip::Zero(static_cast<Eigen::Index>(size));
  for (const WeightedDelta& shard : deltas) {
    sums += static_cast<double>(shard.rows) *
            elements<T>(shard.delta, first, size).template cast<double>();
  }
  return sums;
}

}  // namespace

std::string weighted_sum(std::span<const WeightedDelta> deltas, Precision precision) {
  const std::size_t count = deltas.front().delta.size() / element_bytes(precision);
  std::string bytes(count * sizeof(double), '\0');
  for (std::size_t begin = 0; begin < count; begin += kStrip) {
    const std::size_t size = std::min(kStrip, count - begin);
    const Strip sums = precision == Precision::kDouble ? sum_strip<double>(deltas, begin, size)
                                                       : sum_strip<float>(deltas, begin, size);
    std::memcpy(&bytes[begin * sizeof(double)], sums.data(), size * sizeof(double));
  }
  return bytes;
}

ServerStep::ServerStep(std::string_view weights,
                       WeightedDelta sum,
                       Precision precision,
                       const ServerRule& rule,
                       const ServerState& before)
    : weights_(weights),
      precision_(precision),
      rule_(rule),
      before_(before),
      rows_(static_cast<double>(sum.rows)),
      sum_(sum.delta) {
  GRADMILL_CHECK(sum.rows > 0 &&
                 sum_.size() == weights.size() / element_bytes(precision) * sizeof(double));
}

ServerStep::ServerStep(std::string_view weights,
                       std::vector<WeightedDelta> deltas,
                       Precision precision,
                       const ServerRule& rule,
                       const ServerState& before)
    : weights_(weights),
      deltas_(std::move(deltas)),
      precision_(precision),
      rule_(rule),
      before_(before) {
  const std::size_t size = weights.size() / element_bytes(precision);
  GRADMILL_CHECK(weights.size() % element_bytes(precision) == 0);
  for (const WeightedDelta& shard : deltas_) {
    GRADMILL_CHECK(shard.delta.size() == weights.size() && shard.rows > 0);
    rows_ += static_cast<double>(shard.rows);
  }
  GRADMILL_CHECK(rows_ > 0);
  GRADMILL_CHECK(before.velocity.empty() || before.velocity.size() == size);
}

std::string_view ServerStep::advance() {
  const std::size_t width = element_bytes(precision_);
  const std::size_t size = weights_.size() / width;
  const std::size_t begin = next_.size();
  if (begin == 0) {
    next_.reserve(weights_.size());
    after_.velocity.reserve(rule_.optimizer == ServerOptimizer::kAverage ? 0 : size);
  }
  const std::size_t strips = std::max<std::size_t>(1, kStripsAtOnce / (deltas_.size() + 1));
  const std::size_t first = begin / width;
  const std::size_t last = std::min(size, first + strips * kStrip);
  if (precision_ == Precision::kDouble) {
    make<double>(first, last);
  } else {
    make<float>(first, last);
  }
  return std::string_view(next_).substr(begin);
}

template <class T>
void ServerStep::make(std::size_t first, std::size_t last) {
  const bool has_momentum = rule_.optimizer == ServerOptimizer::kMomentum;
  if (has_momentum) {
    copy_range(before_.velocity, first, last, after_.velocity);
  }
  next_.resize(last * sizeof(T));
  for (std::size_t begin = first; begin < last; begin += kStrip) {
    const std::size_t size = std::min(kStrip, last - begin);
    Strip direction = deltas_.empty() ? Strip(elements<double>(sum_, begin, size))
                                      : sum_strip<T>(deltas_, begin, size);
    direction /= rows_;
    if (has_momentum) {
      Eigen::Map<Strip> velocity(after_.velocity.data() + begin, direction.size());
      direction = velocity = rule_.momentum * velocity + direction;
    }
    const Strip step = rule_.learning_rate * direction;
    const Eigen::Array<T, Eigen::Dynamic, 1> next =
        (elements<T>(weights_, begin, size).template cast<double>() + step).template cast<T>();
    std::memcpy(next_.data() + begin * sizeof(T), next.data(), size * sizeof(T));
  }
}

std::string server_step(std::string_view weights,
                        std::span<const WeightedDelta> deltas,
                        Precision precision,
                        const ServerRule& rule,
                        ServerState& state) {
  ServerStep step(weights, {deltas.begin(), deltas.end()}, precision, rule, state);
  while (!step.advance().empty()) {
  }
  state = step.take_state();
  return step.take_weights();
}

bool all_finite(std::string_view elements, Precision precision) {
  return precision == Precision::kDouble ? finite<std::uint64_t>(elements, 0x7FF0000000000000U)
                                         : finite<std::uint32_t>(elements, 0x7F800000U);
}

}  // namespace gradmill::ml
