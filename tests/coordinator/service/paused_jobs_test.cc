// Which jobs have the room in memory for their data: what those that are paused, or wait in line,
// leave to others and find again.
#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::seconds;

/// There is room in memory for the data of one job, and not for that of two.
class PausedJobs : public ServiceTest {
 protected:
  PausedJobs() {
    std::uint64_t bytes = 0;
    specification_.training().rounds = 300;
    specification_.training().rule.epochs = kEpochsOfShortTask;
    specification_.training().rule.min_loss_change = 0;
    other_ = specification_;
    other_.shards.clear();
    for (unsigned n = 0; n < 7; ++n) {
      bytes += blobs_[n].ref.bytes;
      blobs_.push_back(shard(10 + n));
      other_.shards.push_back(blobs_.back().ref);
    }
    other_.training().validation = {other_.shards.front()};
    options_.blob_bytes_max = bytes * 3 / 2;
    endless_ = specification_;
    endless_.training().rule.epochs = ml::kEpochsMax;
  }

  /// As submit(), which expects it.
  bool is_accepted(const std::string& id,
                   const JobSpecification& specification,
                   const JobPriority& priority = {}) {
    HeldBlobs held = coordinator_->data().held_blobs();  // As for a client that uploads them.
    const std::vector<BlobRef> refs = specification.blobs();
    try {
      for (const Blob& blob : blobs_) {
        if (std::find(refs.begin(), refs.end(), blob.ref) != refs.end()) {
          coordinator_->data().put_blob(blob);
          held.hold({&blob.ref, 1});
        }
      }
      return coordinator_->submissions().submit(id, specification, {.priority = priority}).empty();
    } catch (const Error&) {
      return false;
    }
  }

  /// As a client does it: asks what is missing, puts it, and tries again where there is no room.
  bool is_accepted_within(std::chrono::milliseconds patience,
                          const std::string& id,
                          const JobSpecification& specification,
                          const JobPriority& priority) {
    const auto end = std::chrono::steady_clock::now() + patience;
    while (!coordinator_->submissions().submit(id, specification, {.priority = priority}).empty() &&
           !is_accepted(id, specification, priority)) {
      if (std::chrono::steady_clock::now() > end) {
        return false;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
  }

  wire::ControlJobResponse control(const std::string& id, JobCommand command) {
    return coordinator_->jobs().control(id, command, seconds(5));
  }

  JobSpecification other_;
  JobSpecification endless_;
};

TEST_F(PausedJobs, LeaveTheRoomOfTheirDataToOthers) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("undisturbed", specification_);
  const BlobRef expected = result_of(finish("undisturbed"));
  submit("paused", specification_);
  EXPECT_FALSE(is_accepted("other", other_)) << "there is no room yet";
  EXPECT_EQ(control("paused", JobCommand::kPause).state, wire::JobState::PAUSED);
  submit("other", other_);
  try {
    control("paused", JobCommand::kResume);
    ADD_FAILURE() << "there is no room for both";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnavailable);
    EXPECT_THAT(error.what(), testing::HasSubstr("(--cache-bytes), jobs use"));
  }
  EXPECT_EQ(coordinator_->jobs().details("paused").status.state, wire::JobState::PAUSED);
  EXPECT_EQ(finish("other").state, wire::JobState::SUCCEEDED);
  EXPECT_NE(control("paused", JobCommand::kResume).state, wire::JobState::PAUSED);
  const wire::JobStatus status = finish("paused");
  EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
  EXPECT_EQ(result_of(status), expected);
}

TEST_F(PausedJobs, LeaveItOverARestart) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("paused", endless_);
  control("paused", JobCommand::kPause);
  submit("other", other_);
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(finish("other").state, wire::JobState::SUCCEEDED);
  EXPECT_NE(control("paused", JobCommand::kResume).state, wire::JobState::PAUSED);
}

TEST_F(PausedJobs, LeaveNothingBehindWhoeverElseCommandsThem) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", endless_);
  std::vector<std::thread> clients;
  for (int client = 0; client < 4; ++client) {
    clients.emplace_back([&, client] {
      for (int n = 0; n < 50; ++n) {
        const bool pauses = (n + client) % 3 == 0;
        coordinator_->jobs().control("job",
                                     pauses ? JobCommand::kPause : JobCommand::kResume,
                                     std::chrono::milliseconds(client));
      }
    });
  }
  for (std::thread& client : clients) {
    client.join();
  }
  control("job", JobCommand::kCancel);
  EXPECT_EQ(finish("job").state, wire::JobState::CANCELLED);
  submit("other", other_);
  EXPECT_EQ(finish("other").state, wire::JobState::SUCCEEDED);
}

/// Two jobs run, and after a restart there is room for the data of one of them.
class LessRoom : public PausedJobs {};

