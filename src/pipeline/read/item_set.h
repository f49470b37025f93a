// Lists images or texts, which are read on demand.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/model.h"
#include "pipeline/read/image_files.h"
#include "table/byte_input.h"
#include "table/read/source/file_system.h"

namespace gradmill::pipeline {

struct Item {
  std::string name{};   ///< The path of an image, or the beginning of a text. Valid UTF-8.
  std::string label{};  ///< The true class; empty if unknown.
  /// Returns the content. Thread-safe. It may stop after kItemBytesMax + 1 bytes, and returns no
  /// bytes for an unreadable file.
  std::function<std::string()> read{};
};
using ItemSet = std::vector<Item>;

/// Returns an item that owns `text` and is named after it.
[[nodiscard]] Item text_item(std::string text);

/// Returns the first folder of a relative path, which is its class; empty if it has none.
[[nodiscard]] std::string class_folder(std::string_view relative);

/// Lists the images below `directory` in bytewise order; none if it is not a directory. Only the
/// items of local files can be read. Reports the other files in `warnings`.
[[nodiscard]] ItemSet images_below(const std::string& directory,
                                   const table::FileSystem& files,
                                   Diagnostics& warnings);

/// Lists the given files, and the images below the given directories in bytewise order. The result
/// may be empty. Throws Error(kInvalidInput) if a path does not exist.
[[nodiscard]] ItemSet list_images(const std::vector<std::string>& paths, Diagnostics& warnings);

/// The columns of a table of texts. Empty names are taken from the model, or else inferred.
struct TextColumns {
  std::string text{};
  std::string label{};
};

/// Returns whether `path` names a table of texts, rather than a file with one text per line.
[[nodiscard]] bool is_text_table_name(const std::string& path);
/// Reads a text per line, including empty lines. Throws Error(kInvalidInput) for binary input.
[[nodiscard]] ItemSet line_texts(table::ByteInput input);

/// Reads a text per row if `path` has a table's name or `columns` are given, and otherwise a text
/// per line. The file may be gzipped. Warns if it chooses among several text columns. Throws
/// Error(kInvalidInput).
[[nodiscard]] ItemSet read_texts(const std::string& path,
                                 const model::Signature& signature,
                                 const TextColumns& columns,
                                 Diagnostics& warnings);
/// Like read_texts(), for a parsed table.
[[nodiscard]] ItemSet table_texts(const table::Table& table,
                                  const model::Signature& signature,
                                  const TextColumns& columns,
                                  Diagnostics& warnings);

/// Returns an item's class index, or its RowMark. A label matches by name, else ignoring case, else
/// as a class index.
[[nodiscard]] std::uint16_t item_label(const Item& item, const std::vector<std::string>& labels);

/// Returns whether most labelled items have one of `labels`, so that accuracy is meaningful.
[[nodiscard]] bool has_known_labels(std::span<const Item> items,
                                    const std::vector<std::string>& labels);

/// Predicts `items` in order, holding only a bounded part of their content in memory.
[[nodiscard]] Predictions predict_items(const model::Model& model,
                                        std::span<const Item> items,
                                        const model::PredictOptions& options);

}  // namespace gradmill::pipeline
