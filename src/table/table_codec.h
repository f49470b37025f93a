// Serialises parsed tables and their schemas, so that one process can pass them to another.
#pragma once

#include <string>
#include <string_view>

#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// Encodes what training needs: the cells, but not their original text or the bad rows.
[[nodiscard]] std::string encode_table(const Table& table);
/// Safe for untrusted bytes. Throws Error(kInvalidInput).
[[nodiscard]] Table decode_table(std::string_view bytes);

/// Encodes the parts of a schema that are shown to users.
[[nodiscard]] std::string encode_schema(const Schema& schema);
/// Safe for untrusted bytes. Throws Error(kInvalidInput).
[[nodiscard]] Schema decode_schema(std::string_view bytes);

}  // namespace gradmill::table
