#include "coordinator/service/prediction/batch_queue.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <numeric>
#include <random>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

class BatchQueueTest : public testing::Test {
 protected:
  using Queue = BatchQueue<QueuedRows>;

  static std::shared_ptr<const ServedModel> model(const std::string& name) {
    return std::make_shared<const ServedModel>(
        ServedModel{name, 1, {sha256(name), name.size()}, 1, {"0"}});
  }
  std::shared_ptr<QueuedRows> request(std::uint32_t rows,
                                      const std::string& name = "a",
                                      ElementType elements = ElementType::kByte) {
    auto one = std::make_shared<QueuedRows>();
    one->model = model(name);
    one->rows = {elements, rows, 1, {}};
    return one;
  }
  static std::vector<std::uint32_t> rows_of(const Queue::Batch& batch) {
    std::vector<std::uint32_t> rows;
    for (const auto& one : batch) {
      rows.push_back(one->rows.rows);
    }
    return rows;
  }
};

using Rows = std::vector<std::uint32_t>;

TEST_F(BatchQueueTest, ABatchIsWhatComesFirstUpToItsSize) {
  Queue queue(100, 100, 10);
  for (const std::uint32_t rows : {4U, 5U, 2U, 1U}) {
    ASSERT_TRUE(queue.add(request(rows)));
  }
  EXPECT_TRUE(queue.has_full_batch());
  EXPECT_EQ(rows_of(queue.take()), (Rows{4, 5})) << "the one row does not overtake";
  EXPECT_FALSE(queue.has_full_batch());
  EXPECT_EQ(rows_of(queue.take()), (Rows{2, 1}));
  EXPECT_TRUE(queue.empty());
}

TEST_F(BatchQueueTest, NoCallerKeepsTheOthersOut) {
  Queue queue(32, 1600, 10);
  const auto admitted = [&](const std::string& caller, std::uint32_t rows) {
    int count = 0;
    for (int n = 0; n < 100; ++n) {
      const auto one = request(rows);
      one->caller = caller;
      count += queue.add(one) ? 1 : 0;
    }
    return count;
  };
  EXPECT_EQ(admitted("greedy", 1), 32);
  EXPECT_EQ(admitted("large", 101), 0);
  for (int other = 0; other < 16; ++other) {
    EXPECT_EQ(admitted(std::to_string(other), 1), 2);
  }
  EXPECT_EQ(admitted("one too many", 1), 0);
}

TEST_F(BatchQueueTest, ARequestMayBeLargerThanABatch) {
  Queue queue(100, 100, 10);
  ASSERT_TRUE(queue.add(request(30)));
  ASSERT_TRUE(queue.add(request(1)));
  EXPECT_EQ(rows_of(queue.take()), (Rows{30}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{1}));
}

TEST_F(BatchQueueTest, ABatchFitsInOneCall) {
  constexpr std::uint32_t kFeatures = 784;
  constexpr std::uint32_t kRows = 1337;  // Just below 4 MiB.
  const std::string values(std::size_t{kRows} * kFeatures * sizeof(float), '\0');
  Queue queue(100, 1'000'000, 1'000'000);
  for (int n = 0; n < 5; ++n) {
    auto one = request(kRows, "a", ElementType::kFloat);
    one->rows.features = kFeatures;
    one->rows.values = values;
    ASSERT_TRUE(queue.add(one));
  }
  EXPECT_TRUE(queue.has_full_batch());
  while (!queue.empty()) {
    const Queue::Batch batch = queue.take();
    std::uint64_t bytes = 0;
    for (const auto& one : batch) {
      bytes += one->rows.values.size();
    }
    EXPECT_LE(bytes, kCallBytesMax);
  }
}

