#include "table/read/source/raw_rows.h"

#include <string_view>

namespace gradmill::table {

Fields RawRows::fields_of(std::size_t row) const {
  const char* at = &text[starts.at(row)];
  Fields fields;
  std::string unquoted;
  for (FieldEnd end = FieldEnd::kDelimiter; end == FieldEnd::kDelimiter;) {
    std::string_view field;
    end = read_field(at, text.data() + text.size(), dialect, unquoted, field);
    fields.emplace_back(field);
  }
  if (!names.empty()) {
    fields.resize(names.size());  // A bad row has more or fewer fields.
  }
  return fields;
}

}  // namespace gradmill::table
