#include "coordinator/access/password.h"

#include <sodium.h>

#include <array>

#include "base/byte_budget.h"
#include "base/check.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

template <class Work>
auto with_hash_slot(const Work& work) {
  static const auto memory = std::make_shared<ByteBudget>(crypto_pwhash_MEMLIMIT_INTERACTIVE);
  ByteShare share(memory);
  if (!share.take(crypto_pwhash_MEMLIMIT_INTERACTIVE,
                  ByteBudget::Clock::now() + std::chrono::seconds(4))) {
    throw Error(ErrorCode::kUnavailable, "too many concurrent sign-in attempts; try again");
  }
  GRADMILL_CHECK(sodium_init() >= 0);
  return work();
}

}  // namespace

std::string hash_password(const std::string& password) {
  if (password.size() < 8 || password.size() > 1024) {
    throw invalid_input("the password must have at least 8 and at most 1024 characters");
  }
  return with_hash_slot([&] {
    std::array<char, crypto_pwhash_STRBYTES> hash{};
    if (crypto_pwhash_str_alg(hash.data(),
                              password.data(),
                              password.size(),
                              crypto_pwhash_OPSLIMIT_INTERACTIVE,
                              crypto_pwhash_MEMLIMIT_INTERACTIVE,
                              crypto_pwhash_ALG_ARGON2ID13) != 0) {
      throw std::bad_alloc();
    }
    return std::string(hash.data());
  });
}

bool matches_hash(const std::string& password, const std::string& hash) {
  if (hash.empty()) {
    static_cast<void>(hash_password("of nobody"));
    return false;
  }
  return with_hash_slot([&] {
    return crypto_pwhash_str_verify(hash.c_str(), password.data(), password.size()) == 0;
  });
}

}  // namespace gradmill::coordinator
