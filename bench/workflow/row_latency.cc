// usage: row_latency MODEL TABLE
// Prints the estimated and the measured microseconds to predict one row. As in a server, each row
// is a batch of its own. The measurement is the median over the first rows of the table.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <vector>

#include "ml/inference/latency.h"
#include "model/exchange/model_format.h"
#include "model/model.h"
#include "table/profile/column_roles.h"
#include "table/read/read_table.h"

namespace gradmill::bench {
namespace {

std::vector<table::CellRows> single_rows(const table::Table& table, const table::Encoder& encoder) {
  std::vector<table::CellRows> rows(std::min<std::size_t>(table.rows(), 500));
  for (const table::EncodedColumn& known : encoder.columns()) {
    const table::Column& column = table.columns[table::find_column(table, known.name, "table")];
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const table::Cell cell = column.cells[n];
      rows[n].cells.push_back(
          cell.is_text() ? table::Cell::of_text(rows[n].texts.intern(column.texts[cell.text()]))
                         : cell);
    }
  }
  return rows;
}

double median_microseconds(const model::Model& model, const std::vector<table::CellRows>& rows) {
  std::vector<double> times;
  for (int pass = 0; pass < 4; ++pass) {
    for (const table::CellRows& row : rows) {
      const auto start = std::chrono::steady_clock::now();
      static_cast<void>(model.predict(model::RecordRows{&row, 1}, {}));
      times.push_back(
          std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - start)
              .count());
    }
  }
  std::ranges::sort(times);
  return times.at(times.size() / 2);
}

void report(const std::string& model_path, const std::string& table_path) {
  const formats::ModelFile file = exchange::read_model_file(model_path);
  const auto model = model::load_model(file, model_path, model::Probabilities::kAsServed);
  table::Table table = table::read_table({&table_path, 1});
  static_cast<void>(model->signature().prepare_table(table, table_path));
  std::cout << "estimated " << 1e6 * ml::model_latency(file.problem, file.members) << "\nmeasured "
            << median_microseconds(*model, single_rows(table, model->signature().encoder)) << '\n';
}

}  // namespace
}  // namespace gradmill::bench

int main(int count, char** arguments) try {
  if (count != 3) {
    std::cerr << "usage: row_latency MODEL TABLE\n";
    return 2;
  }
  gradmill::bench::report(arguments[1], arguments[2]);
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
