// Encodes table columns as numeric features. The fitted encoder is saved with the model.
#pragma once

#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "ml/input_layout.h"
#include "table/encode/text_features.h"
#include "table/number_index.h"
#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// The encoding of a numeric column, or of a date column converted to seconds.
///
/// A value x is standardised in double precision, z = (x - mean) / deviation, and smoothly clipped
/// to (-3, 3) by z / sqrt(1 + (z / 3)^2) to limit the effect of outliers (Holzmueller et al.,
/// "Better by Default", 2024). The features are, in order: this value, the missing-value indicator,
/// the piecewise-linear bins, and the periodic features. All but the first are optional.
struct NumericInput {
  double mean = 0;
  double deviation = 1;  ///< The divisor used for standardisation. Must be positive.
  /// The median, used to impute missing values. If nullopt, a missing value is an error.
  std::optional<double> median = 0;
  /// Whether to add a 0/1 feature that marks missing values.
  bool has_missing_indicator = false;
  std::string date_format;  ///< The strptime(3) format of a date column; empty if numeric.
  /// Ascending bin edges for piecewise-linear encoding, which helps an MLP to learn step functions.
  /// Each bin [a, b] adds the feature clip((x - a) / (b - a), 0, 1) - 1/2. See Gorishniy et al.,
  /// "On Embeddings for Numerical Features in Tabular Deep Learning", 2022.
  std::vector<double> edges;
  /// Periods in seconds (day, week, year) for the cyclical encoding of dates, which puts 23:59 next
  /// to midnight. Each period adds two triangle waves, 4 |p - floor(p) - 1/2| - 1, evaluated at
  /// p = x / period and p = x / period + 1/4.
  std::vector<double> periods{};
  bool is_clipped = true;  ///< Whether the standardised value is smoothly clipped.
  /// Whether the training table had unparsable text in this column, which counted as missing.
  bool allows_invalid_text = false;
  /// The ascending values that a compact row also identifies exactly, because they may be codes
  /// such as postcodes. For dates, these are days since 1970.
  std::vector<double> codes{};
  /// The ascending marker_hash() of each such text. A model must not hold the cells themselves.
  std::vector<std::uint32_t> missing_markers{};
  /// What the seconds of a date count. Models of versions 0.3 and 0.4 have kInstant.
  enum class Clock : std::uint8_t {
    kInstant,  ///< UTC, after subtracting any offset.
    kLocal,    ///< The time as written.
    kUtc,      ///< Likewise, and all training times stated the offset 0.
    kShifted,  ///< Likewise, and all training times stated other offsets.
  } clock = Clock::kLocal;

  /// Returns the seconds of a date in the column's `text`, or nullopt if it has none.
  [[nodiscard]] std::optional<double> date_seconds(std::string_view text) const;
  /// Returns the low 32 bits of the checksum() of the text's first TextPool::kPrefixBytes bytes.
  [[nodiscard]] static std::uint32_t marker_hash(std::string_view text);
  /// Returns whether the unparsable `text` was a missing value in training. If the model has no
  /// hashes of these texts, any text without a non-zero digit counts. Predictions use this test.
  [[nodiscard]] bool was_missing_in_training(std::string_view text) const;
  /// Returns whether `number` can be encoded as a model feature without overflowing a float.
  [[nodiscard]] bool can_encode(double number) const {
    constexpr double kFloatOverflow = 0x1.ffffffp127;  // Smallest value that overflows a float.
    return is_clipped || std::abs((number - mean) / deviation) < kFloatOverflow;
  }
  /// Returns whether the unparsable `text` of a training or validation row is a missing value. In a
  /// date column, text with a non-zero digit never is, because it may be a date in another format.
  [[nodiscard]] bool treats_as_missing(std::string_view text) const;

  friend bool operator==(const NumericInput&, const NumericInput&) = default;
};

/// The one-hot encoding of a categorical column. A column with exactly two categories and no
/// "other" feature is encoded as a single feature instead: -1 or 1, or 0 for any other value.
struct CategoricalInput {
  std::vector<std::string> values;  ///< The categories, sorted bytewise.
  bool has_others = false;  ///< Whether rare, unseen and missing values share an "other" feature.
  NumberIndex by_number{};  ///< An index of `values`, which the Encoder builds.

  [[nodiscard]] bool is_binary() const { return values.size() == 2 && !has_others; }
  /// Returns the index of the category `text`, or nullopt if it is unknown. Another spelling also
  /// counts if it matches only one category: the same number, or among at most 256 categories the
  /// same text in another ASCII case, with 1 and 0 for true and false. So do the escaped text
  /// that csv_field() writes for a category, and another Unicode form.
  [[nodiscard]] std::optional<std::size_t> find(std::string_view text) const;

  friend bool operator==(const CategoricalInput& a, const CategoricalInput& b) {
    return a.values == b.values && a.has_others == b.has_others;
  }
};

