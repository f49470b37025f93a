#include "base/utc_time.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <string_view>

#include "base/number.h"

namespace gradmill {

std::string utc_time_text(std::int64_t ms) {
  const std::time_t seconds = ms / 1000;
  std::tm parts{};
  if (::gmtime_r(&seconds, &parts) == nullptr) {
    return "?";
  }
  std::array<char, 64> text{};
  const std::size_t length = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts);
  std::array<char, 8> fraction{};
  std::snprintf(
      fraction.data(), fraction.size(), ".%03uZ", static_cast<unsigned>(ms % 1000) % 1000);
  return std::string(text.data(), length) + fraction.data();
}

std::optional<std::int64_t> utc_time_from(const std::string& text) {
  std::tm parts{};
  const char* const end = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (end == nullptr) {
    return std::nullopt;
  }
  const std::string_view rest =
      std::string_view(text).substr(static_cast<std::size_t>(end - text.c_str()));
  std::int64_t ms = 0;
  if (rest != "Z") {
    const std::optional<std::uint16_t> fraction =
        rest.size() == 5 && rest.front() == '.' && rest.back() == 'Z'
            ? parse_integer<std::uint16_t>(rest.substr(1, 3))
            : std::nullopt;
    if (!fraction) {
      return std::nullopt;
    }
    ms = *fraction;
  }
  return ::timegm(&parts) * std::int64_t{1000} + ms;
}

std::int64_t wall_now_ms() {
  using std::chrono::milliseconds;
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<milliseconds>(wall).count();
}

}  // namespace gradmill
