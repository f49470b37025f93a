#include "ml/crosses/cell_sums.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <map>
#include <numeric>
#include <queue>
#include <utility>

#include "base/binary_codec.h"
#include "base/stop.h"
#include "ml/crosses/cell_list.h"
#include "ml/numerics/exact_math.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {
namespace {

/// The integer weight of a row that has CrossPlan::weight_unit.
constexpr double kStepsPerWeight = 256;

/// Decides which labels a row may see. With periods, a stratum is twice the period, plus 1 for the
/// latest rows.
class Strata {
 public:
  explicit Strata(const CrossPlan& plan)
      : plan_(plan), count_(plan.folds < 16 ? 2 * plan.folds : plan.folds) {}

  [[nodiscard]] std::uint32_t of_row(const float* row, std::uint8_t block) const {
    return plan_.periods ? 2 * plan_.periods->level_of(row) + (block >= 2 * plan_.folds ? 1 : 0)
                         : block % count_;
  }
  /// Returns whether a fit that holds out `fold` may use the labels of `stratum`.
  [[nodiscard]] bool is_usable(std::uint32_t stratum, std::uint32_t fold) const {
    return plan_.periods ? fold < plan_.folds || stratum % 2 == 0 : stratum % plan_.folds != fold;
  }
  [[nodiscard]] bool is_visible(std::uint32_t stratum, std::uint32_t from) const {
    return plan_.periods ? stratum / 2 < from / 2 : stratum != from;
  }
  /// Returns the factor from the visible rows of a cell to the rows that a prediction will see.
  [[nodiscard]] double row_factor() const { return plan_.periods ? 1 : count_ / (count_ - 1.0); }

 private:
  const CrossPlan& plan_;
  std::uint32_t count_;
};

/// A row, sorted by its cell and then by its stratum.
struct PlacedRow {
  std::uint64_t place;
  std::uint32_t row;

