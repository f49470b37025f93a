#include "coordinator/service/prediction/node_choice.h"

#include <array>
#include <chrono>

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

const BlobRef kModel = {sha256("model"), 50 << 20};
const BlobRef kOther = {sha256("other"), 60 << 20};
constexpr TimePoint kStart{std::chrono::hours(1)};

TEST(NodeChoice, TakesNobodyWhoDoesNotServe) {
  NodeChoice choice(2);
  EXPECT_FALSE(choice.choose(kModel, kStart));
  EXPECT_FALSE(choice.has_node());
  choice.serves(3, "a");
  EXPECT_EQ(choice.choose(kModel, kStart), 3U);
  choice.pauses(3);
  EXPECT_FALSE(choice.choose(kModel, kStart));
  choice.serves(3, "a");
  choice.remove(3);
  EXPECT_FALSE(choice.choose(kModel, kStart));
  choice.pauses(7);  // Never heard of.
  choice.remove(7);
  EXPECT_FALSE(choice.has_node());
}

TEST(NodeChoice, PrefersWhoHoldsTheModelThenWhoHasFewestRows) {
  NodeChoice choice(2);
  choice.serves(0, "a");
  choice.serves(1, "b");
  choice.holds(1, kModel);
  EXPECT_EQ(choice.choose(kModel, kStart), 1U);
  EXPECT_EQ(choice.choose(kOther, kStart), 0U);
  choice.begin(1, 1000);
  EXPECT_EQ(choice.choose(kModel, kStart), 1U) << "it has room for another call";
  choice.begin(1, 1);
  EXPECT_EQ(choice.choose(kModel, kStart), 0U) << "and no more";
  choice.holds(0, kModel);
  choice.end(1, 1);
  EXPECT_EQ(choice.choose(kModel, kStart), 0U) << "it has no rows in progress";
  choice.begin(0, 2000);
  EXPECT_EQ(choice.choose(kModel, kStart), 1U);
}

TEST(NodeChoice, SharesOutWhatIsEqual) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  const auto next = [&] {
    const NodeId node = choice.choose(kModel, kStart).value();
    choice.begin(node, 1);
    choice.holds(node, kModel);
    choice.end(node, 1);
    return node;
  };
  EXPECT_EQ(next(), 0U);
  EXPECT_EQ(next(), 0U) << "the other lacks the model";
  choice.holds(1, kModel);
  EXPECT_EQ(next(), 1U);
  EXPECT_EQ(next(), 1U);
  EXPECT_EQ(next(), 0U);
}

TEST(NodeChoice, ANewProcessHoldsNothing) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  choice.holds(1, kModel);
  choice.serves(1, "b");
  EXPECT_EQ(choice.choose(kModel, kStart), 1U);
  choice.serves(1, "c");
  EXPECT_EQ(choice.choose(kModel, kStart), 0U);
}

TEST(NodeChoice, CallsOutliveTheirNode) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  EXPECT_TRUE(choice.has_idle_node(kStart));
  choice.begin(0, 5);
  EXPECT_FALSE(choice.has_idle_node(kStart));
  EXPECT_TRUE(choice.has_node());
  choice.remove(0);
  EXPECT_TRUE(choice.has_calls());
  EXPECT_FALSE(choice.has_node());
  choice.end(0, 5);
  EXPECT_FALSE(choice.has_calls());
  choice.serves(0, "a");
  EXPECT_EQ(choice.choose(kModel, kStart), 0U);
}

