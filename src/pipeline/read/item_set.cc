#include "pipeline/read/item_set.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "protocol/row_mark.h"
#include "table/cell_text.h"
#include "table/encode/input_cells.h"
#include "table/number_index.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"
#include "table/text_input.h"
#include "table/unicode.h"

namespace gradmill::pipeline {
namespace {

std::string read_image_file(const std::string& path) {
  std::error_code failure;
  const std::uint64_t size = std::filesystem::file_size(path, failure);
  if (failure) {  // Includes pipes, which could block forever.
    return "";
  }
  std::string bytes(std::min(size, kItemBytesMax + 1), '\0');
  if (!std::ifstream(path, std::ios::binary).read(bytes.data(), std::ssize(bytes))) {
    bytes.clear();
  }
  return bytes;
}

/// Returns the first bytes of a file, or none if it is unreadable.
std::string start_of_file(const std::string& path, const table::FileSystem& files) try {
  return files.is_regular_file(path) ? std::string(files.open(path).start()) : "";
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return "";
}

Item image_file_item(const std::string& path, std::string label) {
  return {table::to_utf8(path), std::move(label), [path] { return read_image_file(path); }};
}

/// Returns the column with the earliest of `names`, or null. The case of letters is a tie-breaker.
const table::Column* first_column_of(const table::Table& table,
                                     const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    auto found = std::ranges::find(table.columns, name, &table::Column::name);
    if (found == table.columns.end()) {
      found = std::ranges::find_if(table.columns, [&](const table::Column& column) {
        return table::to_lower_ascii(column.name) == table::to_lower_ascii(name);
      });
    }
    if (found != table.columns.end()) {
      return &*found;
    }
  }
  return nullptr;
}

const table::Column& chosen_column(const table::Table& table,
                                   const std::string& name,
                                   const char* option) {
  const table::Column* const column = first_column_of(table, {name});
  if (column == nullptr) {
    throw invalid_input(
        Diagnostic{.code = "unknown_column",
                   .column = name,
                   .message = "the table has no column " + formats::in_quotes(name),
                   .remedy = {.option = option, .advice = "choose another with {}"}});
  }
  return *column;
}

bool has_text_cells(const table::Column& column) {
  return std::any_of(
      column.cells.begin(), column.cells.end(), [](table::Cell cell) { return cell.is_text(); });
}

/// Returns the column named `text`, or else the column whose distinct values have the most words.
const table::Column& inferred_text_column(const table::Table& table) {
  const table::Column* best = first_column_of(table, {"text"});
  if (best != nullptr) {
    return *best;
  }
  std::ptrdiff_t most_words = 0;
  for (const table::Column& column : table.columns) {
    std::ptrdiff_t words = 0;
    // The pool may also hold the header, which must not make a numeric column look like text.
    if (has_text_cells(column)) {
      for (std::uint32_t n = 0; n < column.texts.size(); ++n) {
        words += 1 + std::ranges::count(column.texts.prefix(n), ' ');
      }
    }
    if (words > most_words) {
      most_words = words;
      best = &column;
    }
  }
  if (best == nullptr) {
    throw invalid_input("the model takes texts, but the table has no text column");
  }
  return *best;
}

std::string known_text_column(const model::Signature& signature, const TextColumns& columns) {
  return columns.text.empty() && !signature.text_columns.empty() ? signature.text_columns.front()
                                                                 : columns.text;
}

}  // namespace

Item text_item(std::string text) {
  constexpr std::size_t kNameBytes = 256;
  text = table::to_utf8(std::move(text));
  std::string name = text.substr(0, kNameBytes);
  while (!is_utf8(name)) {
    name.pop_back();
  }
  return {std::move(name), "", [content = std::move(text)] { return content; }};
}

std::string class_folder(std::string_view relative) {
  const std::size_t slash = relative.find('/');
  return slash == std::string_view::npos ? "" : table::normalized_text(relative.substr(0, slash));
}

ItemSet images_below(const std::string& directory,
                     const table::FileSystem& files,
                     Diagnostics& warnings) {
  ItemSet images;
  ImageFilter filter;
  if (files.is_directory(directory)) {
    for (const std::string& name : files.list_recursively(directory)) {
      const std::string path = std::filesystem::path(directory) / name;
      if (filter.accepts(name, [&] { return start_of_file(path, files); })) {
        images.push_back(image_file_item(path, class_folder(name)));
      }
    }
  }
  filter.report(warnings);
  return images;
}

ItemSet list_images(const std::vector<std::string>& paths, Diagnostics& warnings) {
  ItemSet items;
  for (const std::string& path : paths) {
    std::error_code failure;
    if (std::filesystem::is_directory(path, failure)) {
      std::ranges::move(images_below(path, table::local_files(), warnings),
                        std::back_inserter(items));
    } else if (failure) {
      throw invalid_input(plain_line(path) + ": cannot be read: " + failure.message());
    } else {
      items.push_back(image_file_item(path, ""));
    }
  }
  return items;
}