  [[nodiscard]] std::uint64_t cell() const { return place / kStrataMax; }
  [[nodiscard]] std::uint32_t stratum() const { return place % kStrataMax; }
};

/// A radix sort, which is five times as fast as std::sort here.
void sort_by_place(std::vector<PlacedRow>& rows) {
  constexpr unsigned kBits = 11;
  constexpr std::size_t kDigits = std::size_t{1} << kBits;
  std::uint64_t used = 0;
  for (const PlacedRow& row : rows) {
    used |= row.place;
  }
  std::vector<PlacedRow> sorted(rows.size());
  for (unsigned shift = 0; shift < 64 && (used >> shift) != 0; shift += kBits) {
    std::array<std::uint32_t, kDigits> starts{};
    for (const PlacedRow& row : rows) {
      ++starts[(row.place >> shift) % kDigits];
    }
    std::exclusive_scan(starts.begin(), starts.end(), starts.begin(), 0U);
    for (const PlacedRow& row : rows) {
      sorted[starts[(row.place >> shift) % kDigits]++] = row;
    }
    rows.swap(sorted);
  }
}

/// Appends the rows of `shard` that have a cell, and numbers them from `first`.
void place_rows(const CrossPlan& plan,
                const Cross& cross,
                const BorrowedShard& shard,
                std::uint32_t first,
                std::vector<PlacedRow>& placed) {
  const auto* const values = std::get_if<const float*>(&shard.values);
  require_input(
      values != nullptr && shard.features == plan.row_width && shard.blocks.size() == shard.rows,
      "the shard does not match the job's crosses");
  const Strata strata(plan);
  for (std::uint32_t n = 0; n < shard.rows; ++n) {
    const float* const row = *values + std::size_t{n} * shard.features;
    if (const std::uint64_t cell = cell_of(cross.keys, row); cell != kNoCell) {
      placed.push_back({cell * kStrataMax + strata.of_row(row, shard.blocks[n]), first + n});
    }
  }
}

/// Appends each row's integer weight, and its products with the label columns.
void append_labels(const CrossPlan& plan,
                   const BorrowedShard& shard,
                   std::vector<std::int64_t>& to) {
  const std::size_t columns = plan.labels.size();
  require_input(shard.target_count == 0 || shard.target_count == columns,
                "the shard does not match the job's crosses");
  for (std::size_t row = 0; row < shard.rows; ++row) {
    const double steps = plan.weight_unit > 0 && !shard.weights.empty()
                             ? kStepsPerWeight * shard.weights[row] / plan.weight_unit
                             : 1;
    const std::int64_t weight = to.emplace_back(std::llround(std::clamp(steps, 1.0, 1e6)));
    for (std::size_t k = 0; k < columns; ++k) {
      to.push_back(weight * (shard.target_count > 0
                                 ? plan.labels[k].integer_of(shard.targets[row * columns + k])
                                 : shard.labels[row] == (columns == 1 ? 1 : k)));
    }
  }
}

/// Calls visit(cell, strata) for the union of `lists`, in ascending order of both.
void for_each_merged_cell(const CrossPlan& plan,
                          std::span<const std::string_view> lists,
                          const auto& visit) {
  using Head = std::pair<std::uint64_t, std::size_t>;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  std::vector<CellListReader> readers;
  for (const std::string_view list : lists) {
    if (readers.emplace_back(plan, list).next()) {
      heads.emplace(readers.back().cell(), readers.size() - 1);
    }
  }
  std::vector<StratumSums> strata;
  while (!heads.empty()) {
    const std::uint64_t cell = heads.top().first;
    for (strata.clear(); !heads.empty() && heads.top().first == cell;) {
      const std::size_t list = heads.top().second;
      heads.pop();
      auto at = strata.begin();
      for (const StratumSums& part : readers[list].strata()) {
        at = std::find_if(at, strata.end(), [&](auto& old) { return old.stratum >= part.stratum; });
        if (at == strata.end() || at->stratum != part.stratum) {
          at = strata.insert(at, part);
        } else {
          at->sums += part.sums;
        }
      }
      if (readers[list].next()) {
        heads.emplace(readers[list].cell(), list);
      }
    }
    visit(cell, std::span<const StratumSums>(strata));
  }
}

LabelSums total_of(std::span<const StratumSums> strata) {
  LabelSums total;
  for (const StratumSums& part : strata) {
    total += part.sums;
  }
  return total;
}

/// Turns the sums of a cell into standardised inputs.
struct CellScales {
  std::uint64_t rows_min = 1;  ///< Cells with fewer rows are unknown.
  std::array<double, kCrossLabelsMax> label_factors{};
  double count_mean = 0;
  double count_factor = 0;
};

/// Returns the shrunken mean of label column k, as a difference from the mean of all rows.
double shrunken_mean(const CrossPlan& plan,
                     const Cross& cross,
                     const LabelSums& sums,
                     std::size_t k) {
  const auto weight = static_cast<double>(sums.weight);
  const auto sum = static_cast<double>(static_cast<std::int64_t>(sums.labels[k]));
  return (sum - weight * plan.labels[k].mean) /
         (weight + cross.prior_rows * (plan.weight_unit > 0 ? kStepsPerWeight : 1));
}

/// Returns the least number of rows with which at most `cells_max` cells remain.
std::uint64_t least_kept_rows(const CrossPlan& plan, std::span<const std::string_view> lists) {
  std::map<std::uint64_t, std::uint64_t, std::greater<>> cells_by_rows;
  for_each_merged_cell(plan, lists, [&](std::uint64_t /*cell*/, auto strata) {
    ++cells_by_rows[total_of(strata).rows];
  });
  std::uint64_t kept = 0;
  for (const auto& [rows, cells] : cells_by_rows) {
    if (kept += cells; kept > plan.cells_max) {
      return rows + 1;
    }
  }
  return 1;
}

/// Writes the CellScales of a cross, and then its cells.
void merge_cross(const CrossPlan& plan,
                 const Cross& cross,
                 std::span<const std::string_view> lists,
                 BinaryWriter& to) {
  CellScales scales = {cross.keys.size() > 1 ? least_kept_rows(plan, lists) : 1};
  CellListWriter kept(plan);
  std::array<double, kCrossLabelsMax> label_squares{};
  double rows = 0;
  double counts = 0;
  double count_squares = 0;
  for_each_merged_cell(plan, lists, [&](std::uint64_t cell, auto strata) {
    const LabelSums total = total_of(strata);
    const auto cell_rows = static_cast<double>(total.rows);
    rows += cell_rows;
    if (total.rows < scales.rows_min) {
      return;
    }
    kept.add(cell, strata);
    for (std::size_t k = 0; k < plan.labels.size(); ++k) {
      const double mean = shrunken_mean(plan, cross, total, k);
      label_squares[k] += cell_rows * mean * mean;
    }
    const double count = exact_log(1 + cell_rows);
    counts += cell_rows * count;
    count_squares += cell_rows * count * count;
  });
  rows = std::max(1.0, rows);
  for (std::size_t k = 0; k < plan.labels.size(); ++k) {
    scales.label_factors[k] =
        label_squares[k] > 1e-18 * rows ? std::sqrt(rows / label_squares[k]) : 0;
  }
  // If all cells have similar sizes, their differences are noise, and must not be magnified.
  scales.count_mean = counts / rows;
  scales.count_factor =
      1 / std::sqrt(std::max(0.25, count_squares / rows - scales.count_mean * scales.count_mean));
  to.write(scales);
  to.write(kept.bytes());
}

/// One cross of a result of merge_cells().
struct MergedCross {
  const CrossPlan& plan;
  const Cross& cross;
  CellScales scales;
  std::string_view cells;