TEST_F(LessRoom, IsForTheJobOfTheHigherPriority) {
  const std::uint64_t for_one = options_.blob_bytes_max;
  options_.blob_bytes_max *= 2;
  start("load-balancing", {{0, Fault::kNone}});
  submit("low", endless_);
  other_.training().rule.epochs = ml::kEpochsMax;
  EXPECT_TRUE(is_accepted("high", other_, {.level = 5}));
  const auto have_run = [&] {
    const std::vector<StoredJob> jobs = store_->load().jobs;
    return std::all_of(jobs.begin(), jobs.end(), [](const auto& job) { return job.place == 0; });
  };
  while (!have_run()) {
    static_cast<void>(coordinator_->jobs().follow({.job = "low"}, std::chrono::milliseconds(10)));
  }
  options_.blob_bytes_max = for_one;
  start_coordinator("load-balancing", {{"node", 1}});
  const std::string no_room = "is waiting for coordinator memory to load its data";
  const auto end = std::chrono::steady_clock::now() + seconds(20);
  while (!coordinator_->jobs().details("low").status.notice.starts_with(no_room) &&
         std::chrono::steady_clock::now() < end) {
    static_cast<void>(coordinator_->jobs().follow({.job = "low", .version = ~0ULL >> 1U},
                                                  std::chrono::milliseconds(10)));
  }
  EXPECT_THAT(coordinator_->jobs().details("low").status.notice, testing::StartsWith(no_room));
  EXPECT_THAT(coordinator_->jobs().details("high").status.notice,
              testing::Not(testing::StartsWith(no_room)));
}

TEST_F(LessRoom, IsMadeForAMoreUrgentJobBeforeItIsInTheLine) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("runs", endless_);
  EXPECT_FALSE(is_accepted_within(std::chrono::milliseconds(300), "equal", other_, {}));
  EXPECT_EQ(coordinator_->jobs().details("runs").status.state, wire::JobState::RUNNING);
  ASSERT_TRUE(is_accepted_within(seconds(20), "urgent", other_, {.level = 5}));
  EXPECT_EQ(finish("urgent").state, wire::JobState::SUCCEEDED);
  const auto end = std::chrono::steady_clock::now() + seconds(20);
  const auto runs = [&] {
    const wire::JobStatus status = coordinator_->jobs().details("runs").status;
    return status.state == wire::JobState::RUNNING && status.notice.empty();
  };
  while (!runs() && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_TRUE(runs()) << "its data are back";
}

TEST_F(LessRoom, IsMadeForAMoreUrgentJobThatIsResumed) {
  start("load-balancing", {{0, Fault::kNone}});
  other_.training().rule.epochs = ml::kEpochsMax;
  ASSERT_TRUE(is_accepted("urgent", other_, {.level = 5}));
  control("urgent", JobCommand::kPause);
  submit("runs", endless_);
  const auto end = std::chrono::steady_clock::now() + seconds(20);
  wire::JobState::type state = wire::JobState::PAUSED;
  while (state == wire::JobState::PAUSED && std::chrono::steady_clock::now() < end) {
    try {
      state = control("urgent", JobCommand::kResume).state;
    } catch (const Error&) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
  }
  EXPECT_EQ(state, wire::JobState::RUNNING);
}

TEST_F(LessRoom, IsFilledWhileTheCoordinatorServesAlready) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("runs", specification_);
  while (coordinator_->jobs().details("runs").status.round == 0) {
    static_cast<void>(coordinator_->jobs().follow({.job = "runs"}, std::chrono::milliseconds(10)));
  }
  store_->held_blobs = true;
  auto started = std::async(std::launch::async, [&] {
    start_coordinator("load-balancing", {{"node", 1}});
  });
  const bool has_started = started.wait_for(seconds(10)) == std::future_status::ready;
  EXPECT_TRUE(has_started) << "it reads the data of the job first";
  if (has_started) {
    EXPECT_EQ(coordinator_->jobs().details("runs").status.notice,
              "is waiting for its data to be loaded from the store");
  }
  store_->release_blobs();
  started.get();
  EXPECT_EQ(finish("runs").state, wire::JobState::SUCCEEDED);
}

TEST_F(PausedJobs, WhoseDataAreLittleForTheirWeightGetThemFirstAfterARestart) {
  options_.blob_bytes_max *= 2;
  other_.training().rule.epochs = ml::kEpochsMax;
  start("load-balancing", {{0, Fault::kNone}});
  ASSERT_TRUE(is_accepted("first", endless_));
  ASSERT_TRUE(is_accepted("heavy", other_, {.weight = 100}));
  std::future<BlobRef> read = store_->first_blob_read.get_future();
  start_coordinator("load-balancing", {{"node", 1}});
  ASSERT_EQ(read.wait_for(seconds(30)), std::future_status::ready);
  EXPECT_EQ(std::ranges::count(other_.shards, read.get()), 1);
  const auto end = std::chrono::steady_clock::now() + seconds(30);
  while (coordinator_->jobs().details("first").status.notice.find("its data") !=
         std::string::npos) {
    ASSERT_LT(std::chrono::steady_clock::now(), end) << "the other one gets its data, too";
    static_cast<void>(coordinator_->jobs().follow({.job = "first"}, std::chrono::milliseconds(10)));
  }
}

