// Garbage collection and corruption.
#include "blob/s3_signature.h"
#include "blob/url_transfers.h"
#include "coordinator/store/backup.h"
#include "coordinator/store/blob_parts.h"
#include "coordinator/store/fixture.h"
#include "support/paths.h"

namespace gradmill::coordinator::storage {
namespace {

TEST_P(StoreContract, SupersededCheckpointsAreDeletedByTheCommit) {
  commit({added("a"), finished("a", 1)});
  EXPECT_THAT(sandbox_.object_keys(), IsEmpty()) << "small blobs are stored inline";
  for (std::uint32_t round = 2; round < 8; round += 2) {
    const BlobPin pin = jobs().put_blobs(std::array{large_blob(round), large_blob(round + 1)});
    commit({finished_large("a", round), finished_large("a", round + 1)});
  }
  commit({finished_large("a", 8), ended("a")});
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(1));
  EXPECT_THAT(jobs().collect_garbage().files, IsEmpty());
}

TEST_P(StoreContract, ReplacingAnEntryKeepsTheBlobsOfOtherEntriesAndJobs) {
  commit({added("a"), fitted("a", 4), finished_large("a", 1), added("b"), finished_large("b", 1)});
  commit({finished_large("a", 2)});
  jobs().collect_garbage();
  EXPECT_TRUE(leader_->has(large_blob(1)));
  EXPECT_TRUE(leader_->has(make_blob("fit 4")));
}

TEST_P(StoreContract, ASharedBlobIsCollectedAfterItsLastReference) {
  const Blob shard = large_blob(1);
  commit({added_with("a", shard), added_with("b", shard)});
  EXPECT_THAT(jobs().list_garbage({.jobs = {"a"}}).files, IsEmpty());
  const Garbage listed = jobs().list_garbage({.jobs = {"a", "b"}});
  EXPECT_EQ(listed.bytes, jobs().bytes());
  commit({JobRemoved{"a"}});
  EXPECT_THAT(jobs().collect_garbage().files, IsEmpty());
  EXPECT_TRUE(leader_->has(shard));
  commit({JobRemoved{"b"}});
  EXPECT_EQ(jobs().collect_garbage().bytes, listed.bytes);
  EXPECT_THAT(sandbox_.object_keys(), IsEmpty());
}

/// Uploads `content` as a node would, and claims that it is the blob `ref`. Returns the pin.
BlobPin upload_directly(DirectStore& store, const BlobRef& ref, std::string_view content) {
  const DirectUpload upload = store.begin_upload(ref, blob::content_md5(content));
  EXPECT_EQ(upload.finish(), nullptr) << "nothing has arrived yet";
  try {
    blob::PresignedTransfers().upload(upload.request, content, {});
  } catch (const Error&) {  // Some services check the digest.
  }
  return upload.finish();
}

JobCommitted with_output(const std::string& job, const BlobRef& uploaded) {
  JobCommitted record = finished(job, 1);
  record.commit.outputs[7] = {uploaded, nullptr};
  return record;
}

TEST_P(StoreContract, AnUploadOfANodeLastsAsLongAsItsPinOrACommit) {
  if (jobs().direct() == nullptr) {
    GTEST_SKIP() << "it needs S3";
  }
  const Blob kept = large_blob(1);
  const Blob dropped = large_blob(2);
  std::array pins = {upload_directly(*jobs().direct(), kept.ref, *kept.bytes),
                     upload_directly(*jobs().direct(), dropped.ref, *dropped.bytes)};
  jobs().collect_garbage();
  EXPECT_TRUE(leader_->has(kept) && leader_->has(dropped));
  commit({added("a"), with_output("a", kept.ref)});
  restart();  // As after a crash, nothing has released the pins.
  pins = {};
  jobs().collect_garbage();
  EXPECT_TRUE(leader_->has(kept));
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(1));
}

TEST_P(StoreContract, AnUploadOfANodeReplacesOnlyACorruptBlob) {
  if (jobs().direct() == nullptr) {
    GTEST_SKIP() << "it needs S3";
  }
  const Blob shard = large_blob(1);
  commit({added_with("a", shard)});
  for (const bool is_repair : {false, true}) {
    if (is_repair) {
      sandbox_.corrupt(shard);
      EXPECT_FALSE(leader_->has(shard));
    }
    BlobPin pin =
        upload_directly(*jobs().direct(), shard.ref, *large_blob(is_repair ? 1 : 2).bytes);
    commit({with_output("a", shard.ref)});
    restart();
    pin.reset();
    jobs().collect_garbage();
    EXPECT_TRUE(leader_->has(shard));
  }
}

