// Measures how much of the labels' variance the cells of a cross explain, in a sample of a table.
//
// The cells are taken as random effects. Their variance is estimated by the covariance of two rows
// that share a cell but are in different halves of the sample, so no row explains itself.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace gradmill::ml {

/// The level of each row of a sample.
struct KeyLevels {
  std::vector<std::uint32_t> of_row{};
  std::uint32_t count = 0;  ///< Exceeds every level.
};

/// The cells of a sample that have at least two rows.
struct SampleCells {
  std::vector<std::uint32_t> rows;    ///< Cell by cell.
  std::vector<std::uint32_t> starts;  ///< Of each cell in `rows`, followed by its size.

  /// Returns a single cell with all rows.
  [[nodiscard]] static SampleCells whole(std::size_t rows);
  [[nodiscard]] SampleCells divided_by(const KeyLevels& key) const;
};

/// A row's residual labels, their squared norm, and the number 1. Adding them sums all three.
struct alignas(32) Moments {
  static constexpr std::size_t kLabels = 6;
  static constexpr std::size_t kNorm = 6;
  static constexpr std::size_t kRows = 7;

  std::array<float, 8> lanes{};

  void add(const Moments& more, float factor = 1) {
    for (std::size_t k = 0; k < lanes.size(); ++k) {
      lanes[k] += factor * more.lanes[k];
    }
  }
};

/// What the cells of a cross explain. Gains are shares of the residual variance.
struct CellEffect {
  static constexpr std::size_t kSizeClasses = 6;

  double mean_gain = 0;  ///< By the cells' shrunken means.
  double sparse_gain =
      0;         ///< The part of `mean_gain` in cells that are too small for a tree's leaf.
  double z = 0;  ///< Of the test that the cells have no effect.
  double prior_rows = 1e9;  ///< The ratio of the variances within and between cells.
  double size_gain = 0;     ///< By the sizes of the cells, beyond chance.
  std::array<Moments, kSizeClasses> by_size{};  ///< The mean residuals behind `size_gain`.
};

/// The labels of a sample, less the effects that have been removed. Not thread-safe.
class Residuals {
 public:
  /// `labels` is [rows, columns] and standardised; only the first Moments::kLabels columns are
  /// used. `halves` has 0 or 1 for each row. Gains are predicted for `growth` times as many rows.
  Residuals(std::span<const float> labels, std::vector<std::uint8_t> halves, double growth);

  /// Returns the effect of dividing `cells` by each of `keys`.
  [[nodiscard]] std::vector<CellEffect> measure(const SampleCells& cells,
                                                std::span<const KeyLevels* const> keys);
  /// Removes an effect by quasi-demeaning (Fuller and Battese 1973), which leaves the rows of a
  /// cell uncorrelated.
  void remove(const SampleCells& cells, const CellEffect& effect);

 private:
  struct Pairs;

  [[nodiscard]] Pairs count_pairs(const SampleCells& cells, const KeyLevels& key);
  [[nodiscard]] CellEffect effect_of(const Pairs& pairs) const;
  void remove_size_effect(const SampleCells& cells, const CellEffect& effect);
  void update_totals();

  std::vector<Moments> rows_;
  std::vector<std::uint8_t> halves_;
  std::size_t columns_;
  double growth_;
  std::array<double, 8> totals_{};
  std::vector<Moments> ordered_;  // Like SampleCells::rows.
  std::vector<std::uint8_t> ordered_halves_;
  std::vector<Moments> by_level_;  // [levels, halves]. All zero between uses.
  std::vector<std::uint32_t> touched_;
};

}  // namespace gradmill::ml
