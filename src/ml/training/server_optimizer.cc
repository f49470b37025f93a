#include "ml/training/server_optimizer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include <Eigen/Core>

#include "base/check.h"

namespace gradmill::ml {
namespace {

constexpr double kAdamBeta2 = 0.99;
constexpr double kAdamEpsilon = 1e-3;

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

/// Exponentiation by squaring. std::pow may differ in the last bit between platforms.
double power(double base, std::uint32_t exponent) {
  double result = 1;
  for (; exponent > 0; exponent >>= 1U, base *= base) {
    result *= (exponent & 1U) != 0 ? base : 1;
  }
  return result;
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

/// Applies the server optimiser for one round and updates its state.
class Rule {
 public:
  Rule(const ServerRule& rule, std::uint32_t round, ServerState& state)
      : rule_(rule),
        state_(state),
        correction1_(1 - power(rule.momentum, round)),
        correction2_(1 - power(kAdamBeta2, round)) {}

  /// Returns the weight change for the strip that starts at `first`, given its averaged delta.
  Strip step(std::size_t first, const Strip& delta) {
    const double beta = rule_.momentum;
    switch (rule_.optimizer) {
      case ServerOptimizer::kAverage:
        break;
      case ServerOptimizer::kMomentum: {
        Eigen::Map<Strip> velocity(state_.first.data() + first, delta.size());
        velocity = beta * velocity + delta;
        return rule_.learning_rate * velocity;
      }
      case ServerOptimizer::kAdam: {
        Eigen::Map<Strip> mean(state_.first.data() + first, delta.size());
        Eigen::Map<Strip> square(state_.second.data() + first, delta.size());
        mean = beta * mean + (1 - beta) * delta;
        square = kAdamBeta2 * square + (1 - kAdamBeta2) * delta.square();
        // Fold the bias corrections into scalars to avoid extra divisions per element.
        return rule_.learning_rate / correction1_ * mean /
               ((1 / correction2_ * square).sqrt() + kAdamEpsilon);
      }
    }
    return rule_.learning_rate * delta;
  }

 private:
  const ServerRule rule_;
  ServerState& state_;
  const double correction1_;
  const double correction2_;
};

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

}  // namespace

ServerStep::ServerStep(std::string_view weights,
                       std::vector<WeightedDelta> deltas,
                       Precision precision,
                       const ServerRule& rule,
                       std::uint32_t round,
                       const ServerState& before)
    : weights_(weights),
      deltas_(std::move(deltas)),
      precision_(precision),
      rule_(rule),
      round_(round),
      before_(before) {
  const std::size_t size = weights.size() / element_bytes(precision);
  GRADMILL_CHECK(round >= 1 && weights.size() % element_bytes(precision) == 0);
  for (const WeightedDelta& shard : deltas_) {
    GRADMILL_CHECK(shard.delta.size() == weights.size() && shard.rows > 0);
    rows_ += static_cast<double>(shard.rows);
  }
  GRADMILL_CHECK(rows_ > 0);
  for (const std::vector<double>* values : {&before.first, &before.second}) {
    GRADMILL_CHECK(values->empty() || values->size() == size);
  }
}

std::string_view ServerStep::advance() {
  const std::size_t width = element_bytes(precision_);
  const std::size_t size = weights_.size() / width;
  const std::size_t begin = next_.size();
  if (begin == 0) {
    next_.reserve(weights_.size());
    after_.first.reserve(rule_.optimizer == ServerOptimizer::kAverage ? 0 : size);
    after_.second.reserve(rule_.optimizer == ServerOptimizer::kAdam ? size : 0);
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
  if (rule_.optimizer != ServerOptimizer::kAverage) {
    copy_range(before_.first, first, last, after_.first);
  }
  if (rule_.optimizer == ServerOptimizer::kAdam) {
    copy_range(before_.second, first, last, after_.second);
  }
  Rule rule(rule_, round_, after_);
  next_.resize(last * sizeof(T));
  for (std::size_t begin = first; begin < last; begin += kStrip) {
    const std::size_t size = std::min(kStrip, last - begin);
    sum<T>(begin, size);
    const Strip delta =
        Eigen::Map<const Strip>(sums_.data(), static_cast<Eigen::Index>(size)) / rows_;
    const Strip step = rule.step(begin, delta);
    const Eigen::Array<T, Eigen::Dynamic, 1> next =
        (elements<T>(weights_, begin, size).template cast<double>() + step).template cast<T>();
    std::memcpy(next_.data() + begin * sizeof(T), next.data(), size * sizeof(T));
  }
}

template <class T>
void ServerStep::sum(std::size_t first, std::size_t size) {
  sums_.assign(size, 0);
  Eigen::Map<Eigen::ArrayXd> sums(sums_.data(), static_cast<Eigen::Index>(size));
  for (const WeightedDelta& shard : deltas_) {
    sums += static_cast<double>(shard.rows) *
            elements<T>(shard.delta, first, size).template cast<double>();
  }
}

std::string server_step(std::string_view weights,
                        std::span<const WeightedDelta> deltas,
                        Precision precision,
                        const ServerRule& rule,
                        std::uint32_t round,
                        ServerState& state) {
  ServerStep step(weights, {deltas.begin(), deltas.end()}, precision, rule, round, state);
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