/// One job runs at a time. Beside its data there is room for that of one that waits.
class WaitingJobs : public PausedJobs {
 protected:
  WaitingJobs() {
    options_.scheduler.running_jobs_max = 1;
    endless_.shards.resize(1);
    endless_.training().validation = endless_.shards;
  }

  void wait_in_line() {
    start("load-balancing", {{0, Fault::kNone}});
    submit("undisturbed", specification_);
    expected_ = result_of(finish("undisturbed"));
    submit("runs", endless_);
    submit("waits", specification_);
    ASSERT_TRUE(is_accepted("behind", other_)) << "who waits needs no room";
  }
  void expect_that_both_end() {
    control("runs", JobCommand::kCancel);
    const wire::JobStatus status = finish("waits");
    EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
    EXPECT_EQ(result_of(status), expected_);
    EXPECT_EQ(finish("behind").state, wire::JobState::SUCCEEDED);
  }

  BlobRef expected_;
};

TEST_F(WaitingJobs, LeaveTheRoomOfTheirDataToOthersUntilTheyRun) {
  wait_in_line();
  expect_that_both_end();
}

TEST_F(WaitingJobs, DoSoOverARestart) {
  wait_in_line();
  start_coordinator("load-balancing", {{"node", 1}});
  expect_that_both_end();
}

TEST_F(WaitingJobs, HoldUpNoValidationWhileTheirDataIsRead) {
  JobSpecification endless_rounds = endless_;
  endless_rounds.training().rule.epochs = 1;
  endless_rounds.training().rounds = 1'000'000;
  options_.scheduler.running_jobs_max = 2;
  const auto finished = [&](const std::string& job) {
    return coordinator_->jobs().details(job).status.round;
  };
  const auto eventually = [&](const auto& is_so) {
    const auto end = std::chrono::steady_clock::now() + seconds(20);
    while (!is_so() && std::chrono::steady_clock::now() < end) {
      static_cast<void>(coordinator_->jobs().follow({.job = "runs", .version = ~0ULL >> 1U},
                                                    std::chrono::milliseconds(10)));
    }
    return is_so();
  };
  start("load-balancing", {{0, Fault::kNone}});
  submit("runs", endless_rounds);
  submit("ends", endless_rounds);
  submit("waits", specification_);
  EXPECT_TRUE(eventually([&] { return finished("runs") > 0 && finished("ends") > 0; }));
  start_coordinator("load-balancing", {{"node", 1}});
  const int before = finished("runs");
  EXPECT_TRUE(eventually([&] { return finished("runs") > before; }));  // Who waits has no data.
  store_->held_blobs = true;
  control("ends", JobCommand::kCancel);
  EXPECT_TRUE(eventually([&] {
    return coordinator_->jobs().details("waits").status.state == wire::JobState::RUNNING;
  }));
  const int round = finished("runs");
  EXPECT_TRUE(eventually([&] { return finished("runs") > round + 50; }));
  store_->release_blobs();
  EXPECT_EQ(finish("waits").state, wire::JobState::SUCCEEDED);
}

TEST_F(WaitingJobs, SayThatTheyHaveNoRoomOnceTheyHaveAPlace) {
  specification_.training().rule.epochs = other_.training().rule.epochs = ml::kEpochsMax;
  start("load-balancing", {{0, Fault::kNone}});
  submit("runs", endless_);
  submit("waits", specification_);
  ASSERT_TRUE(is_accepted("behind", other_));
  options_.scheduler.running_jobs_max = 3;
  start_coordinator("load-balancing", {{"node", 1}});
  const auto with_no_room = [&] {
    std::vector<std::string> jobs;
    for (const char* const job : {"waits", "behind"}) {
      if (coordinator_->jobs().details(job).status.notice.starts_with(
              "is waiting for coordinator memory to load its data")) {
        jobs.emplace_back(job);
      }
    }
    return jobs;
  };
  const auto await = [&](std::size_t count) {
    const auto end = std::chrono::steady_clock::now() + seconds(60);
    while (with_no_room().size() != count && std::chrono::steady_clock::now() < end) {
      static_cast<void>(coordinator_->jobs().follow({.job = "runs", .version = ~0ULL >> 1U},
                                                    std::chrono::milliseconds(10)));
    }
    return with_no_room();
  };
  const std::vector<std::string> jobs = await(1);
  ASSERT_THAT(jobs, testing::SizeIs(1));
  control(jobs.front() == "waits" ? "behind" : "waits", JobCommand::kCancel);
  EXPECT_THAT(await(0), testing::IsEmpty());
}

}  // namespace
}  // namespace gradmill::coordinator
