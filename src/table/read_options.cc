#include "table/read_options.h"

#include <algorithm>
#include <cctype>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::table {

TextFormat TextFormat::with_defaults(const TextFormat& defaults) const {
  return {.delimiter = delimiter ? delimiter : defaults.delimiter,
          .decimal = decimal ? decimal : defaults.decimal,
          .has_header = has_header.has_value() ? has_header : defaults.has_header,
          .encoding = encoding.empty() ? defaults.encoding : encoding,
          .na_values = na_values ? na_values : defaults.na_values,
          .prefers_decimal_comma = prefers_decimal_comma || defaults.prefers_decimal_comma,
          .date_format = date_format};
}

void TextFormat::check() const {
  const auto can_delimit = [](unsigned char byte) {
    return byte > 0 && byte < 0x80 && std::isalnum(byte) == 0 &&
           std::string_view("\"\r\n.+-").find(static_cast<char>(byte)) == std::string_view::npos;
  };
  if (delimiter && !can_delimit(static_cast<unsigned char>(*delimiter))) {
    throw invalid_option(
        "delimiter",
        formats::in_quotes(std::string(1, *delimiter)) +
            " cannot separate fields; use a character such as ';', 'tab' or 'space'");
  }
  if (decimal && decimal != '.' && decimal != ',') {
    throw invalid_option("decimal", "the decimal separator must be '.' or ','");
  }
  // Suffixes such as //IGNORE would make iconv drop invalid bytes silently.
  if (!std::ranges::all_of(encoding, [](unsigned char byte) {
        return std::isalnum(byte) != 0 || byte == '-' || byte == '_';
      })) {
    throw invalid_option(
        "encoding",
        formats::in_quotes(encoding) + " is not the name of an encoding, such as utf-8 or cp1252");
  }
}

bool ReadOptions::needs_column(const std::string& name, std::size_t position) const {
  return (!needed || needed->contains(name)) && !std::ranges::contains(ignored, name) &&
         std::ranges::count(ignored, std::to_string(position + 1)) == 0;
}

void ReadOptions::reject_explicit(std::initializer_list<std::string_view> unused,
                                  const std::string& file) const {
  if (const auto option = std::ranges::find_first_of(explicit_options, unused);
      option != explicit_options.end()) {
    throw invalid_input(
        Diagnostic{.code = "inapplicable_option",
                   .option = *option,
                   .message = "does not apply to the format of " + file + "; omit it"});
  }
}

}  // namespace gradmill::table