TEST_F(BatchQueueTest, ThePredictionsOfABatchFitInOneCall) {
  Queue queue(100, 10'000'000, 10'000'000);
  for (int n = 0; n < 4; ++n) {
    ASSERT_TRUE(queue.add(request(600'000)));  // Of one byte each.
  }
  while (!queue.empty()) {
    const Rows rows = rows_of(queue.take());
    EXPECT_LE(std::accumulate(rows.begin(), rows.end(), 0U) * PredictionLayout{}.row_bytes(),
              kCallBytesMax);
  }
}

TEST_F(BatchQueueTest, ABatchOfALargeModelHasFewerRows) {
  Queue queue(100, 10'000, 4096);
  const ServedModel large{"l", 1, {{}, 100'000'000}, 1, {"0"}};
  for (int n = 0; n < 3; ++n) {
    auto one = request(50);
    one->model = std::make_shared<const ServedModel>(large);
    ASSERT_TRUE(queue.add(one));
  }
  EXPECT_TRUE(queue.has_full_batch());
  EXPECT_EQ(rows_of(queue.take()), (Rows{50, 50}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{50}));
}

TEST_F(BatchQueueTest, OnlyRowsOfOneKindForOneModelGoTogether) {
  Queue queue(100, 100, 10);
  ASSERT_TRUE(queue.add(request(1)));
  ASSERT_TRUE(queue.add(request(2, "b")));
  ASSERT_TRUE(queue.add(request(3, "a", ElementType::kFloat)));
  ASSERT_TRUE(queue.add(request(4)));
  ASSERT_TRUE(queue.add(request(5, "b")));
  EXPECT_EQ(rows_of(queue.take()), (Rows{1, 4}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{2, 5}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{3}));
}

TEST_F(BatchQueueTest, TurnsAwayWhatIsTooMuch) {
  Queue rows(100, 10, 4);
  EXPECT_TRUE(rows.add(request(30))) << "nothing waits";
  EXPECT_FALSE(rows.add(request(1)));
  static_cast<void>(rows.take());
  EXPECT_TRUE(rows.add(request(9)));
  EXPECT_FALSE(rows.add(request(2)));
  EXPECT_TRUE(rows.add(request(1)));
  Queue requests(2, 100, 4);
  EXPECT_TRUE(requests.add(request(1)));
  EXPECT_TRUE(requests.add(request(1)));
  EXPECT_FALSE(requests.add(request(1)));
}

TEST_F(BatchQueueTest, ACrowdThatAsksOneModelTurnsAwayNobodyWhoAsksAnother) {
  Queue queue(3, 10, 4);
  for (int n = 0; n < 3; ++n) {
    ASSERT_TRUE(queue.add(request(3)));
  }
  EXPECT_FALSE(queue.add(request(1)));
  EXPECT_TRUE(queue.add(request(5, "b")));
  EXPECT_TRUE(queue.add(request(5, "b")));
  EXPECT_FALSE(queue.add(request(1, "b")));
}

TEST_F(BatchQueueTest, ModelsTakeTurnsHoweverManyAskOne) {
  Queue queue(100, 100, 4);
  for (int n = 0; n < 5; ++n) {
    ASSERT_TRUE(queue.add(request(4)));
  }
  ASSERT_TRUE(queue.add(request(1, "b")));
  EXPECT_EQ(rows_of(queue.take()), (Rows{4}));
  ASSERT_TRUE(queue.add(request(2, "c")));
  EXPECT_EQ(rows_of(queue.take()), (Rows{1}));
  ASSERT_TRUE(queue.add(request(3, "b"))) << "which was served last";
  EXPECT_EQ(rows_of(queue.take()), (Rows{4}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{2}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{3}));
  EXPECT_EQ(rows_of(queue.take()), (Rows{4}));
}

TEST_F(BatchQueueTest, AModelThatCannotBeServedKeepsItsTurn) {
  Queue queue(100, 100, 10);
  for (const char* const name : {"a", "b", "c"}) {
    ASSERT_TRUE(queue.add(request(1, name)));
  }
  EXPECT_FALSE(queue.bring_forward([](const QueuedRows& /*next*/) { return false; }));
  EXPECT_TRUE(queue.bring_forward([](const QueuedRows& next) { return next.model->model != "a"; }));
  EXPECT_EQ(queue.take().front()->model->model, "b");
  EXPECT_EQ(queue.take().front()->model->model, "a");
}

TEST_F(BatchQueueTest, ACrowdOfModelsHasOneTurnAndSmallOnesAnother) {
  constexpr std::uint64_t kLarge = 30'000'000;
  const auto asked = [&](const std::string& caller, const std::string& name, std::uint64_t bytes) {
    return std::make_shared<QueuedRows>(
        QueuedRows{.model = std::make_shared<const ServedModel>(
                       ServedModel{name, 1, {sha256(name), bytes}, 1, {"0"}}),
                   .rows = {ElementType::kByte, 1, 1, {}},
                   .caller = caller});
  };
  Queue queue(100, 100, 10);
  const auto next = [&] {
    EXPECT_TRUE(queue.bring_forward([](const QueuedRows& /*next*/) { return true; }));
    return queue.take();
  };
  for (int version = 0; version < 20; ++version) {
    ASSERT_TRUE(queue.add(asked("crowd", std::to_string(version), kLarge)));
  }
  const Queue::Batch first = next();
  ASSERT_TRUE(queue.add(asked("other", "own", kLarge)));
  ASSERT_TRUE(queue.add(asked("crowd", "tiny", 1000)));
  ASSERT_TRUE(queue.add(asked("third", "15", kLarge)));
  queue.put_back(first);
  for (const char* const name : {"15", "own", "tiny", "0", "1"}) {
    EXPECT_EQ(next().front()->model->model, name);
  }
}

class TurnsOfCallers : public BatchQueueTest {
 protected:
  void add(const std::string& caller, std::uint32_t rows, const std::string& name, int times = 1) {
    for (int n = 0; n < times; ++n) {
      const auto one = request(rows, name);
      one->caller = caller;
      ASSERT_TRUE(queue_.add(one));
    }
  }
  /// The rows of each request in so many batches.
  Rows serve(int batches) {
    Rows served;
    for (int n = 0; n < batches; ++n) {
      EXPECT_TRUE(queue_.bring_forward([](const QueuedRows& /*next*/) { return true; }));
      std::ranges::copy(rows_of(queue_.take()), std::back_inserter(served));
    }
    return served;
  }

  Queue queue_{100, 1000, 10};
};

TEST_F(TurnsOfCallers, WhoWaitsBehindACrowdHasHisTurnHimself) {
  add("crowd", 9, "a", 20);
  EXPECT_EQ(serve(1), (Rows{9}));
  for (int n = 0; n < 3; ++n) {
    add("light", 1, "a");
    add("other", 2, "b");
    EXPECT_THAT(serve(3), testing::IsSupersetOf({1U, 2U, 9U}));
  }
}

TEST_F(TurnsOfCallers, WhoIsServedForOneModelIsNotPassedOverForAnother) {
  add("one", 9, "a", 20);
  add("other", 8, "b", 20);
  static_cast<void>(serve(3));
  add("other", 7, "a");
  EXPECT_THAT(serve(4), testing::Contains(7U));
}

TEST_F(TurnsOfCallers, NobodyWaitsWithoutBoundWhileAllAskAgainAtOnce) {
  constexpr std::uint32_t kRequests = 12;
  for (unsigned seed = 0; seed < 600; ++seed) {
    std::mt19937 random(seed);
    Queue queue(100, 1000, 10);
    std::map<Queue::Pointer, std::uint32_t> since;
    for (std::uint32_t n = 0; n < kRequests; ++n) {
      const auto rows = static_cast<std::uint32_t>(1 + random() % 9);
      const std::string name = random() % 4 > 0 ? "a" : std::to_string(random() % 2);
      const auto one =
          request(rows, name, random() % 12 < seed % 3 ? ElementType::kFloat : ElementType::kByte);
      one->caller = std::to_string(random() % 8);
      ASSERT_TRUE(queue.add(one));
      since[one] = 0;
    }
    for (std::uint32_t batch = 1; batch < 120; ++batch) {
      ASSERT_TRUE(queue.bring_forward([](const QueuedRows& /*next*/) { return true; }));
      for (const Queue::Pointer& served : queue.take()) {
        ASSERT_TRUE(queue.add(served));
        since[served] = batch;
      }
      for (const auto& [one, last] : since) {
        ASSERT_LE(batch - last, 5 * kRequests) << "seed " << seed;
      }
    }
  }
}

TEST_F(BatchQueueTest, WhatComesBackIsFirst) {
  Queue queue(2, 5, 4);
  ASSERT_TRUE(queue.add(request(1)));
  ASSERT_TRUE(queue.add(request(2)));
  const Queue::Batch batch = queue.take();
  ASSERT_TRUE(queue.add(request(3)));
  queue.put_back(batch);
  EXPECT_EQ(rows_of(queue.take_all()), (Rows{1, 2, 3}));
  EXPECT_TRUE(queue.empty());
}

}  // namespace
}  // namespace gradmill::coordinator
