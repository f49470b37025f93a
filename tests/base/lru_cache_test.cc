#include "base/lru_cache.h"

#include <gtest/gtest.h>

namespace gradmill {
namespace {

TEST(LruCache, EvictsTheLeastRecentlyUsedValuesBySize) {
  LruCache<char, int> cache(10);
  cache.put('a', std::make_shared<int>(1), 4);
  cache.put('b', std::make_shared<int>(2), 4);
  cache.put('a', std::make_shared<int>(9), 4);
  ASSERT_EQ(*cache.find('a'), 1);
  cache.put('c', std::make_shared<int>(3), 4);
  EXPECT_EQ(cache.find('b'), nullptr);
  EXPECT_NE(cache.find('a'), nullptr);
  cache.put('d', std::make_shared<int>(4), 11);
  EXPECT_EQ(cache.find('a'), nullptr);
  EXPECT_NE(cache.find('d'), nullptr);
}

TEST(LruCache, EvictsTheValuesOfExpiredOwners) {
  LruCache<char, int> cache(10);
  const auto alive = std::make_shared<int>();
  cache.put('a', std::make_shared<int>(1), 3);
  cache.put('b', std::make_shared<int>(2), 3, alive);
  cache.put('c', std::make_shared<int>(3), 3, std::make_shared<int>());
  cache.put('d', std::make_shared<int>(4), 3, alive);
  EXPECT_EQ(cache.keys(10), (std::vector{'d', 'b', 'a'}));
}

}  // namespace
}  // namespace gradmill
