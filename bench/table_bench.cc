// Prints how fast one core reads tables of 54 columns of numbers, by its time in the program and
// with that in the kernel, their memory, and how long their schema takes.
// usage: table_bench [ROWS]
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <random>
#include <string>

#include <sys/mman.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/number.h"
#include "table/read_table.h"
#include "table/schema.h"

namespace gradmill::table {
namespace {

constexpr int kColumns = 54;

struct Style {
  const char* name;
  double least;
  double largest;
  int decimals;
  char delimiter = ',';
  std::chars_format format = std::chars_format::fixed;
};

struct CpuSeconds {
  double user;
  double all;
};

CpuSeconds cpu_seconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](timeval time) {
    return static_cast<double>(time.tv_sec) + 1e-6 * static_cast<double>(time.tv_usec);
  };
  return {seconds(usage.ru_utime), seconds(usage.ru_utime) + seconds(usage.ru_stime)};
}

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

void measure(const Style& style, std::size_t rows) {
  const int file = ::memfd_create("table", 0);
  write_rows(file, style, rows);
  const double megabytes = 1e-6 * static_cast<double>(::lseek(file, 0, SEEK_CUR));
  ::malloc_trim(0);  // The pages of the last table would spare this one its faults.
  const CpuSeconds start = cpu_seconds();
  const Table table = read_table(std::array{"/proc/self/fd/" + std::to_string(file)});
  const CpuSeconds read = cpu_seconds();
  ::close(file);
  const Schema schema = infer_schema(table, {});
  GRADMILL_CHECK(schema.rows == rows && schema.columns.size() == kColumns);
  GRADMILL_CHECK(schema.columns[0].type == ColumnType::kNumber && schema.columns[0].missing == 0);
  std::printf("%-16s %5.0f MB/s, with the kernel %5.0f MB/s; %.1f bytes a cell; schema %.2f s\n",
              style.name,
              megabytes / (read.user - start.user),
              megabytes / (read.all - start.all),
              static_cast<double>(table.columns[0].cells.bytes()) / static_cast<double>(rows),
              cpu_seconds().user - read.user);
}

}  // namespace
}  // namespace gradmill::table

int main(int argc, char** argv) {
  using gradmill::table::Style;
  const auto rows = gradmill::parse_integer<std::size_t>(argc > 1 ? argv[1] : "1000000");
  if (!rows || *rows < 2) {
    std::fputs("usage: table_bench [ROWS]\n", stderr);
    return 2;
  }
  for (const Style& style :
       {Style{"1 digit", 0, 9, 0},
        Style{"bytes", 0, 255, 0},
        Style{"4 decimals", -20, 20, 4},
        Style{"17 digits", -9, 9, 16},
        Style{"17 digits, comma", -9, 9, 16, ';'},
        Style{"numpy.savetxt", -9, 9, 18, ' ', std::chars_format::scientific}}) {
    gradmill::table::measure(style, *rows);
  }
}
