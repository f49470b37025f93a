#include "coordinator/adapter/blob_handler.h"

#include <utility>

#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void BlobHandler::putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) {
  wire::translate([&] {
    const BlobRef ref = wire::blob_from(request.blob, "the blob");
    const auto offset = wire::unsigned_from<std::uint64_t>(request.offset, "the offset");
    response.digest = request.blob.digest;
    if (session_.uploads().lease != nullptr) {
      session_.uploads().lease->renew(TimePoint::clock::now());
    }
    try {
      if (const std::optional<Blob> blob = receiver_.add(ref, offset, request.data)) {
        session_.uploads().latest = coordinator_.blobs().put(*blob);
        response.received = request.blob.bytes;
      } else {
        response.received = static_cast<std::int64_t>(receiver_.received());
      }
    } catch (const Error& error) {
      if (error.code() == ErrorCode::kFailed) {  // The job's data may have filled the disk.
        session_.uploads() = {};
        coordinator_.collector().request();
      }
      throw;
    }
  });
}

void BlobHandler::getBlob(wire::GetBlobResponse& response, const wire::GetBlobRequest& request) {
  wire::translate([&] {
    const BlobRef ref = wire::blob_from(request.blob, "the blob");
    // Viewers may download models and job results, but not training data.
    if (session_.caller().access != nullptr && !coordinator_.results().is_result(ref)) {
      session_.allow("getBlob", Right::kOperate);
    }
    // A request at the end offset confirms that the client has saved the whole blob.
    if (std::cmp_equal(request.offset, ref.bytes)) {
      if (session_.may_own_results()) {
        coordinator_.results().note_taken(request.job_id);
      }
      response.digest = request.blob.digest;
      response.offset = request.offset;
      return;
    }
    if (!download_ || download_->ref != ref) {
      download_.reset();
      download_ = coordinator_.results().get_blob(ref);
    }
    wire::fill_chunk(response, request, *download_);
    if (static_cast<std::uint64_t>(response.offset) + response.data.size() >= ref.bytes) {
      download_.reset();
    }
  });
}

}  // namespace gradmill::coordinator
