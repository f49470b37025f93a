#include "compute_node/adapter/node_handler.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <wire/NodeService.h>

#include "base/error.h"
#include "compute_node/worker/blob_transfer.h"
#include "net/rpc/blob_transfer.h"
#include "net/rpc/server.h"
#include "protocol/items.h"
#include "wire/fault_convert.h"
#include "wire/hello.h"
#include "wire/prediction_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::node {
namespace {

constexpr std::int32_t kWaitMax = 1000;

std::chrono::milliseconds wait_from(std::int32_t wait_ms) {
  return std::chrono::milliseconds{std::clamp(wait_ms, 0, kWaitMax)};
}

/// Serves one connection.
class NodeHandler final : public wire::NodeServiceIf {
 public:
  NodeHandler(const NodeParts& parts,
              blob::PresignedTransfers& http,
              std::optional<std::string> refusal)
      : worker_(parts.worker),
        http_(http),
        models_(parts.worker.models()),
        faults_(parts.faults),
        refusal_(std::move(refusal)),
        blob_receiver_(rpc::kBlobBytesMax, &parts.worker.blobs()),
        model_receiver_(models_.bytes_max(), &parts.worker.blobs()) {}

  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    if (refusal_) {
      throw wire::with_message<wire::NotAllowed>(*refusal_);
    }
    gate_.open(response, request, wire::Role::NODE);
    const NodeHello hello = worker_.hello();
    response.kernel_id = hello.kernel_id;
    response.load_probability = hello.load_probability;
    response.slots = static_cast<std::int32_t>(hello.slots);
    response.incarnation = hello.incarnation;
    response.name = hello.name;
    response.runtime = hello.runtime;
    response.finetune_runtime = hello.finetune_runtime;
    response.sandbox_missing = hello.sandbox_missing;
  }

  void heartbeat(wire::HeartbeatResponse& response,
                 const wire::HeartbeatRequest& request) override {
    gate_.check();
    wire::translate([&] {
      response = wire::to_wire(worker_.heartbeat(wire::fence_from(request.fence)));
      response.running = static_cast<std::int32_t>(worker_.busy_slots());
      worker_.blobs().trim();
    });
  }

  void runTask(wire::TaskResponse& response, const wire::RunTaskRequest& request) override {
    gate_.check();
    response = wire::translate([&] {
      const Fence fence = wire::fence_from(request.fence);
      TaskRequest attempt = wire::request_from(request, std::exchange(uploaded_rows_, {}));
      if (current_attempt_ && *current_attempt_ != attempt.id) {
        worker_.release(fence, *current_attempt_);
      }
      current_attempt_ = attempt.id;
      transfer_.reset();
      return wire::to_wire(worker_.run(fence, std::move(attempt), wait_from(request.wait_ms)));
    });
  }

  void pollTask(wire::TaskResponse& response, const wire::PollTaskRequest& request) override {
    gate_.check();
    response = wire::translate([&] {
      current_attempt_ = wire::task_from(request.task);
      return wire::to_wire(worker_.poll(wire::fence_from(request.fence),
                                        *current_attempt_,
                                        request.should_yield,
                                        wait_from(request.wait_ms)));
    });
  }

  void cancelTask(wire::CancelTaskResponse& response,
                  const wire::CancelTaskRequest& request) override {
    gate_.check();
    transfer_.reset();
    wire::translate(
        [&] { worker_.cancel(wire::fence_from(request.fence), wire::task_from(request.task)); });
    response.task = request.task;
  }

  void setFaults(wire::SetNodeFaultsResponse& response,
                 const wire::SetNodeFaultsRequest& request) override {
    gate_.check();
    wire::translate([&] {
      const FaultSettings faults = wire::faults_from(request.faults);
      response.enabled = faults_ != nullptr;
      if (faults_ != nullptr) {
        response.state = faults_->set(faults);
      }
    });
  }

