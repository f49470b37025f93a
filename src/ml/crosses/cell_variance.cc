#include "ml/crosses/cell_variance.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <utility>

namespace gradmill::ml {
namespace {

std::size_t size_class_of(float rows) {
  return std::min<std::size_t>(CellEffect::kSizeClasses - 1,
                               std::bit_width(static_cast<std::uint32_t>(rows)));
}

}  // namespace

SampleCells SampleCells::whole(std::size_t rows) {
  SampleCells cells = {std::vector<std::uint32_t>(rows), {0, static_cast<std::uint32_t>(rows)}};
  std::iota(cells.rows.begin(), cells.rows.end(), 0U);
  return cells;
}

SampleCells SampleCells::divided_by(const KeyLevels& key) const {
  constexpr std::uint32_t kAlone = UINT32_MAX;
  SampleCells divided = {std::vector<std::uint32_t>(rows.size()), {0}};
  std::vector<std::uint32_t> next(key.count);  // A level's size, and then its next position.
  std::vector<std::uint32_t> levels;
  for (std::size_t n = 0; n + 1 < starts.size(); ++n) {
    const std::span cell = std::span(rows).subspan(starts[n], starts[n + 1] - starts[n]);
    for (const std::uint32_t row : cell) {
      if (next[key.of_row[row]]++ == 0) {
        levels.push_back(key.of_row[row]);
      }
    }
    for (const std::uint32_t level : levels) {
      if (const std::uint32_t size = std::exchange(next[level], kAlone); size > 1) {
        next[level] = divided.starts.back();
        divided.starts.push_back(next[level] + size);
      }
    }
    for (const std::uint32_t row : cell) {
      if (std::uint32_t& at = next[key.of_row[row]]; at != kAlone) {
        divided.rows[at++] = row;
      }
    }
    for (; !levels.empty(); levels.pop_back()) {
      next[levels.back()] = 0;
    }
  }
  divided.rows.resize(divided.starts.back());
  return divided;
}

/// Sums over the pairs of rows that share a cell, with one row in each half.
struct Residuals::Pairs {
  struct Sums {
    double products = 0;  ///< Of the two rows' residuals.
    double norms = 0;     ///< The products of their squared norms.
    double pairs = 0;
    double cell_rows = 0;
  };

  void add_cell(const Moments& first, const Moments& second) {
    const float pairs = first.lanes[Moments::kRows] * second.lanes[Moments::kRows];
    if (pairs == 0) {
      return;
    }
    const auto rows =
        static_cast<std::uint32_t>(first.lanes[Moments::kRows] + second.lanes[Moments::kRows]);
    const auto bits = static_cast<std::uint32_t>(std::bit_width(rows));
    Sums& sums = by_rows[2 * (bits - 1) + (rows >> (bits - 2)) % 2];
    float product = 0;
    for (std::size_t k = 0; k < Moments::kLabels; ++k) {
      product += first.lanes[k] * second.lanes[k];
    }
    sums.products += product;
    sums.norms += first.lanes[Moments::kNorm] * second.lanes[Moments::kNorm];
    sums.pairs += pairs;
    sums.cell_rows += static_cast<double>(pairs) * rows;
    by_others[size_class_of(second.lanes[Moments::kRows])].add(first);
    by_others[size_class_of(first.lanes[Moments::kRows])].add(second);
  }

