#include "table/schema.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "formats/text.h"
#include "table/date_text.h"
#include "table/suspicions.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

std::string names_in_words(const Table& table) {
  constexpr std::size_t kNamed = 12;
  const std::size_t all = table.columns.size();
  std::string text;
  for (std::size_t n = 0; n < std::min(all, kNamed); ++n) {
    text += (n == 0 ? "" : ", ") + formats::in_quotes(table.columns[n].name);
  }
  return text + (all > kNamed ? ", and " + std::to_string(all - kNamed) + " more" : "");
}

/// The column that is called so, or else has this number.
std::size_t find_column(const Table& table, const std::string& name, const char* option) {
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (table.columns[n].name == name) {
      return n;
    }
  }
  const auto number = parse_integer<std::uint64_t>(name);
  if (number && *number >= 1 && *number <= table.columns.size()) {
    return *number - 1;
  }
  throw invalid_input(std::string(option) + ": the table has no column " +
                      formats::in_quotes(name) + "; it has " + names_in_words(table));
}

std::vector<std::string> parts_of(const std::string& list) {
  std::vector<std::string> parts;
  std::size_t begin = 0;
  for (std::size_t comma = 0; comma != std::string::npos; begin = comma + 1) {
    comma = list.find(',', begin);
    parts.push_back(list.substr(begin, comma - begin));
  }
  return parts;
}

/// Finds out what a table is, a step after the other.
class SchemaFinder {
 public:
  SchemaFinder(const Table& table, const SchemaWishes& wishes) : table_(table), wishes_(wishes) {}

  Schema find() {
    schema_.rows = table_.rows();
    schema_.notes = table_.notes;
    summarize();
    find_targets();
    label_counts_ = count_values(table_.columns[schema_.targets.front()]);
    find_task();
    find_weight();
    choose_features();
    check_categories(schema_);
    add_suspicions(table_, outlines_, label_counts_, schema_);
    if (wishes_.keeps_numbers) {
      add_far_features(table_, outlines_, schema_);
    }
    return std::move(schema_);
  }

 private:
  /// Of each column, the type that --as gives it.
  [[nodiscard]] std::vector<std::optional<ColumnType>> wished_types() const {
    std::vector<std::optional<ColumnType>> types(table_.columns.size());
    for (const auto& [name, type] : wishes_.types) {
      const std::size_t n = find_column(table_, name, "--as");
      const ValueCounts counts = count_values(table_.columns[n]);
      if (type == ColumnType::kNumber && 2 * counts.numbers < counts.values.size()) {
        const Cell text = counts.values.back().value;
        throw invalid_input("--as: column " + formats::in_quotes(name) + " has " +
                            formats::in_quotes(table_.columns[n].in_words(text)) +
                            ", which is no number");
      }
      types[n] = type;
    }
    return types;
  }

  void summarize() {
    const std::vector<std::optional<ColumnType>> types = wished_types();
    for (std::size_t n = 0; n < table_.columns.size(); ++n) {
      const Column& column = table_.columns[n];
      const ValueCounts counts = count_values(column);
      schema_.columns.push_back(
          summary_of(column, counts, types[n].value_or(type_of(column, counts))));
      outlines_.push_back(outline_of(counts));
    }
  }

  void find_targets() {
    if (wishes_.label.empty()) {
      schema_.targets = {usual_target()};
      return;
    }
    for (const Column& column : table_.columns) {
      if (column.name == wishes_.label) {  // Perhaps with a comma in it.
        schema_.targets = {find_column(table_, wishes_.label, "--label")};
        return;
      }
    }
    for (const std::string& part : parts_of(wishes_.label)) {
      const std::size_t target = part == "first"  ? 0
                                 : part == "last" ? table_.columns.size() - 1
                                                  : find_column(table_, part, "--label");
      if (std::count(schema_.targets.begin(), schema_.targets.end(), target) > 0) {
        throw invalid_input("--label: column " + formats::in_quotes(part) + " is there twice");
      }
      schema_.targets.push_back(target);
    }
  }

  /// A column called as labels are, else the last.
  std::size_t usual_target() {
    for (const std::string_view usual : {"label", "class", "target", "y"}) {
      for (std::size_t n = 0; n < table_.columns.size(); ++n) {
        if (in_lower_case(table_.columns[n].name) == usual) {
          schema_.notes.push_back("the label is column " +
                                  formats::in_quotes(table_.columns[n].name) +
                                  ", by its name; --label NAME takes another one");
          return n;
        }
      }
    }
    schema_.notes.push_back("the label is the last column, " +
                            formats::in_quotes(table_.columns.back().name) +
                            "; --label NAME takes another one");
    return table_.columns.size() - 1;
  }

  /// Whether a column is rather an amount than a class: its values are numbers, and some of them
  /// have a real fraction, or there are more than a hundred, or than half as many as rows.
  [[nodiscard]] bool is_amount(const ValueCounts& counts) const {
    constexpr std::uint64_t kClassesMost = 100;
    // Stray words make no classes of amounts: their rows are left out.
    const bool has_words = counts.numbers == 0 || counts.numbers < counts.values.size();
    if (has_words && !has_measurements(counts)) {
      return false;
    }
    return !has_whole_numbers(counts) || counts.numbers > kClassesMost ||
           2 * counts.numbers > schema_.rows - counts.gaps;
  }

