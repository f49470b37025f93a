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
#include "table/read_table.h"

namespace gradmill::engine {
namespace {

/// Absolute values that are no surprise in a column. The wrong sign is off by a factor of 1000.
struct UsualSizes {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();
};

UsualSizes usual_sizes_of(const table::NumberInput& input) {
  if (const std::vector<double>& edges = input.edges; !edges.empty()) {
    const double most = std::max(-edges.front(), edges.back());
    double least = most;
    for (const double edge : edges) {
      least = edge == 0 ? least : std::min(least, std::abs(edge));
    }
    // Only if all numbers are on one side of zero is the least edge the least of them.
    return {least / (edges.front() > 0 || edges.back() < 0 ? 10 : 100), 10 * most};
  }
  // Of a column that is mostly zero only the deviation tells, and only if it was scaled.
  const double middle = std::abs(input.middle.value_or(0));
  const double typical = middle == 0 && input.mean != 0 ? input.deviation : middle;
  return typical == 0 ? UsualSizes{}
                      : UsualSizes{typical / 100, 100 * std::max(typical, input.deviation)};
}

std::size_t surprises_in(const table::Table& table, const table::Encoder& encoder) {
  if (encoder.columns().empty()) {
    return 0;
  }
  table::Table named{.columns = {}, .has_names = table.has_names};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return 0;  // Whoever uses the table says what is wrong with it.
  }
  std::map<std::string, UsualSizes> by_name;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumberInput>(&known.input);
    if (input != nullptr && input->date_format.empty()) {
      by_name[known.name] = usual_sizes_of(*input);
    }
  }
  std::size_t count = 0;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (const auto usual = by_name.find(named.columns[n].name); usual != by_name.end()) {
      for (const table::Cell cell : table.columns[n].cells) {
        const double size = cell.is_number() ? std::abs(cell.number()) : 0;
        // No number below 1 reads differently with the other sign.
        const bool is_far = size >= 1 && (size < usual->second.least || size > usual->second.most);
        count += cell.is_text() || is_far ? 1 : 0;
      }
    }
  }
  return count;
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
      input.edges = {std::ranges::min(sizes), std::ranges::max(sizes)};
      columns.push_back({column.name, std::move(input)});
    }
  }
  return {std::move(header), std::move(columns)};
}

/// Gives the encoder, which may take a pass over the rows of training to make.
using EncoderSource = std::function<const table::Encoder&()>;

/// How many cells are a surprise, if the other sign could make them fewer.
std::optional<std::size_t> doubts_in(const table::Table& voted, const EncoderSource& encoder) {
  const std::size_t surprises = voted.other_sign_costs ? surprises_in(voted, encoder()) : 0;
  return surprises > voted.other_sign_costs.value_or(0) ? std::optional(surprises) : std::nullopt;
}

/// The reading with the other sign, if that has fewer than the `surprises` of the first one.
std::optional<table::Table> better_reading(table::Table voted,
                                           std::size_t surprises,
                                           const table::Encoder& encoder,
                                           const TableReading& read) {
  const std::size_t rows = voted.rows();  // A slip in the first one must not make names of it.
  voted = {};                             // Else the cells would be there twice.
  table::Table other = read(table::DecimalSign::kOther);
  return other.rows() >= rows && surprises_in(other, encoder) < surprises
             ? std::optional(std::move(other))
             : std::nullopt;
}

table::Table read_one(const EncoderSource& encoder, const TableReading& read) {
  table::Table voted = read(table::DecimalSign::kVoted);
  const std::optional<std::size_t> surprises = doubts_in(voted, encoder);
  if (!surprises) {
    return voted;
  }
  std::optional<table::Table> other = better_reading(std::move(voted), *surprises, encoder(), read);
  return other ? *std::move(other) : read(table::DecimalSign::kVoted);
}

table::DecimalSign sign_of(const EncoderSource& encoder, const TableReading& read) try {
  table::Table voted = read(table::DecimalSign::kVoted);
  const std::optional<std::size_t> surprises = doubts_in(voted, encoder);
  return surprises && better_reading(std::move(voted), *surprises, encoder(), read)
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
