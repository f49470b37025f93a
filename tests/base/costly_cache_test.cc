#include "base/costly_cache.h"

#include <gtest/gtest.h>

namespace gradmill {
namespace {

TEST(CostlyCache, KeepsWhatIsCostlyAndInUseThroughASweepAndNotForEver) {
  CostlyCache<int, int> cache(4);
  cache.put(0, std::make_shared<int>(7), 100, 0);
  int key = 0;
  const auto sweep = [&](int values) {
    for (int n = 0; n < values; ++n) {
      cache.put(++key, std::make_shared<int>(), 1, 0);
    }
  };
  for (int use = 0; use < 10; ++use) {
    sweep(200);
    ASSERT_NE(cache.find(0), nullptr);
  }
  EXPECT_EQ(cache.find(key - 4), nullptr);
  sweep(400);
  EXPECT_EQ(cache.find(0), nullptr);
}

TEST(CostlyCache, KeepsFewerOfLargeValues) {
  using Cache = CostlyCache<int, int>;
  Cache cache(8);
  for (int key = 0; key < 8; ++key) {
    cache.put(key, std::make_shared<int>(), 1, 3 * Cache::kBytesOfPlace);
  }
  int kept = 0;
  for (int key = 0; key < 8; ++key) {
    kept += cache.find(key) == nullptr ? 0 : 1;
  }
  EXPECT_EQ(kept, 2);
}

}  // namespace
}  // namespace gradmill
