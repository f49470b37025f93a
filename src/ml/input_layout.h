// Describes how compact rows, as stored in shards and sent for prediction, become a network's
// inputs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::ml {

/// How a network uses a field. An id is a whole number from 1 to InputField::vocabulary; any other
/// value means unknown, and contributes nothing.
enum class InputEncoding : std::uint8_t {
  kIgnored,
  kDense,      ///< Values that are copied.
  kNumber,     ///< A standardised number: its smoothly clipped value, then one input per bin.
  kOneHot,     ///< An id: one input per category.
  kEmbedding,  ///< An id: a learned vector is added to the first layer's pre-activations.
  /// An id: InputLayout::statistics inputs from the member's own table. Only members of release 0.3
  /// have such tables.
  kStatistics,
  kCode,  ///< Like kStatistics, for the exact value of the preceding kNumber field.
  kBag,   ///< (id, weight) pairs: a weighted sum of embeddings.
  /// A standardised number: its smoothly clipped value, and its PeriodicEmbedding.
  kPeriodic,
};

/// Consecutive values of a compact row.
struct InputField {
  InputEncoding encoding = InputEncoding::kDense;
  std::uint32_t width = 1;  ///< The number of values.
  std::uint32_t vocabulary = 0;
  std::vector<float> edges{};  ///< For kNumber: strictly ascending bin edges, or none.

  [[nodiscard]] bool has_statistics() const {
    return encoding == InputEncoding::kStatistics || encoding == InputEncoding::kCode;
  }
  [[nodiscard]] bool has_embeddings() const {
    return encoding == InputEncoding::kEmbedding || encoding == InputEncoding::kBag;
  }
  /// Returns the id that `value` stands for, or 0 if it is unknown.
  [[nodiscard]] std::uint32_t id_of(float value) const {
    if (!(value >= 1 && value <= static_cast<float>(vocabulary))) {
      return 0;
    }
    const auto id = static_cast<std::uint32_t>(value);
    return static_cast<float>(id) == value ? id : 0;
  }

  friend bool operator==(const InputField&, const InputField&) = default;
};

/// Where a field starts.
struct FieldOffsets {
  std::size_t value = 0;      ///< In a compact row.
  std::size_t input = 0;      ///< Among the dense inputs.
  std::size_t embedding = 0;  ///< The row of id 1 in the embedding matrix.
  std::size_t table = 0;      ///< In the concatenated tables of statistics.
};

/// Compact rows and the target statistics of their crosses (ml/crosses/cross.h). Owns nothing.
struct CompactRows {
  const float* values = nullptr;  ///< [rows, width]
  std::size_t width = 0;
  const float* cross_inputs = nullptr;  ///< [rows, cross_width]
  std::size_t cross_width = 0;

  /// Returns the rows from `first` on.
  [[nodiscard]] CompactRows from(std::size_t first) const {
    return {values + first * width, width, cross_inputs + first * cross_width, cross_width};
  }
};

/// One network's view of compact rows. Without fields, a row is the network's input as it is.
struct InputLayout {
  std::vector<InputField> fields{};
  float clip = 3;                ///< A number z becomes z / sqrt(1 + (z / clip)^2).
  std::uint32_t statistics = 0;  ///< Inputs per kStatistics or kCode field.
  /// This many of the first CompactRows::cross_inputs follow the dense inputs of the fields.
  std::uint32_t cross_inputs = 0;
  /// The outputs of each periodic embedding. They precede the dense inputs of the fields.
  std::uint32_t periodic_width = 0;

  [[nodiscard]] bool empty() const { return fields.empty(); }
  [[nodiscard]] std::uint32_t row_width() const;
  [[nodiscard]] std::uint32_t dense_inputs() const;
  [[nodiscard]] std::uint32_t embedding_rows() const;
  [[nodiscard]] std::uint32_t periodic_fields() const;
  /// Returns the number of parameters of all periodic embeddings.
  [[nodiscard]] std::size_t periodic_size() const;
  /// Returns the total size of the tables of statistics, each [vocabulary + 1, statistics]. Row 0
  /// is for unknown ids.
  [[nodiscard]] std::size_t statistics_size() const;

  /// Returns the number of dense inputs that `field` expands to.
  [[nodiscard]] std::uint32_t inputs_of(const InputField& field) const;
  /// Returns the position of each field, followed by that of the cross inputs.
  [[nodiscard]] std::vector<FieldOffsets> offsets() const;

  /// Returns canonical JSON, or an empty string if there are no fields.
  [[nodiscard]] std::string text() const;
  /// Throws Error(kInvalidInput) if `text` is malformed or a size exceeds its limit.
  [[nodiscard]] static InputLayout from_text(std::string_view text);

  friend bool operator==(const InputLayout&, const InputLayout&) = default;
};

}  // namespace gradmill::ml
