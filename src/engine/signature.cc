#include "engine/signature.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/error.h"
#include "base/number_text.h"
#include "base/secret_hash.h"
#include "formats/model_tensors.h"
#include "formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"

namespace gradmill::engine {
namespace {

/// The columns of these names, in their order.
std::vector<const table::Column*> targets_in(const table::Table& table,
                                             const std::vector<std::string>& names) {
  std::map<std::string_view, const table::Column*> by_name;
  for (const table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::vector<const table::Column*> targets;
  for (const std::string& name : names) {
    const auto found = by_name.find(name);
    if (found == by_name.end()) {
      throw invalid_input("the table has no column " + formats::in_quotes(name) +
                          ", which the model tells");
    }
    targets.push_back(found->second);
  }
  return targets;
}

/// A label as it stands in a table that was read.
std::string as_read(const std::string& label) {
  table::Column column;
  return column.in_words(table::cell_of(label, '.', column.texts));
}

/// A line if a tenth of the cells or more are such as no training row had; else empty.
std::string news_in(const table::Column& column, const table::EncodedColumn& known) {
  const auto* const words = std::get_if<table::CategoryInput>(&known.input);
  if (words == nullptr && std::get<table::NumberInput>(known.input).has_gaps) {
    return "";
  }
  const auto is_new = [&](table::Cell cell) {
    return words == nullptr || cell.is_gap()
               ? cell.is_gap() && (words == nullptr || !words->has_others)
               : !std::binary_search(
                     words->values.begin(), words->values.end(), column.in_words(cell));
  };
  const auto first = std::find_if(column.cells.begin(), column.cells.end(), is_new);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_new));
  // Where training had rare words, many of them are no surprise.
  const std::size_t tenths = words != nullptr && words->has_others ? 8 : 1;
  if (count == 0 || 10 * count < tenths * column.cells.size()) {
    return "";
  }
  return "column " + formats::in_quotes(column.name) + ": " + std::to_string(count) + " of " +
         std::to_string(column.cells.size()) + " values are new to the model, as " +
         ((*first).is_gap() ? "a gap" : formats::in_quotes(column.in_words(*first))) +
         ", and tell it nothing" +
         (words == nullptr || words->values.empty()
              ? ""
              : "; it knows such as " + formats::in_quotes(words->values.front()));
}

/// A line if nearly all numbers of a column are far beyond those of training; else empty.
std::string shift_in(const table::Column& column, const table::EncodedColumn& known) {
  constexpr std::size_t kFewest = 10;
  const auto* const input = std::get_if<table::NumberInput>(&known.input);
  if (input == nullptr || input->edges.empty() || !input->date_format.empty()) {
    return "";
  }
  const double least = input->edges.front();
  const double span = input->edges.back() - least;
  const auto is_beyond = [&](table::Cell cell) {
    const double x = cell.is_number() ? cell.number() : least;
    return x < least - span || x > least + 2 * span || (x > 0 && 10 * x < least);
  };
  const auto first = std::find_if(column.cells.begin(), column.cells.end(), is_beyond);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_beyond));
  if (count < kFewest || 10 * count < 9 * column.cells.size()) {
    return "";
  }
  return "column " + formats::in_quotes(column.name) + ": " + std::to_string(count) + " of " +
         std::to_string(column.cells.size()) + " values, as " + column.in_words(*first) +
         ", are far beyond those of training, " + number_text(input->edges.front()) + " to " +
         number_text(input->edges.back()) + "; is it another unit, or decimal sign?";
}

/// Those of the labels that are numbers.
std::set<double> numbers_among(const std::vector<std::string>& labels) {
  std::set<double> numbers;
  table::TextPool texts;
  for (const std::string& label : labels) {
    if (const table::Cell cell = table::cell_of(label, '.', texts); cell.is_number()) {
      numbers.insert(cell.number());
    }
  }
  return numbers;
}

/// A line if a column that was taken by its place has several of the labels and nothing else, where
/// training had mostly other numbers; else empty.
std::string labels_in(const table::Column& column,
                      const table::EncodedColumn& known,
                      const std::set<double>& labels) {
  constexpr std::size_t kFewest = 20;
  const auto* const input = std::get_if<table::NumberInput>(&known.input);
  if (input == nullptr || !input->middle || labels.contains(*input->middle) ||
      column.cells.size() < kFewest) {
    return "";
  }
  const auto is_label = [&](table::Cell cell) {
    return cell.is_number() && labels.contains(cell.number());
  };
  const auto is_as_first = [&](table::Cell cell) { return cell == column.cells[0]; };
  const auto edges_of_labels = static_cast<std::size_t>(
      std::ranges::count_if(input->edges, [&](double edge) { return labels.contains(edge); }));
  if (2 * edges_of_labels >= input->edges.size() ||
      !std::all_of(column.cells.begin(), column.cells.end(), is_label) ||
      std::all_of(column.cells.begin(), column.cells.end(), is_as_first)) {
    return "";
  }
  return "column " + formats::in_quotes(column.name) +
         " has nothing but labels, where training had such as " + number_text(*input->middle) +
         "; columns are taken by their place: is one missing, or the label elsewhere?";
}

