#include "base/secret_hash.h"

#include <xxhash.h>

#include "base/checksum.h"
#include "base/random_id.h"

namespace gradmill {
namespace {

std::uint64_t seed_of_process() {
  static const std::uint64_t seed = checksum(random_id(16)) | 1U;
  return seed;
}

}  // namespace

SecretHash::SecretHash() : seed_(seed_of_process()) {}

std::size_t SecretHash::operator()(std::string_view bytes) const noexcept {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed_);
}

}  // namespace gradmill