/// Returns versions that differ only in one weight of their head.
ModelAdded head_on_backbone(std::uint32_t version) {
  std::string bytes = file_content(source_path("tests/data/models-0.3/images-head.safetensors"));
  bytes[split_blob(make_blob(bytes)).at(0).ref.bytes - sizeof(float)] = static_cast<char>(version);
  ModelAdded record = registered("heads", version);
  record.file = make_blob(bytes);
  record.version.file = record.file.ref;
  record.version.backbone.emplace();
  return record;
}

TEST_P(StoreContract, VersionsShareTheirBackboneUntilTheLastIsDeleted) {
  const ModelAdded second = head_on_backbone(2);
  const std::uint64_t head = split_blob(second.file).at(0).ref.bytes;
  commit({head_on_backbone(1), second});
  EXPECT_EQ(jobs().space().at("models"), 2 * head);
  EXPECT_EQ(jobs().space().at("backbones"), second.file.ref.bytes - head);
  EXPECT_GT(jobs().space().at("database"), 0);

  const Sandbox copy(GetParam());
  EXPECT_EQ(write_backup(sandbox_.location, copy.path("backup")).blob_bytes, jobs().bytes());
  restore_backup(copy.path("backup"), copy.location);
  EXPECT_TRUE(Leader(copy).has(second.file));

  EXPECT_EQ(jobs().list_garbage({.models = {{"heads", 1}}}).bytes, head);
  commit({ModelRemoved{"heads", 1}});
  EXPECT_EQ(jobs().collect_garbage().bytes, head);
  restart();
  BlobPin pin = jobs().pin_blobs({&second.file.ref, 1});
  commit({ModelRemoved{"heads"}});
  jobs().collect_garbage();
  EXPECT_THAT(jobs().missing_blobs({&second.file.ref, 1}), IsEmpty());
  pin.reset();
  jobs().collect_garbage();
  EXPECT_EQ(jobs().bytes(), 0U);
}

TEST_P(StoreContract, ACorruptBackboneIsReportedAndRepairedByTheNextVersion) {
  const ModelAdded first = head_on_backbone(1);
  commit({first});
  sandbox_.corrupt(split_blob(first.file).at(1));
  EXPECT_FALSE(leader_->has(first.file));
  EXPECT_THAT(
      failure(ErrorCode::kFailed, [&] { write_backup(sandbox_.location, sandbox_.path("b")); }),
      HasSubstr("heads@1"));
  commit({head_on_backbone(2)});
  EXPECT_TRUE(leader_->has(first.file));
}

TEST_P(StoreContract, PinnedBlobsAreNotCollected) {
  std::vector<Blob> many = {large_blob(1), make_blob("")};
  for (int i = 0; i < 300; ++i) {
    many.push_back(make_blob(std::to_string(i)));
  }
  BlobPin pin = jobs().put_blobs(many);
  EXPECT_THAT(jobs().list_garbage({}).files, IsEmpty());
  EXPECT_THAT(jobs().collect_garbage().files, IsEmpty());
  EXPECT_TRUE(leader_->has(many[0]) && leader_->has(many[1]) && leader_->has(many.back()));
  pin.reset();
  EXPECT_THAT(jobs().collect_garbage().files, SizeIs(many.size()));
}

TEST_P(StoreContract, APinProtectsBlobsThatAreStoredLater) {
  const std::array uploads = {large_blob(1), make_blob("small")};
  const std::array refs = {uploads[0].ref, uploads[1].ref};
  BlobPin pin = jobs().pin_blobs(refs);
  EXPECT_THAT(jobs().missing_blobs(refs), ElementsAre(refs[0].digest, refs[1].digest));
  std::ignore = jobs().put_blobs(uploads);
  EXPECT_THAT(jobs().collect_garbage().files, IsEmpty());
  EXPECT_THAT(jobs().missing_blobs(refs), IsEmpty());
  pin.reset();
  EXPECT_THAT(jobs().collect_garbage().files, SizeIs(2));
  EXPECT_THAT(jobs().missing_blobs(refs), SizeIs(2));
}

