// Simulates a disk that corrupts the blob cache.
#pragma once

#include <bit>

#include <gtest/gtest.h>
#include <sys/mman.h>

#include "base/blob.h"

namespace gradmill {

/// Flips a bit in the cache file behind `bytes`. The file has no name, so this uses its mapping.
inline void corrupt_cache_file(const SharedBytes& bytes) {
  char* const first = std::bit_cast<char*>(bytes->data());
  ASSERT_EQ(::mprotect(first, 1, PROT_READ | PROT_WRITE), 0);
  *first = static_cast<char>(*first ^ 1);
}

}  // namespace gradmill
