// Passwords as Argon2id hashes (RFC 9106), by libsodium.
#pragma once

#include <string>

namespace gradmill::coordinator {

// Each takes 64 MiB and some 50 ms, so that threads take turns; who has none within seconds gets
// Error(kUnavailable).

/// With a new salt. Throws Error(kInvalidInput) unless the password has 8 to 1024 bytes.
[[nodiscard]] std::string hash_password(const std::string& password);
/// Takes as long for an empty `hash`, which nothing matches: so nobody learns who is a user.
[[nodiscard]] bool matches_hash(const std::string& password, const std::string& hash);

}  // namespace gradmill::coordinator