TEST_P(StoreContract, StreamsALargeBlobIntoTheDiskCache) {
  const Blob shard = large_blob(1);
  const BlobPin pin = jobs().put_blobs({&shard, 1});
  BlobCache cache({.memory_bytes = 0});
  const Blob found = jobs().read_blob(shard.ref, &cache).value();
  EXPECT_TRUE(is_file_backed(found.bytes) && *found.bytes == *shard.bytes);
  sandbox_.corrupt(shard);
  EXPECT_FALSE(jobs().read_blob(shard.ref, &cache));
}

TEST_P(StoreContract, CollectsOrphansButNoForeignObjects) {
  const std::string name = "/" + sha256("x").hex() + "-1-0123456789abcdef";
  const std::string id = leader_->state.coordinator;
  const auto objects = sandbox_.objects();
  const std::array keys = {id + name, "other" + name, id + "/notes", id + name + "-copy"};
  for (const std::string& key : keys) {
    objects->put(std::array{blob::Object{key, make_blob("x")}});
  }
  EXPECT_THAT(jobs().collect_garbage().files, ElementsAre(keys[0]));
  for (const std::string& key : keys) {
    EXPECT_EQ(objects->has(key), key != keys[0]) << key;
  }
}

TEST_P(StoreContract, ACorruptBlobIsNotServedAndIsRepairedByStoringItAgain) {
  for (const Blob& shard : {make_blob("small"), large_blob(1)}) {
    commit({added_with("a", shard)});
    sandbox_.corrupt(shard);
    EXPECT_FALSE(leader_->has(shard));
    commit({added_with("a", shard)});
    EXPECT_TRUE(leader_->has(shard));
    sandbox_.corrupt(shard);  // This time no read has noticed.
    std::ignore = jobs().put_blobs({&shard, 1});
    EXPECT_TRUE(leader_->has(shard));
  }
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(1));
}

TEST_P(StoreContract, ACorruptCheckpointFailsOnlyItsJob) {
  commit({added("a"), finished_large("a", 1), added("b"), fitted("b", 3), finished("b", 1)});
  sandbox_.corrupt(large_blob(1));
  sandbox_.corrupt(make_blob("fit 3"));
  const StoredState state = restart();
  EXPECT_EQ(state.jobs.at(0).state, JobState::kFailed);
  EXPECT_THAT(state.jobs.at(0).end.message, HasSubstr("checkpoint is missing or corrupt"));
  EXPECT_EQ(state.jobs.at(1).state, JobState::kPending);
  EXPECT_THAT(state.jobs.at(1).durable.entries, ElementsAre(testing::Key(0U)));
  EXPECT_EQ(restart().jobs.at(0).ended_ms, state.jobs.at(0).ended_ms);
}

TEST_P(StoreContract, AFailedJobKeepsItsWorkUntilItIsReleased) {
  commit({added("a"),
          finished_large("a", 1),
          StateChanged{"a", JobState::kFailed, {"no_capacity", "", true}, 1, {}}});
  EXPECT_TRUE(restart().jobs.at(0).end.resumable);
  jobs().collect_garbage();
  const SavedWork work = jobs().saved_work("a").value();
  EXPECT_THAT(work.rounds, SizeIs(1));
  EXPECT_NE(work.entries.at(0).blobs.at(0).bytes, nullptr);
  sandbox_.corrupt(large_blob(1));
  EXPECT_FALSE(jobs().saved_work("a"));
  commit({JobReleased{"a"}});
  EXPECT_FALSE(restart().jobs.at(0).end.resumable);
  EXPECT_TRUE(jobs().saved_work("a").value().entries.empty());
}

TEST_P(StoreContract, CorruptRowsAreNotServed) {
  commit(sample_history());
  leader_->store->accounts()->save("users");
  sandbox_.connect()->query("UPDATE events SET content = '{}'");
  EXPECT_THAT(failure(ErrorCode::kFailed, [&] { std::ignore = jobs().events("running", 0, 9); }),
              HasSubstr("is corrupt"));
  sandbox_.connect()->query("UPDATE accounts SET number = 4");
  failure(ErrorCode::kInvalidInput, [&] { std::ignore = leader_->store->accounts()->load(); });
  sandbox_.connect()->query("UPDATE progress SET content = '{}'");
  EXPECT_THAT(failure(ErrorCode::kInvalidInput, [&] { restart(); }), HasSubstr("restore a backup"));
}

}  // namespace

}  // namespace gradmill::coordinator::storage
