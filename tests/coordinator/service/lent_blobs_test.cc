#include "coordinator/service/lent_blobs.h"

#include <atomic>
#include <latch>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "coordinator/service/downloads.h"

namespace gradmill::coordinator {
namespace {

TEST(LentBlobs, AreReadOnceForAllWhoHaveThemAndNotKept) {
  constexpr int kReaders = 16;
  const std::string content(1U << 20U, 'a');
  const BlobRef ref = make_blob(content).ref;
  LentBlobs lent;
  std::atomic<int> reads = 0;
  const auto read = [&] {
    ++reads;
    return std::optional(make_blob(content));
  };
  std::latch all_have_it(kReaders);
  std::vector<std::jthread> readers;
  for (int n = 0; n < kReaders; ++n) {
    readers.emplace_back([&] {
      const std::optional<Blob> blob = lent.find(ref, read);
      all_have_it.arrive_and_wait();
      EXPECT_EQ(blob.value().ref, ref);
      EXPECT_FALSE(lent.find({ref.digest, 1}, [] { return std::optional<Blob>(); }));
    });
  }
  readers.clear();
  EXPECT_EQ(reads, 1);
  EXPECT_TRUE(lent.find(ref, read));
  EXPECT_EQ(reads, 2);
}

TEST(Downloads, CountForEachCallerWhoHoldsThemAndOnlyWhileHeDoes) {
  Downloads downloads(1000, std::chrono::milliseconds(0));
  const auto fetch = [&](const std::string& caller, char byte) {
    const Blob blob = make_blob(std::string(320, byte));
    return downloads.lend(blob.ref, caller, [&] { return blob; });
  };
  std::vector<Blob> of_viewer = {fetch("viewer", 'a'), fetch("viewer", 'a')};
  {
    const Blob of_operator = fetch("operator", 'b');
    EXPECT_THROW(of_viewer.push_back(fetch("viewer", 'b')), Error) << "more than he leaves free";
  }
  EXPECT_EQ(fetch("operator", 'c').bytes->front(), 'c');
  of_viewer.clear();
  EXPECT_EQ(fetch("viewer", 'b').bytes->front(), 'b');
}

}  // namespace
}  // namespace gradmill::coordinator