  /// Writes the inputs of a cell with these label `sums`, whose size is taken to be `rows`.
  void write_inputs(const LabelSums& sums, double rows, float* to) const {
    const auto clipped = [](double z, double limit) {
      return std::isfinite(z * z) ? static_cast<float>(z / std::sqrt(1 + z * z / (limit * limit)))
                                  : 0.0F;
    };
    const bool is_known = rows + 0.5 >= static_cast<double>(scales.rows_min);
    for (std::size_t k = 0; k < plan.labels.size(); ++k) {
      *to++ =
          is_known ? clipped(shrunken_mean(plan, cross, sums, k) * scales.label_factors[k], 5) : 0;
    }
    *to = clipped(((is_known ? exact_log(1 + rows) : 0) - scales.count_mean) * scales.count_factor,
                  3);
  }
};

/// The crosses of some results of merge_cells(), which must outlive it.
class MergedCrosses {
 public:
  explicit MergedCrosses(std::span<const std::string_view> merged) : plans_(merged.size()) {
    for (std::size_t n = 0; n < merged.size(); ++n) {
      BinaryReader reader{merged[n]};
      CrossPlan& plan = plans_[n];
      reader.read(plan);
      plan.check();
      BinaryReader::require(plan.labels.size() == plans_.front().labels.size());
      for (const Cross& cross : plan.crosses) {
        const auto scales = reader.next<CellScales>();
        crosses_.push_back({plan, cross, scales, reader.take(reader.next<std::uint64_t>())});
      }
    }
    BinaryReader::require(!crosses_.empty() && crosses_.size() * width() <= UINT16_MAX);
  }
  MergedCrosses(const MergedCrosses&) = delete;
  MergedCrosses& operator=(const MergedCrosses&) = delete;

  [[nodiscard]] const std::vector<MergedCross>& all() const { return crosses_; }
  [[nodiscard]] std::uint32_t width() const { return plans_.front().inputs_per_cross(); }

 private:
  std::vector<CrossPlan> plans_;
  std::vector<MergedCross> crosses_;
};

/// Calls set(row, inputs) for the rows of `shard` whose cell is known.
void cross_fit(const MergedCross& merged,
               const BorrowedShard& shard,
               std::uint32_t held_out,
               const auto& set) {
  std::vector<PlacedRow> rows;
  place_rows(merged.plan, merged.cross, shard, 0, rows);
  sort_by_place(rows);
  const Strata strata(merged.plan);
  std::array<bool, kStrataMax> is_usable{};
  for (std::uint32_t stratum = 0; stratum < kStrataMax; ++stratum) {
    is_usable[stratum] = strata.is_usable(stratum, held_out);
  }
  std::array<float, kCrossLabelsMax + 1> inputs{};
  CellListReader reader(merged.plan, merged.cells);
  for (auto row = rows.begin(); row != rows.end() && reader.next();) {
    row = std::find_if(row, rows.end(), [&](auto& next) { return next.cell() >= reader.cell(); });
    while (row != rows.end() && row->cell() == reader.cell()) {
      LabelSums visible;
      std::uint64_t others = 0;  // A count has no labels, so it may include the held-out fold.
      for (const auto& [stratum, sums] : reader.strata()) {
        if (strata.is_visible(stratum, row->stratum())) {
          others += is_usable[stratum] || !merged.plan.periods ? sums.rows : 0;
          if (is_usable[stratum]) {
            visible += sums;
          }
        }
      }
      merged.write_inputs(
          visible, strata.row_factor() * static_cast<double>(others), inputs.data());
      for (const std::uint64_t place = row->place; row != rows.end() && row->place == place;
           ++row) {
        set(row->row, inputs.data());
      }
    }
  }
}

}  // namespace

