#include "table/number_index.h"

#include <cmath>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

std::optional<double> exact_number(std::string_view text) {
  std::optional<double> number = parse_formatted_number(text, '.');
  number = number ? number : parse_formatted_number(text, ',');
  return number && std::abs(*number) < kExactIntegerLimit ? number : std::nullopt;
}

}  // namespace

NumberIndex::NumberIndex(std::span<const std::string> values) {
  for (std::size_t n = 0; n < values.size(); ++n) {
    const std::optional<double> number = exact_number(values[n]);
    if (number && !positions_.emplace(*number, n).second) {
      positions_[*number].reset();
    }
  }
}

std::optional<std::size_t> NumberIndex::find(std::string_view text) const {
  const std::optional<double> number = positions_.empty() ? std::nullopt : exact_number(text);
  const auto found = number ? positions_.find(*number) : positions_.end();
  return found == positions_.end() ? std::nullopt : found->second;
}

}  // namespace gradmill::table
