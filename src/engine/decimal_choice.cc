#include "engine/decimal_choice.h"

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

using table::DecimalSign;

constexpr double kThousand = 1000;  // The wrong sign is off by this factor.

/// Absolute values from one to another.
struct SizeRange {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();

  /// No number below 1 reads differently with the other sign.
  [[nodiscard]] bool rules_out(double size) const {
    return size >= 1 && (size < least || size > most);
  }
};

/// What is no surprise in a column.
struct UsualSizes {
  SizeRange of_all;
  SizeRange of_most;  ///< Without the ends, where one code such as 9999 may be.
  double middle = 0;
  bool are_mostly_whole = false;
};

/// Cells in the columns of numbers of one file, as it was read.
struct ReadingCounts {
  std::size_t surprises = 0;
  std::size_t thousands = 0;  ///< Numbers of 1000 and more.
  /// By how many more are on one side of their column's median than on the other.
  std::size_t imbalance = 0;
};

SizeRange range_around(std::span<const double> edges) {
  const double most = std::max(-edges.front(), edges.back());
  double least = most;
  for (const double edge : edges) {
    least = edge == 0 ? least : std::min(least, std::abs(edge));
  }
  // Only if all numbers are on one side of zero is the least edge the least of them. Else a small
  // one is no worse than a thousand times it that is larger than all.
  const bool reaches_zero = edges.front() <= 0 && edges.back() >= 0;
  return {reaches_zero ? std::min(least / 100, most / kThousand) : least / 10, 10 * most};
}

SizeRange range_around_middle(const table::NumberInput& input) {
  // Of a column that is mostly zero only the deviation tells, and only if it was scaled.
  const double middle = std::abs(input.middle.value_or(0));
  const double typical = middle == 0 && input.mean != 0 ? input.deviation : middle;
  if (typical == 0) {
    return {};
  }
  const double reach = 3 * input.deviation;
  return {typical < reach ? std::min(typical / 100, (typical + reach) / kThousand) : typical / 100,
          100 * std::max(typical, input.deviation)};
}

UsualSizes usual_sizes_of(const table::NumberInput& input) {
  constexpr std::size_t kEdgesToTell = 8;
  const std::span<const double> edges = input.edges;
  const SizeRange all = edges.empty() ? range_around_middle(input) : range_around(edges);
  if (edges.size() < kEdgesToTell) {
    return {all, all, input.middle.value_or(0)};
  }
  return {all,
          range_around(edges.subspan(1, edges.size() - 2)),
          input.middle.value_or(0),
          std::ranges::all_of(edges, [](double edge) { return edge == std::floor(edge); })};
}

/// Adds the cells of the rows from `begin` to `end`.
void count_cells(const table::Cells& cells,
                 std::size_t begin,
                 std::size_t end,
                 const UsualSizes& usual,
                 ReadingCounts& counts) {
  std::size_t rare = 0;
  std::int64_t above = 0;
  for (std::size_t row = begin; row < end; ++row) {
    const table::Cell cell = cells[row];
    const double size = cell.is_number() ? std::abs(cell.number()) : 0;
    if (cell.is_number() && cell.number() != usual.middle) {
      above += cell.number() > usual.middle ? 1 : -1;
    }
    counts.thousands += size >= kThousand ? 1 : 0;
    if (cell.is_text() || usual.of_all.rules_out(size)) {
      ++counts.surprises;
    } else if (usual.of_most.rules_out(size) ||
               (usual.are_mostly_whole && size >= 1 && size != std::floor(size))) {
      ++rare;
    }
  }
  counts.imbalance += static_cast<std::size_t>(std::abs(above));
  // Training may have had some of these between its edges, but not many.
  constexpr std::size_t kFew = 8;
  if (rare >= std::max(kFew, (end - begin) / 4)) {
    counts.surprises += rare;
  }
}

