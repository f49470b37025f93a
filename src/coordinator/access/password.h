// Password hashing with libsodium's Argon2id (RFC 9106).
#pragma once

#include <string>

namespace gradmill::coordinator {

// Each call needs 64 MiB and about 50 ms, so concurrent calls queue. They throw Error(kUnavailable)
// after waiting for several seconds.

/// Hashes with a random salt. Throws Error(kInvalidInput) unless the password has 8 to 1024 bytes.
[[nodiscard]] std::string hash_password(const std::string& password);
/// An empty `hash` never matches but takes the same time, which prevents user enumeration.
[[nodiscard]] bool matches_hash(const std::string& password, const std::string& hash);

}  // namespace gradmill::coordinator