std::string count_cells(const CrossPlan& plan, std::span<const BorrowedShard> shards) {
  plan.check();
  const std::size_t width = plan.inputs_per_cross();
  std::vector<std::int64_t> labels;
  for (const BorrowedShard& shard : shards) {
    append_labels(plan, shard, labels);
  }
  BinaryWriter result;
  std::vector<PlacedRow> rows;
  std::vector<StratumSums> strata;
  for (const Cross& cross : plan.crosses) {
    rows.clear();
    for (std::uint32_t first = 0; const BorrowedShard& shard : shards) {
      place_rows(plan, cross, shard, std::exchange(first, first + shard.rows), rows);
    }
    sort_by_place(rows);
    CellListWriter list(plan);
    for (std::size_t n = 0; n < rows.size(); ++n) {
      if (strata.empty() || strata.back().stratum != rows[n].stratum()) {
        strata.push_back({rows[n].stratum()});
      }
      LabelSums& sums = strata.back().sums;
      const std::int64_t* const of_row = &labels[rows[n].row * width];
      ++sums.rows;
      sums.weight += static_cast<std::uint64_t>(of_row[0]);
      for (std::size_t k = 1; k < width; ++k) {
        sums.labels[k - 1] += static_cast<std::uint64_t>(of_row[k]);
      }
      if (n + 1 == rows.size() || rows[n + 1].cell() != rows[n].cell()) {
        list.add(rows[n].cell(), strata);
        strata.clear();
      }
    }
    result.write(list.bytes());
  }
  return std::move(result.bytes);
}

std::string merge_cells(const CrossPlan& plan,
                        std::size_t first,
                        std::size_t count,
                        std::span<const std::string_view> parts,
                        const std::stop_token& stop) {
  plan.check();
  BinaryWriter result;
  result.write(plan.slice(first, count));
  std::vector<BinaryReader> readers;
  for (const std::string_view part : parts) {
    readers.push_back({part});
  }
  std::vector<std::string_view> lists(parts.size());
  for (std::size_t n = 0; n < first + count; ++n) {
    throw_if_stopped(stop);
    std::ranges::transform(readers, lists.begin(), [](BinaryReader& reader) {
      return reader.take(reader.next<std::uint64_t>());
    });
    if (n >= first) {
      merge_cross(plan, plan.crosses[n], lists, result);
    }
  }
  return std::move(result.bytes);
}

std::string cross_fitted_inputs(std::span<const std::string_view> merged,
                                const BorrowedShard& shard,
                                std::uint32_t held_out) {
  constexpr std::uint64_t kRowsPerHiddenRow = 32;
  const MergedCrosses crosses(merged);
  const std::size_t cross_bytes = crosses.width() * sizeof(float);
  std::vector<float> unknown(crosses.all().size() * crosses.width());
  for (std::size_t n = 0; n < crosses.all().size(); ++n) {
    crosses.all()[n].write_inputs({}, 0, &unknown[n * crosses.width()]);
  }
  const std::size_t row_bytes = unknown.size() * sizeof(float);
  std::string inputs;
  inputs.reserve(shard.rows * row_bytes);
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    inputs.append(reinterpret_cast<const char*>(unknown.data()), row_bytes);
  }
  for (std::size_t offset = 0; const MergedCross& cross : crosses.all()) {
    const auto is_hidden = [&](std::uint32_t row) {
      return cross.cross.keys.size() > 1 && SplitMix64(row).next() % kRowsPerHiddenRow == 0 &&
             !is_held_out(shard.blocks[row], held_out, cross.plan.folds);
    };
    cross_fit(cross, shard, held_out, [&](std::uint32_t row, const float* values) {
      if (!is_hidden(row)) {
        std::memcpy(&inputs[row * row_bytes + offset], values, cross_bytes);
      }
    });
    offset += cross_bytes;
  }
  return inputs;
}

CrossTables cross_tables(std::span<const std::string_view> merged,
                         std::uint32_t inputs,
                         std::optional<std::uint32_t> held_out) {
  const MergedCrosses crosses(merged);
  CrossTables result = {crosses.width()};
  for (const MergedCross& cross : crosses.all()) {
    if (result.inputs() >= inputs) {
      break;
    }
    CrossTable& table = result.tables.emplace_back(CrossTable{cross.cross.keys});
    const auto add = [&](const LabelSums& sums) {
      table.values.resize(table.values.size() + result.width);
      cross.write_inputs(
          sums, static_cast<double>(sums.rows), &table.values[table.values.size() - result.width]);
    };
    add({});
    const Strata strata(cross.plan);
    for (CellListReader reader(cross.plan, cross.cells); reader.next();) {
      LabelSums total;
      for (const auto& [stratum, sums] : reader.strata()) {
        if (!held_out || strata.is_usable(stratum, *held_out)) {
          total += sums;
        }
      }
      table.cells.push_back(static_cast<std::int64_t>(reader.cell()));
      add(total);
    }
  }
  return result;
}

}  // namespace gradmill::ml
