#include "ml/threads/contention_backoff.h"

#include <chrono>
#include <random>

#include <gtest/gtest.h>

namespace gradmill::ml {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

class ContentionBackoffTest : public testing::Test {
 protected:
  ContentionBackoff backoff_;
  ContentionBackoff::Clock::time_point now_{std::chrono::hours(1)};
};

TEST_F(ContentionBackoffTest, AllowsParallelismUntilTheCreditIsSpent) {
  EXPECT_TRUE(backoff_.allows_parallelism(now_));
  backoff_.add(-ContentionBackoff::kCredit, now_);
  EXPECT_TRUE(backoff_.allows_parallelism(now_));
  backoff_.add(-microseconds(1), now_);
  EXPECT_FALSE(backoff_.allows_parallelism(now_));
}

TEST_F(ContentionBackoffTest, BacksOffInProportionToTheDelay) {
  const std::chrono::nanoseconds lost = ContentionBackoff::kCredit + milliseconds(2);
  backoff_.add(-lost, now_);
  EXPECT_FALSE(backoff_.allows_parallelism(now_ + ContentionBackoff::kBackoffFactor * lost -
                                           milliseconds(1)));
  EXPECT_TRUE(backoff_.allows_parallelism(now_ + ContentionBackoff::kBackoffFactor * lost));
}

TEST_F(ContentionBackoffTest, CapsTheAccumulatedCredit) {
  for (int call = 0; call < 100'000; ++call) {
    backoff_.add(microseconds(25), now_);
  }
  backoff_.add(-ContentionBackoff::kCredit, now_);
  EXPECT_TRUE(backoff_.allows_parallelism(now_));
  backoff_.add(-milliseconds(1), now_);
  EXPECT_FALSE(backoff_.allows_parallelism(now_));
}

// Apart from the initial credit, contention adds at most a twentieth to the serial time.
TEST_F(ContentionBackoffTest, BoundsTheLoss) {
  for (std::uint32_t seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    ContentionBackoff backoff;
    auto now = now_;
    std::chrono::nanoseconds lost{0};
    for (int call = 0; call < 10'000; ++call) {
      now += microseconds(60);
      if (backoff.allows_parallelism(now)) {
        const microseconds saved =
            random() % 50 == 0 ? -microseconds(random() % 9000) : microseconds(random() % 30);
        now -= saved;
        lost -= saved;
        backoff.add(saved, now);
      }
    }
    EXPECT_LE(lost,
              (now - now_) / ContentionBackoff::kBackoffFactor + 3 * ContentionBackoff::kCredit)
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace gradmill::ml
