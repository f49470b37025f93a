#include "base/program/suggestion.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace gradmill::program {
namespace {

/// Computes the optimal string alignment distance: the Levenshtein distance, except that swapping
/// two adjacent characters counts as one edit.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      const std::size_t substitution = cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, substitution});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
      }
    }
  }
  return cost[a.size()][b.size()];
}

}  // namespace

std::string suggestion_or(std::string_view input,
                          std::span<const std::string_view> names,
                          const std::string& otherwise) {
  const std::size_t letters = input.size() - (input.starts_with("--") ? 2 : 0);
  const std::size_t max_edits = letters < 6 ? 1 : 2;
  std::string_view best;
  std::size_t best_distance = 0;
  for (const std::string_view name : names) {
    if (input.size() > name.size() + max_edits) {
      continue;  // This also bounds the work for very long input.
    }
    const std::size_t distance = edit_distance(input, name);
    const bool is_close = distance <= max_edits || (letters >= 3 && name.starts_with(input));
    if (is_close && (best.empty() || distance < best_distance)) {
      best = name;
      best_distance = distance;
    }
  }
  return best.empty() ? otherwise : "did you mean '" + std::string(best) + "'?";
}

}  // namespace gradmill::program
