// Chunked blob transfer, which keeps message sizes bounded however large a model or shard is.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/blob.h"
#include "base/blob_cache.h"
#include "base/digest.h"
#include "base/error.h"
#include "net/rpc/limits.h"

namespace gradmill::rpc {

/// Reassembles one blob at a time from consecutive chunks. Not thread-safe.
class BlobReceiver {
 public:
  /// Creates a receiver for blobs of up to `blob_bytes_max` bytes. If `cache` is not null, it
  /// provides the buffers and must outlive the receiver. Otherwise, blobs are received in memory,
  /// which grows with the bytes received rather than with the size that the sender declares.
  explicit BlobReceiver(std::uint64_t blob_bytes_max, BlobCache* cache = nullptr)
      : blob_bytes_max_(blob_bytes_max), cache_(cache) {}
  /// Creates a receiver that buffers in temporary files in `directory`, or in memory if it is
  /// empty.
  BlobReceiver(std::uint64_t blob_bytes_max, std::string directory)
      : blob_bytes_max_(blob_bytes_max), cache_(nullptr), directory_(std::move(directory)) {}

  /// Appends a chunk and returns the blob once it is complete. Offset 0 starts a new transfer. An
  /// empty blob is sent as one empty chunk.
  ///
  /// Throws Error(kInvalidInput) if the chunk is out of order, empty or too large, or if the digest
  /// does not match. A CacheError propagates. Any error discards the partial blob.
  [[nodiscard]] std::optional<Blob> add(const BlobRef& blob,
                                        std::uint64_t offset,
                                        std::string_view chunk);

  /// Returns how many bytes of the blob being transferred have arrived so far.
  [[nodiscard]] std::uint64_t received() const noexcept { return bytes_.size(); }
  /// Discards the partially received blob and releases its buffer.
  void reset() noexcept;

 private:
  void check(const BlobRef& blob, std::uint64_t offset, std::string_view chunk) const;
  [[nodiscard]] Blob finish();

  const std::uint64_t blob_bytes_max_;
  BlobCache* const cache_;
  const std::string directory_;
  std::optional<BlobRef> blob_;   // The blob being received, if any.
  BlobBuffer bytes_;              // The data received so far.
  std::optional<Sha256> digest_;  // The running digest of bytes_.
};

namespace internal {

/// Chooses the next chunk size of a blob transfer from the previous chunk's throughput, aiming at
/// one second per call. Short calls keep the peer informed that the transfer is alive, but every
/// extra call is another chance for the whole transfer to fail.
[[nodiscard]] std::uint64_t next_chunk_bytes(std::uint64_t bytes,
                                             std::chrono::duration<double> elapsed);

/// Checks the progress of an upload. Throws Error(kFailed) unless the peer acknowledged either
/// `expected` bytes or the entire blob.
void check_acknowledged(const BlobRef& blob, std::uint64_t expected, std::uint64_t acknowledged);

/// Throws ClosedByServer if `error` reports an out-of-order chunk. That happens when the client has
/// reconnected during an upload and the server has therefore lost the earlier chunks.
void check_same_connection(const Error& error);

/// Throws Error(kInvalidInput) if a downloaded chunk is empty or larger than requested.
void check_chunk(std::uint64_t requested, std::uint64_t got);

}  // namespace internal

/// Uploads `blob` in chunks, stopping early if the peer already has it.
///
/// `put(std::uint64_t offset, std::string chunk)` must send one chunk and return how many bytes of
/// the blob the peer now has; its exceptions propagate. Throws Error(kFailed) if that count is
/// wrong, or ClosedByServer if the connection was lost and the upload must be restarted.
template <class Put>
void send_chunks(const Blob& blob, Put&& put) {
  std::uint64_t offset = 0;
  std::uint64_t bytes = kBlobChunkBytesMin;
  do {
    const auto start = std::chrono::steady_clock::now();
    bytes = std::min<std::uint64_t>(bytes, blob.bytes->size() - offset);
    std::uint64_t acknowledged = 0;
    try {
      acknowledged =
          static_cast<std::uint64_t>(put(offset, std::string(blob.bytes->substr(offset, bytes))));
    } catch (const Error& error) {
      internal::check_same_connection(error);
      throw;
    }
    offset += bytes;
    internal::check_acknowledged(blob.ref, offset, acknowledged);
    if (acknowledged == blob.ref.bytes) {
      return;
    }
    bytes = internal::next_chunk_bytes(bytes, std::chrono::steady_clock::now() - start);
  } while (offset < blob.ref.bytes);
}

/// Downloads `blob` in chunks and verifies its digest.
///
/// `get(std::uint64_t offset, std::int32_t bytes_max)` must return the chunk at `offset` as a
/// std::string; its exceptions propagate. Throws Error(kInvalidInput) if the digest does not match
/// or, before downloading anything, if the blob exceeds `blob_bytes_max`. Unless `directory` is
/// empty, the blob is kept in a temporary file there.
template <class Get>
[[nodiscard]] Blob receive_chunks(const BlobRef& blob,
                                  std::uint64_t blob_bytes_max,
                                  Get&& get,
                                  const std::string& directory = "") {
  BlobReceiver receiver(blob_bytes_max, directory);
  if (blob.bytes == 0 || blob.bytes > blob_bytes_max) {
    return receiver.add(blob, 0, {}).value();
  }
  for (std::uint64_t bytes = kBlobChunkBytesMin;;) {
    const auto start = std::chrono::steady_clock::now();
    const auto requested =
        static_cast<std::int32_t>(std::min(bytes, blob.bytes - receiver.received()));
    const std::string chunk = get(receiver.received(), requested);
    internal::check_chunk(static_cast<std::uint64_t>(requested), chunk.size());
    if (auto whole = receiver.add(blob, receiver.received(), chunk)) {
      return std::move(*whole);
    }
    bytes = internal::next_chunk_bytes(chunk.size(), std::chrono::steady_clock::now() - start);
  }
}

}  // namespace gradmill::rpc
