// Formatting the predictions for images and texts.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <span>
#include <string>
#include <vector>

#include "client/request/request.h"
#include "ml/metrics/metric.h"
#include "protocol/prediction.h"

namespace gradmill::client {

/// kNpy is a float32 matrix of all probabilities, targets or embeddings, with NaN rows for errors.
enum class ItemFormat { kText, kJson, kCsv, kNpy };

/// Returns the format that the extension of `path` selects, or else `format`.
[[nodiscard]] ItemFormat item_format(const std::string& path, Format format);

/// Streams the name of each item with its prediction or error. Not thread-safe.
///
/// Text has two spaces between fields, because names and labels contain single spaces. JSON and CSV
/// also list every class probability if the model has at most 100 classes.
class ItemOutput {
 public:
  /// Starts the output of `rows` items, each with its `top` most probable classes, or with one if
  /// `top` is 0. `to` and `model` must outlive this object.
  ItemOutput(std::ostream& to,
             const ServedModel& model,
             ItemFormat format,
             std::size_t top,
             std::uint64_t rows);

  /// Writes the next items, with one name per prediction, and flushes the stream.
  void write(const PredictionsView& predictions, std::span<const std::string> names);
  /// Finishes the output. Only JSON includes `metrics`.
  void end(const Metrics& metrics);

  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  /// Returns a one-line warning about the items without a result, to print if there are any.
  [[nodiscard]] std::string errors_notice() const;

 private:
  struct Row {
    std::string name;
    RowPrediction prediction;            // Empty if there is an error.
    std::vector<std::uint16_t> ranking;  // The classes to show, most probable first.
    std::string error;
  };

  [[nodiscard]] std::string header() const;
  [[nodiscard]] std::string text_lines(const Row& row) const;
  [[nodiscard]] std::string csv_line(const Row& row) const;
  [[nodiscard]] std::string json_element(const Row& row) const;
  [[nodiscard]] std::string npy_row(const Row& row) const;

  std::ostream& to_;
  const ServedModel& model_;
  const ItemFormat format_;
  const bool has_top_;
  const std::size_t ranks_;           // The size of a ranking.
  const std::size_t listed_classes_;  // All classes, or 0 if there are too many.
  const std::size_t values_;          // The number of regression targets or embedding dimensions.
  const std::uint64_t total_rows_;
  std::uint64_t rows_ = 0;
  std::uint64_t errors_ = 0;
  std::string first_error_;
};

}  // namespace gradmill::client
