#include "engine/decimal_separator.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "table/decimal_vote.h"
#include "table/read_table.h"

namespace gradmill::engine {
namespace {

using table::DecimalSeparator;

constexpr double kThousand = 1000;  // The wrong separator scales a value by this factor.

/// An interval of plausible absolute values.
struct MagnitudeRange {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();

  /// Returns whether `size` is implausible. Values below 1 are unambiguous and always accepted.
  [[nodiscard]] bool rules_out(double size) const {
    return size >= 1 && (size < least || size > most);
  }
};

/// The magnitudes that a numeric column had in the training data.
struct ExpectedMagnitudes {
  MagnitudeRange full_range;
  MagnitudeRange
      inner_range;  ///< Excludes the outermost bins, which may hold a sentinel such as 9999.
  double middle = 0;
  bool mostly_integers = false;
};

/// Statistics over the numeric columns of one file, parsed with one decimal separator.
struct ParseStatistics {
  std::size_t anomalies = 0;
  std::size_t thousands = 0;  ///< Number of values with a magnitude of at least 1000.
  /// Absolute difference between the counts above and below the training median, over all columns.
  std::size_t imbalance = 0;
};

MagnitudeRange range_around(std::span<const double> edges) {
  const double most = std::max(-edges.front(), edges.back());
  double least = most;
  for (const double edge : edges) {
    least = edge == 0 ? least : std::min(least, std::abs(edge));
  }
  // The smallest edge bounds the magnitudes only if the range excludes zero. Otherwise a small
  // value must stay plausible whenever 1000 times that value would exceed the training maximum.
  const bool reaches_zero = edges.front() <= 0 && edges.back() >= 0;
  return {reaches_zero ? std::min(least / 100, most / kThousand) : least / 10, 10 * most};
}

MagnitudeRange range_around_median(const table::NumericInput& input) {
  // For a mostly zero column, the only hint is the standard deviation, known if it was scaled.
  const double middle = std::abs(input.median.value_or(0));
  const double typical = middle == 0 && input.mean != 0 ? input.deviation : middle;
  if (typical == 0) {
    return {};
  }
  const double reach = 3 * input.deviation;
  return {typical < reach ? std::min(typical / 100, (typical + reach) / kThousand) : typical / 100,
          100 * std::max(typical, input.deviation)};
}

ExpectedMagnitudes expected_magnitudes(const table::NumericInput& input) {
  constexpr std::size_t kMinEdges = 8;
  const std::span<const double> edges = input.edges;
  const MagnitudeRange all = edges.empty() ? range_around_median(input) : range_around(edges);
  if (edges.size() < kMinEdges) {
    return {all, all, input.median.value_or(0)};
  }
  return {all,
          range_around(edges.subspan(1, edges.size() - 2)),
          input.median.value_or(0),
          std::ranges::all_of(edges, [](double edge) { return edge == std::floor(edge); })};
}

/// Accumulates the cells of rows [begin, end) into `counts`.
void count_cells(const table::Cells& cells,
                 std::size_t begin,
                 std::size_t end,
                 const ExpectedMagnitudes& usual,
                 ParseStatistics& counts) {
  std::size_t rare = 0;
  std::int64_t above = 0;
  for (std::size_t row = begin; row < end; ++row) {
    const table::Cell cell = cells[row];
    const double size = cell.is_number() ? std::abs(cell.number()) : 0;
    if (cell.is_number() && cell.number() != usual.middle) {
      above += cell.number() > usual.middle ? 1 : -1;
    }
    counts.thousands += size >= kThousand ? 1 : 0;
    if (cell.is_text() || usual.full_range.rules_out(size)) {
      ++counts.anomalies;
    } else if (usual.inner_range.rules_out(size) ||
               (usual.mostly_integers && size >= 1 && size != std::floor(size))) {
      ++rare;
    }
  }
  counts.imbalance += static_cast<std::size_t>(std::abs(above));
  // The bin edges can hide a few such values in the training data, so only many are anomalous.
  constexpr std::size_t kFew = 8;
  if (rare >= std::max(kFew, (end - begin) / 4)) {
    counts.anomalies += rare;
  }
}

/// Computes the statistics of each file in `table`.
std::vector<ParseStatistics> parse_statistics(const table::Table& table,
                                              const table::Encoder& encoder) {
  std::vector<ParseStatistics> files(table.file_ends.size());
  if (encoder.columns().empty()) {
    return files;
  }
  table::Table named{.columns = {}, .has_header = table.has_header};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return files;  // The column mismatch is reported later, when the table is encoded.
  }
  std::map<std::string, ExpectedMagnitudes> by_name;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumericInput>(&known.input);
    if (input != nullptr && input->date_format.empty()) {
      by_name[known.name] = expected_magnitudes(*input);
    }
  }
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const auto usual = by_name.find(named.columns[n].name);
    for (std::size_t file = 0; usual != by_name.end() && file < files.size(); ++file) {
      const std::size_t begin = file == 0 ? 0 : table.file_ends[file - 1];
      count_cells(table.columns[n].cells, begin, table.file_ends[file], usual->second, files[file]);
    }
  }
  return files;
}