/// A feature column's name and its encoding.
struct EncodedColumn {
  std::string name;
  std::variant<NumericInput, CategoricalInput, NgramInput> input;

  /// Returns the number of features that the column expands to if the encoder is not compact.
  [[nodiscard]] std::size_t features() const;

  friend bool operator==(const EncodedColumn&, const EncodedColumn&) = default;
};

/// A number that is computed from two feature columns, and then encoded like a numeric column. It
/// is missing if an operand is missing, or if the result is not finite.
struct DerivedColumn {
  enum class Operation : std::uint8_t { kRatio, kDifference, kProduct, kSum };

  Operation operation = Operation::kRatio;
  std::uint32_t left = 0;   ///< The index of a number or date in Encoder::columns().
  std::uint32_t right = 0;  ///< Likewise, or that of a category, which stands for its mean.
  /// If `right` is a category: the mean of `left` for each of its values, and then for any other.
  std::vector<float> means{};
  NumericInput input{};  ///< Has no codes and no periods.

  friend bool operator==(const DerivedColumn&, const DerivedColumn&) = default;
};

/// Categorical columns with more values than this are not one-hot encoded by default.
inline constexpr std::uint32_t kOneHotCategoriesMax = 32;
/// The bound on the magnitude of a standardised number in a compact row.
inline constexpr double kCompactNumberMax = 1e6;

/// Returns the fields that `column` occupies in a compact row:
///   - A number or date: its standardised value, then optionally the id of its code, the
///     missing-value indicator and the periodic features.
///   - A category: -1 or 1 as described at CategoricalInput, or else its id. "Other" is the last.
///   - A text: (id, weight) pairs.
/// An id is an index plus 1, or 0 for an unknown value.
[[nodiscard]] std::vector<ml::InputField> compact_fields(const EncodedColumn& column);

/// The column layout of the table that a model was trained on.
struct Header {
  std::vector<std::string> names;    ///< Names of all columns, in table order.
  std::vector<std::string> targets;  ///< Names of the label columns, which the model predicts.
  bool has_header = false;  ///< Whether the table had a header. If not, names are "1", "2", ...
  /// For multi-label classification, the values of each target that are encoded as 0 and 1.
  std::vector<std::array<std::string, 2>> target_classes{};
  /// The named columns that identify rows. They are passed through to the predictions.
  std::vector<std::string> identifiers{};
  TextFormat format{};                  ///< How the training data was parsed.
  std::map<std::string, Unit> units{};  ///< The units of numeric columns, by column name.
  std::string weight{};                 ///< The name of the sample weight column, or empty.
  /// By column name, the uses that had thousands, or another decimal separator than decimal().
  std::map<std::string, Separators> separators{};
  /// The Table::delimiter of training, if it is ';' or a number had a comma or thousands separator.
  std::optional<char> delimiter{};
  /// Whether training normalised strings to NFC, which versions 0.3 and 0.4 did not.
  bool is_normalized = true;
  bool has_empty_rows = false;  ///< Whether a labelled training row had no feature value at all.

  /// Returns the decimal separator of the training table.
  [[nodiscard]] char decimal() const {
    return format.decimal.value_or(format.prefers_decimal_comma ? ',' : '.');
  }
  [[nodiscard]] Separators separators_of(const std::string& column) const;
  /// Returns the decimal separator of a training column.
  [[nodiscard]] char decimal_of(const std::string& column) const;

  /// Returns the options for reading a model's input. `given` overrides the stored format. The
  /// stored decimal separator is left out, because read_feature() weighs it against the file.
  [[nodiscard]] ReadOptions read_options(ReadOptions given = {}) const;

  /// Returns the column names under which predictions are written. `unnamed` is the fallback name
  /// if the training table had no header. With several targets it is numbered: "value" gives "value
  /// 1", "value 2", ...
  [[nodiscard]] std::vector<std::string> target_names(const std::string& unnamed) const;

  friend bool operator==(const Header&, const Header&) = default;
};

struct EncoderOptions {
  std::size_t bins = 0;              ///< Maximum piecewise-linear bins per column; 0 disables them.
  std::size_t max_categories = 100;  ///< Maximum categories per column; the rest become "other".
  std::uint64_t min_category_rows = 3;  ///< Categories with fewer rows than this become "other".
  /// Whether to standardise and clip numeric columns. If false, values pass through unchanged,
  /// except that the median is subtracted if a large offset would lose precision in a float.
  bool standardizes = true;
  bool is_compact = false;  ///< See Encoder. Requires `standardizes`.
  bool finds_codes = true;  ///< Whether a compact encoder treats repeating integers as codes too.
  /// If the table is a sample, returns the frequent values of a column in the whole data, as
  /// written. They complete the vocabularies of categories and codes.
  std::function<std::vector<ValueFrequency>(std::size_t column)> frequencies{};
};

/// Fits the encoding of numbers that are not a table's column. Those not finite are missing.
[[nodiscard]] NumericInput fitted_number(std::vector<double> values, const EncoderOptions& options);

