// The versioned file store, on every back end.
#include <future>

#include "coordinator/store/blob_refs.h"
#include "coordinator/store/fixture.h"

namespace gradmill::coordinator::storage {
namespace {

std::vector<std::string> references_to(const std::vector<FileVersion>& files) {
  std::vector<std::string> references;
  references.reserve(files.size());
  for (const FileVersion& file : files) {
    references.push_back(file.ref().text());
  }
  return references;
}

/// Returns the files a and b, which share `chunk`.
std::vector<FileManifest> packed_files(const Blob& chunk) {
  return {{{"a"}, {{chunk.ref, 0, 3}}}, {{"b"}, {{chunk.ref, 3, chunk.ref.bytes - 3}}}};
}

TEST_P(StoreContract, FileVersionsSurviveARestartAndTheirNumbersAreNotReused) {
  const std::string large = std::string(kFileChunkBytesMax, 'x') + "tail";
  EXPECT_EQ(leader_->upload("a", large).version, 1);
  EXPECT_EQ(leader_->upload("a", "").version, 2);
  restart();
  jobs().collect_garbage();
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(2)) << "small chunks are objects too";
  EXPECT_TRUE(leader_->download({"a", 1}) == large);
  EXPECT_EQ(leader_->download({"a"}), "");
  EXPECT_THAT(references_to(leader_->files->remove(std::array{FileRef{"a"}}, "")),
              ElementsAre("a@2", "a@1"));
  EXPECT_THAT(sandbox_.object_keys(), IsEmpty());
  EXPECT_EQ(leader_->upload("a", "new").version, 3);
  failure(ErrorCode::kNotFound, [&] { std::ignore = leader_->download({"a", 1}); });
}

TEST_P(StoreContract, FilesAreListedInByteOrder) {
  for (const char* const name : {"d/ä", "e", "d/b", "d/b", "d", "d/B", "c/ö"}) {
    std::ignore = leader_->upload(name, "");
  }
  FileStore& files = *leader_->files;
  EXPECT_THAT(references_to(files.list("", "", 2)), ElementsAre("c/ö@1", "d@1"));
  EXPECT_THAT(references_to(files.list("d/", "", 9)), ElementsAre("d/B@1", "d/b@2", "d/ä@1"));
  EXPECT_THAT(references_to(files.list("", "d/b", 9)), ElementsAre("d/ä@1", "e@1"));
  EXPECT_THAT(references_to(files.versions("d/b", 2, 9)), ElementsAre("d/b@1"));
}

TEST_P(StoreContract, FileChangesAreAtomicAndIdempotentAcrossLeaders) {
  const Blob chunk = make_blob("onetwo");
  const std::vector<FileManifest> both = packed_files(chunk);
  leader_->files->stage_chunk(chunk);
  restart();
  jobs().collect_garbage();
  EXPECT_THAT(leader_->files->commit(both, "put").missing, ElementsAre(chunk.ref.digest));
  EXPECT_THAT(leader_->files->list("", "", 9), IsEmpty());

  leader_->files->stage_chunk(chunk);
  jobs().collect_garbage();
  const std::vector<FileVersion> added = leader_->files->commit(both, "put").added;
  EXPECT_THAT(references_to(added), ElementsAre("a@1", "b@1"));
  const std::array first{FileRef{"a"}};
  const std::vector<FileVersion> removed = leader_->files->remove(first, "rm");
  std::ignore = leader_->upload("a", "newer");
  restart();
  EXPECT_EQ(leader_->files->commit(both, "put").added, added);
  EXPECT_EQ(leader_->files->remove(first, "rm"), removed);
  EXPECT_EQ(leader_->download({"a"}), "newer");
  EXPECT_EQ(leader_->download({"b"}), "two");
}

TEST_P(StoreContract, ExpiresTheIdempotencyKeysOfFileChanges) {
  for (const char* const name : {"a", "b", "c"}) {
    std::ignore = leader_->upload(name, "content");
    sandbox_.connect()->query("UPDATE file_calls SET number = number - $1",
                              {std::chrono::milliseconds(std::chrono::hours(16)).count()});
    std::ignore = leader_->files->remove(std::array{FileRef{name}}, name);
  }
  EXPECT_EQ(sandbox_.connect()->query("SELECT name FROM file_calls").size(), 2U);
}

TEST_P(StoreContract, RepackingRemovesADeletedFileFromASharedChunk) {
  FileStore& files = *leader_->files;
  const Blob chunk = make_blob("oneSECRETtwo");
  const std::vector<FileManifest> packed = {{{"ä"}, {{chunk.ref, 9, 3}, {chunk.ref, 0, 3}}},
                                            {{"b"}, {{chunk.ref, 3, 6}}},
                                            {{"b"}, {{chunk.ref, 10, 1}}}};
  files.stage_chunk(chunk);
  std::ignore = files.commit(packed, "");
  EXPECT_THAT(references_to(files.remove(files.old_versions(1), "")), ElementsAre("b@1"));
  files.repack();
  EXPECT_EQ(jobs().bytes(), 6U);
  EXPECT_EQ(leader_->download({"ä"}), "twoone");

  const BlobRef in_use = files.open({"b"}).extents.at(0).chunk;
  files.remove(std::array{FileRef{"ä"}}, "");
  files.repack();
  jobs().collect_garbage();
  EXPECT_EQ(*files.read_chunk(in_use).bytes, "onetwo") << "a download in progress continues";
  EXPECT_EQ(jobs().space().at("files"), 1);
  EXPECT_EQ(leader_->download({"b"}), "w");
}

TEST_P(StoreContract, OnlyFinishedJobsLoseTheDataOfADeletedFile) {
  const FileRef first = leader_->upload("a", "");
  const FileRef deleted = leader_->upload("b", "");
  const FileRef last = leader_->upload("c", "");
  const auto many = [&](std::size_t leading, std::vector<FileRef> files) {
    files.insert(files.begin(), leading, first);
    return files;
  };
  // Job 2 is as version 0.3 recorded more than 1,000 files.
  const std::vector<std::vector<FileRef>> inputs = {{deleted},
                                                    {first},
                                                    many(kFilesPerCallMax - 1, {last}),
                                                    many(kFilesPerCallMax, {last}),
                                                    {deleted},
                                                    many(kFilesPerCallMax, {deleted, last})};
  for (std::uint32_t n = 0; n < inputs.size(); ++n) {
    const std::string id = std::to_string(n);
    JobAdded job = added_with(id, large_blob(n));
    std::vector<Blob> lists;
    job.options.record_inputs(inputs[n], lists);
    const BlobPin pin = jobs().put_blobs(lists);
    commit({job});
    if (n > 0) {
      commit({ended(id)});
    }
  }
  jobs().collect_garbage();
  const Garbage expected = jobs().list_garbage({.files = {deleted}});
  leader_->files->remove({&deleted, 1}, "");
  jobs().release_job_data();
  EXPECT_EQ(jobs().collect_garbage().bytes, expected.bytes);
  for (std::uint32_t n = 0; n < inputs.size(); ++n) {
    EXPECT_EQ(leader_->has(large_blob(n)), n < 4) << n;
  }
}

TEST_P(StoreContract, AJobWritesOneVersionOfItsOutputWithItsSuccess) {
  std::ignore = leader_->upload("scores.csv", "earlier");
  const std::vector chunks = {large_blob(1), make_blob("stored inline")};
  StateChanged success = ended("job");
  success.file = std::make_shared<OutputFile>(
      OutputFile{"scores.csv", {chunks[0].ref, chunks[1].ref}, {jobs().put_blobs(chunks)}});
  commit({predicting("job")});
  EXPECT_EQ(jobs().output_file("job"), std::nullopt);
  commit({success});
  commit({success});  // As after a commit whose outcome was unknown.
  success.file.reset();
  EXPECT_TRUE(restart().jobs.at(0).result_taken);
  EXPECT_EQ(jobs().output_file("job"), (FileRef{"scores.csv", 2}));
  commit({JobRemoved{"job"}});
  jobs().collect_garbage();
  EXPECT_THAT(leader_->files->versions("scores.csv", 9, 9), SizeIs(2));
  EXPECT_TRUE(leader_->download({"scores.csv"}) == std::string(*chunks[0].bytes) + "stored inline");
}

TEST_P(StoreContract, FileCommitsAreValidated) {
  const Blob chunk = make_blob("onetwo");
  leader_->files->stage_chunk(chunk);
  std::vector<FileManifest> both = packed_files(chunk);
  ++both[1].extents[0].bytes;
  failure(ErrorCode::kInvalidInput, [&] { std::ignore = leader_->files->commit(both, ""); });
  ++both[1].extents[0].chunk.bytes;
  EXPECT_THAT(leader_->files->commit(both, "").missing, SizeIs(1));
  for (const char* const name : {"", "../a", "a/./b", "/a", "a/", "a@1", "a\n", "\xff"}) {
    both[0].info.name = name;
    failure(ErrorCode::kInvalidInput, [&] { std::ignore = leader_->files->commit(both, ""); });
  }
  EXPECT_THAT(leader_->files->list("", "", 9), IsEmpty());
}

TEST_P(StoreContract, FileCorruptionIsReportedAndRepairedByAnUpload) {
  const Blob chunk = make_blob("first stored inline");
  const BlobPin pin = jobs().put_blobs({&chunk, 1});
  const FileRef file = leader_->upload("a", "first stored inline");
  sandbox_.corrupt(chunk);
  EXPECT_THAT(failure(ErrorCode::kFailed, [&] { std::ignore = leader_->download(file); }),
              HasSubstr("upload the file again"));
  leader_->files->stage_chunk(chunk);
  EXPECT_EQ(leader_->download(file), "first stored inline");
}

TEST_P(StoreContract, FileUploadsRaceWithDeletionAndGarbageCollection) {
  const auto churn = [&](const std::string& name) {
    for (int i = 0; i < 10; ++i) {
      const FileRef file = leader_->upload(name, "shared");
      EXPECT_EQ(leader_->download(file), "shared");
      leader_->files->remove({&file, 1}, "");
      jobs().collect_garbage();
    }
  };
  auto other = std::async(std::launch::async, churn, "a");
  churn("b");
  other.get();
  jobs().collect_garbage();
  EXPECT_THAT(sandbox_.object_keys(), IsEmpty());
}

}  // namespace
}  // namespace gradmill::coordinator::storage
