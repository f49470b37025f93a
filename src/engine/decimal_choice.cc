#include "engine/decimal_choice.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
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

/// Absolute values that are no surprise in a column. The wrong sign is off by a factor of 1000.
struct UsualSizes {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();
  bool are_whole = false;

  [[nodiscard]] bool is_surprise(double size) const {
    // No number below 1 reads differently with the other sign.
    return size >= 1 && (size < least || size > most || (are_whole && size != std::floor(size)));
  }
};

/// Cells in the columns of numbers of one reading.
struct ReadingCounts {
  std::size_t surprises = 0;
  std::size_t thousands = 0;  ///< Numbers of 1000 and more.
};

UsualSizes usual_sizes_of(const table::NumberInput& input) {
  if (const std::vector<double>& edges = input.edges; !edges.empty()) {
    const double most = std::max(-edges.front(), edges.back());
    double least = most;
    for (const double edge : edges) {
      least = edge == 0 ? least : std::min(least, std::abs(edge));
    }
    // Only if all numbers are on one side of zero is the least edge the least of them.
    return {least / (edges.front() > 0 || edges.back() < 0 ? 10 : 100),
            10 * most,
            std::ranges::all_of(edges, [](double edge) { return edge == std::floor(edge); })};
  }
  // Of a column that is mostly zero only the deviation tells, and only if it was scaled.
  const double middle = std::abs(input.middle.value_or(0));
  const double typical = middle == 0 && input.mean != 0 ? input.deviation : middle;
  return typical == 0 ? UsualSizes{}
                      : UsualSizes{typical / 100, 100 * std::max(typical, input.deviation)};
}

ReadingCounts counts_of(const table::Table& table, const table::Encoder& encoder) {
  if (encoder.columns().empty()) {
    return {};
  }
  table::Table named{.columns = {}, .has_names = table.has_names};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return {};  // Whoever uses the table says what is wrong with it.
  }
  std::map<std::string, UsualSizes> by_name;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumberInput>(&known.input);
    if (input != nullptr && input->date_format.empty()) {
      by_name[known.name] = usual_sizes_of(*input);
    }
  }
  ReadingCounts counts;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (const auto usual = by_name.find(named.columns[n].name); usual != by_name.end()) {
      for (const table::Cell cell : table.columns[n].cells) {
        const double size = cell.is_number() ? std::abs(cell.number()) : 0;
        counts.surprises += cell.is_text() || usual->second.is_surprise(size) ? 1 : 0;
        counts.thousands += size >= 1000 ? 1 : 0;
      }
    }
  }
  return counts;
}

/// One that has the columns of numbers alone, and of these no more than usual_sizes_of() asks.
table::Encoder outline_of(const table::Table& training) {
  table::Header header{.names = {}, .targets = {}, .has_names = training.has_names};
  std::vector<table::EncodedColumn> columns;
  for (const table::Column& column : training.columns) {
    header.names.push_back(column.name);
    std::vector<double> sizes;
    std::size_t words = 0;
    for (const table::Cell cell : column.cells) {
      words += cell.is_text() ? 1 : 0;
      if (cell.is_number() && cell.number() != 0) {
        sizes.push_back(std::abs(cell.number()));
      }
    }
    if (sizes.size() > words) {
      table::NumberInput input;
      constexpr std::size_t kBins = 32;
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

/// Those of the first reading, if the other sign could make its surprises fewer.
std::optional<ReadingCounts> doubts_in(const table::Table& voted, const EncoderSource& encoder) {
  if (!voted.other_sign_costs) {
    return std::nullopt;
  }
  const ReadingCounts counts = counts_of(voted, encoder());
  return counts.surprises > *voted.other_sign_costs ? std::optional(counts) : std::nullopt;
}

/// The reading with the other sign, if that has clearly fewer surprises than the `first` one.
std::optional<table::Table> better_reading(table::Table voted,
                                           const ReadingCounts& first,
                                           const table::Encoder& encoder,
                                           const TableReading& read) {
  const std::size_t rows = voted.rows();  // A slip in the first one must not make names of it.
  voted = {};                             // Else the cells would be there twice.
  table::Table other = read(table::DecimalSign::kOther);
  const ReadingCounts second = counts_of(other, encoder);
  // As in the file's own vote, a few slips are no reason to read many numbers differently.
  const auto [fewer, more] = std::minmax(first.thousands, second.thousands);
  const std::size_t slips = (more - fewer) / table::kUnsureOfSlip;
  return other.rows() >= rows && second.surprises + slips < first.surprises
             ? std::optional(std::move(other))
             : std::nullopt;
}

table::Table read_one(const EncoderSource& encoder, const TableReading& read) {
  table::Table voted = read(table::DecimalSign::kVoted);
  const std::optional<ReadingCounts> doubts = doubts_in(voted, encoder);
  if (!doubts) {
    return voted;
  }
  std::optional<table::Table> other = better_reading(std::move(voted), *doubts, encoder(), read);
  return other ? *std::move(other) : read(table::DecimalSign::kVoted);
}

table::DecimalSign sign_of(const EncoderSource& encoder, const TableReading& read) try {
  table::Table voted = read(table::DecimalSign::kVoted);
  const std::optional<ReadingCounts> doubts = doubts_in(voted, encoder);
  return doubts && better_reading(std::move(voted), *doubts, encoder(), read)
             ? table::DecimalSign::kOther
             : table::DecimalSign::kVoted;
} catch (const Error&) {
  return table::DecimalSign::kVoted;  // As a file of names alone: it is sound beside the others.
}

table::Table read_all(const EncoderSource& encoder,
                      std::span<const std::string> paths,
                      std::span<const std::string> names) {
  table::RereadFiles files(paths, names);
  std::vector<table::DecimalSign> signs(paths.size(), table::DecimalSign::kVoted);
  if (table::Table voted = files.read(signs);
      !files.can_be_read_again() || !doubts_in(voted, encoder)) {
    return voted;
  }
  for (std::size_t n = 0; n < paths.size(); ++n) {
    signs[n] = sign_of(encoder, [&](table::DecimalSign sign) { return files.read_alone(n, sign); });
  }
  return files.read(signs);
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