/// For each of the table's files.
std::vector<ReadingCounts> counts_of(const table::Table& table, const table::Encoder& encoder) {
  std::vector<ReadingCounts> files(table.file_ends.size());
  if (encoder.columns().empty()) {
    return files;
  }
  table::Table named{.columns = {}, .has_names = table.has_names};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return files;  // Whoever uses the table says what is wrong with it.
  }
  std::map<std::string, UsualSizes> by_name;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumberInput>(&known.input);
    if (input != nullptr && input->date_format.empty()) {
      by_name[known.name] = usual_sizes_of(*input);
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

/// One that has the columns of numbers alone, and of these no more than usual_sizes_of() asks.
table::Encoder outline_of(const table::Table& training) {
  table::Header header{.names = {}, .targets = {}, .has_names = training.has_names};
  std::vector<table::EncodedColumn> columns;
  for (const table::Column& column : training.columns) {
    header.names.push_back(column.name);
    std::vector<double> numbers;
    std::vector<double> sizes;
    std::size_t words = 0;
    for (const table::Cell cell : column.cells) {
      words += cell.is_text() ? 1 : 0;
      if (cell.is_number()) {
        numbers.push_back(cell.number());
      }
      if (cell.is_number() && cell.number() != 0) {
        sizes.push_back(std::abs(cell.number()));
      }
    }
    if (sizes.size() > words) {
      table::NumberInput input;
      constexpr std::size_t kBins = 32;
      std::ranges::sort(numbers);
      input.middle = numbers[numbers.size() / 2];
      std::ranges::sort(sizes);
      for (std::size_t n = 0; n <= kBins; ++n) {
        input.edges.push_back(sizes[n * (sizes.size() - 1) / kBins]);
      }
      columns.push_back({column.name, std::move(input)});
    }
  }
  return {std::move(header), std::move(columns)};
}

/// Gives the encoder, which may take a pass over the rows of training to make.
using EncoderSource = std::function<const table::Encoder&()>;

/// Reads the files of one table, each with its sign.
using FilesReading = std::function<table::Table(std::span<const DecimalSign>)>;

/// Those of the first reading, if another sign could make its surprises fewer; else none.
std::vector<ReadingCounts> doubts_in(const table::Table& voted, const EncoderSource& encoder) {
  if (!voted.other_sign_costs) {
    return {};
  }
  std::vector<ReadingCounts> files = counts_of(voted, encoder());
  const auto has_many = [&](const ReadingCounts& file) {
    return file.surprises > *voted.other_sign_costs;
  };
  return std::ranges::any_of(files, has_many) ? files : std::vector<ReadingCounts>();
}

/// As in the file's own vote, a few slips are no reason to read many numbers differently. Nor is
/// anything a reason to move many to one side of the median.
bool is_clearly_better(const ReadingCounts& other, const ReadingCounts& best) {
  const auto [fewer, more] = std::minmax(other.thousands, best.thousands);
  const std::size_t changed = more - fewer;
  return other.surprises + changed / table::kUnsureOfSlip < best.surprises &&
         (changed == 0 || other.imbalance <= best.imbalance + 2 + changed / 4);
}

/// Nothing if it has fewer than `rows`, or is no table: a slip must not make names of a first row.
std::optional<table::Table> try_reading(const FilesReading& read,
                                        const std::vector<DecimalSign>& signs,
                                        std::size_t rows) try {
  table::Table table = read(signs);
  return table.rows() < rows ? std::nullopt : std::optional(std::move(table));
} catch (const Error&) {
  return std::nullopt;
}

/// `voted` is the first reading. What is returned is the last one.
table::Table best_reading(table::Table voted,
                          const EncoderSource& encoder,
                          const FilesReading& read) {
  std::vector<ReadingCounts> best = doubts_in(voted, encoder);
  if (best.empty()) {
    return voted;
  }
  const std::size_t rows = voted.rows();
  voted = {};  // Else the cells would be there twice.
  std::vector<DecimalSign> signs(best.size(), DecimalSign::kVoted);
  for (const DecimalSign sign : {DecimalSign::kPoint, DecimalSign::kComma}) {
    const std::vector<DecimalSign> tried(best.size(), sign);
    std::optional<table::Table> other = try_reading(read, tried, rows);
    const std::vector<ReadingCounts> counts =
        other ? counts_of(*other, encoder()) : std::vector<ReadingCounts>();
    for (std::size_t file = 0; file < counts.size(); ++file) {
      if (is_clearly_better(counts[file], best[file])) {
        best[file] = counts[file];
        signs[file] = sign;
      }
    }
    const bool is_settled = sign == DecimalSign::kComma ||
                            std::ranges::max(best, {}, &ReadingCounts::surprises).surprises == 0;
    if (other && signs == tried && is_settled) {
      return *std::move(other);
    }
  }
  return read(signs);
}

table::Table read_one(const EncoderSource& encoder, const TableReading& read) {
  return best_reading(read(DecimalSign::kVoted), encoder, [&](std::span<const DecimalSign> signs) {
    return read(signs.front());
  });
}

table::Table read_all(const EncoderSource& encoder,
                      std::span<const std::string> paths,
                      std::span<const std::string> names) {
  table::RereadFiles files(paths, names);
  table::Table voted = files.read(std::vector(paths.size(), DecimalSign::kVoted));
  if (!files.can_be_read_again()) {
    return voted;
  }
  return best_reading(std::move(voted), encoder, [&](std::span<const DecimalSign> signs) {
    return files.read(signs);
  });
}

EncoderSource source_of(const table::Table& training) {
  return [&training, outline = std::optional<table::Encoder>()]() mutable -> const table::Encoder& {
    return outline ? *outline : outline.emplace(outline_of(training));
  };
}

}  // namespace

table::Table read_as_in_training(const table::Encoder& encoder, const TableReading& read) {
  return read_one([&]() -> const table::Encoder& { return encoder; }, read);
}

table::Table read_as_in_training(const table::Table& training, const TableReading& read) {
  return read_one(source_of(training), read);
}

table::Table read_as_in_training(const table::Encoder& encoder,
                                 std::span<const std::string> files) {
  return read_all(
      [&]() -> const table::Encoder& { return encoder; }, files, encoder.header().names);
}

table::Table read_as_in_training(const table::Table& training, std::span<const std::string> files) {
  std::vector<std::string> names;
  for (const table::Column& column : training.columns) {
    names.push_back(column.name);
  }
  return read_all(source_of(training), files, names);
}

}  // namespace gradmill::engine