/// A line about the most telling way in which a column is unlike that of training; empty if in
/// none. `labels` are those to look for.
std::string surprise_in(const table::Column& column,
                        const table::EncodedColumn& known,
                        const std::set<double>& labels) {
  std::string line = labels_in(column, known, labels);
  line = line.empty() ? shift_in(column, known) : line;
  return line.empty() ? news_in(column, known) : line;
}

/// Whether there are odd cells, and not so many that the column is rather another one.
bool are_a_few(std::size_t odd, const table::Column& column) {
  return odd > 0 && 4 * odd <= column.cells.size();
}

/// Puts zeros for a few cells that the model cannot take, and adds their rows to `rows`: numbers
/// that are too large, and others if it has nothing to put in a gap. Returns a line about them, if
/// any.
std::string fill_unfit_cells(table::Column& column,
                             const table::EncodedColumn& known,
                             std::set<std::uint32_t>& rows) {
  const auto* const number = std::get_if<table::NumberInput>(&known.input);
  if (number == nullptr || !number->date_format.empty()) {
    return "";
  }
  const auto is_unfit = [&](table::Cell cell) {
    return cell.is_number() ? !number->takes(cell.number()) : !number->middle;
  };
  const auto first = std::find_if(column.cells.begin(), column.cells.end(), is_unfit);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_unfit));
  if (!are_a_few(count, column)) {
    return "";
  }
  std::string line = "column " + formats::in_quotes(column.name) + ": " + std::to_string(count) +
                     " of " + std::to_string(column.cells.size()) +
                     " values are no numbers that the model can take, as in row " +
                     std::to_string(first.row() + 1);
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  for (std::uint32_t row = 0; row < cells.size(); ++row) {
    if (is_unfit(cells[row])) {
      cells[row] = table::Cell::of_number(0);
      rows.insert(row);
    }
  }
  column.cells = table::Cells(cells);
  return line;
}

/// Makes gaps of a few words among numbers or dates, as training does, and of numbers that are too
/// large, so that the other rows get their answers. Returns a line about them; empty if there are
/// none, or so many that the column is rather another one.
std::string blank_odd_cells(table::Column& column, const table::EncodedColumn& known) {
  const auto* const number = std::get_if<table::NumberInput>(&known.input);
  if (number == nullptr || !number->middle) {
    return "";
  }
  const auto is_odd = [&](table::Cell cell) {
    if (!cell.is_text()) {
      return cell.is_number() && !number->takes(cell.number());
    }
    const std::string_view text = column.texts.beginning(cell.text());
    return !number->takes_for_gap(text) &&
           (number->date_format.empty() || !table::seconds_of(text, number->date_format));
  };
  const auto first = std::find_if(column.cells.begin(), column.cells.end(), is_odd);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_odd));
  if (!are_a_few(count, column)) {
    return "";
  }
  std::string line = "column " + formats::in_quotes(column.name) + ": " + std::to_string(count) +
                     " of " + std::to_string(column.cells.size()) + " values are no " +
                     (number->date_format.empty() ? "numbers" : "dates") + ", as " +
                     formats::in_quotes(column.in_words(*first)) + " in row " +
                     std::to_string(first.row() + 1) + "; they count as gaps";
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  std::replace_if(cells.begin(), cells.end(), is_odd, table::Cell());
  column.cells = table::Cells(cells);
  return line;
}

/// Makes words of the numbers among dates, which are then refused or blanked as other words are.
/// Else 20240517, or a spreadsheet's 45429, would be taken for seconds since 1970.
void spell_numbers_among_dates(table::Column& column, const table::EncodedColumn& known) {
  const auto* const input = std::get_if<table::NumberInput>(&known.input);
  if (input == nullptr || input->date_format.empty()) {
    return;
  }
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  for (table::Cell& cell : cells) {
    cell = cell.is_number() ? table::Cell::of_text(column.texts.place_of(column.in_words(cell)))
                            : cell;
  }
  column.cells = table::Cells(cells);
}

