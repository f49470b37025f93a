// Moves the blobs of an attempt between a node and an object store.
#pragma once

#include <future>
#include <stop_token>

#include "blob/url_transfers.h"
#include "compute_node/worker/worker.h"

namespace gradmill::node {

/// Runs one TransferRequest in the background. Not thread-safe.
class BlobTransfer {
 public:
  /// `worker` and `http` must outlive the transfer.
  BlobTransfer(Worker& worker,
               blob::PresignedTransfers& http,
               Fence fence,
               TransferRequest request);
  BlobTransfer(const BlobTransfer&) = delete;
  BlobTransfer& operator=(const BlobTransfer&) = delete;
  /// Cancels the transfer and waits for that.
  ~BlobTransfer() { stop_.request_stop(); }

  /// Waits up to `wait` for the end. Failures of the object store are a part of the response. Those
  /// of the node, such as a full disk, are thrown.
  [[nodiscard]] TransferResponse poll(Duration wait);

 private:
  [[nodiscard]] std::string run();
  void download(const PresignedBlob& wanted);
  void upload(const PresignedBlob& wanted);

  Worker& worker_;
  blob::PresignedTransfers& http_;
  const Fence fence_;
  const TransferRequest request_;
  std::stop_source stop_;
  std::shared_future<std::string> failure_;  // Last, because its destructor joins the thread.
};

}  // namespace gradmill::node
