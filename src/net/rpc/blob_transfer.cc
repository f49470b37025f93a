#include "net/rpc/blob_transfer.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "net/rpc/closed_by_server.h"

namespace gradmill::rpc {
namespace {

// Senders recognise an out-of-order error by this suffix, so it is part of the wire protocol.
constexpr const char* kOutOfOrder = "chunk_out_of_order";

// Growing a large buffer copies it and doubles the peak memory. The announced size is reserved
// instead, once it is at most this multiple of what the peer has really sent.
constexpr std::uint64_t kReservationFactor = 16;

}  // namespace

std::optional<Blob> BlobReceiver::add(const BlobRef& blob,
                                      std::uint64_t offset,
                                      std::string_view chunk) {
  if (offset == 0) {
    reset();
  }
  try {
    check(blob, offset, chunk);
    if (offset == 0) {
      blob_ = blob;
      digest_.emplace();
      if (cache_ != nullptr) {
        bytes_ = cache_->allocate(blob.bytes);
      } else if (!directory_.empty()) {
        bytes_ = BlobBuffer(directory_);
      }
    }
    if ((offset + chunk.size()) * kReservationFactor >= blob.bytes) {
      bytes_.reserve(blob.bytes);
    }
    bytes_.append(chunk);
    digest_->add(chunk);
    if (bytes_.size() < blob.bytes) {
      return std::nullopt;
    }
    return finish();
  } catch (...) {
    reset();
    throw;
  }
}

void BlobReceiver::reset() noexcept {
  blob_.reset();
  digest_.reset();
  std::ignore = std::exchange(bytes_, {});  // Assignment would keep the capacity.
}

void BlobReceiver::check(const BlobRef& blob, std::uint64_t offset, std::string_view chunk) const {
  if (blob.bytes > blob_bytes_max_) {
    throw invalid_input(fmt::format(
        "a blob of {} bytes is larger than the limit of {}", blob.bytes, blob_bytes_max_));
  }
  if (chunk.size() > static_cast<std::size_t>(kBlobChunkBytesMax)) {
    throw invalid_input(fmt::format(
        "a chunk of {} bytes is larger than the limit of {}", chunk.size(), kBlobChunkBytesMax));
  }
  if (offset != 0 && (blob_ != blob || offset != bytes_.size())) {
    throw invalid_input(Diagnostic{
        .code = kOutOfOrder,
        .message =
            fmt::format("the chunk at byte {} of a blob does not follow the last one", offset)});
  }
  if (chunk.size() > blob.bytes - offset) {
    throw invalid_input("a chunk extends beyond the end of its blob");
  }
  if (chunk.empty() && blob.bytes > 0) {
    throw invalid_input("a blob chunk is empty");
  }
}

Blob BlobReceiver::finish() {
  if (digest_->finish() != blob_->digest) {
    throw invalid_input("the bytes of blob " + blob_->digest.hex() + " do not match its digest");
  }
  Blob blob{*blob_, bytes_.finish()};
  reset();
  return blob;
}

namespace internal {

std::uint64_t next_chunk_bytes(std::uint64_t bytes, std::chrono::duration<double> elapsed) {
  const double bytes_per_second = static_cast<double>(bytes) / std::max(elapsed.count(), 1e-6);
  return static_cast<std::uint64_t>(
      std::clamp<double>(bytes_per_second, kBlobChunkBytesMin, kBlobChunkBytesMax));
}

void check_acknowledged(const BlobRef& blob, std::uint64_t expected, std::uint64_t acknowledged) {
  if (acknowledged != expected && acknowledged != blob.bytes) {
    throw Error(
        ErrorCode::kFailed,
        fmt::format("the peer acknowledged {} bytes of a blob, not {}", acknowledged, expected));
  }
}

void check_same_connection(const Error& error) {
  if (error.diagnostic().code == kOutOfOrder) {
    throw ClosedByServer("the connection was closed during an upload");
  }
}

void check_chunk(std::uint64_t requested, std::uint64_t got) {
  if (got == 0 || got > requested) {
    throw invalid_input(
        fmt::format("the peer sent {} bytes of a blob; expected 1 to {}", got, requested));
  }
}

}  // namespace internal
}  // namespace gradmill::rpc