std::vector<std::uint16_t> classes_of(const table::Column& column,
                                      std::span<const std::uint32_t> rows,
                                      const std::vector<std::string>& labels) {
  std::unordered_map<std::string, std::uint16_t, SecretHash> places;
  for (std::size_t n = 0; n < labels.size(); ++n) {
    places[labels[n]] = static_cast<std::uint16_t>(n);
    places.emplace(as_read(labels[n]),
                   static_cast<std::uint16_t>(n));  // An imported model may say 01.
  }
  std::vector<std::uint16_t> classes;
  classes.reserve(rows.size());
  std::optional<table::Cell> last;  // Rows are mostly in the order of their labels.
  for (const std::uint32_t row : rows) {
    const table::Cell cell = column.cells[row];
    if (std::exchange(last, cell) == cell) {
      classes.push_back(classes.back());
      continue;
    }
    const auto found = places.find(column.in_words(cell));
    if (found == places.end() && labels.size() >= ml::kUnitsMax) {
      throw invalid_input("row " + std::to_string(row + 1) +
                          " has a label that the model does not know");
    }
    classes.push_back(found == places.end() ? static_cast<std::uint16_t>(labels.size())
                                            : found->second);
  }
  return classes;
}

}  // namespace

Rows rows_from(std::size_t first, std::size_t count) {
  Rows rows(count);
  std::iota(rows.begin(), rows.end(), static_cast<std::uint32_t>(first));
  return rows;
}

Signature Signature::plain(const ServedModel& model) {
  return {table::Encoder::plain(model.features, std::max(1U, model.layout.amounts)), model.labels};
}

Signature Signature::of(const formats::ModelFile& model, const std::string& name) try {
  Signature signature;
  signature.labels = formats::labels_of(model);
  const std::size_t targets = signature.labels.empty() ? model.topology.outputs() : 1;
  signature.encoder = model.metadata.contains("encoder")
                          ? table::Encoder::from_text(model.said("encoder"))
                          : table::Encoder::plain(model.topology.features(), targets);
  if (signature.encoder.features() != model.topology.features() ||
      signature.encoder.header().targets.size() != targets) {
    throw invalid_input("its encoder does not suit its tensors");
  }
  return signature;
} catch (const Error& error) {
  throw formats::not_a_model(name, error.what());
}

void Signature::adopt(table::Table& table, const std::string& name, Rows* incomplete) const try {
  constexpr std::size_t kFeaturesAtOnce = 1U << 18U;
  constexpr std::size_t kNotesMax = 5;
  if (table.has_names && !encoder.header().has_names) {
    table.notes.push_back(
        name + ": its first row is taken for names; the model takes columns by their place");
  }
  encoder.name_columns(table);
  std::map<std::string_view, table::Column*> by_name;
  for (table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  const bool is_by_name = table.has_names && encoder.header().has_names;
  const std::set<double> misplaced = is_by_name ? std::set<double>() : numbers_among(labels);
  std::set<std::uint32_t> filled;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto column = by_name.find(known.name);
    if (column == by_name.end()) {
      continue;
    }
    if (!table.has_dates_as_seconds) {
      spell_numbers_among_dates(*column->second, known);
    }
    const std::string unfit =
        incomplete == nullptr ? "" : fill_unfit_cells(*column->second, known, filled);
    std::string line = blank_odd_cells(*column->second, known);
    if (line.empty() && table.notes.size() < kNotesMax) {
      line = unfit.empty() ? surprise_in(*column->second, known, misplaced) : unfit;
    }
    if (!line.empty()) {
      table.notes.push_back(std::move(line));
    }
  }
  if (incomplete != nullptr) {
    incomplete->assign(filled.begin(), filled.end());
  }
  // A cell that does not suit is found now, before anything is sent or shown; and a column that is
  // missing, also where all are, and with them all rows.
  const std::size_t at_once = 64 + kFeaturesAtOnce / encoder.features();
  for (std::size_t first = 0; first == 0 || first < table.rows(); first += at_once) {
    static_cast<void>(
        encoder.encode(table, rows_from(first, std::min(at_once, table.rows() - first))));
  }
} catch (const Error& error) {
  throw invalid_input(name + ": " + error.what());
}

void Signature::check_room(std::size_t rows, std::uint64_t bytes_max) const {
  if (const std::uint64_t bytes = rows * encoder.features() * sizeof(float); bytes > bytes_max) {
    throw invalid_input("the features of the table take " + std::to_string(bytes) +
                        " bytes; the coordinator keeps at most " + std::to_string(bytes_max) +
                        " (its --cache-bytes)");
  }
}

Rows Signature::labelled_rows(const table::Table& table) const {
  Rows rows = rows_from(0, table.rows());
  for (const table::Column* const column : targets_in(table, encoder.header().targets)) {
    std::erase_if(rows, [&](std::uint32_t row) {
      return labels.empty() ? !column->cells[row].is_number() : column->cells[row].is_gap();
    });
  }
  return rows;
}