  std::array<Sums, 64> by_rows{};  ///< Two entries for each power of two of a cell's rows.
  /// The rows, by how many rows of the other half share their cell. The first entry stays empty.
  std::array<Moments, CellEffect::kSizeClasses> by_others{};
};

Residuals::Residuals(std::span<const float> labels, std::vector<std::uint8_t> halves, double growth)
    : rows_(halves.size()),
      halves_(std::move(halves)),
      columns_(std::min(Moments::kLabels, labels.size() / rows_.size())),
      growth_(growth),
      touched_(rows_.size() + 1) {
  const std::size_t stride = labels.size() / rows_.size();
  for (std::size_t row = 0; row < rows_.size(); ++row) {
    std::copy_n(&labels[row * stride], columns_, rows_[row].lanes.begin());
  }
  update_totals();
}

void Residuals::update_totals() {
  totals_ = {};
  for (auto& [lanes] : rows_) {
    lanes[Moments::kNorm] = 0;
    for (std::size_t k = 0; k < columns_; ++k) {
      lanes[Moments::kNorm] += lanes[k] * lanes[k];
    }
    lanes[Moments::kRows] = 1;
    std::ranges::transform(totals_, lanes, totals_.begin(), std::plus());
  }
}

std::vector<CellEffect> Residuals::measure(const SampleCells& cells,
                                           std::span<const KeyLevels* const> keys) {
  ordered_.resize(cells.rows.size());
  ordered_halves_.resize(cells.rows.size());
  for (std::size_t n = 0; n < cells.rows.size(); ++n) {
    ordered_[n] = rows_[cells.rows[n]];
    ordered_halves_[n] = halves_[cells.rows[n]];
  }
  std::vector<CellEffect> effects;
  for (const KeyLevels* const key : keys) {
    effects.push_back(effect_of(count_pairs(cells, *key)));
  }
  return effects;
}

Residuals::Pairs Residuals::count_pairs(const SampleCells& cells, const KeyLevels& key) {
  by_level_.resize(std::max(by_level_.size(), std::size_t{2} * key.count));
  Moments* const sums = by_level_.data();
  const auto level_at = [&](std::size_t n) { return std::size_t{key.of_row[cells.rows[n]]}; };
  Pairs pairs;
  const auto finish = [&](std::size_t level) {
    pairs.add_cell(sums[2 * level], sums[2 * level + 1]);
    sums[2 * level] = sums[2 * level + 1] = {};
  };
  for (std::size_t cell = 0; cell + 1 < cells.starts.size(); ++cell) {
    const std::size_t begin = cells.starts[cell];
    const std::size_t end = cells.starts[cell + 1];
    if (end - begin > key.count) {
      for (std::size_t n = begin; n < end; ++n) {
        sums[2 * level_at(n) + ordered_halves_[n]].add(ordered_[n]);
      }
      for (std::size_t level = 0; level < key.count; ++level) {
        finish(level);
      }
      continue;
    }
    // With more levels than rows, visit only the levels that have a row in the second half.
    std::size_t count = 0;
    for (std::size_t n = begin; n < end; ++n) {
      const std::size_t level = level_at(n);
      touched_[count] = static_cast<std::uint32_t>(level);
      count += ordered_halves_[n] &
               static_cast<std::size_t>(sums[2 * level + 1].lanes[Moments::kRows] == 0);
      sums[2 * level + ordered_halves_[n]].add(ordered_[n]);
    }
    std::ranges::for_each(std::span(touched_).first(count), finish);
    for (std::size_t n = begin; n < end; ++n) {
      sums[2 * level_at(n)] = {};
    }
  }
  return pairs;
}

CellEffect Residuals::effect_of(const Pairs& pairs) const {
  constexpr double kRowsOfLeaf = 100;
  constexpr double kChanceOfSizes = 30;  // Far in the tail of the chi-squared distribution.
  const double rows = totals_[Moments::kRows];
  const double squares = std::max(1e-30, totals_[Moments::kNorm]);
  CellEffect effect;
  // A pair counts as much as one row's label weighs in the other's shrunken mean. That weight
  // depends on the variance that the pairs estimate, so the two are iterated.
  double prior_rows = 8;
  for (int iteration = 0; iteration < 4; ++iteration) {
    double products = 0;
    double sparse_products = 0;
    double weights = 0;
    double statistic = 0;
    double variance = 0;
    for (const Pairs::Sums& sums : pairs.by_rows) {
      if (sums.pairs > 0) {
        const double size = sums.cell_rows / sums.pairs;
        const double in_table = growth_ / (prior_rows + 1 + growth_ * (size - 2));
        const double in_sample = 1 / (prior_rows + size - 1);
        products += in_table * sums.products;
        sparse_products += in_table * sums.products / (1 + size / kRowsOfLeaf);
        weights += in_table * sums.pairs;
        statistic += in_sample * sums.products;
        variance += in_sample * in_sample * sums.norms / static_cast<double>(columns_);
      }
    }
    if (products <= 0 || statistic <= 0 || variance <= 0) {
      effect = {};
      break;
    }
    prior_rows = std::clamp(squares / rows * weights / products - 1, 0.25, 1e5);
    // Half of all pairs were seen, and each helps both of its rows.
    effect = {4 * products / squares,
              4 * sparse_products / squares,
              statistic / std::sqrt(variance),
              prior_rows};
  }

  double explained = 0;
  std::array<double, 8> rest = totals_;
  for (std::size_t n = CellEffect::kSizeClasses; n-- > 0;) {
    std::array<double, 8> sums = rest;
    if (n > 0) {
      std::ranges::copy(pairs.by_others[n].lanes, sums.begin());
      std::ranges::transform(rest, sums, rest.begin(), std::minus());
    }
    for (std::size_t k = 0; k < columns_ && sums[Moments::kRows] > 0; ++k) {
      const double mean = sums[k] / sums[Moments::kRows] - totals_[k] / rows;
      effect.by_size[n].lanes[k] = static_cast<float>(mean);
      explained += mean * mean * sums[Moments::kRows];
    }
  }
  effect.size_gain = std::max(0.0, explained / squares - kChanceOfSizes / rows);
  return effect;
}

void Residuals::remove_size_effect(const SampleCells& cells, const CellEffect& effect) {
  std::vector<std::uint8_t> classes(rows_.size());
  for (std::size_t n = 0; n + 1 < cells.starts.size(); ++n) {
    const auto cell =
        std::span(cells.rows).subspan(cells.starts[n], cells.starts[n + 1] - cells.starts[n]);
    std::array<float, 2> sizes{};
    for (const std::uint32_t row : cell) {
      ++sizes[halves_[row]];
    }
    for (const std::uint32_t row : cell) {
      classes[row] = static_cast<std::uint8_t>(size_class_of(sizes[1U - halves_[row]]));
    }
  }
  for (std::size_t row = 0; row < rows_.size(); ++row) {
    rows_[row].add(effect.by_size[classes[row]], -1);
  }
}

void Residuals::remove(const SampleCells& cells, const CellEffect& effect) {
  if (effect.size_gain > 0) {
    remove_size_effect(cells, effect);
  }
  for (std::size_t n = 0; n + 1 < cells.starts.size(); ++n) {
    const auto cell =
        std::span(cells.rows).subspan(cells.starts[n], cells.starts[n + 1] - cells.starts[n]);
    Moments sum;
    for (const std::uint32_t row : cell) {
      sum.add(rows_[row]);
    }
    const auto size = static_cast<double>(cell.size());
    const double share = 1 - std::sqrt(effect.prior_rows / (effect.prior_rows + size));
    for (const std::uint32_t row : cell) {
      rows_[row].add(sum, static_cast<float>(-share / size));
    }
  }
  update_totals();
}

}  // namespace gradmill::ml
