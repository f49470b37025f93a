// Tests decimal separator resolution on many generated columns with known values.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "engine/decimal_separator.h"
#include "table/read_table.h"
#include "table/schema.h"

namespace gradmill::engine {
namespace {

#ifdef __SANITIZE_ADDRESS__
constexpr std::size_t kColumnStride = 7;  // Each column takes ten times as long under ASan.
#else
constexpr std::size_t kColumnStride = 1;
#endif

/// The distribution and formatting of a generated column.
struct SweptColumn {
  double median = 1;
  double spread = 1;  ///< Standard deviation of the base-10 logarithm.
  double zeros = 0;   ///< Fraction of values that are zero.
  bool is_whole = false;
  char decimal = '.';
  char delimiter = ',';

  /// Draws a random value, in thousandths.
  [[nodiscard]] std::int64_t draw(std::mt19937& random) const {
    const auto share = [&] { return static_cast<double>(random()) / std::mt19937::max(); };
    const double value = median * std::pow(10, spread * (share() + share() + share() - 1.5) * 2);
    return share() < zeros ? 0 : is_whole ? 1000 * std::llround(value) : std::llround(1000 * value);
  }

  /// Formats a row. Integers get thousands separators; other values get three decimal places.
  [[nodiscard]] std::string row_of(std::int64_t thousandths) const {
    std::string text = std::to_string(thousandths / 1000);
    for (std::size_t at = text.size(); is_whole && at > 3; at -= 3) {
      text.insert(at - 3, 1, decimal == '.' ? ',' : '.');
    }
    if (!is_whole && thousandths != 0) {
      text += decimal + std::to_string(1000 + thousandths % 1000).substr(1);
    }
    return '"' + text + '"' + delimiter + "x\n";
  }
};

std::vector<SweptColumn> swept_columns() {
  std::vector<SweptColumn> all;
  for (const double median : {2.0, 7.0, 60.0, 700.0, 5000.0, 80'000.0}) {
    for (const double spread : {0.05, 0.3, 1.0, 1.5}) {
      for (const double zeros : {0.0, 0.3, 0.8}) {
        for (const bool is_whole : {false, true}) {
          for (const char* const signs : {".,", ".\t", ".;", ",;", ",\t"}) {
            all.push_back({median, spread, zeros, is_whole, signs[0], signs[1]});
          }
        }
      }
    }
  }
  return all;
}

table::Encoder fitted_to(const SweptColumn& column, std::size_t bins, std::mt19937& random) {
  std::string text = "a,label\n";
  for (int row = 0; row < 300; ++row) {
    text += std::to_string(column.draw(random)) + (row % 2 == 0 ? "e-3,x\n" : "e-3,y\n");
  }
  const table::Table table = table::parse_table(text, "training");
  std::vector<std::uint32_t> rows(table.rows());
  std::iota(rows.begin(), rows.end(), 0U);
  return table::Encoder::fitted(table, table::infer_schema(table, {}), rows, {.bins = bins});
}

bool has_numbers(const table::Table& table, const std::vector<std::int64_t>& thousandths) {
  for (std::size_t row = 0; row < thousandths.size(); ++row) {
    const table::Cell cell = table.columns.at(0).cells[row];
    if (!cell.is_number() || std::llround(1000 * cell.number()) != thousandths[row]) {
      return false;
    }
  }
  return true;
}

TEST(DecimalSweep, TrainingDataFixesMostMisparsedFilesAndBreaksFew) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same cases in each run.
  std::size_t misread = 0;
  std::size_t fixed = 0;
  std::size_t broken = 0;
  std::size_t files = 0;
  const std::vector<SweptColumn> columns = swept_columns();
  for (std::size_t n = 0; n < columns.size(); n += kColumnStride) {
    const SweptColumn& column = columns[n];
    const table::Encoder encoder = fitted_to(column, random() % 2 * 16, random);
    for (const std::size_t rows : {1U, 10U, 200U}) {
      for (const std::string slip : {"", "2,5", "2.5", "1.234.567", "1,234", "unknown"}) {
        std::vector<std::int64_t> truth(rows);
        std::string text = std::string("a") + column.delimiter + "label\n";
        for (std::int64_t& number : truth) {
          text += column.row_of(number = column.draw(random));
        }
        text += '"' + slip + '"' + column.delimiter + "x\n";
        const auto read = [&](table::DecimalSeparator sign) {
          return table::read_untrusted_table({text, "rows"}, encoder.header().names, sign);
        };
        const bool was_right = has_numbers(read(table::DecimalSeparator::kDetect), truth);
        const bool is_right = has_numbers(read_like_training_data(encoder, read), truth);
        ++files;
        misread += was_right ? 0 : 1;
        fixed += !was_right && is_right ? 1 : 0;
        broken += was_right && !is_right ? 1 : 0;
        // Only a column that spans six orders of magnitude is truly ambiguous.
        EXPECT_TRUE(is_right || !was_right || column.spread >= 1) << text;
      }
    }
  }
  std::cout << misread << " of " << files << " files are misparsed; the training data fixes "
            << fixed << " and breaks " << broken << '\n';
  EXPECT_GT(fixed, misread / 2);
  EXPECT_LT(broken, files / 300);
}

}  // namespace
}  // namespace gradmill::engine
