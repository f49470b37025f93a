#include "model/signature.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "model/bad_rows.h"
#include "model/drift.h"
#include "model/input_warnings.h"
#include "model/label_index.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/encode/input_cells.h"
#include "table/profile/column_typing.h"

namespace gradmill::model {
namespace {

/// Looks up the target columns by name. Throws Error(kInvalidInput) if one is absent.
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
                          ", which is the model's label column");
    }
    targets.push_back(found->second);
  }
  return targets;
}

/// Treats a few unparsable or oversized values in a validation table as missing, as training does.
/// Returns a warning if there are any. Throws if they exceed a quarter, which suggests a wrong
/// column.
std::optional<Diagnostic> mark_invalid_cells_missing(table::Column& column,
                                                     const table::EncodedColumn& known,
                                                     const table::Header& header) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  if (number == nullptr || !number->median) {
    return std::nullopt;
  }
  const auto is_invalid = [&](table::Cell cell) {
    if (!cell.is_text()) {
      return cell.is_number() && !number->can_encode(cell.number());
    }
    const std::string_view text = column.texts.prefix(cell.text());
    if (!number->date_format.empty()) {
      return !number->treats_as_missing(text) && !number->date_seconds(text);
    }
    return !number->treats_as_missing(text) || table::is_numeric_field(text) ||
           table::split_quantity(text);
  };
  const auto first = std::find_if(column.cells.begin(), column.cells.end(), is_invalid);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_invalid));
  if (count == 0) {
    return std::nullopt;
  }
  if (4 * count > column.cells.size()) {
    throw invalid_input(column.row_name(first.row()) + ": " +
                        cell_error(*first, column.texts, known, header));
  }
  Diagnostic warning = {.code = "invalid_values",
                        .column = column.name,
                        .message = fmt::format("column {}: {} of {} values are not valid {}, e.g. "
                                               "{} in {}; they are treated as missing",
                                               formats::in_quotes(column.name),
                                               count,
                                               column.cells.size(),
                                               number->date_format.empty() ? "numbers" : "dates",
                                               formats::in_quotes(column.format_cell(*first)),
                                               column.row_name(first.row()))};
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  std::replace_if(cells.begin(), cells.end(), is_invalid, table::Cell());
  column.cells = table::Cells(cells);
  return warning;
}

/// Applies --date-format to the date columns, and lists the rows that contradict it as bad rows.
void apply_date_format(table::Table& table, const table::Encoder& encoder) {
  const std::string given = std::exchange(table.format.date_format, {});
  std::map<std::string_view, std::string> trained;
  std::set<std::string> date_formats;
  for (const table::EncodedColumn& known : encoder.columns()) {
    if (const auto* const number = std::get_if<table::NumericInput>(&known.input);
        number != nullptr && !number->date_format.empty()) {
      date_formats.insert(trained[known.name] = number->date_format);
    }
  }
  if (trained.empty()) {
    throw table::unused_date_format(given);
  }
  const std::optional<std::string> swapped = table::swapped_date_format(given);
  for (table::Column& column : table.columns) {
    const auto format = trained.find(column.name);
    if (format == trained.end()) {
      continue;
    }
    const Rows others = table::convert_dates_to_iso(column, given, format->second);
    // The option may be meant for another column, unless this column's dates could match it too.
    if (date_formats.size() > 1 && !(swapped && format->second.starts_with(*swapped))) {
      continue;
    }
    for (const std::uint32_t row : others) {
      table.bad_rows.push_back({row,
                                fmt::format("column {} has {}, which is not in the given format {}",
                                            formats::in_quotes(column.name),
                                            formats::in_quotes(column.original_text(row)),
                                            given)});
    }
  }
}

/// Makes a missing-value marker such as NA a label again if it is one of the model's `classes`.
void restore_marker_classes(table::Column& column, std::span<const std::string> classes) {
  if (column.spellings.literals().size() == 0 ||
      std::ranges::none_of(classes, table::is_missing_marker)) {
    return;
  }
  column.reinterpret([&](table::Cell cell, std::size_t row) {
    const std::string text(formats::trimmed(cell.is_missing() ? column.original_text(row) : ""));
    return !text.empty() && std::ranges::contains(classes, text)
               ? table::Cell::of_text(column.texts.intern(text))
               : cell;
  });
}

enum class TableUse : std::uint8_t { kTraining, kValidation, kPrediction };

