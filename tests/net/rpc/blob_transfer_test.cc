#include "net/rpc/blob_transfer.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "net/rpc/closed_by_server.h"
#include "net/rpc/limits.h"

namespace gradmill::rpc {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

std::string pattern(std::size_t bytes) {
  std::string text(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) {
    text[i] = static_cast<char>(i * 131 >> 3);
  }
  return text;
}

TEST(BlobReceiver, ReassemblesChunks) {
  const Blob blob = make_blob(pattern(1'000));
  BlobReceiver receiver(1'000);
  EXPECT_FALSE(receiver.add(blob.ref, 0, blob.bytes->substr(0, 600)));
  EXPECT_EQ(receiver.received(), 600u);
  const auto whole = receiver.add(blob.ref, 600, blob.bytes->substr(600));
  ASSERT_TRUE(whole);
  EXPECT_EQ(whole->ref, blob.ref);
  EXPECT_EQ(*whole->bytes, *blob.bytes);
  EXPECT_EQ(receiver.received(), 0u);
}

TEST(BlobReceiver, AcceptsEmptyBlobAsOneEmptyChunk) {
  BlobReceiver receiver(0);
  const auto whole = receiver.add(make_blob("").ref, 0, "");
  ASSERT_TRUE(whole);
  EXPECT_TRUE(whole->bytes->empty());
}

TEST(BlobReceiver, RejectsDigestMismatch) {
  BlobReceiver receiver(100);
  EXPECT_THAT([&] { (void)receiver.add(make_blob("abc").ref, 0, "abd"); },
              ThrowsMessage<Error>(HasSubstr("do not match its digest")));
  EXPECT_THROW((void)receiver.add({make_blob("abc").ref.digest, 0}, 0, ""), Error);
}

TEST(BlobReceiver, RejectsOutOfOrderChunks) {
  const Blob blob = make_blob("abcdef");
  for (const std::uint64_t offset : {1, 2, 4, 6, 7}) {
    BlobReceiver receiver(100);
    EXPECT_FALSE(receiver.add(blob.ref, 0, "abc"));
    EXPECT_THAT([&] { (void)receiver.add(blob.ref, offset, "d"); },
                ThrowsMessage<Error>(HasSubstr("does not follow")));
    EXPECT_EQ(receiver.received(), 0u) << "the partial blob is dropped";
    EXPECT_THROW((void)receiver.add(blob.ref, 3, "def"), Error);
  }
  BlobReceiver fresh(100);
  EXPECT_THROW((void)fresh.add(blob.ref, 3, "def"), Error);
  EXPECT_THROW((void)fresh.add(blob.ref, UINT64_MAX, "def"), Error);
}

TEST(BlobReceiver, RejectsInterleavedBlobs) {
  const Blob blob = make_blob("abcdef");
  BlobReceiver receiver(100);
  EXPECT_FALSE(receiver.add(blob.ref, 0, "abc"));
  EXPECT_THROW((void)receiver.add({blob.ref.digest, 7}, 3, "def"), Error);
  EXPECT_FALSE(receiver.add(blob.ref, 0, "abc"));
  EXPECT_THROW((void)receiver.add(make_blob("abcxyz").ref, 3, "xyz"), Error);
}

TEST(BlobReceiver, RestartsAtOffsetZero) {
  const Blob first = make_blob("abcdef");
  const Blob second = make_blob("uvwxyz");
  BlobReceiver receiver(100);
  EXPECT_FALSE(receiver.add(first.ref, 0, "abc"));
  EXPECT_FALSE(receiver.add(first.ref, 0, "abcd"));
  EXPECT_FALSE(receiver.add(second.ref, 0, "uvw"));
  EXPECT_TRUE(receiver.add(second.ref, 3, "xyz"));
}

TEST(BlobReceiver, RejectsInvalidSizes) {
  const Blob blob = make_blob("abcdef");
  BlobReceiver receiver(6);
  EXPECT_THAT([&] { (void)receiver.add({blob.ref.digest, 7}, 0, "abc"); },
              ThrowsMessage<Error>(HasSubstr("limit of 6")));
  EXPECT_THROW((void)receiver.add({blob.ref.digest, UINT64_MAX}, 0, "abc"), Error);
  EXPECT_THAT([&] { (void)receiver.add(blob.ref, 0, "abcdefg"); },
              ThrowsMessage<Error>(HasSubstr("beyond the end")));
  EXPECT_THAT([&] { (void)receiver.add(blob.ref, 0, ""); },
              ThrowsMessage<Error>(HasSubstr("empty")));
  BlobReceiver large(1 << 30);
  const std::string chunk(std::size_t{kBlobChunkBytesMax} + 1, 'x');
  EXPECT_THAT([&] { (void)large.add({blob.ref.digest, 1 << 30}, 0, chunk); },
              ThrowsMessage<Error>(HasSubstr("larger than the limit")));
}

TEST(BlobReceiver, DoesNotPreallocateDeclaredSize) {
  BlobReceiver receiver(UINT64_MAX);
  EXPECT_FALSE(receiver.add({make_blob("x").ref.digest, std::uint64_t{1} << 62}, 0, "abc"));
}

TEST(SendChunks, RoundTripsWithReceiveChunks) {
  for (const std::size_t bytes : {0, 1, 4 << 20, (4 << 20) + 1, 9'000'000}) {
    const Blob blob = make_blob(pattern(bytes));
    BlobReceiver receiver(bytes);
    std::optional<Blob> sent;
    send_chunks(blob, [&](std::uint64_t offset, const std::string& chunk) {
      sent = receiver.add(blob.ref, offset, chunk);
      return static_cast<std::int64_t>(offset + chunk.size());
    });
    ASSERT_TRUE(sent) << bytes;
    const Blob fetched =
        receive_chunks(blob.ref, bytes, [&](std::uint64_t offset, std::int32_t bytes_max) {
          return std::string(sent->bytes->substr(offset, static_cast<std::size_t>(bytes_max)));
        });
    EXPECT_EQ(*fetched.bytes, *blob.bytes);
  }
}

TEST(SendChunks, ChecksAcknowledgedByteCount) {
  const Blob blob = make_blob(pattern(9'000'000));
  EXPECT_THROW(send_chunks(blob, [](std::uint64_t, const std::string&) { return 5; }), Error);
  EXPECT_THROW(send_chunks(blob, [](std::uint64_t, const std::string&) { return -1; }), Error);
  int chunks = 0;
  send_chunks(blob, [&chunks](std::uint64_t, const std::string&) {
    ++chunks;
    return 9'000'000;
  });
  EXPECT_EQ(chunks, 1) << "the peer has the whole blob already";
}

TEST(ReceiveChunks, RejectsInvalidResponses) {
  const Blob blob = make_blob("abcdef");
  const auto respond_with = [&blob](const std::string& chunk) {
    return [&blob, chunk] {
      (void)receive_chunks(blob.ref, 100, [&](std::uint64_t, std::int32_t) { return chunk; });
    };
  };
  EXPECT_THAT(respond_with(""), ThrowsMessage<Error>(HasSubstr("sent 0 bytes")));
  EXPECT_THAT(respond_with("abcdefg"), ThrowsMessage<Error>(HasSubstr("expected 1 to 6")));
  EXPECT_THAT(respond_with("abcdeg"), ThrowsMessage<Error>(HasSubstr("digest")));
}

TEST(ReceiveChunks, SkipsDownloadOfOversizedOrEmptyBlob) {
  int calls = 0;
  const auto get = [&calls](std::uint64_t, std::int32_t) {
    ++calls;
    return std::string("x");
  };
  EXPECT_THROW((void)receive_chunks({make_blob("x").ref.digest, 101}, 100, get), Error);
  EXPECT_TRUE(receive_chunks(make_blob("").ref, 100, get).bytes->empty());
  EXPECT_EQ(calls, 0);
}

TEST(BlobReceiver, WritesChunksToTheDiskCache) {
  const Blob blob = make_blob(pattern(1'000));
  BlobCache cache({.memory_bytes = 0});
  BlobReceiver receiver(1'000, &cache);
  EXPECT_FALSE(receiver.add(blob.ref, 0, blob.bytes->substr(0, 100)));
  EXPECT_EQ(cache.disk_bytes(), 1'000U);
  receiver.reset();
  EXPECT_EQ(cache.disk_bytes(), 0U);
  EXPECT_FALSE(receiver.add(blob.ref, 0, blob.bytes->substr(0, 100)));
  const Blob whole = receiver.add(blob.ref, 100, blob.bytes->substr(100)).value();
  EXPECT_TRUE(is_file_backed(whole.bytes));
  EXPECT_EQ(*whole.bytes, *blob.bytes);
}

TEST(BlobUpload, AdaptsChunkSizeToThroughput) {
  using std::chrono::milliseconds;
  EXPECT_EQ(internal::next_chunk_bytes(1 << 20, milliseconds(0)), kBlobChunkBytesMax);
  EXPECT_EQ(internal::next_chunk_bytes(1 << 20, milliseconds(500)), 2 << 20);
  EXPECT_EQ(internal::next_chunk_bytes(4 << 20, milliseconds(9000)), kBlobChunkBytesMin);

  const Blob blob = make_blob(std::string(16 << 20, 'x'));
  int calls = 0;
  send_chunks(blob, [&](std::uint64_t offset, const std::string& chunk) {
    ++calls;
    return offset + chunk.size();
  });
  EXPECT_LT(calls, 10);
  calls = 0;
  static_cast<void>(
      receive_chunks(blob.ref, blob.ref.bytes, [&](std::uint64_t offset, std::int32_t bytes) {
        ++calls;
        return std::string(blob.bytes->substr(offset, static_cast<std::size_t>(bytes)));
      }));
  EXPECT_LT(calls, 10);
}

TEST(BlobUpload, ReconnectIsRetryableButCorruptionIsNot) {
  const Blob blob = make_blob(std::string(kBlobChunkBytesMin + 1, 'x'));
  const auto by_new_connections = [&](std::uint64_t offset, const std::string& chunk) {
    BlobReceiver receiver(blob.ref.bytes);
    static_cast<void>(receiver.add(blob.ref, offset, chunk));
    return receiver.received();
  };
  EXPECT_THROW(send_chunks(blob, by_new_connections), ClosedByServer);

  BlobReceiver receiver(blob.ref.bytes);
  const auto corrupted = [&](std::uint64_t offset, const std::string& chunk) {
    static_cast<void>(receiver.add(blob.ref, offset, std::string(chunk.size(), 'y')));
    return receiver.received();
  };
  EXPECT_THAT([&] { send_chunks(blob, corrupted); },
              testing::Throws<Error>(testing::Property(&Error::code, ErrorCode::kInvalidInput)));
}

}  // namespace
}  // namespace gradmill::rpc
