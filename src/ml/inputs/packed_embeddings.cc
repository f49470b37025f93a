#include "ml/inputs/packed_embeddings.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <utility>
#include <vector>

#include "base/error.h"

namespace gradmill::ml {
namespace {

constexpr int kPackedBias = 128;
constexpr int kPackedExponentMax = 100;  // Keeps every value a finite, normal float.
constexpr float kPackedCodeMax = 127;

/// Returns the least exponent with which the code of `peak` is at most 127.
int packed_exponent(float peak) {
  const int exponent = std::ilogb(peak) - 6;
  return std::scalbn(peak, -exponent) < kPackedCodeMax + 0.5F ? exponent : exponent + 1;
}

}  // namespace

PackedEmbeddings PackedEmbeddings::of(std::span<const float> values, std::size_t units) {
  PackedEmbeddings packed;
  for (; !values.empty(); values = values.subspan(units)) {
    const std::span<const float> row = values.first(units);
    float peak = 0;
    for (const float value : row) {
      peak = std::max(peak, std::abs(value));
    }
    if (peak < 1e-25F) {
      packed.exponents += '\0';
      continue;
    }
    const int exponent = std::min(packed_exponent(peak), kPackedExponentMax);
    packed.exponents += static_cast<char>(exponent + kPackedBias);
    const float factor = std::scalbn(1.0F, -exponent);
    packed.codes.resize(packed.codes.size() + units);
    std::ranges::transform(row, packed.codes.end() - std::ssize(row), [&](float value) {
      const float code = std::clamp(value * factor, -kPackedCodeMax, kPackedCodeMax);
      return static_cast<char>(static_cast<int>(code + std::copysign(0.5F, code)) + kPackedBias);
    });
  }
  return packed;
}

void PackedEmbeddings::unpack(std::span<float> values) const {
  constexpr const char* kMalformed = "a member's packed embeddings are malformed";
  const std::size_t units = values.size() / std::max<std::size_t>(1, exponents.size());
  const auto omitted = static_cast<std::size_t>(std::ranges::count(exponents, '\0'));
  require_input(values.size() == exponents.size() * units &&
                    codes.size() == (exponents.size() - omitted) * units,
                kMalformed);
  const char* code = codes.data();
  float* row = values.data();
  for (const char byte : exponents) {
    if (byte == 0) {
      row = std::fill_n(row, units, 0.0F);
      continue;
    }
    const int exponent = static_cast<std::uint8_t>(byte) - kPackedBias;
    require_input(std::abs(exponent) <= kPackedExponentMax, kMalformed);
    const float step = std::scalbn(1.0F, exponent);
    row = std::transform(code, code + units, row, [step](char own) {
      return step * static_cast<float>(static_cast<std::uint8_t>(own) - kPackedBias);
    });
    code += units;
  }
}

void prune_embeddings(const TrainingConfig& rule,
                      std::span<const float> accumulators,
                      std::span<float> parameters) {
  const MemberSpec spec = member_spec(rule);
  const std::span<float> values = parameters.subspan(spec.dense_size(), spec.embedding_size());
  const std::size_t units = rule.topology.units[1];
  const auto is_finite = [](float value) { return std::isfinite(value); };
  if (rule.embeddings_kept == 0 || !std::ranges::all_of(values, is_finite)) {
    return;
  }
  require_input(accumulators.size() * units == values.size(), "the embeddings have another size");
  if (accumulators.size() > rule.embeddings_kept) {
    std::vector<std::pair<double, std::size_t>> saliencies;
    for (std::size_t row = 0; row < accumulators.size(); ++row) {
      const std::span<const float> own = values.subspan(row * units, units);
      const double saliency =
          accumulators[row] * std::inner_product(own.begin(), own.end(), own.begin(), 0.0);
      saliencies.emplace_back(std::isnan(saliency) ? 0 : saliency, row);
    }
    std::ranges::sort(saliencies, std::greater());
    for (const auto& [saliency, row] : std::span(saliencies).subspan(rule.embeddings_kept)) {
      std::ranges::fill(values.subspan(row * units, units), 0.0F);
    }
  }
  PackedEmbeddings::of(values, units).unpack(values);
}

}  // namespace gradmill::ml
