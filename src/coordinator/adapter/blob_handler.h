// The calls of CoordinatorService that upload and download blobs, and read buckets.
#pragma once

#include <optional>

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"
#include "net/rpc/blob_transfer.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class BlobHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit BlobHandler(ClientSession& session) : session_(session) {}

  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) final;
  void getBlob(wire::GetBlobResponse& response, const wire::GetBlobRequest& request) final;
  void listObjects(wire::ListObjectsResponse& response,
                   const wire::ListObjectsRequest& request) final;
  void readObject(wire::GetFileChunkResponse& response,
                  const wire::ReadObjectRequest& request) final;

 private:
  /// Audits the access to a URL, unless it lies within the previous one.
  void audit_url(const char* action, const std::string& url);

  ClientSession& session_;
  Coordinator& coordinator_ = session_.parts().coordinator;
  rpc::BlobReceiver receiver_{rpc::kBlobBytesMax, &coordinator_.blobs().cache()};
  std::string audited_url_;
  std::optional<Blob> download_;  // Kept between chunks, so it is read and verified once.
};

}  // namespace gradmill::coordinator
