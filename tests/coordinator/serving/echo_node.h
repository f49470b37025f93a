// A scripted node for the serving tests. It predicts each row's first byte as its class.
#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "coordinator/serving/node_pool.h"

namespace gradmill::coordinator {

struct EchoNode {
  std::atomic<bool> disconnects = false;
  std::atomic<bool> truncates = false;  ///< Whether its responses are invalid.
  std::atomic<bool> rejects_models = false;
  std::atomic<bool> blocked = false;  ///< Calls wait for unblock() or an interruption.
  std::atomic<int> calls = 0;
  std::mutex mutex;  ///< Guards the members below.
  std::set<Digest> models;
  std::vector<std::size_t> batches;       ///< The rows of each successful call.
  std::chrono::milliseconds deadline{0};  ///< Of the first successful call.

  void unblock() {
    blocked = false;
    blocked.notify_all();
  }
};

class EchoLink final : public NodeLink {
 public:
  using Wait = std::chrono::milliseconds;

  explicit EchoLink(EchoNode& node) : node_(node) {}

  std::optional<Predictions> predict(const Digest& model,
                                     std::span<const RawRows> parts,
                                     Wait deadline) override {
    ++node_.calls;
    node_.calls.notify_all();
    node_.blocked.wait(true);
    if (node_.disconnects || interrupted_) {
      throw Error(ErrorCode::kUnreachable, "closed the connection");
    }
    const std::lock_guard lock(node_.mutex);
    if (!node_.models.contains(model)) {
      return std::nullopt;
    }
    Predictions result;
    for (const RawRows& part : parts) {
      for (std::size_t row = 0; row < part.rows; ++row) {
        result.classes += {part.values[row * part.features], '\0'};
        result.values.append(sizeof(float), '\0');
      }
    }
    if (node_.truncates) {
      result.classes.pop_back();
    }
    node_.deadline = node_.batches.empty() ? deadline : node_.deadline;
    node_.batches.push_back(result.view({}).rows());
    return result;
  }
  void put_model(const Blob& file) override {
    if (node_.rejects_models) {
      throw invalid_input("the model is too large");
    }
    const std::lock_guard lock(node_.mutex);
    node_.models.insert(file.ref.digest);
  }
  void interrupt() override {
    interrupted_ = true;
    node_.unblock();
  }

  // Serving does not use the other calls.
  Heartbeat heartbeat() override { return {}; }
  TaskResponse run_task(const TaskRequest& /*request*/, Wait /*wait*/) override { return {}; }
  TaskResponse poll_task(const TaskId& /*task*/, bool /*yield*/, Wait /*wait*/) override {
    return {};
  }
  void cancel_task(const TaskId& /*task*/) override {}
  void put_blob(const Blob& /*blob*/) override {}
  Blob get_blob(const BlobRef& /*blob*/) override { return {}; }
  TransferResponse transfer(const TransferRequest& /*request*/,
                            std::chrono::milliseconds /*wait*/) override {
    return {};
  }
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

 private:
  EchoNode& node_;
  std::atomic<bool> interrupted_ = false;
};

/// Returns a member with the address node:ID and the name boxID.
inline Node member_node(NodeId id, NodeState state = NodeState::kAlive) {
  Node node;
  node.id = id;
  node.address = {"node", static_cast<std::uint16_t>(id)};
  node.hello.name = "box" + std::to_string(id);
  node.state = state;
  return node;
}

}  // namespace gradmill::coordinator
