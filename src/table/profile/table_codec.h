// Serialises parsed tables and their schemas, so that one process can pass them to another.
#pragma once

#include <string>
#include <string_view>

#include "base/fields.h"
#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill {

auto as_tuple(MaybeConst<Diagnostic> auto& note) {
  return std::tie(note.code,
                  note.option,
                  note.column,
                  note.message,
                  note.remedy.option,
                  note.remedy.value,
                  note.remedy.advice);
}

}  // namespace gradmill

namespace gradmill::table {

auto as_tuple(MaybeConst<TextFormat> auto& format) {
  return std::tie(format.delimiter,
                  format.decimal,
                  format.has_header,
                  format.encoding,
                  format.na_values,
                  format.prefers_decimal_comma,
                  format.date_format);
}

/// Encodes what training needs: the cells and their original text, but no notes or bad rows.
[[nodiscard]] std::string encode_table(const Table& table);
/// Safe for untrusted bytes. Throws Error(kInvalidInput).
[[nodiscard]] Table decode_table(std::string_view bytes);

/// Encodes the parts of a schema that are shown to users.
[[nodiscard]] std::string encode_schema(const Schema& schema);
/// Safe for untrusted bytes. Throws Error(kInvalidInput).
[[nodiscard]] Schema decode_schema(std::string_view bytes);

}  // namespace gradmill::table
