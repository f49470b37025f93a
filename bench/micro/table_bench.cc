// Parsing of numeric text tables on one core, by number format.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <random>
#include <string>

#include <benchmark/benchmark.h>
#include <sys/mman.h>

#include "base/check.h"
#include "base/descriptor.h"
#include "table/profile/schema.h"
#include "table/read/read_table.h"

namespace gradmill::table {
namespace {

constexpr int kColumns = 54;

struct Style {
  double least;
  double largest;
  int decimals;
  char delimiter = ',';
  std::chars_format format = std::chars_format::fixed;
};

void write_rows(int file, const Style& style, std::size_t rows) {
  std::mt19937_64 random(1);
  std::uniform_real_distribution<double> draw(style.least, style.largest);
  std::array<char, 32 * kColumns> line{};
  for (std::size_t row = 0; row < rows; ++row) {
    char* at = line.data();
    for (int n = 1; n <= kColumns; ++n) {
      at = std::to_chars(at, &line.back(), draw(random), style.format, style.decimals).ptr;
      *at++ = n == kColumns ? '\n' : style.delimiter;
    }
    if (style.delimiter == ';') {
      std::replace(line.data(), at, '.', ',');
    }
    GRADMILL_CHECK(::write(file, line.data(), at - line.data()) == at - line.data());
  }
}

void parse_table(benchmark::State& state, const Style& style) {
  constexpr std::size_t kRows = 20'000;
  const Descriptor file(::memfd_create("table", 0));
  write_rows(file.get(), style, kRows);
  const std::array paths = {"/proc/self/fd/" + std::to_string(file.get())};
  Table table = read_table(paths);
  const Schema schema = infer_schema(table, {});
  GRADMILL_CHECK(schema.rows == kRows && schema.columns.size() == kColumns);
  GRADMILL_CHECK(schema.columns[0].type == ColumnType::kNumber && schema.columns[0].missing == 0);
  for (auto _ : state) {
    benchmark::DoNotOptimize(read_table(paths));
  }
  state.SetBytesProcessed(state.iterations() * ::lseek(file.get(), 0, SEEK_CUR));
}
BENCHMARK_CAPTURE(parse_table, one_digit, Style{0, 9, 0});
BENCHMARK_CAPTURE(parse_table, bytes, Style{0, 255, 0});
BENCHMARK_CAPTURE(parse_table, four_decimals, Style{-20, 20, 4});
BENCHMARK_CAPTURE(parse_table, full_precision, Style{-9, 9, 16});
BENCHMARK_CAPTURE(parse_table, decimal_comma, Style{-9, 9, 16, ';'});
BENCHMARK_CAPTURE(parse_table, numpy_savetxt, Style{-9, 9, 18, ' ', std::chars_format::scientific});

}  // namespace
}  // namespace gradmill::table
