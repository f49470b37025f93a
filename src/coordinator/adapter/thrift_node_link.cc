#include "coordinator/adapter/thrift_node_link.h"

#include <algorithm>
#include <utility>

#include <wire/NodeService.h>

#include "base/buckets.h"
#include "base/plain_text.h"
#include "net/rpc/blob_transfer.h"
#include "net/rpc/connection.h"
#include "protocol/node_filter.h"
#include "wire/fault_convert.h"
#include "wire/hello.h"
#include "wire/prediction_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kConnectTimeout{1000};
constexpr std::chrono::milliseconds kFaultsDeadline{2000};
// Added to the time for which a call may wait at the node.
constexpr std::chrono::milliseconds kCallMargin{3000};
constexpr std::chrono::milliseconds kNodeChunkDeadline{10'000};
// After the last chunk, a node verifies the whole blob at no less than this rate.
constexpr std::uint64_t kVerifiedBytesPerMs = 10'000;
constexpr std::size_t kFailureBytesMax = 300;
constexpr std::size_t kNameBytesMax = 128;
constexpr std::size_t kRuntimeBytesMax = 256;
static_assert(kCallBytesMax < rpc::kFrameBytesMax, "valid rows must fit into a frame");
// About the round-trip time of one row to a node on the same machine.
constexpr std::chrono::microseconds kPredictionSpin{100};

class ThriftNodeLink final : public NodeLink {
 private:
  /// Runs `f` and closes the connection if it finds the response invalid.
  template <class F>
  auto checked(const F& f) {
    try {
      return f();
    } catch (const Error&) {
      connection_.drop();
      throw;
    }
  }

 public:
  ThriftNodeLink(const Address& address,
                 Fence fence,
                 std::chrono::milliseconds heartbeat_deadline,
                 const rpc::ConnectionOptions& connection)
      : fence_(std::move(fence)),
        heartbeat_deadline_(heartbeat_deadline),
        connection_(address, connection, [this](wire::NodeServiceClient& client) {
          exchange_hello(client);
        }) {
    predict_request_.fence = wire::to_wire(fence_);
  }

  Heartbeat heartbeat() override {
    wire::HeartbeatRequest request;
    request.fence = wire::to_wire(fence_);
    wire::HeartbeatResponse response;
    call(heartbeat_deadline_, [&](auto& client) { client.heartbeat(response, request); });
    return checked([&] {
      if (response.incarnation != hello_.incarnation) {
        throw Error(ErrorCode::kUnreachable,
                    "reported different incarnations in its heartbeat and its handshake");
      }
      // Clients would reject a whole node list with an invalid duration.
      if (response.uptime_ms < 0 || response.uptime_ms > wire::kMillisecondsMax) {
        throw Error(ErrorCode::kUnreachable, "reported an invalid uptime");
      }
      return Heartbeat{.hello = hello_,
                       .leaving = response.leaving,
                       .uptime = std::chrono::milliseconds(response.uptime_ms),
                       .usage = wire::usage_from(response)};
    });
  }

  TaskResponse run_task(const TaskRequest& task, std::chrono::milliseconds wait) override {
    wire::RunTaskRequest request = wire::to_wire(task);
    request.fence = wire::to_wire(fence_);
    request.wait_ms = static_cast<std::int32_t>(wait.count());
    wire::TaskResponse response;
    put_if_large(request.batch);
    const bool is_large = request.batch.values.size() > kBatchBytesMax;
    call(wait + (is_large ? kNodeChunkDeadline : kCallMargin),
         [&](auto& client) { client.runTask(response, request); });
    return checked([&] { return wire::response_from(std::move(response)); });
  }

  TaskResponse poll_task(const TaskId& task, bool yield, std::chrono::milliseconds wait) override {
    wire::PollTaskRequest request;
    request.fence = wire::to_wire(fence_);
    request.task = wire::to_wire(task);
    request.should_yield = yield;
    request.wait_ms = static_cast<std::int32_t>(wait.count());
    wire::TaskResponse response;
    call(wait + kCallMargin, [&](auto& client) { client.pollTask(response, request); });
    return checked([&] { return wire::response_from(std::move(response)); });
  }

  void cancel_task(const TaskId& task) override {
    wire::CancelTaskRequest request;
    request.fence = wire::to_wire(fence_);
    request.task = wire::to_wire(task);
    wire::CancelTaskResponse response;
    call(kCallMargin, [&](auto& client) { client.cancelTask(response, request); });
  }

  void put_blob(const Blob& blob) override {
    Blob content = blob;
    if (blob.origin != nullptr && blob.origin->object) {
      content.ref.digest = sha256(*blob.bytes);
    }
    put(content, [&](auto& client, auto& response, auto& request) {
      if (content.ref != blob.ref) {
        request.__set_name(wire::to_wire(blob.ref.digest));
      }
      client.putBlob(response, request);
    });
  }

  TransferResponse transfer(const TransferRequest& transfer,
                            std::chrono::milliseconds wait) override {
    wire::TransferRequest request = wire::to_wire(transfer);
    request.fence = wire::to_wire(fence_);
    request.wait_ms = static_cast<std::int32_t>(wait.count());
    wire::TransferResponse response;
    call(wait + kNodeChunkDeadline, [&](auto& client) { client.transferBlobs(response, request); });
    return {response.has_ended, wire::message_from(response.failure).substr(0, kFailureBytesMax)};
  }

  void put_model(const Blob& file) override {
    put(file, [](auto& client, auto& response, const auto& request) {
      client.putModel(response, request);
    });
  }

  std::optional<Predictions> predict(const Digest& model,
                                     std::span<const RawRows> parts,
                                     std::chrono::milliseconds deadline) override {
    predict_request_.model = wire::to_wire(model);
    wire::fill_rows(predict_request_.rows, parts);
    put_if_large(predict_request_.rows);
    wire::PredictRowsResponse response;
    call(deadline, [&](auto& client) { client.predictRows(response, predict_request_); });
    return checked([&] {
      return response.missing ? std::nullopt
                              : std::optional(wire::predictions_from(std::move(response)));
    });
  }

  Blob get_blob(const BlobRef& blob) override {
    return checked([&] {
      return rpc::receive_chunks(blob, blob.bytes, [&](std::uint64_t offset, std::int32_t max) {
        wire::GetBlobRequest request;
        request.blob = wire::to_wire(blob);
        request.offset = static_cast<std::int64_t>(offset);
        request.bytes_max = max;
        request.fence = wire::to_wire(fence_);
        wire::GetBlobResponse response;
        call(kNodeChunkDeadline, [&](auto& client) { client.getBlob(response, request); });
        if (response.digest != request.blob.digest || response.offset != request.offset) {
          throw Error(ErrorCode::kFailed, "returned the wrong blob");
        }
        return std::move(response.data);
      });
    });
  }

  std::optional<wire::FaultState> set_faults(const FaultSettings& faults) override {
    wire::SetNodeFaultsRequest request;
    request.faults = wire::to_wire(faults);
    wire::SetNodeFaultsResponse response;
    call(kFaultsDeadline, [&](auto& client) { client.setFaults(response, request); });
    return fault_state(response);
  }

  std::optional<wire::FaultState> faults() override {
    wire::GetNodeFaultsResponse response;
    call(kFaultsDeadline, [&](auto& client) { client.getFaults(response, {}); });
    return fault_state(response);
  }

  void interrupt() override { connection_.interrupt(); }

  [[nodiscard]] LinkBytes bytes() const override {
    const rpc::Traffic& traffic = connection_.traffic();
    return {traffic.sent.load(std::memory_order_relaxed),
            traffic.received.load(std::memory_order_relaxed)};
  }

 private:
  void exchange_hello(wire::NodeServiceClient& client) {
    wire::HelloResponse response;
    wire::untranslate(
        "", [&] { client.hello(response, wire::hello_request(wire::Role::COORDINATOR)); });
    if (const std::string other = wire::other_kind(response, wire::Role::NODE); !other.empty()) {
      throw NoNode(other);
    }
    wire::check_version(response.protocol_version, "the node");
    if (std::max(response.incarnation.size(), response.kernel_id.size()) > kNameBytesMax ||
        std::max(response.runtime.size(), response.finetune_runtime.size()) > kRuntimeBytesMax) {
      throw Error(ErrorCode::kUnreachable, "sent an identifier that is too long");
    }
    if (has_controls(response.incarnation) || has_controls(response.runtime) ||
        has_controls(response.finetune_runtime)) {
      throw Error(ErrorCode::kUnreachable, "sent an identifier that contains control characters");
    }
    if (!response.name.empty() && !is_valid_node_name(response.name)) {
      throw Error(ErrorCode::kUnreachable, "sent an invalid name");
    }
    constexpr std::size_t kMechanismsMax = 8;
    if (response.sandbox_missing.size() > kMechanismsMax ||
        !std::ranges::all_of(response.sandbox_missing, is_valid_node_name)) {
      throw Error(ErrorCode::kUnreachable, "sent an invalid description of its sandbox");
    }
    hello_ = {.incarnation = response.incarnation,
              .kernel_id = response.kernel_id,
              .slots = wire::unsigned_from<std::uint32_t>(response.slots, "the number of slots"),
              .load_probability =
                  response.load_probability > 0 ? std::min(response.load_probability, 1.0) : 0,
              .name = response.name,
              .runtime = response.runtime,
              .finetune_runtime = response.finetune_runtime,
              .sandbox_missing = response.sandbox_missing};
  }

  void put_if_large(wire::Rows& rows) {
    if (const std::optional<Blob> values = wire::detach_large_values(rows)) {
      put(*values, [](auto& client, auto& response, const auto& request) {
        client.putRows(response, request);
      });
    }
  }

  /// Uploads a blob, calling `send` for each chunk.
  template <class Send>
  void put(const Blob& blob, const Send& send) {
    checked([&] {
      rpc::send_chunks(blob, [&](std::uint64_t offset, std::string chunk) {
        wire::PutBlobRequest request;
        request.blob = wire::to_wire(blob.ref);
        request.offset = static_cast<std::int64_t>(offset);
        request.data = std::move(chunk);
        request.fence = wire::to_wire(fence_);
        wire::PutBlobResponse response;
        const bool is_last = offset + request.data.size() == blob.ref.bytes;
        const auto deadline =
            kNodeChunkDeadline +
            std::chrono::milliseconds(is_last ? blob.ref.bytes / kVerifiedBytesPerMs : 0);
        try {
          call(deadline, [&](auto& client) { send(client, response, request); });
        } catch (const Error& error) {
          // A node can reject the first of several chunks only for the size of the blob.
          if (error.code() == ErrorCode::kInvalidInput && offset == 0 &&
              request.data.size() < blob.ref.bytes) {
            throw BlobTooLarge(error.what());
          }
          throw;
        }
        return response.received;
      });
    });
  }

  template <class Response>
  std::optional<wire::FaultState> fault_state(const Response& response) {
    return checked([&] {
      wire::check_fault_state(response.state);
      return response.enabled ? std::optional(response.state) : std::nullopt;
    });
  }

  template <class F>
  void call(std::chrono::milliseconds deadline, const F& f) {
    try {
      wire::untranslate("", [&] { connection_.call(deadline, f); });
    } catch (const ConnectionRefused& error) {
      throw ConnectionRefused(without_address(error.what()));
    } catch (const OutOfResources& error) {
      throw OutOfResources(without_address(error.what()));
    } catch (const rpc::UnexpectedServer& other) {
      throw NoNode(without_address(other.what()));
    } catch (const Error& error) {
      if (without_address(error.what()) == error.what()) {
        throw;  // Preserves the type of the node's own errors.
      }
      throw Error(error.code(), without_address(error.what()));
    }
  }

  /// Strips the node's address, which the caller adds when it reports an error.
  [[nodiscard]] std::string without_address(const std::string& message) const {
    const std::string address = connection_.address().text() + ": ";
    return message.starts_with(address) ? message.substr(address.size()) : message;
  }

  const Fence fence_;
  const std::chrono::milliseconds heartbeat_deadline_;
  NodeHello hello_;
  wire::PredictRowsRequest predict_request_;  // Reused to avoid allocations.
  rpc::Connection<wire::NodeServiceClient> connection_;
};

}  // namespace

NodeLinkFactories make_thrift_node_links(const Fence& fence,
                                         std::chrono::milliseconds heartbeat_deadline,
                                         const rpc::ClientTls& tls) {
  const auto factory = [&](const rpc::ConnectionOptions& connection) {
    return [=](const Address& address) {
      return std::make_unique<ThriftNodeLink>(address, fence, heartbeat_deadline, connection);
    };
  };
  rpc::ConnectionOptions connection;
  connection.connect_timeout = kConnectTimeout;
  connection.tls = tls;
  connection.budget = std::make_shared<ByteBudget>(rpc::kMessageBytesMax);
  NodeLinkFactories links;
  links.for_tasks = factory(connection);
  connection.spin = std::make_shared<rpc::SpinWait>(kPredictionSpin);
  links.for_predictions = factory(connection);
  return links;
}

}  // namespace gradmill::coordinator
