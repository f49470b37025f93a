#include "wire/schema_convert.h"

#include "wire/diagnostic_convert.h"

namespace gradmill::wire {
namespace {

std::vector<ValueCount> counts_of(const std::vector<table::ValueFrequency>& values) {
  std::vector<ValueCount> counts;
  for (const table::ValueFrequency& frequency : values) {
    counts.emplace_back().value = frequency.value;
    counts.back().rows = static_cast<std::int64_t>(frequency.rows);
  }
  return counts;
}

}  // namespace

TableSchema to_wire(const table::Schema& schema) {
  TableSchema report;
  report.rows = static_cast<std::int64_t>(schema.rows);
  report.task = schema.task == table::Task::kRegression ? LearningTask::REGRESSION
                                                        : LearningTask::CLASSIFICATION;
  for (const std::size_t target : schema.targets) {
    report.labels.push_back(schema.columns[target].name);
  }
  report.classes = counts_of(schema.classes);
  for (const table::ColumnSummary& column : schema.columns) {
    ColumnReport& entry = report.columns.emplace_back();
    entry.name = column.name;
    entry.type = table::kColumnTypeNames[static_cast<std::size_t>(column.type)];
    entry.used = column.is_used;
    entry.missing = static_cast<std::int64_t>(column.missing);
    entry.values = static_cast<std::int64_t>(column.values);
    entry.minimum = column.minimum;
    entry.maximum = column.maximum;
    entry.most_frequent = counts_of(column.most_frequent);
  }
  report.notes = to_wire(schema.notes);
  report.warnings = to_wire(schema.warnings);
  return report;
}

}  // namespace gradmill::wire
