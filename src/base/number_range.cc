#include "base/number_range.h"

#include <cmath>
#include <cstdint>
#include <sstream>

#include <fmt/core.h>

#include "base/number.h"

namespace gradmill {
namespace {

std::string in_digits(double value) {
  std::ostringstream text;
  text << value;
  return text.str();
}

}  // namespace

bool NumberRange::contains(double value) const {
  return std::isfinite(value) && (without_least ? value > least : value >= least) &&
         (without_most ? value < most : value <= most) && (!whole || value == std::floor(value));
}

std::optional<double> NumberRange::parse(std::string_view text) const {
  std::optional<double> number;
  if (!whole) {
    number = parse_real<double>(text);
  } else if (const auto integer = parse_integer<std::int64_t>(text)) {
    number = static_cast<double>(*integer);
  }
  return number && contains(*number) ? number : std::nullopt;
}

std::string NumberRange::description() const {
  if (whole) {
    return fmt::format("an integer from {} to {}", std::llround(least), std::llround(most));
  }
  if (std::isfinite(most) && !without_least && !without_most) {
    return "a number from " + in_digits(least) + " to " + in_digits(most);
  }
  const std::string from =
      (without_least ? "a number above " : "a number of at least ") + in_digits(least);
  return std::isinf(most)
             ? from
             : from + (without_most ? " and below " : " and at most ") + in_digits(most);
}

}  // namespace gradmill
