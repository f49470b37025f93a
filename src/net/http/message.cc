#include "net/http/message.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "net/http/beast.h"

namespace gradmill::http {

std::string_view Request::header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (key == name) {
      return value;
    }
  }
  return {};
}

std::string_view Request::cookie(std::string_view name) const {
  for (std::string_view pair : split(header("cookie"), ';')) {
    pair.remove_prefix(pair.starts_with(' ') ? 1 : 0);
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('=')) {
      return pair.substr(name.size() + 1);
    }
  }
  return {};
}

std::string Request::media_type() const {
  const std::string_view type = header("content-type");
  return lower_case(type.substr(0, std::min(type.find(';'), type.find(' '))));
}

Fields Request::parameters() const {
  if (query.empty()) {
    return {};
  }
  std::string spaced = query;
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  Fields all;
  for (const std::string_view pair : split(spaced, '&')) {
    if (!pair.empty()) {
      const std::size_t equals = pair.find('=');
      all.emplace_back(
          percent_decode(pair.substr(0, equals)),
          equals == std::string_view::npos ? "" : percent_decode(pair.substr(equals + 1)));
    }
  }
  return all;
}

BodySource stream_of(const SharedBytes& bytes) {
  return {bytes->size(), [bytes, sent = std::size_t{0}](std::size_t bytes_max) mutable {
            const std::string_view part = bytes->substr(sent, bytes_max);
            sent += part.size();
            return part;
          }};
}

std::string percent_decode(std::string_view text) {
  std::string bytes;
  for (std::size_t n = 0; n < text.size(); ++n) {
    auto byte = static_cast<unsigned char>(text[n]);
    if (byte == '%') {
      const char* const digits = text.data() + n + 1;
      n += 2;
      if (n >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) {
        throw HttpError(400, "invalid percent-encoding in the URL; write a literal % as %25");
      }
    }
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string percent_encode(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string plain;
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    if (std::isalnum(byte) != 0 || character == '-' || character == '.' || character == '_') {
      plain += character;
    } else {
      plain += {'%', kDigits[byte >> 4U], kDigits[byte & 15U]};
    }
  }
  return plain;
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& letter : lower) {
    letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
  }
  return lower;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  parts.reserve(static_cast<std::size_t>(std::count(text.begin(), text.end(), separator)) + 1);
  for (std::size_t first = 0; !text.empty() && first <= text.size();
       first += parts.back().size() + 1) {
    parts.push_back(text.substr(first, text.find(separator, first) - first));
  }
  return parts;
}

std::string_view reason_phrase(int status) {
  return beast::http::obsolete_reason(beast::http::int_to_status(static_cast<unsigned>(status)));
}

}  // namespace gradmill::http
