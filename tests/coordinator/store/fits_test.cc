#include <algorithm>
#include <filesystem>
#include <set>

#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"
#include "ml/ensemble.h"

namespace gradmill::coordinator {
namespace {

/// An ensemble of four members with so many hidden units; the larger ones are written ahead.
class StoredFits : public StateFolder, public testing::WithParamInterface<std::uint32_t> {
 protected:
  static JobAdded ensemble(const std::string& name, std::uint64_t seed = 1) {
    JobAdded job = added(name);
    JobSpecification whole;
    whole.shards.assign(4, job.specification->shards.front());
    whole.training().rounds = 4;
    ml::TrainingRule& rule = whole.training().rule;
    rule.topology.units = {2, GetParam(), GetParam(), 2};
    rule.optimizer = ml::Optimizer::kAdam;
    rule.learning_rate = 0.1;
    rule.epochs = 1;
    rule.batch_size = 3;
    rule.members = 4;
    rule.seed = seed;
    job.weights = make_blob(std::string(ml::weight_bytes(rule), '\0'));
    job.shard_rows.assign(4, 10);
    job.specification = std::make_shared<const JobSpecification>(whole);
    return job;
  }

  [[nodiscard]] FitFinished fit(std::uint32_t number) const {
    return {"a",
            {{.shard = number, .node = "node:1", .epochs = 7},
             make_blob(std::string(job_.weights.ref.bytes / 4, static_cast<char>(number)))},
            {}};
  }

  [[nodiscard]] RoundFinished joined(std::uint32_t round) const {
    RoundFinished record = finished("a", round);
    record.checkpoint = {};
    record.checkpoint.round = round;
    record.checkpoint.weights = job_.weights;
    record.checkpoint.server = std::make_shared<const ml::ServerState>();
    return record;
  }

  /// The fits that a start finds of the last job, in its weights or beside them.
  std::set<std::uint32_t> found() {
    const StoredState state = open_state_folder(path(), "test")->load();
    EXPECT_THAT(state.notes, testing::IsEmpty());
    const StoredJob& job = state.jobs.at(state.jobs.size() - 1);
    std::set<std::uint32_t> fits;
    for (std::uint32_t number = 0; number < job.checkpoint.round; ++number) {
      fits.insert(number);
    }
    for (const FinishedFit& one : job.fits) {
      EXPECT_EQ(one.result.ref, fit(one.task.shard).fit.result.ref);
      EXPECT_EQ(one.task.epochs, 7U);
      EXPECT_TRUE(fits.insert(one.task.shard).second);
    }
    return fits;
  }

  const JobAdded job_ = ensemble("a");
};

TEST_P(StoredFits, StayUntilTheyHaveJoinedOrTheJobEnds) {
  commit({job_, fit(2), fit(0)});
  EXPECT_THAT(found(), testing::ElementsAre(0, 2));
  put(job_folder("a") + "/fit-2", "somebody's notes");
  commit({joined(1), moved("a", JobState::kPaused)});
  EXPECT_FALSE(std::filesystem::exists(job_folder("a") + "/fit-1"));
  EXPECT_THAT(found(), testing::ElementsAre(0, 2));
  commit({ended("a")});
  EXPECT_THAT(names_in(job_folder("a")),
              testing::UnorderedElementsAre("fit-2", "job", "state", "weights-0", "weights-1"));
}

TEST_P(StoredFits, OfWhichThereAreManyGoSomeAtATime) {
  commit({job_, fit(2)});
  const auto store = open_state_folder(path(), "test");
  static_cast<void>(store->load());
  const std::string one = content(job_folder("a") + "/fit-3");
  for (int number = 4; number < 43; ++number) {
    put(job_folder("a") + "/fit-" + std::to_string(number), one);
  }
  const auto fits = [&] {
    return std::ranges::count_if(names_in(job_folder("a")),
                                 [](const std::string& name) { return name.starts_with("fit-"); });
  };
  store->commit(std::vector<Record>{moved("a", JobState::kCancelled)});
  EXPECT_GE(fits(), 20);
  while (store->tidy()) {
  }
  EXPECT_EQ(fits(), 0);
}

TEST_P(StoredFits, ThatAreDamagedOrOfAnotherJobDoNotCount) {
  commit({job_, fit(1), fit(2)});
  std::string bytes = content(job_folder("a") + "/fit-2");
  bytes.back() = 'x';
  put(job_folder("a") + "/fit-2", bytes);
  EXPECT_THAT(found(), testing::ElementsAre(2));
  commit({ensemble("b", 2)});
  put(job_folder("b") + "/fit-3", content(job_folder("a") + "/fit-3"));
  EXPECT_THAT(found(), testing::IsEmpty());
}

TEST_P(StoredFits, AreNotWrittenIfTheSameCommitMakesThemNeedless) {
  const auto store = open_state_folder(path(), "test");
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{job_});
  const std::vector<Record> records = {fit(0), joined(1), fit(2), ended("a")};
  store->write_ahead(records);
  EXPECT_THAT(names_in(path()), testing::Each(testing::Not(testing::StartsWith("fit-"))));
}

TEST_P(StoredFits, SurviveACrashAtEveryStep) {
  const std::vector<Record> records = {fit(3), joined(1)};
  FaultyFileSystem files;
  for (unsigned step = 1; step == 1 || files.failed(); ++step) {
    std::filesystem::remove_all(path());
    commit({job_, fit(0), fit(2)});
    files.fail(FaultyFileSystem::Fault::kNone, 0);
    try {
      const auto store = open_state_folder(path(), "test", files);
      static_cast<void>(store->load());
      files.fail(FaultyFileSystem::Fault::kCrash, step);
      store->write_ahead(records);
      store->commit(records);
    } catch (const Crash&) {
      EXPECT_THAT(found(), testing::IsSupersetOf({0, 2})) << step;
    }
    EXPECT_THAT(names_in(path()), testing::Each(testing::Not(testing::EndsWith(".new")))) << step;
  }
  EXPECT_THAT(found(), testing::ElementsAre(0, 2, 3));
}

INSTANTIATE_TEST_SUITE_P(Units, StoredFits, testing::Values(3, 520));

}  // namespace

}  // namespace gradmill::coordinator
