#include "ml/inputs/target_statistics.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/error.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

constexpr double kPriorRows = 2;

constexpr std::size_t kCodeQuantiles = 16;

/// Compares a number's `exact` values with its quantiles, with the F distribution taken as normal.
bool is_informative_code(ExplainedVariance exact,
                         ExplainedVariance binned,
                         double effective_rows,
                         double total_squares) {
  constexpr double kDeviationsMin = 4;
  const double extra = exact.groups - binned.groups;
  const double residual = effective_rows - exact.groups;
  if (extra <= 0 || residual <= 0) {
    return false;
  }
  const double noise = std::max(1e-9, total_squares - exact.squares) / residual;
  const double f = (exact.squares - binned.squares) / extra / noise;
  return f - 1 > kDeviationsMin * std::sqrt(2 / extra + 2 / residual);
}

/// The statistics of one field. Those of unknown ids are 0 until they are standardised.
struct FieldStatistics {
  std::size_t width;
  std::vector<double> table;  // [ids, width]
  std::vector<double> rows;   // [training rows, width]
  std::vector<double>
      copies{};  // The number of training rows that each of `rows` stands for, if not 1.

  /// Standardises statistic k by its moments on the training rows, and clips it.
  void standardize(std::size_t k, double clip) {
    const auto copies_at = [&](std::size_t at) { return copies.empty() ? 1 : copies[at / width]; };
    double count = 0;
    double sum = 0;
    for (std::size_t at = k; at < rows.size(); at += width) {
      count += copies_at(at);
      sum += copies_at(at) * rows[at];
    }
    const double mean = sum / count;
    double squares = 0;
    for (std::size_t at = k; at < rows.size(); at += width) {
      squares += copies_at(at) * (rows[at] - mean) * (rows[at] - mean);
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

void check_statistics_width(const InputLayout& layout, const LabelVariance& labels) {
  require_input(layout.statistics == labels.columns() + 1,
                "the input layout's number of statistics does not match the labels");
}

/// A summary starts with the effective rows and the total squares, and then has these sums for each
/// field with statistics.
struct FieldSums {
  static constexpr std::size_t kFirstOffset = 2;

  FieldSums(const InputField& field, std::size_t columns)
      : frequencies(field.vocabulary + 1),
        by_id{frequencies, std::vector<double>(frequencies.size() * columns)},
        by_quantile{std::vector<double>(kCodeQuantiles + 1),
                    std::vector<double>((kCodeQuantiles + 1) * columns)} {}

  [[nodiscard]] std::array<std::vector<double>*, 5> arrays() {
    return {&frequencies, &by_id.counts, &by_id.sums, &by_quantile.counts, &by_quantile.sums};
  }
  void add(const double* summary) {
    for (std::vector<double>* const array : arrays()) {
      for (double& value : *array) {
        value += *summary++;
      }
    }
  }
  [[nodiscard]] static std::size_t size(const InputField& field, std::size_t width) {
    return (std::size_t{field.vocabulary} + 1) * (width + 1) + (kCodeQuantiles + 1) * width;
  }

  std::vector<double> frequencies;
  GroupSums by_id;
  GroupSums by_quantile;
};

/// Like cross_fitted_statistics(), but the result's rows are [parts, ids].
FieldStatistics merged_statistics(const FieldSums& all,
                                  std::span<const FieldSums> parts,
                                  std::size_t width) {
  const std::size_t ids = all.frequencies.size();
  const std::size_t columns = width - 1;
  FieldStatistics result = {
      width, std::vector<double>(ids * width), std::vector<double>(parts.size() * ids * width)};
  for (const FieldSums& part : parts) {
    result.copies.insert(result.copies.end(), part.frequencies.begin(), part.frequencies.end());
  }
  for (std::size_t id = 1; id < ids; ++id) {
    const double* const sums = &all.by_id.sums[id * columns];
    const double count = all.by_id.counts[id] + kPriorRows;
    for (std::size_t k = 0; k < columns; ++k) {
      result.table[id * width + k] = sums[k] / count;
    }
    result.table[id * width + columns] = exact_log(1 + all.frequencies[id]);
    const double log_frequency = exact_log(std::max(1.0, all.frequencies[id]));
    for (std::size_t part = 0; part < parts.size(); ++part) {
      const GroupSums& own = parts[part].by_id;
      double* const row = &result.rows[(part * ids + id) * width];
      for (std::size_t k = 0; k < columns; ++k) {
        row[k] = (sums[k] - own.sums[id * columns + k]) / (count - own.counts[id]);
      }
      row[columns] = log_frequency;
    }
  }
  return result;
}

}  // namespace

TargetStatistics fit_target_statistics(const InputLayout& layout,
                                       const LabelVariance& labels,
                                       const RowGroups& blocks) {
  const std::size_t width = layout.statistics;
  check_statistics_width(layout, labels);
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
    if (field.encoding == InputEncoding::kCode &&
        !is_informative_code(labels.explained_by(ids),
                             labels.explained_by(labels.by_quantile(at.value - 1, kCodeQuantiles)),
                             labels.effective_rows(),
                             labels.total_squares())) {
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

std::vector<double> summarize_labels(const InputLayout& layout, const LabelVariance& labels) {
  check_statistics_width(layout, labels);
  std::vector<double> summary = {labels.effective_rows(), labels.total_squares()};
  const std::vector<FieldOffsets> offsets = layout.offsets();
  for (std::size_t n = 0; n < layout.fields.size(); ++n) {
    const InputField& field = layout.fields[n];
    if (!field.has_statistics()) {
      continue;
    }
    FieldSums sums(field, labels.columns());
    const RowGroups ids = labels.by_id(field, offsets[n].value);
    for (const std::uint32_t id : ids) {
      ++sums.frequencies[id];
    }
    sums.by_id = labels.sums(ids, sums.frequencies.size());
    if (field.encoding == InputEncoding::kCode) {
      sums.by_quantile =
          labels.sums(labels.by_quantile(offsets[n].value - 1, kCodeQuantiles), kCodeQuantiles + 1);
    }
    for (const std::vector<double>* const array : sums.arrays()) {
      summary.insert(summary.end(), array->begin(), array->end());
    }
  }
  return summary;
}

std::size_t label_summary_size(const InputLayout& layout) {
  std::size_t size = FieldSums::kFirstOffset;
  for (const InputField& field : layout.fields) {
    size += field.has_statistics() ? FieldSums::size(field, layout.statistics) : 0;
  }
  return size;
}

std::vector<std::vector<float>> merge_target_statistics(
    const InputLayout& layout, std::span<const std::vector<double>> parts) {
  const std::size_t width = layout.statistics;
  double effective_rows = 0;
  double total_squares = 0;
  for (const std::vector<double>& part : parts) {
    effective_rows += part[0];
    total_squares += part[1];
  }
  std::vector tables(1 + parts.size(), std::vector<float>(layout.statistics_size()));
  const std::vector<FieldOffsets> offsets = layout.offsets();
  for (std::size_t n = 0, at = FieldSums::kFirstOffset; n < layout.fields.size(); ++n) {
    const InputField& field = layout.fields[n];
    if (!field.has_statistics()) {
      continue;
    }
    FieldSums all(field, width - 1);
    std::vector<FieldSums> by_part(parts.size(), all);
    for (std::size_t part = 0; part < parts.size(); ++part) {
      all.add(&parts[part][at]);
      by_part[part].add(&parts[part][at]);
    }
    at += FieldSums::size(field, width);
    if (field.encoding == InputEncoding::kCode &&
        !is_informative_code(
            all.by_id.explained(), all.by_quantile.explained(), effective_rows, total_squares)) {
      continue;
    }
    FieldStatistics fitted = merged_statistics(all, by_part, width);
    for (std::size_t k = 0; k < width; ++k) {
      fitted.standardize(k, layout.clip);
    }
    const std::size_t size = fitted.table.size();
    std::copy_n(fitted.table.data(), size, &tables[0][offsets[n].table]);
    for (std::size_t part = 0; part < parts.size(); ++part) {
      std::copy_n(&fitted.rows[part * size], size, &tables[1 + part][offsets[n].table]);
    }
  }
  return tables;
}

}  // namespace gradmill::ml
