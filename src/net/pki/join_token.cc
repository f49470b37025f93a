#include "net/pki/join_token.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>

#include "base/digest.h"
#include "base/error.h"

namespace gradmill::pki {
namespace {

constexpr std::string_view kTokenPrefix = "gm1.";
constexpr std::size_t kFingerprintDigits = 2 * Digest::kBytes;
constexpr std::size_t kSecretOffset = kTokenPrefix.size() + kFingerprintDigits + 1;
constexpr std::size_t kSecretBytesMin = 32;
constexpr std::size_t kSecretBytesMax = 128;

}  // namespace

std::string JoinToken::text() const {
  return fmt::format("{}{}.{}", kTokenPrefix, ca_fingerprint, secret);
}

JoinToken generate_join_token(const std::string& ca_fingerprint) {
  std::array<unsigned char, kSecretBytesMin / 2> bytes{};
  if (RAND_priv_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    throw Error(ErrorCode::kFailed, "OpenSSL cannot generate random numbers");
  }
  return {ca_fingerprint, fmt::format("{:02x}", fmt::join(bytes, ""))};
}

JoinToken parse_join_token(std::string_view text) {
  const auto is_alphanumeric = [](unsigned char letter) { return std::isalnum(letter) != 0; };
  if (!text.starts_with(kTokenPrefix) || text.size() < kSecretOffset + kSecretBytesMin ||
      text.size() > kSecretOffset + kSecretBytesMax ||
      text.find_first_not_of("0123456789abcdef", kTokenPrefix.size()) != kSecretOffset - 1 ||
      text[kSecretOffset - 1] != '.' ||
      !std::all_of(text.begin() + kSecretOffset, text.end(), is_alphanumeric)) {
    throw invalid_input(
        "the token is malformed; copy all of it, in the form gm1.FINGERPRINT.SECRET");
  }
  return {std::string(text.substr(kTokenPrefix.size(), kFingerprintDigits)),
          std::string(text.substr(kSecretOffset))};
}

}  // namespace gradmill::pki
