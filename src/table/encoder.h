// How the columns of a table become the numbers that a model takes. It is a part of the model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "table/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// An amount, or a date in seconds: z = (x - mean) / deviation in double, bent towards +-3 where it
/// is large, so that a few outliers do no harm: z / sqrt(1 + (z / 3)^2). Holzmueller et al., Better
/// by Default, 2024. Its features are z, the flag of gaps, those of edges, and those of periods.
struct NumberInput {
  double mean = 0;
  double deviation = 1;              ///< > 0
  std::optional<double> middle = 0;  ///< The median, which stands in gaps; none: there may be none.
  bool has_gaps = false;             ///< Whether a feature of its own says where those are.
  std::string date_format;           ///< Of date_text.h; empty: the cells are numbers.
  /// Ascending. Of each pair of neighbours a, b there is a feature clip((x - a) / (b - a), 0, 1) -
  /// 1/2, by which a perceptron learns steps: Gorishniy et al., On Embeddings for Numerical
  /// Features in Tabular Deep Learning, 2022.
  std::vector<double> edges;
  /// Of dates, in seconds: a day, a week, a year. Each gives two features that go round with it, a
  /// quarter apart, so that midnight lies beside 23:59: with p = x / period, 4 |p - floor(p) - 1/2|
  /// - 1, and the same of p + 1/4.
  std::vector<double> periods{};
  bool is_bent = true;     ///< Else the feature is z itself.
  bool has_words = false;  ///< The table had some among the numbers: words count as gaps.

  /// Whether a float holds the feature of this number.
  [[nodiscard]] bool takes(double number) const;
  /// By about how much a number that Encoder::decode() gives may be off; infinite at the end of the
  /// curve.
  [[nodiscard]] double rounding(double number) const;
  /// Whether a text that is no number or date of it counts as a gap. Among dates none does that has
  /// a digit but 0, since it may be a date in another format.
  [[nodiscard]] bool takes_for_gap(std::string_view word) const;

  friend bool operator==(const NumberInput&, const NumberInput&) = default;
};

/// A word: a feature for each of the values that is 1 where the cell has it, and one for all others
/// and for gaps, if the rows of the fit had any; of two values, one feature of -1 or 1.
struct CategoryInput {
  std::vector<std::string> values;  ///< In the order of dictionaries of bytes.
  bool has_others = false;

  friend bool operator==(const CategoryInput&, const CategoryInput&) = default;
};

struct EncodedColumn {
  std::string name;
  std::variant<NumberInput, CategoryInput> input;

  [[nodiscard]] std::size_t features() const;

  friend bool operator==(const EncodedColumn&, const EncodedColumn&) = default;
};

/// The columns of the table that a model learned from.
struct Header {
  std::vector<std::string> names;    ///< Of all columns, in their order.
  std::vector<std::string> targets;  ///< Those that the model tells.
  bool has_names = false;            ///< As in Table.

  /// What a table of answers calls the targets. Without names they are `unnamed`, with a number if
  /// there are several.
  [[nodiscard]] std::vector<std::string> target_names(const std::string& unnamed) const;

  friend bool operator==(const Header&, const Header&) = default;
};

struct EncoderOptions {
  std::size_t bins = 0;             ///< Pairs of edges of a number, at most.
  std::size_t values_max = 100;     ///< Of a word; the rarer ones are others.
  std::uint64_t rows_of_value = 3;  ///< Fewer make a value rare.
  /// Whether numbers are scaled and bent. Else they stay as they are, but for an offset that would
  /// cost them their digits in a float.
  bool scales = true;
  /// Columns of numbers, by their place, that get no edges and five times their deviation: a
  /// network can still learn from them, but has less to mistake for a sign.
  std::set<std::size_t> damped{};
};

/// Rows as they come in a request, where a Table would cost more than their prediction.
struct CellRows {
  std::vector<Cell> cells;  ///< Row by row, one for each column of an encoder.
  TextPool texts;
};

/// From rows of a table to rows of features. Immutable.
class Encoder {
 public:
  Encoder() = default;
  Encoder(Header header, std::vector<EncodedColumn> columns);

  /// That of a model without one: so many numbers as they are, by their place, and then the
  /// targets.
  [[nodiscard]] static Encoder plain(std::size_t features, std::size_t targets);

  /// For the columns that the schema uses as features, by these rows of the table alone. What it
  /// learns does not depend on their order.
  static Encoder fitted(const Table& table,
                        const Schema& schema,
                        std::span<const std::uint32_t> rows,
                        const EncoderOptions& options);

  /// Whether it does no more than plain().
  [[nodiscard]] bool is_plain() const;
  [[nodiscard]] const Header& header() const { return header_; }
  [[nodiscard]] const std::vector<EncodedColumn>& columns() const { return columns_; }
  /// Of a row.
  [[nodiscard]] std::size_t features() const { return features_; }

  /// Unless both tables have names, calls the columns of `table` as those of the fit, by their
  /// place.
  /// It may have all of these, all but the targets, or the features alone. Throws
  /// Error(kInvalidInput) if it has another number of columns.
  void name_columns(Table& table) const;

  /// The features of these rows, row by row. Columns are found by their names. Throws
  /// Error(kInvalidInput) that names a column that is missing, or a cell that the model cannot
  /// take.
  [[nodiscard]] std::vector<float> encode(const Table& table,
                                          std::span<const std::uint32_t> rows) const;

  /// As encode() of a table, for `count` rows from `first` on.
  [[nodiscard]] std::vector<float> encode(const CellRows& rows,
                                          std::size_t first,
                                          std::size_t count) const;
  /// The columns that gave these features, as far as the features tell: numbers to a float's
  /// digits, dates as seconds, and gaps for rare words.
  [[nodiscard]] Table decode(std::span<const float> features) const;

  /// As JSON, for the model's metadata, and back. from_text() throws Error(kInvalidInput).
  [[nodiscard]] std::string text() const;
  [[nodiscard]] static Encoder from_text(std::string_view text);

  friend bool operator==(const Encoder&, const Encoder&) = default;

 private:
  Header header_;
  std::vector<EncodedColumn> columns_;
  std::size_t features_ = 0;
};

}  // namespace gradmill::table