/// Converts the cells of the model's columns to their types in training, and returns warnings.
Diagnostics interpret_columns(table::Table& table, const Signature& signature, TableUse use) {
  if (table.has_dates_as_seconds) {
    return {};  // It was decoded from features.
  }
  const table::Header& header = signature.encoder.header();
  std::map<std::string_view, const table::EncodedColumn*> features;
  for (const table::EncodedColumn& known : signature.encoder.columns()) {
    features.emplace(known.name, &known);
  }
  if (!table.format.na_values) {  // The table was built in memory, or read without the model.
    for (table::Column& column : table.columns) {
      table::apply_na_values(column, header.format);
    }
  }
  if (use == TableUse::kPrediction && !table.format.date_format.empty()) {
    apply_date_format(table, signature.encoder);
  }
  const auto origin = table::CellOrigin::of(table, use == TableUse::kTraining);
  const bool has_classes = !signature.labels.empty() || !header.target_classes.empty();
  Diagnostics warnings;
  for (table::Column& column : table.columns) {
    const bool is_target = std::ranges::contains(header.targets, column.name);
    if (const auto found = features.find(column.name); found != features.end()) {
      table::read_feature(column, *found->second, header, origin);
      if (auto warning = date_order_warning(column, *found->second)) {
        warnings.push_back(*std::move(warning));
      }
    } else if (std::ranges::contains(signature.text_columns, column.name)) {
      table::read_names(column, header);
    } else if (is_target && has_classes) {
      restore_marker_classes(column, signature.labels);
    } else if (is_target || column.name == header.weight) {
      table::read_numbers(column, header, origin);
    }
  }
  return warnings;
}

/// Returns the class index of each of `rows`, or labels.size() for an unknown label.
std::vector<std::uint16_t> classes_of(const table::Column& column,
                                      std::span<const std::uint32_t> rows,
                                      std::span<const std::string> labels) {
  const LabelIndex index(labels);
  std::vector<std::uint16_t> classes;
  classes.reserve(rows.size());
  // Formatting a label takes far longer than looking up the bits of its cell and style.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint16_t> seen;
  for (const std::uint32_t row : rows) {
    const table::Cell cell = column.cells[row];
    const std::pair key(std::bit_cast<std::uint64_t>(cell),
                        std::bit_cast<std::uint64_t>(column.spellings.style(row, cell)));
    if (const auto entry = seen.find(key); entry != seen.end()) {
      classes.push_back(entry->second);
      continue;
    }
    const std::optional<std::size_t> found =
        index.find(cell.is_number() ? std::string(formats::trimmed(column.original_text(row)))
                                    : column.format_cell(cell));
    if (!found && labels.size() >= ml::kUnitsMax) {
      throw invalid_input(column.row_name(row) + " has a label that the model does not know");
    }
    classes.push_back(static_cast<std::uint16_t>(found.value_or(labels.size())));
    if (seen.size() < ml::kUnitsMax) {  // Each row may have another unknown label.
      seen.emplace(key, classes.back());
    }
  }
  return classes;
}

double numeric_target(const table::Column& column, std::uint32_t row) {
  const table::Cell cell = column.cells[row];
  if (!cell.is_number()) {
    throw invalid_input(fmt::format("{}: the target {} is not a number",
                                    column.row_name(row),
                                    formats::in_quotes(column.format_cell(cell))));
  }
  return cell.number();
}

double binary_target(const table::Column& column,
                     std::uint32_t row,
                     std::uint16_t index,
                     const std::array<std::string, 2>& classes) {
  if (index >= classes.size()) {
    throw invalid_input(fmt::format("the label column {} has {}; the model expects {} or {}",
                                    formats::in_quotes(column.name),
                                    formats::in_quotes(column.original_text(row)),
                                    formats::in_quotes(classes[0]),
                                    formats::in_quotes(classes[1])));
  }
  return index;
}

}  // namespace

Rows rows_from(std::size_t first, std::size_t count) {
  Rows rows(count);
  std::iota(rows.begin(), rows.end(), static_cast<std::uint32_t>(first));
  return rows;
}

Signature Signature::plain(const ServedModel& model) {
  return {table::Encoder::plain(model.features, std::max(1U, model.layout.target_count)),
          model.labels,
          model.backbone,
          {},
          {model.positive_class}};
}

Signature Signature::of(const formats::ModelFile& model, const std::string& name) try {
  Signature signature;
  signature.labels = formats::labels_of(model);
  signature.decision = formats::decision_of(model);
  const std::size_t targets = std::max(1U, model.problem.target_count());
  signature.fingerprint = model.metadata_value("row_fingerprint");
  signature.group = model.metadata_value("group");
  if (const std::string split = model.metadata_value("split");
      signature.group.empty() && split.starts_with("group ")) {
    signature.group = split.substr(split.find(' ') + 1);  // Version 0.3 stored only this.
  }
  std::size_t embedded = 0;
  if (model.backbone) {
    signature.backbone = model.backbone->info;
    signature.text_columns = model.backbone->text_columns;
    if (signature.text_columns.empty()) {
      signature.encoder = table::Encoder::plain(0, targets);  // An item has no feature columns.
      signature.training = TrainingProfile::of(model, signature);
      return signature;
    }
    embedded = signature.text_columns.size() * signature.backbone->embedding;
  }
  signature.encoder = model.metadata.contains("encoder")
                          ? table::Encoder::from_text(model.metadata_value("encoder"))
                          : table::Encoder::plain(model.problem.row_width, targets);
  if (signature.encoder.features() + embedded != model.problem.row_width ||
      signature.encoder.header().targets.size() != targets) {
    throw invalid_input("its encoder does not match its tensor shapes");
  }
  signature.training = TrainingProfile::of(model, signature);
  return signature;
} catch (const Error& error) {
  throw formats::not_a_model(name, error);
}