ml::Shard Signature::features(const table::Table& table,
                              std::span<const std::uint32_t> rows) const {
  ml::Shard shard;
  shard.rows = static_cast<std::uint32_t>(rows.size());
  shard.features = static_cast<std::uint32_t>(encoder.features());
  std::vector<float> values = encoder.encode(table, rows);
  const auto is_byte = [](float one) {
    return one >= 0 && one <= 255 && one == static_cast<float>(static_cast<int>(one));
  };
  if (std::all_of(values.begin(), values.end(), is_byte)) {
    shard.values = std::vector<std::uint8_t>(values.begin(), values.end());
  } else {
    shard.values = std::move(values);
  }
  return shard;
}

ml::Shard Signature::truth(const table::Table& table, std::span<const std::uint32_t> rows) const {
  const std::vector<const table::Column*> targets = targets_in(table, encoder.header().targets);
  ml::Shard shard;
  shard.rows = static_cast<std::uint32_t>(rows.size());
  if (!labels.empty()) {
    shard.labels = classes_of(*targets.front(), rows, labels);
    shard.classes =
        rows.empty() ? 0 : *std::max_element(shard.labels.begin(), shard.labels.end()) + 1U;
    return shard;
  }
  shard.amounts = static_cast<std::uint32_t>(targets.size());
  shard.targets.resize(rows.size() * targets.size());
  for (std::size_t k = 0; k < targets.size(); ++k) {
    const table::Column& column = *targets[k];
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const table::Cell cell = column.cells[rows[n]];
      if (!cell.is_number()) {
        throw invalid_input("row " + std::to_string(rows[n] + 1) + ": the target " +
                            formats::in_quotes(column.in_words(cell)) + " is not a number");
      }
      shard.targets[n * targets.size() + k] = cell.number();
    }
  }
  return shard;
}

ml::Shard Signature::shard(const table::Table& table, std::span<const std::uint32_t> rows) const {
  ml::Shard both = truth(table, rows);
  both.features = static_cast<std::uint32_t>(encoder.features());
  both.values = features(table, rows).values;
  return both;
}

table::Table Signature::table_of(std::span<const ml::Shard> shards) const {
  std::vector<float> all;
  for (const ml::Shard& one : shards) {
    std::visit([&](const auto& values) { all.insert(all.end(), values.begin(), values.end()); },
               one.values);
  }
  table::Table table = encoder.decode(all);
  const std::vector<std::string>& targets = encoder.header().targets;
  for (std::size_t k = 0; k < targets.size(); ++k) {
    table::Column& column = table.columns.emplace_back();
    column.name = targets[k];
    for (const ml::Shard& one : shards) {
      for (const std::uint16_t label : one.labels) {
        column.cells.push_back(table::Cell::of_text(
            column.texts.place_of(label < labels.size() ? labels[label] : "")));
      }
      for (std::size_t n = k; n < one.targets.size(); n += targets.size()) {
        column.cells.push_back(table::Cell::of_number(one.targets[n]));
      }
    }
  }
  return table;
}

std::string Signature::unknown_labels(const table::Table& table,
                                      std::span<const std::uint32_t> rows) const {
  const std::vector<std::uint16_t> classes = truth(table, rows).labels;
  const auto first = std::find(classes.begin(), classes.end(), labels.size());
  if (first == classes.end()) {
    return "";
  }
  const std::uint32_t row = rows[static_cast<std::size_t>(first - classes.begin())];
  const table::Column& column = *targets_in(table, encoder.header().targets).front();
  return std::to_string(std::count(first, classes.end(), labels.size())) + " of " +
         std::to_string(rows.size()) + ", as row " + std::to_string(row + 1) + " with " +
         formats::in_quotes(column.in_words(column.cells[row])) + "; they count as wrong";
}

std::size_t place_of_label(const std::vector<std::string>& labels,
                           const std::string& label,
                           const std::string& option) {
  for (const std::string& spelling : {label, as_read(label)}) {
    if (const auto found = std::find(labels.begin(), labels.end(), spelling);
        found != labels.end()) {
      return static_cast<std::size_t>(found - labels.begin());
    }
  }
  throw invalid_input(option + ": " + formats::in_quotes(label) + " is no label; these go from " +
                      formats::in_quotes(labels.front()) + " to " +
                      formats::in_quotes(labels.back()));
}

RawRows raw_rows(const ml::Shard& shard) {
  return std::visit(
      [&](const auto& values) {
        return RawRows{.elements = sizeof values[0] == 1 ? ElementType::kByte : ElementType::kFloat,
                       .rows = shard.rows,
                       .features = shard.features,
                       .values = {reinterpret_cast<const char*>(values.data()),
                                  values.size() * sizeof values[0]}};
      },
      shard.values);
}

}  // namespace gradmill::engine