/// Lightweight row storage for prediction requests, where building a Table would take longer than
/// the prediction itself.
struct CellRows {
  std::vector<Cell> cells;  ///< The unencoded input values, row-major [rows, feature columns].
  TextPool texts;
};

/// Converts table rows to feature vectors. Immutable and thread-safe.
///
/// A compact encoder leaves clipping, bins and one-hot vectors to each network's ml::InputLayout,
/// so that rows stay small and different networks can share them. See compact_fields().
class Encoder {
 public:
  Encoder() = default;
  /// Only a compact encoder can have `derived` columns, whose fields follow those of `columns`.
  Encoder(Header header,
          std::vector<EncodedColumn> columns,
          bool is_compact = false,
          std::vector<DerivedColumn> derived = {});

  /// Returns the identity encoder, for models saved without an encoder. It describes a headerless
  /// table of `features` numeric columns, passed through unchanged, followed by `targets` labels.
  [[nodiscard]] static Encoder plain(std::size_t features, std::size_t targets);

  /// Fits an encoder for the schema's feature columns, computing statistics from `rows` only. The
  /// result does not depend on the order of the rows or on their labels.
  static Encoder fitted(const Table& table,
                        const Schema& schema,
                        std::span<const std::uint32_t> rows,
                        const EncoderOptions& options);

  /// Returns whether the encoder passes a headerless numeric table through unchanged, apart from
  /// imputing missing values.
  [[nodiscard]] bool is_plain() const;
  [[nodiscard]] bool is_compact() const { return is_compact_; }
  /// Returns the layout that uses every field of a compact row, or an empty one if the encoder is
  /// not compact. If no column gives a dense input, a last field holds the constant 0.
  [[nodiscard]] ml::InputLayout input_layout() const;
  [[nodiscard]] const Header& header() const { return header_; }
  [[nodiscard]] const std::vector<EncodedColumn>& columns() const { return columns_; }
  [[nodiscard]] const std::vector<DerivedColumn>& derived() const { return derived_; }
  /// Returns the number of features in an encoded row.
  [[nodiscard]] std::size_t features() const { return features_; }
  /// Returns where each column begins in an encoded row.
  [[nodiscard]] const std::vector<std::size_t>& offsets() const { return offsets_; }
  /// Returns where the columns end in an encoded row, and any derived columns begin.
  [[nodiscard]] std::size_t derived_offset() const { return derived_offset_; }

  /// Assigns the training column names to the columns of `table` by position. `table` may contain
  /// all training columns, all except the labels, or only the feature columns. Throws
  /// Error(kInvalidInput) for any other column count. If both `table` and the training table have a
  /// header, only respells the names that match_names() finds.
  void name_columns(Table& table) const;

  /// Encodes the given rows as a row-major [rows.size(), features()] matrix, matching columns by
  /// name. Throws Error(kInvalidInput) if a column is absent or a cell cannot be encoded.
  [[nodiscard]] std::vector<float> encode(const Table& table,
                                          std::span<const std::uint32_t> rows) const;

  /// Encodes `count` rows starting at row `first` as a row-major [count, features()] matrix. Throws
  /// Error(kInvalidInput) if a cell cannot be encoded.
  [[nodiscard]] std::vector<float> encode(const CellRows& rows,
                                          std::size_t first,
                                          std::size_t count) const;
  /// Returns the number or the seconds of a column in each of the `rows`, or else the index of its
  /// category. Missing and unknown values are NaN. Throws like encode(). The column is not a text.
  [[nodiscard]] std::vector<double> values(std::size_t column,
                                           const Table& table,
                                           std::span<const std::uint32_t> rows) const;
  /// Computes the derived columns of encoded rows again, after their other features have changed.
  /// The operands have the precision of decode().
  void update_derived(std::span<float> features) const;
  /// Converts encoded feature vectors back to approximate table values. Numbers are recovered to
  /// float precision, dates as seconds, and texts and "other" categories as missing values.
  [[nodiscard]] Table decode(std::span<const float> features) const;

  /// Serialises the encoder as JSON for the model's metadata.
  [[nodiscard]] std::string text() const;
  /// Parses a feature encoder from its JSON serialisation. Throws Error(kInvalidInput) if it is not
  /// a valid encoder.
  [[nodiscard]] static Encoder from_text(std::string_view text);

  friend bool operator==(const Encoder&, const Encoder&) = default;

 private:
  /// Writes the derived columns of encoded rows. `values_of` returns the values() of a column.
  void write_derived(std::span<float> features,
                     const std::function<std::vector<double>(std::size_t)>& values_of) const;

  Header header_;
  std::vector<EncodedColumn> columns_;
  bool is_compact_ = false;
  std::vector<DerivedColumn> derived_;
  std::vector<std::size_t> offsets_;  // Of each column within an encoded row.
  std::size_t derived_offset_ = 0;
  std::size_t features_ = 0;
};

}  // namespace gradmill::table
