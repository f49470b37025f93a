#include "base/spilled_bytes.h"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/resource.h>

#include "base/file_mapping.h"

namespace gradmill {
namespace {

TEST(SpilledBytes, MoveToDiskOnlyWhileTheMemoryIsUsedUp) {
  SharedBytes filler = share_or_spill(std::string(kUnspilledBytesMax, 'x'));
  EXPECT_FALSE(is_in_temporary_file(filler->data()));
  const std::vector<std::string> contents = {"odd", "sizes", std::string(70U << 20U, 'y'), "last"};
  std::vector<SharedBytes> spilled;
  spilled.reserve(contents.size());
  for (const std::string& content : contents) {
    spilled.push_back(share_or_spill(content));
  }
  for (std::size_t n = 0; n < contents.size(); ++n) {
    EXPECT_TRUE(*spilled[n] == contents[n]) << n;
    EXPECT_TRUE(is_in_temporary_file(spilled[n]->data())) << n;
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(spilled[n]->data()) % alignof(double), 0U);
  }
  const char* const address = spilled.front()->data();
  spilled.clear();
  EXPECT_FALSE(is_in_temporary_file(address));
  filler.reset();
  EXPECT_FALSE(is_in_temporary_file(share_or_spill("again")->data()));
}

TEST(SpilledBytes, StayInMemoryIfTheFileCannotBeWritten) {
  const SharedBytes filler = share_or_spill(std::string(kUnspilledBytesMax, 'x'));
  rlimit original{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &original), 0);
  const rlimit tiny = {2, original.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &tiny), 0);
  const SharedBytes bytes = share_or_spill("too long");
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &original), 0);
  EXPECT_EQ(*bytes, "too long");
  EXPECT_FALSE(is_in_temporary_file(bytes->data()));
}

}  // namespace
}  // namespace gradmill
