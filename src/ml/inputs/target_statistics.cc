#include "ml/inputs/target_statistics.h"

#include <algorithm>
#include <cmath>

#include "base/error.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

constexpr double kPriorRows = 2;

/// Tests the `ids` of the number at position `value`, with the F distribution taken as normal.
bool is_informative_code(const LabelVariance& labels, const RowGroups& ids, std::size_t value) {
  constexpr std::size_t kQuantiles = 16;
  constexpr double kDeviationsMin = 4;
  const ExplainedVariance exact = labels.explained_by(ids);
  const ExplainedVariance binned = labels.explained_by(labels.by_quantile(value, kQuantiles));
  const double extra = exact.groups - binned.groups;
  const double residual = labels.effective_rows() - exact.groups;
  if (extra <= 0 || residual <= 0) {
    return false;
  }
  const double noise = std::max(1e-9, labels.total_squares() - exact.squares) / residual;
  const double f = (exact.squares - binned.squares) / extra / noise;
  return f - 1 > kDeviationsMin * std::sqrt(2 / extra + 2 / residual);
}

/// The statistics of one field. Those of unknown ids are 0 until they are standardised.
struct FieldStatistics {
  std::size_t width;
  std::vector<double> table;  // [ids, width]
  std::vector<double> rows;   // [training rows, width]

  /// Standardises statistic k by its moments on the training rows, and clips it.
  void standardize(std::size_t k, double clip) {
    double count = 0;
    double sum = 0;
    for (std::size_t at = k; at < rows.size(); at += width) {
      ++count;
      sum += rows[at];
    }
    const double mean = sum / count;
    double squares = 0;
    for (std::size_t at = k; at < rows.size(); at += width) {
      squares += (rows[at] - mean) * (rows[at] - mean);
    }
    // The network cannot learn the effect of an input that is constant in training.
    const double deviation = std::sqrt(squares / count);
    const double scale = deviation > 1e-9 ? 1 / deviation : 0;
    for (std::vector<double>* const values : {&table, &rows}) {
      for (std::size_t at = k; at < values->size(); at += width) {
        const double z = ((*values)[at] - mean) * scale;
        (*values)[at] = z / std::sqrt(1 + z * z / (clip * clip));
      }
    }
  }
};

FieldStatistics cross_fitted_statistics(const LabelVariance& labels,
                                        const RowGroups& ids,
                                        std::uint32_t id_count,
                                        const RowGroups& blocks) {
  const std::size_t columns = labels.columns();
  const std::size_t width = columns + 1;
  FieldStatistics result = {
      width, std::vector<double>(id_count * width), std::vector<double>(ids.size() * width)};
  const auto write_means = [&](const GroupSums& from, std::size_t id, double* to) {
    for (std::size_t k = 0; k < columns; ++k) {
      to[k] = from.sums[id * columns + k] / (from.counts[id] + kPriorRows);
    }
  };
  std::vector<double> frequencies(id_count);  // Unweighted: a row's weight can reveal its label.
  for (const std::uint32_t id : ids) {
    ++frequencies[id];
  }
  const GroupSums all = labels.sums(ids, id_count);
  for (std::size_t id = 1; id < id_count; ++id) {
    write_means(all, id, &result.table[id * width]);
    result.table[id * width + columns] = exact_log(1 + frequencies[id]);
  }
  const std::uint32_t last_block = *std::max_element(blocks.begin(), blocks.end());
  RowGroups outside(ids.size());
  for (std::uint32_t block = 0; block <= last_block; ++block) {
    for (std::size_t n = 0; n < ids.size(); ++n) {
      outside[n] = blocks[n] == block ? id_count : ids[n];
    }
    const GroupSums others = labels.sums(outside, id_count);
    for (std::size_t n = 0; n < ids.size(); ++n) {
      if (blocks[n] == block && ids[n] != 0) {
        write_means(others, ids[n], &result.rows[n * width]);
        result.rows[n * width + columns] = exact_log(frequencies[ids[n]]);
      }
    }
  }
  return result;
}

}  // namespace

TargetStatistics fit_target_statistics(const InputLayout& layout,
                                       const LabelVariance& labels,
                                       const RowGroups& blocks) {
  const std::size_t width = layout.statistics;
  if (width != labels.columns() + 1) {
    throw invalid_input("the input layout's number of statistics does not match the labels");
  }
  std::vector<std::size_t> fields;
  for (std::size_t n = 0; n < layout.fields.size(); ++n) {
    if (layout.fields[n].has_statistics()) {
      fields.push_back(n);
    }
  }
  const std::span<const std::uint32_t> rows = labels.rows();
  const std::size_t last_row = *std::max_element(rows.begin(), rows.end());
  const std::vector<FieldOffsets> offsets = layout.offsets();
  TargetStatistics result = {std::vector<float>(offsets.back().table),
                             std::vector<float>((last_row + 1) * fields.size() * width)};
  for (std::size_t f = 0; f < fields.size(); ++f) {
    const InputField& field = layout.fields[fields[f]];
    const FieldOffsets& at = offsets[fields[f]];
    const RowGroups ids = labels.by_id(field, at.value);
    if (field.encoding == InputEncoding::kCode && !is_informative_code(labels, ids, at.value - 1)) {
      continue;
    }
    FieldStatistics fitted = cross_fitted_statistics(labels, ids, field.vocabulary + 1, blocks);
    for (std::size_t k = 0; k < width; ++k) {
      fitted.standardize(k, layout.clip);
    }
    std::copy(fitted.table.begin(), fitted.table.end(), &result.tables[at.table]);
    for (std::size_t n = 0; n < rows.size(); ++n) {
      std::copy_n(
          &fitted.rows[n * width], width, &result.rows[(rows[n] * fields.size() + f) * width]);
    }
  }
  return result;
}

}  // namespace gradmill::ml