  void getFaults(wire::GetNodeFaultsResponse& response,
                 const wire::GetNodeFaultsRequest& /*request*/) override {
    gate_.check();
    wire::translate([&] {
      response.enabled = faults_ != nullptr;
      if (faults_ != nullptr) {
        response.state = faults_->state();
      }
    });
  }

  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    gate_.check();
    const auto name = [&] {
      return wire::digest_from(request.__isset.name ? request.name : request.blob.digest,
                               "the blob");
    };
    wire::translate([&] { worker_.note_upload(wire::fence_from(request.fence), name()); });
    receive(blob_receiver_, response, request, [&](const Blob& blob) {
      worker_.put_blob(wire::fence_from(request.fence), {{name(), blob.ref.bytes}, blob.bytes});
    });
  }

  void transferBlobs(wire::TransferResponse& response,
                     const wire::TransferRequest& request) override {
    gate_.check();
    wire::translate([&] {
      const Fence fence = wire::fence_from(request.fence);
      worker_.admit(fence);
      if (!request.blobs.empty()) {
        transfer_.emplace(worker_, http_, fence, wire::transfer_from(request));
      }
      if (!transfer_) {
        throw Error(ErrorCode::kNotFound, "lost the transfer with the connection");
      }
      const TransferResponse state = transfer_->poll(wait_from(request.wait_ms));
      response.has_ended = state.has_ended;
      response.failure = state.failure;
    });
  }

  void predictRows(wire::PredictRowsResponse& response,
                   const wire::PredictRowsRequest& request) override {
    gate_.check();
    wire::translate([&] {
      worker_.admit(wire::fence_from(request.fence));
      const Digest digest = wire::digest_from(request.model, "the model");
      const Blob values = std::exchange(uploaded_rows_, {});
      const auto [uploaded_digest, uploaded] = std::exchange(uploaded_model_, {});
      const ModelPtr loaded = uploaded_digest == digest ? uploaded : models_.find(digest);
      if (loaded == nullptr) {
        response.missing = true;
        return;
      }
      const RawRows rows = wire::rows_from(request.rows, values);
      check_call(rows, loaded->layout());
      response = wire::to_wire(loaded->predict(rows, {}));
      if (const auto corruption = faults_ != nullptr ? faults_->draw_corruption() : std::nullopt) {
        faults::corrupt(response.values, *corruption);
      }
    });
  }

  void putRows(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    gate_.check();
    wire::translate([&] { worker_.admit(wire::fence_from(request.fence)); });
    receive(rows_receiver_, response, request, [&](const Blob& blob) { uploaded_rows_ = blob; });
  }

  void putModel(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    gate_.check();
    // Rejects an oversized model at its first chunk.
    wire::translate([&] { models_.check_size(wire::blob_from(request.blob, "the blob").bytes); });
    receive(model_receiver_, response, request, [&](const Blob& blob) {
      worker_.admit(wire::fence_from(request.fence));
      uploaded_model_ = {blob.ref.digest, models_.put(blob)};
    });
  }

  void getBlob(wire::GetBlobResponse& response, const wire::GetBlobRequest& request) override {
    gate_.check();
    wire::translate([&] {
      const Fence fence = wire::fence_from(request.fence);
      const Blob blob = worker_.get_blob(fence, wire::blob_from(request.blob, "the blob"));
      wire::fill_chunk(response, request, blob);
      if (current_attempt_ &&
          static_cast<std::uint64_t>(request.offset) + response.data.size() == blob.ref.bytes &&
          worker_.note_delivery(fence, *current_attempt_, blob.ref.digest)) {
        worker_.release(fence, *current_attempt_);
      }
    });
  }

 private:
  /// Receives a chunk, and calls `take` with the blob once it is complete.
  template <class Take>
  static void receive(rpc::BlobReceiver& receiver,
                      wire::PutBlobResponse& response,
                      const wire::PutBlobRequest& request,
                      const Take& take) {
    wire::translate([&] {
      const BlobRef ref = wire::blob_from(request.blob, "the blob");
      const auto offset = wire::unsigned_from<std::uint64_t>(request.offset, "the offset");
      response.digest = request.blob.digest;
      if (const std::optional<Blob> blob = receiver.add(ref, offset, request.data)) {
        take(*blob);
        response.received = request.blob.bytes;
      } else {
        response.received = static_cast<std::int64_t>(receiver.received());
      }
    });
  }

  Worker& worker_;
  blob::PresignedTransfers& http_;
  ModelCache& models_;
  faults::FaultInjector* const faults_;
  std::optional<TaskId> current_attempt_;
  std::pair<Digest, ModelPtr> uploaded_model_;  // Pinned until the next prediction.
  const std::optional<std::string> refusal_;    // Why the peer is not authorised.
  wire::HelloGate gate_;
  rpc::BlobReceiver blob_receiver_;
  rpc::BlobReceiver model_receiver_;
  rpc::BlobReceiver rows_receiver_{kItemRecordBytesMax, &worker_.blobs()};
  Blob uploaded_rows_;  // For the next task or prediction.
  std::optional<BlobTransfer> transfer_;
};

class HandlerFactory final : public wire::NodeServiceIfFactory {
 public:
  HandlerFactory(std::function<NodeParts()> parts,
                 std::shared_ptr<const rpc::AllowedNames> coordinators,
                 bool same_account_only)
      : parts_(std::move(parts)),
        coordinators_(std::move(coordinators)),
        same_account_only_(same_account_only) {}
  wire::NodeServiceIf* getHandler(const apache::thrift::TConnectionInfo& connection) override {
    return std::make_unique<NodeHandler>(parts_(), http_, refusal(connection)).release();
  }
  void releaseHandler(wire::NodeServiceIf* handler) override {
    const std::unique_ptr<wire::NodeServiceIf> owner(handler);
  }

 private:
  [[nodiscard]] std::optional<std::string> refusal(
      const apache::thrift::TConnectionInfo& connection) const {
    if (same_account_only_ && !rpc::is_same_account(connection)) {
      return "the node accepts requests only from its own local account; others need TLS or "
             "--insecure";
    }
    const std::optional<rpc::PeerIdentity> peer = rpc::peer_of(connection);
    const std::string name = peer ? peer->name : std::string();
    if (coordinators_ == nullptr || coordinators_->names.contains(name)) {
      return std::nullopt;
    }
    return fmt::format(
        "the node does not accept requests from '{}' (the name in the certificate); see its {} "
        "option",
        name,
        coordinators_->option);
  }

  const std::function<NodeParts()> parts_;
  const std::shared_ptr<const rpc::AllowedNames> coordinators_;
  const bool same_account_only_;
  blob::PresignedTransfers http_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessorFactory> make_node_handlers(
    std::function<NodeParts()> parts,
    std::shared_ptr<const rpc::AllowedNames> coordinators,
    bool same_account_only) {
  return std::make_shared<wire::NodeServiceProcessorFactory>(std::make_shared<HandlerFactory>(
      std::move(parts), std::move(coordinators), same_account_only));
}

bool is_task_call(std::string_view method) {
  constexpr std::array<std::string_view, 8> kTaskCalls = {"runTask",
                                                          "pollTask",
                                                          "putBlob",
                                                          "getBlob",
                                                          "predictRows",
                                                          "putModel",
                                                          "putRows",
                                                          "transferBlobs"};
  return std::ranges::contains(kTaskCalls, method);
}

}  // namespace gradmill::node
