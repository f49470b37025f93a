// Fails each write, sync, rename and removal in the state directory once. Nothing may be lost, and
// results must be bit-identical.

#include <cerrno>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "system/cluster.h"
#include "system/strike_points.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;

constexpr int kMostCalls = 1000;
#ifdef __SANITIZE_ADDRESS__
constexpr int kStepMin =
    80;  // Each failure needs a new coordinator, which starts slowly in such builds.
#else
constexpr int kStepMin = 1;
#endif

class DiskFaults : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override { ASSERT_EQ(undisturbed_.size(), 64U) << undisturbed_; }

  /// Starts a coordinator with an injected failure. If start-up fails, expects a one-line error.
  void start(int call) {
    cluster_.relaunch_coordinator(
        struck_at(cluster_, GetParam() + (":" + std::to_string(call) + ":" + std::to_string(EIO))));
    if (announced_port(cluster_.coordinator()) == 0) {
      EXPECT_EQ(cluster_.coordinator().wait(seconds(10)), 2) << cluster_.coordinator().err();
      expect_names_the_store(cluster_.coordinator().err());
      struck_at_start_ = true;
      cluster_.restart_coordinator();
    }
  }

  static void expect_names_the_store(const std::string& message) {
    EXPECT_THAT(message, testing::ContainsRegex("state directory|blob (store|directory)"));
  }

  /// A request that is refused names the cause, and succeeds once the store has recovered.
  static Ended until_accepted(const std::function<Ended()>& request) {
    Ended result = request();
    if (result.code != 0) {
      EXPECT_EQ(result.code, 1) << result.err;
      expect_names_the_store(result.err);
      EXPECT_TRUE(eventually([&] { return (result = request()).code == 0; })) << result.err;
    }
    return result;
  }

  /// Trains and deletes a job with an injected failure. Returns whether the failure was triggered.
  bool survives(const std::string& directory, int call) {
    cluster_.use_state_directory(directory);
    struck_at_start_ = false;
    start(call);
    const Ended result = until_accepted([&] { return cluster_.train(job_); });
    EXPECT_EQ(hash_of(result), undisturbed_) << result.err << cluster_.coordinator().err();
    EXPECT_EQ(cluster_.ask({"job", "show", "job"}).at("state"), "succeeded");
    until_accepted([&] { return cluster_.client({"job", "delete", "job"}); });
    until_accepted([&] { return cluster_.client({"gc"}); });
    EXPECT_EQ(cluster_.ask({"job", "list"}).size(), 0U);
    return struck_at_start_ ||
           cluster_.coordinator().err().find("struck by the test") != std::string::npos;
  }

  const ScratchDirectory data_;
  const std::vector<std::string> job_ = struck_job(data_, 3);
  Cluster cluster_{with_paced_rounds()};
  const std::string undisturbed_ = hash_of(cluster_.train(job_));
  bool struck_at_start_ = false;
};

TEST_P(DiskFaults, LoseNoData) {
  const ScratchDirectory directory;
  const int step = std::max(kStepMin, strike_step(GetParam()));
  int failures = 0;
  for (int call = 1; call <= kMostCalls; call += step) {
    SCOPED_TRACE(GetParam() + (":" + std::to_string(call)));
    if (!survives(directory.path(std::to_string(call)), call)) {
      break;
    }
    ++failures;
  }
  EXPECT_GE(failures, 1);
  EXPECT_LT(failures * step, kMostCalls);
  RecordProperty("failures", failures);
}

INSTANTIATE_TEST_SUITE_P(Of, DiskFaults, strike_points(), strike_point_name);

}  // namespace
}  // namespace gradmill::system_test
