#include "client/report/attribution_tables.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <ostream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/formats/text.h"
#include "base/plain_text.h"
#include "client/report/json_output.h"
#include "client/report/table.h"

namespace gradmill::client {
namespace {

/// Returns the number of decimals that show four significant digits of `largest`.
int attribution_decimals(double largest) {
  const double exponent = std::isnormal(largest) ? std::floor(std::log10(std::abs(largest))) : 0;
  return std::max(0, 3 - static_cast<int>(exponent));
}

std::vector<ColumnContribution> by_contribution(std::vector<ColumnContribution> columns,
                                                std::size_t output) {
  std::ranges::stable_sort(columns, std::greater(), [&](const ColumnContribution& column) {
    return std::abs(column.contributions[output]);
  });
  return columns;
}

nlohmann::ordered_json contributions_json(const ShapleyResult& result, const NamedOutput& output) {
  const std::size_t k = output.index;
  auto columns = nlohmann::ordered_json::array();
  for (const ColumnContribution& column : by_contribution(result.columns, k)) {
    columns.push_back({{"column", column.column},
                       {"value", column.value},
                       {"contribution", column.contributions[k]},
                       {"standard_error", column.standard_errors[k]}});
  }
  return {{"output", output.name},
          {"prediction", result.prediction[k]},
          {"base_value", result.base_values[k]},
          {"columns", columns}};
}

void write_contributions(std::ostream& to, const ShapleyResult& result, const NamedOutput& output) {
  constexpr std::size_t kValueBytesMax = 40;  // in_quotes() abbreviates longer texts.
  const std::size_t k = output.index;
  const std::vector<ColumnContribution> columns = by_contribution(result.columns, k);
  const int decimals = attribution_decimals(columns.empty() ? 0 : columns.front().contributions[k]);
  write_properties(to,
                   {{output.name, fmt::format("{:.{}f}", result.prediction[k], decimals)},
                    {fmt::format("mean of {} background rows", result.background_rows),
                     fmt::format("{:.{}f}", result.base_values[k], decimals)}});
  Table table = {{"COLUMN"},
                 {"VALUE"},
                 {"CONTRIBUTION", Table::Align::kRight},
                 {"STD ERROR", Table::Align::kRight}};
  for (const ColumnContribution& column : columns) {
    table.add(
        {column.column,
         column.value.size() > kValueBytesMax ? formats::in_quotes(column.value) : column.value,
         fmt::format("{:+.{}f}", column.contributions[k], decimals),
         result.is_exact ? "" : fmt::format("{:.{}f}", column.standard_errors[k], decimals)});
  }
  table.write(to << '\n');
}

}  // namespace

void write_importance(std::ostream& to,
                      const ImportanceResult& result,
                      std::size_t repeats,
                      Format format) {
  if (format == Format::kJson) {
    auto columns = nlohmann::ordered_json::array();
    for (const ColumnImportance& column : result.columns) {
      columns.push_back({{"column", column.column},
                         {"importance", column.mean},
                         {"standard_deviation", column.standard_deviation}});
    }
    write_json(to,
               {{"metric", result.metric},
                {"baseline", result.baseline},
                {"rows", result.rows},
                {"repeats", repeats},
                {"columns", columns}});
    return;
  }
  const int decimals = attribution_decimals(result.columns.empty() ? 0 : result.columns[0].mean);
  to << fmt::format("{} is {:.{}f}; shuffling a column worsens it by ({} repeats of {} rows):\n\n",
                    result.metric,
                    result.baseline,
                    decimals,
                    repeats,
                    result.rows);
  Table table = {
      {"COLUMN"}, {"IMPORTANCE", Table::Align::kRight}, {"STD DEV", Table::Align::kRight}};
  for (const ColumnImportance& column : result.columns) {
    table.add({column.column,
               fmt::format("{:.{}f}", column.mean, decimals),
               fmt::format("{:.{}f}", column.standard_deviation, decimals)});
  }
  table.write(to);
}

void write_shapley_values(std::ostream& to,
                          const ShapleyResult& result,
                          const std::vector<NamedOutput>& outputs,
                          Format format) {
  if (format == Format::kJson) {
    auto all = nlohmann::ordered_json::array();
    for (const NamedOutput& output : outputs) {
      all.push_back(contributions_json(result, output));
    }
    write_json(to,
               {{"background_rows", result.background_rows},
                {"exact", result.is_exact},
                {"outputs", all}});
    return;
  }
  for (const NamedOutput& output : outputs) {
    write_contributions(to << (&output == &outputs.front() ? "" : "\n"), result, output);
  }
}

void write_dependence(std::ostream& to,
                      const DependenceResult& result,
                      const std::vector<NamedOutput>& outputs,
                      Format format) {
  if (format == Format::kJson) {
    nlohmann::ordered_json json = {{"column", result.column},
                                   {"type", result.type},
                                   {"rows", result.rows},
                                   {"values", result.values},
                                   {"numbers", result.numbers}};
    for (const NamedOutput& output : outputs) {
      json["outputs"].push_back(output.name);
      for (std::size_t point = 0; point < result.means.size(); ++point) {
        json["means"][point].push_back(result.means[point][output.index]);
      }
    }
    write_json(to, json);
    return;
  }
  std::vector<Table::Column> columns = {
      {plain_line(result.column),
       result.type == "number" ? Table::Align::kRight : Table::Align::kLeft}};
  double largest = 0;
  for (const NamedOutput& output : outputs) {
    columns.push_back({plain_line(output.name), Table::Align::kRight});
    for (const std::vector<double>& means : result.means) {
      largest = std::max(largest, std::abs(means[output.index]));
    }
  }
  Table table(std::move(columns));
  for (std::size_t point = 0; point < result.means.size(); ++point) {
    std::vector<std::string> cells = {result.values[point]};
    for (const NamedOutput& output : outputs) {
      cells.push_back(
          fmt::format("{:.{}f}", result.means[point][output.index], attribution_decimals(largest)));
    }
    table.add(std::move(cells));
  }
  table.write(to);
  to << "each line is the mean over " << result.rows << " rows\n" << std::flush;
}

}  // namespace gradmill::client
