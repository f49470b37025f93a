#include "coordinator/store/backup.h"

#include <filesystem>

#include "base/file_limit.h"
#include "coordinator/store/fixture.h"
#include "coordinator/store/sql/sqlite.h"
#include "sweep.h"

namespace gradmill::coordinator::storage {
namespace {

TEST_P(StoreContract, ABackupRestoresIntoAnotherKindAndBack) {
  commit(sample_history());
  leader_->store->accounts()->save("users");
  leader_->store->audit()->append("", "line");
  const std::string table(kFileChunkBytesMax + 9, 't');
  const FileRef file = leader_->upload("ä.csv", table);
  jobs().collect_garbage();
  restart(9);
  const BackupSummary summary = write_backup(sandbox_.location, sandbox_.path("first"));
  EXPECT_EQ(summary.jobs, 3U);
  EXPECT_EQ(summary.model_versions, 1U);
  EXPECT_EQ(summary.blob_bytes, jobs().bytes());
  EXPECT_EQ(std::filesystem::status(sandbox_.path("first")).permissions(),
            std::filesystem::perms(0600));

  const Sandbox embedded;
  const Sandbox same_kind(GetParam());
  restore_backup(sandbox_.path("first"), embedded.location);
  write_backup(embedded.location, sandbox_.path("second"));
  EXPECT_EQ(restore_backup(sandbox_.path("second"), same_kind.location).jobs, 3U);
  for (const Sandbox* const target : {&embedded, &same_kind}) {
    const Leader restored(*target);
    EXPECT_THAT(restored.jobs->collect_garbage().files, IsEmpty());
    EXPECT_EQ(restored.describe(), leader_->describe());
    EXPECT_TRUE(restored.download(file) == table);
    EXPECT_EQ(restored.upload(file.name, "").version, 2);
    EXPECT_GT(restored.state.epoch, leader_->state.epoch);
    EXPECT_NE(restored.state.coordinator, leader_->state.coordinator);
  }
}

TEST_P(StoreContract, APartialBackupRestoresTheRestAndCanBeRepaired) {
  commit({added_with("a", large_blob(1))});
  const std::string content(*large_blob(1).bytes);
  const FileRef bad = leader_->upload("bad", content);
  const FileRef good = leader_->upload("good", "intact");
  sandbox_.corrupt(large_blob(1));
  const std::string path = sandbox_.path("partial");
  const std::vector<SkippedItem> skipped = {{"file", "bad@1"}, {"job", "a"}};
  const auto proceed = [] {};
  EXPECT_TRUE(write_backup(sandbox_.location, path, proceed, OnCorrupt::kSkip).skipped == skipped);

  const Sandbox target(GetParam());
  EXPECT_TRUE(restore_backup(path, target.location).skipped == skipped);
  const Leader restored(target);
  EXPECT_EQ(restored.download(good), "intact");
  EXPECT_THAT(failure(ErrorCode::kFailed, [&] { std::ignore = restored.download(bad); }),
              HasSubstr("missing or corrupt"));
  std::ignore = restored.upload("copy", content);
  EXPECT_TRUE(restored.download(bad) == content);
}

TEST_P(StoreContract, ObjectsAreNotDeletedDuringABackup) {
  commit({added("a"), finished_large("a", 1)});
  auto backup = sandbox_.connect();
  backup->hold_backup_lock();
  commit({finished_large("a", 2)});
  jobs().collect_garbage();
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(2));
  if (GetParam().postgresql) {  // A disconnect would release the lock asynchronously.
    backup->query("SELECT pg_advisory_unlock_all()");
  }
  backup.reset();
  jobs().collect_garbage();
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(1));
}