/// Builds a minimal encoder that holds only the median and quantiles of each numeric column.
table::Encoder numeric_summary_encoder(const table::Table& training) {
  table::Header header{.names = {}, .targets = {}, .has_header = training.has_header};
  std::vector<table::EncodedColumn> columns;
  for (const table::Column& column : training.columns) {
    header.names.push_back(column.name);
    std::vector<double> numbers;
    std::vector<double> sizes;
    std::size_t text_cells = 0;
    for (const table::Cell cell : column.cells) {
      text_cells += cell.is_text() ? 1 : 0;
      if (cell.is_number()) {
        numbers.push_back(cell.number());
      }
      if (cell.is_number() && cell.number() != 0) {
        sizes.push_back(std::abs(cell.number()));
      }
    }
    if (sizes.size() > text_cells) {
      table::NumericInput input;
      constexpr std::size_t kBins = 32;
      std::ranges::sort(numbers);
      input.median = numbers[numbers.size() / 2];
      std::ranges::sort(sizes);
      for (std::size_t n = 0; n <= kBins; ++n) {
        input.edges.push_back(sizes[n * (sizes.size() - 1) / kBins]);
      }
      columns.push_back({column.name, std::move(input)});
    }
  }
  return {std::move(header), std::move(columns)};
}

/// Supplies the encoder lazily, because building it may need a pass over the training data.
using EncoderSource = std::function<const table::Encoder&()>;

/// Parses the files of one table, given a decimal separator for each file.
using FilesParseFunction = std::function<table::Table(std::span<const DecimalSeparator>)>;

/// Returns per-file statistics if another separator might reduce the anomalies, otherwise nothing.
std::vector<ParseStatistics> statistics_if_ambiguous(const table::Table& detected,
                                                     const EncoderSource& encoder) {
  if (!detected.decimal_override_cost) {
    return {};
  }
  std::vector<ParseStatistics> files = parse_statistics(detected, encoder());
  const auto has_many = [&](const ParseStatistics& file) {
    return file.anomalies > *detected.decimal_override_cost;
  };
  return std::ranges::any_of(files, has_many) ? files : std::vector<ParseStatistics>();
}

/// Returns whether `other` should replace `best`. Fixing a few typos does not justify rescaling
/// many values, and nothing justifies moving many values to one side of the training median.
bool is_clearly_better(const ParseStatistics& other, const ParseStatistics& best) {
  const auto [fewer, more] = std::minmax(other.thousands, best.thousands);
  const std::size_t changed = more - fewer;
  return other.anomalies + changed / table::kAmbiguousPerTypo < best.anomalies &&
         (changed == 0 || other.imbalance <= best.imbalance + 2 + changed / 4);
}

/// Parses with `signs`. Returns nullopt on an error or with fewer than `rows` rows, which happens
/// when a typo makes the first row look like a header.
std::optional<table::Table> try_parse(const FilesParseFunction& read,
                                      const std::vector<DecimalSeparator>& signs,
                                      std::size_t rows) try {
  table::Table table = read(signs);
  return table.rows() < rows ? std::nullopt : std::optional(std::move(table));
} catch (const Error&) {
  return std::nullopt;
}

/// Returns the most plausible parse, starting from the auto-detected parse `detected`. The result
/// is always the table that was parsed last.
table::Table best_parse(table::Table detected,
                        const EncoderSource& encoder,
                        const FilesParseFunction& read) {
  std::vector<ParseStatistics> best = statistics_if_ambiguous(detected, encoder);
  if (best.empty()) {
    return detected;
  }
  const std::size_t rows = detected.rows();
  detected = {};  // Avoids holding two copies of the table in memory.
  std::vector<DecimalSeparator> signs(best.size(), DecimalSeparator::kDetect);
  for (const DecimalSeparator sign : {DecimalSeparator::kPoint, DecimalSeparator::kComma}) {
    const std::vector<DecimalSeparator> tried(best.size(), sign);
    std::optional<table::Table> other = try_parse(read, tried, rows);
    const std::vector<ParseStatistics> counts =
        other ? parse_statistics(*other, encoder()) : std::vector<ParseStatistics>();
    for (std::size_t file = 0; file < counts.size(); ++file) {
      if (is_clearly_better(counts[file], best[file])) {
        best[file] = counts[file];
        signs[file] = sign;
      }
    }
    const bool is_settled = sign == DecimalSeparator::kComma ||
                            std::ranges::max(best, {}, &ParseStatistics::anomalies).anomalies == 0;
    if (other && signs == tried && is_settled) {
      return *std::move(other);
    }
  }
  return read(signs);
}

table::Table read_one(const EncoderSource& encoder, const TableParseFunction& read) {
  return best_parse(read(DecimalSeparator::kDetect),
                    encoder,
                    [&](std::span<const DecimalSeparator> signs) { return read(signs.front()); });
}

table::Table read_all(const EncoderSource& encoder,
                      std::span<const std::string> paths,
                      std::span<const std::string> names) {
  table::RereadableFiles files(paths, names);
  table::Table detected = files.read(std::vector(paths.size(), DecimalSeparator::kDetect));
  if (!files.can_be_read_again()) {
    return detected;
  }
  return best_parse(std::move(detected), encoder, [&](std::span<const DecimalSeparator> signs) {
    return files.read(signs);
  });
}

EncoderSource source_of(const table::Table& training) {
  return [&training, outline = std::optional<table::Encoder>()]() mutable -> const table::Encoder& {
    return outline ? *outline : outline.emplace(numeric_summary_encoder(training));
  };
}

}  // namespace

table::Table read_like_training_data(const table::Encoder& encoder,
                                     const TableParseFunction& read) {
  return read_one([&]() -> const table::Encoder& { return encoder; }, read);
}

table::Table read_like_training_data(const table::Table& training, const TableParseFunction& read) {
  return read_one(source_of(training), read);
}

table::Table read_like_training_data(const table::Encoder& encoder,
                                     std::span<const std::string> files) {
  return read_all(
      [&]() -> const table::Encoder& { return encoder; }, files, encoder.header().names);
}

table::Table read_like_training_data(const table::Table& training,
                                     std::span<const std::string> files) {
  std::vector<std::string> names;
  for (const table::Column& column : training.columns) {
    names.push_back(column.name);
  }
  return read_all(source_of(training), files, names);
}

}  // namespace gradmill::engine
