// A base for test doubles of NodeLink.
#pragma once

#include "coordinator/ports/node_link.h"

namespace gradmill::coordinator {

/// Returns empty responses. Tests override the calls that they need.
class NullLink : public NodeLink {
 public:
  Heartbeat heartbeat() override { return {}; }
  TaskResponse run_task(const TaskRequest& /*request*/,
                        std::chrono::milliseconds /*wait*/) override {
    return {};
  }
  TaskResponse poll_task(const TaskId& /*task*/,
                         bool /*yield*/,
                         std::chrono::milliseconds /*wait*/) override {
    return {};
  }
  void cancel_task(const TaskId& /*task*/) override {}
  void put_blob(const Blob& /*blob*/) override {}
  Blob get_blob(const BlobRef& /*blob*/) override { return {}; }
  TransferResponse transfer(const TransferRequest& /*request*/,
                            std::chrono::milliseconds /*wait*/) override {
    return {};
  }
  std::optional<Predictions> predict(const Digest& /*model*/,
                                     std::span<const RawRows> /*parts*/,
                                     std::chrono::milliseconds /*deadline*/) override {
    return {};
  }
  void put_model(const Blob& /*file*/) override {}
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  void interrupt() override {}
  [[nodiscard]] LinkBytes bytes() const override { return {}; }
};

}  // namespace gradmill::coordinator
