// Finds the crosses and the derived numbers that explain what the columns do not explain alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <stop_token>
#include <vector>

#include "ml/crosses/cell_variance.h"

namespace gradmill::ml {

/// A key that the search may use.
struct SearchKey {
  KeyLevels levels{};
  std::uint32_t source = 0;  ///< Keys of the same source, such as a column, are never crossed.
  /// Keys of a lower stage get the credit for what they explain first, such as the bins of a number
  /// before its exact value.
  std::uint32_t stage = 0;
  /// Whether it has many levels whose order may mean nothing, unlike the bins of a number.
  bool is_nominal = false;
};

struct SearchOptions {
  std::size_t crosses_max = 0;
  double gain_min = 1e-3;       ///< The share of the residual variance that a cross must explain.
  bool starts_nominal = false;  ///< Whether each cross must start with two nominal keys.
  std::stop_token stop{};
};

struct FoundCross {
  std::vector<std::size_t> keys;  ///< Indices of search keys.
  double prior_rows = 0;          ///< See CellEffect.
};

struct SearchResult {
  std::vector<double> prior_rows;    ///< Of each key alone.
  std::vector<bool> is_informative;  ///< Whether each key explains more than those before it.
  std::vector<FoundCross> crosses;   ///< In the order in which they were accepted.
};

/// Removes the effects of the single keys from `residuals`. A beam search then scores the pairs of
/// the strongest keys, and extends the best pairs and triples. Significant crosses are accepted
/// greedily, and the effect of each is removed before the others are scored again.
///
/// The result is the same on every machine. Throws Error(kCancelled) soon after a stop request.
[[nodiscard]] SearchResult search_crosses(std::span<const SearchKey> keys,
                                          Residuals residuals,
                                          const SearchOptions& options);

/// Numbers that could be computed from the columns of a sample.
struct Proposals {
  std::size_t count = 0;
  /// Returns one of the numbers in each row. A value that is not finite is missing.
  std::function<std::vector<double>(std::size_t)> values_of{};
};

/// Like search_crosses(), for numbers: the quantile bins of each are scored like a cross. `propose`
/// receives the indices of `keys`, the strongest first. Returns at most `crosses_max` proposals, in
/// the order in which they were accepted.
[[nodiscard]] std::vector<std::size_t> search_numbers(
    std::span<const SearchKey> keys,
    Residuals residuals,
    const SearchOptions& options,
    const std::function<Proposals(std::span<const std::size_t>)>& propose);

}  // namespace gradmill::ml