bool is_text_table_name(const std::string& path) { return table::has_table_extension(path); }

ItemSet line_texts(table::ByteInput input) {
  table::reject_other_formats(input);
  table::TextInput text(input);
  ItemSet items;
  for (std::string buffer; text.read(buffer, items.size() + 1);) {
    std::size_t start = 0;
    for (std::size_t end = 0; (end = buffer.find('\n', start)) != std::string::npos;
         start = end + 1) {
      const bool is_crlf = end > start && buffer[end - 1] == '\r';
      items.push_back(text_item(buffer.substr(start, end - start - (is_crlf ? 1 : 0))));
    }
    buffer.erase(0, start);
  }
  return items;
}

ItemSet read_texts(const std::string& path,
                   const model::Signature& signature,
                   const TextColumns& columns,
                   Diagnostics& warnings) {
  if (!is_text_table_name(path) && columns.text.empty() && columns.label.empty()) {
    return line_texts(table::ByteInput(path));
  }
  std::vector<std::string> expected = {known_text_column(signature, columns), columns.label};
  std::erase(expected, "");
  return table_texts(table::read_table({&path, 1},
                                       {.format = signature.encoder.header().format,
                                        .expected = expected,
                                        .needed = std::set(expected.begin(), expected.end())}),
                     signature,
                     columns,
                     warnings);
}

ItemSet table_texts(const table::Table& table,
                    const model::Signature& signature,
                    const TextColumns& columns,
                    Diagnostics& warnings) {
  const std::string name = known_text_column(signature, columns);
  table::Column texts =
      name.empty() ? inferred_text_column(table) : chosen_column(table, name, "text_column");
  const table::Column* const labels =
      !columns.label.empty()           ? &chosen_column(table, columns.label, "label")
      : signature.text_columns.empty() ? first_column_of(table, {"label", "class", "target", "y"})
                                       : first_column_of(table, signature.encoder.header().targets);
  const auto is_alternative = [&](const table::Column& column) {
    return column.name != texts.name && &column != labels && has_text_cells(column);
  };
  if (name.empty() && std::ranges::any_of(table.columns, is_alternative)) {
    warnings.push_back(
        {.code = "text_column_inferred",
         .column = texts.name,
         .message = "several columns contain text, and only " + formats::in_quotes(texts.name) +
                    " is used",
         .remedy = {.option = "text_column", .advice = "choose the column with {}"}});
  }
  texts.restore_text();
  ItemSet items;
  items.reserve(table.rows());
  for (std::size_t row = 0; row < table.rows(); ++row) {
    items.push_back(text_item(signature.text_columns.empty()
                                  ? texts.original_text(row)
                                  : texts.format_cell(texts.cells[row])));
    items.back().label = labels == nullptr || labels->cells[row].is_missing()
                             ? ""
                             : formats::trimmed(labels->original_text(row));
  }
  return items;
}

std::uint16_t item_label(const Item& item, const std::vector<std::string>& labels) {
  if (item.label.empty()) {
    return static_cast<std::uint16_t>(label_of(RowMark::kNoLabel, labels.size()));
  }
  auto found = std::ranges::find(labels, item.label);
  if (found == labels.end()) {
    found = std::ranges::find(labels, table::folded_case(item.label), table::folded_case);
  }
  if (found != labels.end()) {
    return static_cast<std::uint16_t>(found - labels.begin());
  }
  if (table::is_numeric_field(item.label)) {
    if (const auto same = table::NumberIndex(labels).find(item.label)) {
      return static_cast<std::uint16_t>(*same);
    }
  }
  // If the classes are named by numbers, another number is an unknown class and not an index.
  const auto index = parse_integer<std::uint16_t>(item.label);
  return index && *index < labels.size() && !parse_real<double>(labels[*index])
             ? *index
             : static_cast<std::uint16_t>(label_of(RowMark::kUnknownLabel, labels.size()));
}

bool has_known_labels(std::span<const Item> items, const std::vector<std::string>& labels) {
  const auto labelled =
      std::ranges::count_if(items, [](const Item& item) { return !item.label.empty(); });
  const auto known = std::ranges::count_if(
      items, [&](const Item& item) { return item_label(item, labels) < labels.size(); });
  return 2 * known > labelled;
}

Predictions predict_items(const model::Model& model,
                          std::span<const Item> items,
                          const model::PredictOptions& options) {
  constexpr std::size_t kBytesInMemory = std::size_t{64} << 20U;
  Predictions all;
  while (!items.empty()) {
    ItemBatch batch;
    while (batch.rows < items.size() && batch.records.size() < kBytesInMemory) {
      batch.add({items[batch.rows].read()});
    }
    const Predictions part = model.predict(batch.view(), options);
    all.classes += part.classes;
    all.values += part.values;
    all.compute_ns += part.compute_ns;
    items = items.subspan(batch.rows);
  }
  return all;
}

}  // namespace gradmill::pipeline
