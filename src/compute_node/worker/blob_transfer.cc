#include "compute_node/worker/blob_transfer.h"

#include <functional>
#include <utility>

#include "base/concurrently.h"
#include "base/error.h"

namespace gradmill::node {

BlobTransfer::BlobTransfer(Worker& worker,
                           blob::PresignedTransfers& http,
                           Fence fence,
                           TransferRequest request)
    : worker_(worker),
      http_(http),
      fence_(std::move(fence)),
      request_(std::move(request)),
      failure_(std::async(std::launch::async, &BlobTransfer::run, this)) {}

TransferResponse BlobTransfer::poll(Duration wait) {
  worker_.note_transfer(fence_, request_.task);
  if (failure_.wait_for(wait) != std::future_status::ready) {
    return {};
  }
  return {true, failure_.get()};
}

std::string BlobTransfer::run() try {
  constexpr std::size_t kConcurrentRequests = 16;
  const auto transfer = request_.is_upload ? &BlobTransfer::upload : &BlobTransfer::download;
  call_concurrently(request_.blobs.size(), kConcurrentRequests, [&](std::size_t n) {
    std::invoke(transfer, this, request_.blobs[n]);
  });
  return "";
} catch (const Error& error) {
  if (error.code() != ErrorCode::kUnreachable) {
    throw;
  }
  return error.what();
}

void BlobTransfer::download(const PresignedBlob& wanted) {
  const std::uint64_t size = wanted.ref.bytes;
  const SharedBytes bytes =
      http_.download(wanted.request, size, worker_.blobs().allocate(size), stop_.get_token());
  if (!wanted.is_object_range && sha256(*bytes) != wanted.ref.digest) {
    throw Error(ErrorCode::kUnreachable, "a downloaded blob does not match its digest");
  }
  worker_.put_blob(fence_, {wanted.ref, bytes});
}

void BlobTransfer::upload(const PresignedBlob& wanted) {
  http_.upload(wanted.request, *worker_.get_blob(fence_, wanted.ref).bytes, stop_.get_token());
  worker_.note_delivery(fence_, request_.task, wanted.ref.digest);
}

}  // namespace gradmill::node