Diagnostics Signature::prepare_table(table::Table& table,
                                     const std::string& name,
                                     Rows* incomplete) const try {
  constexpr std::size_t kFeaturesPerChunk = 1U << 18U;
  Diagnostics warnings;
  if (table.has_header && !encoder.header().has_header) {
    warnings.push_back(
        {.code = "unexpected_header",
         .message =
             name +
             ": the first row is treated as a header; this model matches columns by position"});
  }
  name_columns(table);
  std::ranges::move(
      interpret_columns(
          table, *this, incomplete != nullptr ? TableUse::kPrediction : TableUse::kValidation),
      std::back_inserter(warnings));
  std::map<std::string_view, table::Column*> by_name;
  for (table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  const bool is_by_name = table.has_header && encoder.header().has_header;
  const std::set<double> misplaced = is_by_name ? std::set<double>() : numeric_labels(labels);
  if (incomplete != nullptr) {
    find_bad_rows(table, *this);
    incomplete->resize(table.bad_rows.size());
    std::ranges::transform(table.bad_rows, incomplete->begin(), &table::BadRow::row);
  }
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto column = by_name.find(known.name);
    if (column == by_name.end()) {
      continue;
    }
    fill_bad_rows(*column->second, known, table.bad_rows);
    std::optional<Diagnostic> warning;
    if (incomplete == nullptr) {
      warning = mark_invalid_cells_missing(*column->second, known, encoder.header());
    }
    if (warning) {
      warnings.push_back(*warning);
    }
    if (warnings.size() >= kInputWarningsMax) {
      continue;
    }
    const std::optional<Diagnostic> further = column_warning(*column->second, known, misplaced);
    if (further &&
        !(warning && further->code == "unseen_values")) {  // Invalid values are now missing.
      warnings.push_back(*further);
    }
  }
  // Encode everything once so that invalid cells fail before anything is sent or printed. The loop
  // also runs for a table without rows, in order to report missing columns.
  const std::size_t chunk_rows =
      64 + kFeaturesPerChunk / std::max<std::size_t>(1, encoder.features());
  for (std::size_t first = 0; first == 0 || first < table.rows(); first += chunk_rows) {
    static_cast<void>(
        encoder.encode(table, rows_from(first, std::min(chunk_rows, table.rows() - first))));
  }
  return warnings;
} catch (const Error& error) {
  throw invalid_input(with_context(name, error).diagnostic());
}

void Signature::interpret_table(table::Table& table, bool is_training) const {
  name_columns(table);
  static_cast<void>(
      interpret_columns(table, *this, is_training ? TableUse::kTraining : TableUse::kValidation));
}

std::set<std::string> Signature::used_columns() const {
  std::set<std::string> names(text_columns.begin(), text_columns.end());
  for (const table::EncodedColumn& column : encoder.columns()) {
    names.insert(column.name);
  }
  return names;
}

std::set<std::string> Signature::optional_columns() const {
  std::set<std::string> names;
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto* const number = std::get_if<table::NumericInput>(&column.input);
    const auto* const category = std::get_if<table::CategoricalInput>(&column.input);
    if (number != nullptr ? number->has_missing_indicator
                          : category == nullptr || category->has_others) {
      names.insert(column.name);
    }
  }
  return names;
}

std::string Signature::sole_text_column() const {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  return columns.size() == 1 && std::holds_alternative<table::NgramInput>(columns.front().input)
             ? columns.front().name
             : "";
}

void Signature::check_encoded_size(std::size_t rows, std::uint64_t bytes_max) const {
  if (const std::uint64_t bytes = rows * encoder.features() * sizeof(float); bytes > bytes_max) {
    throw invalid_input(
        fmt::format("the encoded table needs {} bytes, but the coordinator's limit is {}; submit "
                    "the job with the gradmill command instead",
                    bytes,
                    bytes_max));
  }
}

Rows Signature::labelled_rows(const table::Table& table) const {
  Rows rows = rows_from(0, table.rows());
  const bool is_regression = labels.empty() && encoder.header().target_classes.empty();
  for (const table::Column* const column : targets_in(table, encoder.header().targets)) {
    std::erase_if(rows, [&](std::uint32_t row) {
      return is_regression ? !column->cells[row].is_number() : column->cells[row].is_missing();
    });
  }
  return rows;
}

