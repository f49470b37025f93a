// The statistics of the training rows with which served inputs are compared.
#pragma once

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

#include "model/formats/model_file.h"
#include "protocol/input_statistics.h"
#include "table/table.h"

namespace gradmill::model {

struct Signature;

/// Divides the values of a column into the bins of InputCounts. By default, all share the first.
struct ColumnProfile {
  static constexpr std::size_t kLastBin = InputCounts::kBins - 1;

  std::string name{};
  double minimum = -HUGE_VAL;
  double maximum = HUGE_VAL;
  std::vector<float> edges{};  ///< Up to kLastBin ascending thresholds, near the deciles.
  /// Up to kLastBin frequent categories, as indices into the encoder's. The others are spread
  /// over the remaining bins, so that a column that is stuck at one of them is noticed too.
  std::vector<std::uint32_t> categories{};
  /// Their names, which are empty unless a category is also in `frequent`. Classes all have names.
  std::vector<std::string> category_names{};
  /// The categories that a server may disclose, as ascending indices into the encoder's: up to 100
  /// with at least 5 rows, and at least the square root of the number of rows. A rarer value, such
  /// as an email address, may identify someone.
  std::vector<std::uint32_t> frequent{};
  /// The share of new rows that will have an unseen category, by the Good-Turing estimate.
  double unseen = 0;

  [[nodiscard]] bool has_range() const { return std::isfinite(minimum) && std::isfinite(maximum); }

  [[nodiscard]] std::size_t shared_bins() const { return InputCounts::kBins - categories.size(); }

  /// Returns the InputCounts::Kind of a number. Clients may round numbers to floats, so this does
  /// too.
  [[nodiscard]] std::size_t kind_of_number(double number) const {
    const auto x = static_cast<float>(number);
    if (x < static_cast<float>(minimum)) {
      return InputCounts::kBelow;
    }
    if (x > static_cast<float>(maximum)) {
      return InputCounts::kAbove;
    }
    std::size_t kind = InputCounts::kFirstBin;
    for (const float edge : edges) {
      kind += x >= edge ? 1U : 0U;
    }
    return kind;
  }
  /// Returns the InputCounts::Kind of the category or the class with this index.
  [[nodiscard]] std::size_t kind_of_category(std::size_t index) const {
    const auto found = std::ranges::find(categories, index);
    return InputCounts::kFirstBin + static_cast<std::size_t>(found - categories.begin()) +
           (found == categories.end() ? index % shared_bins() : 0);
  }
};

/// Widens a range to multiples of a power of ten that is at most a tenth of its width. The exact
/// bounds are the cells of single rows, which a server must not disclose.
[[nodiscard]] std::pair<double, double> coarse_range(double minimum, double maximum);

/// Describes the training rows, without their sample weights.
struct TrainingProfile {
  std::vector<ColumnProfile> columns{};  ///< Of the monitored columns.
  InputCounts counts{};                  ///< Has no rows if the model file has no profile.
  /// The rows of each class, or the positive rows of each label of a multi-label model.
  std::vector<std::uint64_t> classes{};
  /// The bins of the predicted class, or of the first predicted value.
  ColumnProfile prediction{};
  InputCounts::Column predictions{};  ///< For held-out rows. All are 0 if that is unknown.

  /// Profiles labelled `rows`, in an order that does not depend on the file's. The column named
  /// `time` gets no range, because new rows exceed it.
  [[nodiscard]] static TrainingProfile fitted(const Signature& signature,
                                              const table::Table& table,
                                              std::span<const std::uint32_t> rows,
                                              const std::string& time);

  /// Serialises the profile, except its predictions, as JSON for the model's metadata.
  [[nodiscard]] std::string text() const;
  /// Parses text(). If `text` is empty or does not fit the model, the result has no rows.
  [[nodiscard]] static TrainingProfile from_text(std::string_view text, const Signature& signature);
  /// Reads the whole profile from a model's metadata. Its ranges are those of coarse_range().
  [[nodiscard]] static TrainingProfile of(const formats::ModelFile& model,
                                          const Signature& signature);
};

/// The metadata key of the next two functions' result.
inline constexpr const char* kPredictionProfileKey = "prediction_profile";
/// Describes the held-out predictions of a classifier, given the rows predicted as each class.
[[nodiscard]] std::string class_profile_text(std::span<const std::uint64_t> rows);
/// Describes those of a regressor, given the rows in each bin between ascending `edges`.
[[nodiscard]] std::string value_profile_text(std::span<const float> edges,
                                             std::span<const std::uint64_t> rows);

}  // namespace gradmill::model