TEST_P(StoreContract, RestoreRefusesAStoreThatIsInUseOrNotEmpty) {
  const auto restore = [&] { restore_backup(sandbox_.path("backup"), sandbox_.location); };
  write_backup(sandbox_.location, sandbox_.path("backup"));
  sandbox_.connect()->query("UPDATE gradmill SET lease_expires_ms = $1", {INT64_MAX});
  EXPECT_THAT(failure(ErrorCode::kInvalidInput, restore), HasSubstr("is in use by"));
  commit({added("a")});
  leader_->store->release_lease();
  EXPECT_THAT(failure(ErrorCode::kInvalidInput, restore), HasSubstr("is not empty"));
}

TEST(Backup, ThatFailsChangesNoFile) {
  const Sandbox sandbox;
  const auto fails = [&](ErrorCode code, const std::string& name) {
    const auto before = sandbox.files();
    std::string message =
        failure(code, [&] { write_backup(sandbox.location, sandbox.path(name)); });
    EXPECT_EQ(sandbox.files(), before);
    return message;
  };
  EXPECT_THAT(fails(ErrorCode::kInvalidInput, "new"), HasSubstr("contains no gradmill store"));
  Leader(sandbox).commit({added_with("a", large_blob(1))});
  write_file(sandbox.path("precious"), "content");
  EXPECT_THAT(fails(ErrorCode::kInvalidInput, "precious"), HasSubstr("already exists"));
  EXPECT_THAT(fails(ErrorCode::kInvalidInput, "missing/new"), HasSubstr("cannot be created"));
  {
    const FileLimit limit(100'000);
    EXPECT_THAT(fails(ErrorCode::kFailed, "new"), HasSubstr("out of disk space"));
  }
  const auto untouched = sandbox.files();
  failure(ErrorCode::kCancelled, [&] {
    write_backup(sandbox.location, sandbox.path("new"), [] {
      throw Error(ErrorCode::kCancelled, "interrupted");
    });
  });
  EXPECT_EQ(sandbox.files(), untouched);
  sandbox.corrupt(large_blob(1));
  EXPECT_THAT(fails(ErrorCode::kFailed, "new"), HasSubstr("cannot back up the job a"));
}

class CorruptBackup : public testing::Test {
 protected:
  CorruptBackup() {
    Leader(source_).commit(sample_history());
    write_backup(source_.location, file_);
    intact_ = file_content(file_);
  }

  void expect_refused() const {
    const Sandbox target;
    EXPECT_THAT(failure(ErrorCode::kInvalidInput, [&] { restore_backup(file_, target.location); }),
                HasSubstr(file_ + " is corrupt"));
    EXPECT_THAT(target.files(), IsEmpty());
  }

  const Sandbox source_;
  const std::string file_ = source_.path("backup");
  std::string intact_;
};

TEST_F(CorruptBackup, IsRefusedBeforeTheTargetIsCreated) {
  for (const std::string& content :
       {std::string(), std::string(999, 'x'), intact_.substr(0, intact_.size() / 2)}) {
    write_file(file_, content);
    expect_refused();
  }
  for (const char* const edit :
       {"DELETE FROM events", "DELETE FROM chunks", "UPDATE models SET number = 7"}) {
    write_file(file_, intact_);
    sqlite_connector(file_, {})()->query(edit);
    expect_refused();
  }
}

TEST_F(CorruptBackup, WithAFlippedBitIsRefusedOrRestoresTheSameState) {
  const std::string expected = Leader(source_).describe();
  std::size_t seen = 0;
  for (std::size_t offset = 0; offset < intact_.size(); ++offset) {
    if (intact_[offset] == 0 || seen++ % (std::size_t{97} * sweep_stride()) != 0) {
      continue;  // Zeros are mostly unused space.
    }
    std::string content = intact_;
    content[offset] ^= 4;
    write_file(file_, content);
    const Sandbox target;
    try {
      restore_backup(file_, target.location);
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput) << offset << error.what();
      continue;
    }
    EXPECT_EQ(Leader(target).describe(), expected) << offset;
  }
}

}  // namespace

}  // namespace gradmill::coordinator::storage