ml::Shard Signature::features(const table::Table& table,
                              std::span<const std::uint32_t> rows) const {
  ml::Shard shard;
  shard.rows = static_cast<std::uint32_t>(rows.size());
  shard.features = static_cast<std::uint32_t>(encoder.features());
  shard.values = encoder.encode(table, rows);
  if (!encoder.is_compact()) {
    narrow_to_bytes(shard);
  }
  return shard;
}

ml::Shard Signature::ground_truth(const table::Table& table,
                                  std::span<const std::uint32_t> rows) const {
  const std::vector<const table::Column*> targets = targets_in(table, encoder.header().targets);
  ml::Shard shard;
  shard.rows = static_cast<std::uint32_t>(rows.size());
  if (!labels.empty()) {
    shard.labels = classes_of(*targets.front(), rows, labels);
    shard.classes =
        rows.empty() ? 0 : *std::max_element(shard.labels.begin(), shard.labels.end()) + 1U;
    return shard;
  }
  shard.target_count = static_cast<std::uint32_t>(targets.size());
  shard.targets.resize(rows.size() * targets.size());
  const auto& classes = encoder.header().target_classes;
  for (std::size_t k = 0; k < targets.size(); ++k) {
    const auto indices =
        classes.empty() ? std::vector<std::uint16_t>() : classes_of(*targets[k], rows, classes[k]);
    for (std::size_t n = 0; n < rows.size(); ++n) {
      shard.targets[n * targets.size() + k] =
          classes.empty() ? numeric_target(*targets[k], rows[n])
                          : binary_target(*targets[k], rows[n], indices[n], classes[k]);
    }
  }
  return shard;
}

ml::Shard Signature::shard(const table::Table& table, std::span<const std::uint32_t> rows) const {
  ml::Shard both = ground_truth(table, rows);
  both.features = static_cast<std::uint32_t>(encoder.features());
  both.values = features(table, rows).values;
  return both;
}

table::Table Signature::decode_shards(std::span<const ml::Shard> shards) const {
  std::vector<float> all;
  for (const ml::Shard& shard : shards) {
    std::visit([&](const auto& values) { all.insert(all.end(), values.begin(), values.end()); },
               shard.values);
  }
  table::Table table = encoder.decode(all);
  const auto& classes = encoder.header().target_classes;
  const std::vector<std::string>& targets = encoder.header().targets;
  for (std::size_t k = 0; k < targets.size(); ++k) {
    table::Column& column = table.columns.emplace_back();
    column.name = targets[k];
    for (const ml::Shard& shard : shards) {
      for (const std::uint16_t label : shard.labels) {
        column.cells.push_back(
            table::Cell::of_text(column.texts.intern(label < labels.size() ? labels[label] : "")));
      }
      for (std::size_t n = k; n < shard.targets.size(); n += targets.size()) {
        column.cells.push_back(classes.empty() ? table::Cell::of_number(shard.targets[n])
                                               : table::Cell::of_text(column.texts.intern(
                                                     classes[k][shard.targets[n] == 0 ? 0 : 1])));
      }
    }
  }
  return table;
}

std::string Signature::unknown_labels(const table::Table& table,
                                      std::span<const std::uint32_t> rows) const {
  const std::vector<std::uint16_t> classes = ground_truth(table, rows).labels;
  const auto first = std::find(classes.begin(), classes.end(), labels.size());
  if (first == classes.end()) {
    return "";
  }
  const std::uint32_t row = rows[static_cast<std::size_t>(first - classes.begin())];
  const table::Column& column = *targets_in(table, encoder.header().targets).front();
  return fmt::format("{} of {}, e.g. {} with {}; they count as errors",
                     std::count(first, classes.end(), labels.size()),
                     rows.size(),
                     column.row_name(row),
                     formats::in_quotes(column.original_text(row)));
}

std::size_t find_class_index(const std::vector<std::string>& labels,
                             const std::string& label,
                             const std::string& option) {
  if (const std::optional<std::size_t> index = LabelIndex(labels).find(label)) {
    return *index;
  }
  throw invalid_option(option,
                       "unknown label " + formats::in_quotes(label) + "; labels range from " +
                           formats::in_quotes(labels.front()) + " to " +
                           formats::in_quotes(labels.back()));
}

void narrow_to_bytes(ml::Shard& shard) {
  const auto is_byte = [](float value) {
    return value >= 0 && value <= 255 && value == static_cast<float>(static_cast<int>(value));
  };
  if (const auto& values = std::get<std::vector<float>>(shard.values);
      std::ranges::all_of(values, is_byte)) {
    shard.values = std::vector<std::uint8_t>(values.begin(), values.end());
  }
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

}  // namespace gradmill::model
