#include "coordinator/adapter/blob_handler.h"

#include <utility>

#include "base/checksum.h"
#include "protocol/file_name.h"
#include "wire/file_convert.h"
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

void BlobHandler::audit_url(const char* action, const std::string& url) {
  if (audited_url_.empty() || !is_within(url, audited_url_)) {
    session_.record_change(action, audited_url_ = url);
  }
}

void BlobHandler::listObjects(wire::ListObjectsResponse& response,
                              const wire::ListObjectsRequest& request) {
  session_.audit_refusal("listObjects", [&] {
    const ObjectPage page = coordinator_.buckets()->list(request.url, request.cursor);
    audit_url("listObjects", request.url);
    for (const ObjectVersion& object : page.objects) {
      response.objects.push_back(wire::to_wire(object));
    }
    response.next_cursor = page.next;
  });
}

void BlobHandler::readObject(wire::GetFileChunkResponse& response,
                             const wire::ReadObjectRequest& request) {
  session_.audit_refusal("readObject", [&] {
    const auto bytes = wire::unsigned_from<std::uint64_t>(request.bytes, "the size of the range");
    require_input(bytes <= kFileChunkBytesMax, "the range is too large");
    response.data = *coordinator_.buckets()->read(
        wire::object_from(request.object),
        wire::unsigned_from<std::uint64_t>(request.offset, "the offset"),
        bytes);
    audit_url("readObject", request.object.url);
    response.checksum = static_cast<std::int64_t>(checksum(response.data));
  });
}

}  // namespace gradmill::coordinator
