// Stores that must not be opened.
#include <filesystem>

#include "coordinator/store/fixture.h"
#include "coordinator/store/sql/schema.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/learners/trees/tree_learner.h"

namespace gradmill::coordinator::storage {
namespace {

std::string refusal_without_changes(const Sandbox& sandbox) {
  const auto before = sandbox.files();
  std::string message = refusal(sandbox.location);
  EXPECT_EQ(sandbox.files(), before);
  EXPECT_THAT(message, HasSubstr(sandbox.location.database.empty() ? "--state-dir" : "--database"));
  return message;
}

TEST_P(StoreContract, RefusesANewerSchema) {
  sandbox_.connect()->query("UPDATE gradmill SET schema_version = 99");
  EXPECT_THROW(commit({added("a")}), Error);
  leader_.reset();
  EXPECT_THAT(refusal_without_changes(sandbox_), HasSubstr("has schema version 99"));
}

TEST_P(StoreContract, RefusesTheSchemaOfVersion02AndSaysHowToConvertIt) {
  leader_.reset();
  sandbox_.connect()->query("UPDATE gradmill SET schema_version = 3");
  EXPECT_THAT(refusal_without_changes(sandbox_), HasSubstr("a coordinator of gradmill 0.3"));
}

TEST_P(StoreContract, RefusesAnotherKernel) {
  leader_.reset();
  schema::kSettings.put(*sandbox_.connect(), {"kernel", 0, "eigen"});
  EXPECT_THAT(refusal_without_changes(sandbox_), HasSubstr("was created with --kernel eigen"));
}

TEST_P(StoreContract, DoesNotResumeTheJobsOfAnotherKernelId) {
  commit({added("a"), finished("a", 1)});
  commit({added("failed"),
          StateChanged{"failed", JobState::kFailed, {"no_capacity", "", true}, 1, {}}});
  schema::kSettings.put(*sandbox_.connect(), {"kernel_id", 0, "another-instruction-set"});
  EXPECT_THAT(restart().jobs.at(0).end.message, HasSubstr("kernel changed"));
  commit({added("b")});
  const StoredState state = restart();
  EXPECT_EQ(state.jobs.at(0).state, JobState::kFailed);
  EXPECT_FALSE(state.jobs.at(1).end.resumable);
  EXPECT_EQ(state.jobs.at(2).state, JobState::kPending);
}

TEST_P(StoreContract, ResumesTheJobsWithoutTreesWithAnotherXGBoost) {
  JobSpecification ensemble = specification(1);
  ensemble.plan = EnsemblePlan();
  ensemble.ensemble()->portfolio.candidates = {std::make_shared<const ml::TreeLearner>(
      ml::TreeConfig{.problem = {ml::Objective::kCrossEntropy, 2, 2},
                     .folds = 2,
                     .inputs = {{{.width = 2}}}})};
  JobAdded trees = added("trees");
  trees.definition.specification = std::make_shared<const JobSpecification>(ensemble);
  commit({added("network"), trees});
  schema::kSettings.put(*sandbox_.connect(),
                        {"kernel_id", 0, std::string(ml::kernel_id()) + "+xgboost-1.7.4"});
  const StoredState state = restart();
  EXPECT_EQ(state.jobs.at(0).state, JobState::kPending);
  EXPECT_THAT(state.jobs.at(1).end.message, HasSubstr("kernel changed"));
}

TEST_P(StoreContract, RefusesAForeignDatabase) {
  const Sandbox foreign(GetParam());
  write_file(foreign.path("state/gradmill.db"), "");
  foreign.connect()->query("CREATE TABLE invoices (id BIGINT)");
  EXPECT_THAT(refusal_without_changes(foreign), HasSubstr("such as invoices"));
  EXPECT_THAT(foreign.connect()->table_names(), SizeIs(1));
}

TEST_P(StoreContract, RefusesABlobStoreThatBelongsElsewhere) {
  leader_.reset();
  Sandbox other(GetParam());
  other.location.blobs =
      sandbox_.location.blobs.empty() ? sandbox_.path("state/blobs") : sandbox_.location.blobs;
  EXPECT_THAT(refusal_without_changes(other), HasSubstr("belongs to a database that is missing"));
  sandbox_.location.blobs = other.location.blobs + "-typo";
  EXPECT_THAT(refusal_without_changes(sandbox_), HasSubstr("does not belong to"));
}

TEST_P(StoreContract, FinishesAnInterruptedCreation) {
  for (const bool marker_was_written : {true, false}) {
    sandbox_.connect()->query("UPDATE gradmill SET has_marker = 0");
    if (!marker_was_written) {
      sandbox_.objects()->remove("gradmill/" + leader_->state.coordinator);
    }
    EXPECT_NO_THROW(restart());
  }
}

TEST(StoreSchema, ABackupCoversEveryTable) {
  const Sandbox sandbox;
  const Leader leader(sandbox);
  // The tables `gradmill` and `blobs` are rebuilt instead of copied.
  EXPECT_THAT(sandbox.connect()->table_names(), SizeIs(schema::kDocumentTables.size() + 2));
}

TEST(StoreRefusal, OfVersion01ExplainsHowToExportModels) {
  const Sandbox sandbox;
  write_file(sandbox.path("state/identity"), "GMSTATE1\x01");
  write_file(sandbox.path("state/gradmill.db"), "");
  EXPECT_THAT(refusal_without_changes(sandbox),
              AllOf(HasSubstr("gradmill 0.1"), HasSubstr("model export")));
}

TEST(StoreRefusal, OfForeignFiles) {
  for (const char* const name : {"state/notes.txt", "state/lock", "state/gradmill.db-wal"}) {
    const Sandbox sandbox;
    write_file(sandbox.path(name), "precious");
    EXPECT_THAT(refusal_without_changes(sandbox), HasSubstr("files that gradmill did not write"));
  }
}

TEST(StoreRefusal, OfASymbolicLink) {
  const Sandbox sandbox;
  write_file(sandbox.path("precious"), "");
  std::filesystem::create_directory(sandbox.path("state"));
  std::filesystem::create_symlink("../precious", sandbox.path("state/gradmill.db"));
  EXPECT_THAT(refusal_without_changes(sandbox), HasSubstr("is not a file"));
}

TEST(StoreRefusal, OfACorruptEmptiedOrDeletedDatabase) {
  const Sandbox sandbox;
  Leader(sandbox).commit(sample_history());
  const std::string path = sandbox.path("state/gradmill.db");
  const std::string half = file_content(path).substr(0, std::filesystem::file_size(path) / 2);
  for (const std::string& content : {half, half + half, "x" + half}) {
    write_file(path, content);
    EXPECT_THAT(refusal_without_changes(sandbox), HasSubstr("is corrupt"));
  }
  write_file(path, "");
  EXPECT_THAT(refusal_without_changes(sandbox), HasSubstr("a database that is missing"));
  std::filesystem::remove(path);
  EXPECT_THAT(refusal_without_changes(sandbox), HasSubstr("a database that is missing"));
}

TEST(StoreRefusal, OfASecondCoordinatorOnSqlite) {
  const Sandbox sandbox;
  const Leader first(sandbox);
  EXPECT_THAT(failure(ErrorCode::kInvalidInput, [&] { const Leader second(sandbox); }),
              HasSubstr("is in use by process " + std::to_string(::getpid()) + " (leader:1)"));
  first.commit({added("a")});
}

TEST(StoreRefusal, OfABadUrlHidesThePassword) {
  Sandbox sandbox;
  for (const char* const url : {"postgresql://u:hunter2@127.0.0.1:1/db",
                                "postgresql://u:hunter2%zz@127.0.0.1/db",
                                "postgresql://u:hunter2/x@127.0.0.1/db",
                                "postgresql://u:x@hunter2@127.0.0.1/db",
                                "mysql://u:hunter2@127.0.0.1/db"}) {
    sandbox.location.database = url;
    EXPECT_THAT(refusal(sandbox.location), AllOf(HasSubstr("database"), Not(HasSubstr("hunter2"))));
  }
  EXPECT_THAT(sandbox.files(), IsEmpty());
}

}  // namespace

}  // namespace gradmill::coordinator::storage