TEST(NodeChoice, WhoFailsIsTheLastResortForAGrowingTime) {
  using std::chrono::milliseconds;
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  choice.holds(1, kModel);
  choice.begin(1, 1000);
  TimePoint now = kStart;
  for (const int pause : {100, 200, 400, 800, 1600, 3200, 5000, 5000}) {
    choice.holds(0, kModel);
    EXPECT_EQ(choice.choose(kModel, now), 0U);
    EXPECT_TRUE(choice.has_idle_node(now));
    EXPECT_TRUE(choice.fails(0, kModel, milliseconds(1), now));
    EXPECT_FALSE(choice.fails(0, kModel, milliseconds(1), now)) << "the other call of that time";
    now += milliseconds(pause - 1);
    EXPECT_FALSE(choice.choose(kModel, now)) << "the other one is worth waiting for";
    EXPECT_FALSE(choice.has_idle_node(now));
    now += milliseconds(1);
  }
  choice.end(1, 1000);
  EXPECT_EQ(choice.choose(kModel, now), 1U) << "nobody knows whether the first one has the model";
  choice.works(0);
  EXPECT_TRUE(choice.fails(0, kModel, milliseconds(3000), now));
  now += milliseconds(2999);
  choice.pauses(1);
  EXPECT_EQ(choice.choose(kModel, now), 0U) << "there is no other";
  choice.serves(1, "b");
  choice.begin(1, 1000);
  EXPECT_FALSE(choice.choose(kModel, now)) << "it took its time to fail";
  choice.serves(0, "new");
  EXPECT_EQ(choice.choose(kModel, now), 0U);
}

TEST(NodeChoice, WhoRefusesAModelIsTheLastResortForThatOneAlone) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  choice.holds(0, kModel);
  EXPECT_TRUE(choice.refuses(0, kModel));
  EXPECT_FALSE(choice.refuses(0, kModel));
  EXPECT_EQ(choice.choose(kModel, kStart), 1U);
  EXPECT_EQ(choice.choose(kOther, kStart), 0U);
  choice.pauses(1);
  EXPECT_EQ(choice.choose(kModel, kStart), 0U) << "there is no other";
  choice.serves(1, "b");
  choice.serves(0, "new");
  EXPECT_EQ(choice.choose(kModel, kStart), 0U);
}

TEST(NodeChoice, ANodeThatHasFailedIsTriedAgainBeforeOneThatRefusedTheModel) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  EXPECT_TRUE(choice.refuses(0, kModel));
  EXPECT_TRUE(choice.fails(1, kModel, {}, kStart));
  EXPECT_EQ(choice.choose(kModel, kStart), 1U);
  EXPECT_EQ(choice.choose(kModel, kStart, std::array{NodeId{1}}), 1U);
  EXPECT_EQ(choice.choose(kOther, kStart), 0U);
}

TEST(NodeChoice, ANodeIsSentOneModelAtATime) {
  NodeChoice choice(2);
  choice.serves(0, "a");
  choice.holds(0, kOther);
  choice.begin(0, 1);
  choice.holds(0, kModel);  // As whoever makes the call expects.
  EXPECT_TRUE(choice.begin_sending(0, kModel));
  EXPECT_FALSE(choice.choose(kModel, kStart));
  EXPECT_EQ(choice.choose(kOther, kStart), 0U);
  EXPECT_FALSE(choice.begin_sending(0, kOther)) << "it was dropped for the other one";
  EXPECT_FALSE(choice.choose(kOther, kStart));
  choice.end_sending(0, kModel);
  EXPECT_EQ(choice.choose(kModel, kStart), 0U);
}

TEST(NodeChoice, ASmallModelDoesNotWaitForTheTransferOfALargeOne) {
  const BlobRef small = {sha256("small"), 5000};
  NodeChoice choice(3);
  choice.serves(0, "a");
  choice.begin(0, 1);
  EXPECT_TRUE(choice.begin_sending(0, kModel));
  EXPECT_EQ(choice.choose(small, kStart), 0U);
  choice.begin(0, 1);
  EXPECT_TRUE(choice.begin_sending(0, small));
  EXPECT_FALSE(choice.choose({sha256("tiny"), 100}, kStart));
  choice.end_sending(0, small);
  EXPECT_FALSE(choice.choose(kOther, kStart));
}

TEST(NodeChoice, LeavesOutWhoFailedARequestWhileOthersServe) {
  NodeChoice choice(1);
  choice.serves(0, "a");
  choice.serves(1, "b");
  choice.holds(0, kModel);
  EXPECT_EQ(choice.choose(kModel, kStart, std::array<NodeId, 1>{0}), 1U);
  choice.begin(1, 1);
  EXPECT_FALSE(choice.choose(kModel, kStart, std::array<NodeId, 1>{0}));
  EXPECT_EQ(choice.choose(kModel, kStart, std::array<NodeId, 2>{0, 1}), 0U);
}

}  // namespace
}  // namespace gradmill::coordinator
