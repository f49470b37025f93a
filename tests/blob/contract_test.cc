// The behaviour that every BlobStore must have.
#include <future>

#include "blob/fixture.h"

namespace gradmill::blob {
namespace {

using BlobContract = BlobStoreTest;
using testing::FieldsAre;

TEST_F(BlobContract, StartsEmpty) {
  store->put({});
  EXPECT_FALSE(store->has("a/x"));
  EXPECT_FALSE(store->open("a/x", hello.ref));
  EXPECT_TRUE(store->list("a").empty());
  EXPECT_NO_THROW(store->remove("a/x"));
}

TEST_F(BlobContract, KeepsObjectsOfAnySizeAcrossReopening) {
  std::vector<Object> objects;
  for (const unsigned bytes : {0U, 1U, 4096U, 70'000U, 2'000'000U, 17'000'000U}) {
    objects.push_back({"a/size-" + std::to_string(bytes), random_blob(bytes)});
  }
  store->put(objects);
  store = open_blob_store(location + "/");
  for (const Object& object : objects) {
    EXPECT_TRUE(store->has(object.key)) << object.key;
    EXPECT_TRUE(holds(object.key, object.blob)) << object.key;
  }
}

TEST_F(BlobContract, DoesNotInterpretContent) {
  for (const char* content : {"<Error><Code>NoSuchKey</Code></Error>", "\x1f\x8b\x08 not gzip"}) {
    const Blob blob = make_blob(content);
    put("a/" + blob.ref.digest.hex(), blob);
    EXPECT_TRUE(holds("a/" + blob.ref.digest.hex(), blob));
  }
}

TEST_F(BlobContract, PutAndRemoveAreIdempotent) {
  put("a/x", hello);
  put("a/x", hello);
  put("a/xy", hello);
  EXPECT_TRUE(holds("a/x", hello));
  store->remove("a/x");
  store->remove("a/x");
  EXPECT_FALSE(store->has("a/x"));
  EXPECT_FALSE(store->open("a/x", hello.ref));
  EXPECT_THAT(store->list("a"), testing::ElementsAre(FieldsAre("a/xy", 5U)));
}

TEST_F(BlobContract, ListsOnlyItsOwnNamespace) {
  store->put(std::vector<Object>{{"a/x", hello}, {"a/y", make_blob("")}, {"ab/z", hello}});
  open_blob_store(location + "/a")->put(std::vector<Object>{{"nested/x", hello}});
  EXPECT_THAT(store->list("a"),
              testing::UnorderedElementsAre(FieldsAre("a/x", 5U), FieldsAre("a/y", 0U)));
}

TEST_F(BlobContract, DetectsChangedTruncatedAndExtendedContent) {
  for (const Blob& stored : {make_blob("hallo"),
                             make_blob(""),
                             make_blob("hell"),
                             make_blob("hello!"),
                             random_blob(10'000'000)}) {
    const std::string key = "a/" + stored.ref.digest.hex();
    put(key, stored);
    EXPECT_THAT([&] { return store->open(key, hello.ref); },
                testing::ThrowsMessage<CorruptBlob>(testing::HasSubstr(key + " is corrupt")));
    EXPECT_TRUE(store->has(key));
  }
}

TEST_F(BlobContract, RejectsInvalidKeys) {
  const auto is_rejected = fails_with(ErrorCode::kInvalidInput, "invalid blob key");
  const std::vector<std::string> keys{"",
                                      "..",
                                      "a/",
                                      "/a",
                                      "../a",
                                      "a/..",
                                      "a/b/c",
                                      "a/B",
                                      "a/b?acl",
                                      std::string("a/b\0", 4),
                                      "a/" + std::string(201, 'b')};
  for (const std::string& key : keys) {
    SCOPED_TRACE(key);
    EXPECT_THAT([&] { put(key, hello); }, is_rejected);
    EXPECT_THAT([&] { return store->open(key, hello.ref); }, is_rejected);
    EXPECT_THAT([&] { return store->has(key); }, is_rejected);
    EXPECT_THAT([&] { store->remove(key); }, is_rejected);
    EXPECT_THAT([&] { return store->list(key); }, is_rejected);
  }
}

TEST_F(BlobContract, ConcurrentUsersSeeOnlyCompleteObjects) {
  const Blob blob = random_blob(300'000);
  const std::unique_ptr<BlobStore> other = open_blob_store(location);
  const auto work = [&](const std::string& prefix) {
    for (int index = 0; index < 6; ++index) {
      const std::string key = prefix + std::to_string(index);
      put(key, blob);
      EXPECT_TRUE(other->open(key, blob.ref));
      EXPECT_THAT(other->list("a"), testing::Each(FieldsAre(testing::_, blob.ref.bytes)));
      if (index % 2 == 1) {
        other->remove(key);
      }
    }
  };
  std::vector<std::future<void>> workers;
  for (const char* prefix : {"a/w", "a/x", "a/y", "a/z"}) {
    workers.push_back(std::async(std::launch::async, work, prefix));
  }
  for (std::future<void>& worker : workers) {
    worker.get();
  }
  EXPECT_EQ(store->list("a").size(), 12U);
}

}  // namespace
}  // namespace gradmill::blob
