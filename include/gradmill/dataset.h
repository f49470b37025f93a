// Tables for training and prediction.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gradmill {

namespace pipeline {
struct ApiAccess;
}

/// A non-owning, row-major [rows, columns] matrix. NaN and infinity are missing values.
struct MatrixView {
  std::variant<std::span<const float>, std::span<const double>> values;
  std::size_t columns = 1;
};

/// An in-memory table of numbers, categories, dates and missing values.
///
/// Copies share their data until one is modified. Concurrent reads are safe. Methods throw
/// Error(kInvalidInput) for bad input and leave the table unchanged.
class Dataset {
 public:
  /// Creates a table without columns.
  Dataset() = default;

  /// Reads a file, or all table files of a directory, in any format that `gradmill train` accepts.
  /// `path` may be an `s3://` or `https://` URL. `sheet` selects a worksheet of a workbook. For
  /// prediction, prefer Model::read().
  [[nodiscard]] static Dataset read(const std::string& path, const std::string& sheet = "");

  /// Appends a numeric column, in which NaN and infinity are missing values.
  ///
  /// Names must be unique, and all columns must have the same length. An empty name stands for the
  /// column's one-based position. A model matches unnamed tables by position, and others by name.
  void add_column(const std::string& name, std::span<const double> values);
  /// Appends a column of UTF-8 text. Values are interpreted like the fields of a CSV file, so they
  /// may be categories, dates, numbers or missing ("", "NA"). `is_number` is empty, or marks the
  /// values that a program formatted from numbers, so that 1.234 cannot mean 1234.
  void add_column(const std::string& name,
                  std::span<const std::string_view> values,
                  std::span<const bool> is_number = {});
  /// Appends a column of class labels in UTF-8. They are only normalised, so "NA", "01" and "1" are
  /// three classes.
  void add_labels(const std::string& name, std::span<const std::string_view> labels);
  /// Appends the columns of a matrix, without names.
  void add_columns(const MatrixView& matrix);

  [[nodiscard]] std::size_t rows() const;
  [[nodiscard]] std::vector<std::string> column_names() const;

 private:
  friend struct pipeline::ApiAccess;
  struct Impl;

  std::shared_ptr<Impl> impl_;  // Null if there are no columns.
};

/// Returns the column names `given`, with each replaced by the name in `known` that differs from it
/// only in case, spacing or Unicode form, as at prediction. Ambiguous names stay as they are.
[[nodiscard]] std::vector<std::string> match_column_names(std::vector<std::string> given,
                                                          const std::vector<std::string>& known);

}  // namespace gradmill