  void find_task() {
    const std::size_t target = schema_.targets.front();
    const bool has_amounts = schema_.targets.size() > 1 || is_amount(label_counts_);
    schema_.task = wishes_.task.value_or(has_amounts ? Task::kRegression : Task::kClassification);
    if (schema_.task == Task::kRegression) {
      for (const std::size_t n : schema_.targets) {
        check_amounts(n);
      }
      return;
    }
    if (schema_.targets.size() > 1) {
      throw invalid_input("--label: several columns can be learnt as amounts alone");
    }
    for (const ValueCount& one : label_counts_.values) {
      schema_.classes.push_back({table_.columns[target].in_words(one.value), one.rows});
    }
  }

  void check_amounts(std::size_t n) const {
    const ValueOutline& outline = outlines_[n];
    if (outline.numbers < outline.values && !has_measurements(count_values(table_.columns[n]))) {
      throw invalid_input("column " + formats::in_quotes(table_.columns[n].name) + " has " +
                          formats::in_quotes(table_.columns[n].in_words(outline.last)) +
                          ", which is no number and so no amount");
    }
  }

  void find_weight() {
    if (wishes_.weight.empty()) {
      return;
    }
    const std::size_t n = find_column(table_, wishes_.weight, "--weight");
    const Cells& cells = table_.columns[n].cells;
    const auto wrong = std::find_if(cells.begin(), cells.end(), [](Cell cell) {
      return !cell.is_number() || cell.number() < 0;
    });
    if (wrong != cells.end()) {
      throw invalid_input("--weight: column " + formats::in_quotes(wishes_.weight) + " has " +
                          formats::in_quotes(table_.columns[n].in_words(*wrong)) + " in row " +
                          std::to_string(wrong.row() + 1) + "; a weight is a number from 0 on");
    }
    schema_.weight = n;
    schema_.notes.push_back("rows count as column " + formats::in_quotes(table_.columns[n].name) +
                            " says");
  }

  void choose_features() {
    std::vector<bool> is_ignored(table_.columns.size());
    for (const std::string& name : wishes_.ignored) {
      is_ignored[find_column(table_, name, "--ignore")] = true;
    }
    if (schema_.weight) {
      is_ignored[*schema_.weight] = true;
    }
    bool has_features = false;
    for (std::size_t n = 0; n < table_.columns.size(); ++n) {
      ColumnSummary& column = schema_.columns[n];
      const bool is_target = std::count(schema_.targets.begin(), schema_.targets.end(), n) > 0;
      const bool is_kept = wishes_.keeps_numbers && !table_.has_names && outlines_[n].gaps == 0 &&
                           outlines_[n].numbers == outlines_[n].values;
      column.is_used = is_target || (!is_ignored[n] && (is_feature(column.type) || is_kept));
      if (column.is_used && !is_target && column.type == ColumnType::kIdentifier) {
        schema_.warnings.push_back("column " + formats::in_quotes(column.name) +
                                   " seems to count the rows; --ignore " +
                                   as_argument(column.name) + " leaves it out");
      }
      has_features = has_features || (column.is_used && !is_target);
      if (!column.is_used && !is_ignored[n]) {
        note_left_out(column);
      }
    }
    if (!has_features) {
      throw invalid_input("no column is left to learn from, beside the label" +
                          (last_left_out_.empty() ? "" : "; " + last_left_out_));
    }
  }

  void note_left_out(const ColumnSummary& column) {
    const char* const why = column.type == ColumnType::kConstant ? "it is the same in all rows"
                            : column.type == ColumnType::kText
                                ? "hardly two rows have the same text"
                            : column.least.empty()          ? "hardly two rows have the same code"
                            : column.values == schema_.rows ? "it counts the rows"
                                                            : "it names the rows";
    const bool has_way = column.type != ColumnType::kConstant;
    last_left_out_ = "column " + formats::in_quotes(column.name) + " is left out: " + why;
    if (has_way) {
      last_left_out_ += "; --as " + as_argument(column.name) +
                        (column.least.empty() ? "=category" : "=number") + " keeps it";
    }
    // The margins of images are constant by the dozen.
    constexpr std::size_t kConstantsNamed = 3;
    if (has_way || ++constants_ <= kConstantsNamed) {
      schema_.notes.push_back(last_left_out_);
    } else if (constants_ == kConstantsNamed + 1) {
      schema_.notes.emplace_back("more columns are the same in all rows, and are left out, too");
    }
  }

  const Table& table_;
  const SchemaWishes& wishes_;
  std::vector<ValueOutline> outlines_;
  ValueCounts label_counts_;  // of the first target
  Schema schema_;
  std::string last_left_out_;  // the note of it
  std::size_t constants_ = 0;  // that are left out
};

}  // namespace

Schema schema_of(const Table& table, const SchemaWishes& wishes) {
  return SchemaFinder(table, wishes).find();
}

void blank_strays_among_dates(Table& table, const Schema& schema) {
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const ColumnSummary& summary = schema.columns[n];
    if (summary.type != ColumnType::kDate || summary.stray.empty() || !schema.is_feature(n)) {
      continue;
    }
    Column& column = table.columns[n];
    std::vector<Cell> cells(column.cells.begin(), column.cells.end());
    const auto is_stray = [&](Cell cell) {
      return !seconds_of(column.in_words(cell), summary.date_format);
    };
    std::replace_if(cells.begin(), cells.end(), is_stray, Cell());
    column.cells = Cells(cells);
  }
}

}  // namespace gradmill::table
