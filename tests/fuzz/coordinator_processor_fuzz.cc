// The input is a connection to a coordinator that has a finished job and no node. See connection.h.
// If bit 2 of the first byte is set, the coordinator issues certificates, and the peer has none.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include <spdlog/spdlog.h>

#include "base/error.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/fault_relay.h"
#include "coordinator/service/memory_accounts.h"
#include "coordinator/service/memory_store.h"
#include "coordinator/service/temporary_file_store.h"
#include "fuzz/connection.h"
#include "fuzz/jobs.h"
#include "fuzz/memory_credential_store.h"
#include "fuzz/target.h"
#include "net/faults/fault_injector.h"

namespace gradmill::coordinator {
namespace {

/// A link whose connections are always refused.
class DeadLink final : public NodeLink {
 public:
  Heartbeat heartbeat() override { refuse(); }
  TaskResponse run_task(const TaskRequest& /*request*/,
                        std::chrono::milliseconds /*wait*/) override {
    refuse();
  }
  TaskResponse poll_task(const TaskId& /*task*/,
                         bool /*yield*/,
                         std::chrono::milliseconds /*wait*/) override {
    refuse();
  }
  void cancel_task(const TaskId& /*task*/) override { refuse(); }
  void put_blob(const Blob& /*blob*/) override { refuse(); }
  std::optional<Predictions> predict(const Digest& /*model*/,
                                     std::span<const RawRows> /*parts*/,
                                     std::chrono::milliseconds /*deadline*/) override {
    refuse();
  }
  void put_model(const Blob& /*file*/) override { refuse(); }
  Blob get_blob(const BlobRef& /*blob*/) override { refuse(); }
  TransferResponse transfer(const TransferRequest& /*request*/,
                            std::chrono::milliseconds /*wait*/) override {
    refuse();
  }
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override { refuse(); }
  std::optional<wire::FaultState> faults() override { refuse(); }
  void interrupt() override {}
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

 private:
  [[noreturn]] static void refuse() { throw ConnectionRefused("connection refused"); }
};

/// An empty model registry.
class NoModels final : public ModelSource {
 public:
  std::shared_ptr<const ServedModel> resolve(const std::string& /*reference*/) override {
    throw Error(ErrorCode::kNotFound, "there is no such model");
  }
  Blob file(const BlobRef& /*ref*/) override { return {}; }
};

/// A coordinator with its store.
class World {
 public:
  World() {
    const BlobPin pin = store_.put_blobs(std::vector{fuzz::shard()});
    store_.commit(fuzz::finished_job());
    coordinator_.emplace(CoordinatorOptions{},
                         make_policy("round-robin", 1),
                         std::vector<Address>{},
                         make_link,
                         store_,
                         store_.load());
    coordinator_->start();
  }
  [[nodiscard]] CoordinatorParts parts() {
    static const TemporaryFileStore files;  // Too slow to create for each input.
    return {*coordinator_, relay_, predictor_, users_.accounts, users_.audit, files.get()};
  }

 private:
  static std::unique_ptr<NodeLink> make_link(const Address& /*address*/) {
    return std::make_unique<DeadLink>();
  }

  MemoryStore store_;
  MemoryAccounts users_;
  std::optional<Coordinator> coordinator_;
  faults::FaultInjector injector_{1, "fuzz"};  // Configurable, but never applied.
  NoModels models_;
  RemotePredictor predictor_{{}, make_link, models_};
  const FaultRelay relay_{[] { return std::vector<NodeMember>{}; }, make_link, &injector_};
};

/// Returns whether the call left the coordinator unchanged, so that it can be reused.
bool is_read_only(const fuzz::DecodedReply& answer) {
  if (!answer.is_success) {
    return true;
  }
  const Right right = rule_of(answer.method)->right;
  return right == Right::kConnect || right == Right::kView;
}

/// Without a valid token, a peer that has no certificate can do nothing but say hello.
void check_unauthenticated(World& world, std::string_view input) {
  static fuzz::MemoryCredentialStore store;
  static MemoryAccounts users;
  static Enrollments enrollments(
      store, users.accounts, pki::Authority(pki::Authority::generate()), {});
  CoordinatorParts parts = world.parts();
  parts.enrollments = &enrollments;
  const auto handlers = make_coordinator_handlers([&] { return parts; }, 2);
  for (const fuzz::DecodedReply& response : fuzz::serve(*handlers, input)) {
    GRADMILL_CHECK(!response.is_success || response.method == "hello");
  }
}

void check_input(std::string_view input) {
  static std::unique_ptr<World> world;
  static const auto handlers = make_coordinator_handlers([] { return world->parts(); }, 2);
  if (world == nullptr) {
    spdlog::set_level(spdlog::level::off);
    world = std::make_unique<World>();
  }
  if (!input.empty() && (input.front() & 4) != 0) {
    return check_unauthenticated(*world, input);
  }
  const std::vector<fuzz::DecodedReply> responses = fuzz::serve(*handlers, input);
  if (!std::all_of(responses.begin(), responses.end(), is_read_only)) {
    world.reset();
  }
}

}  // namespace
}  // namespace gradmill::coordinator

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gradmill::coordinator::check_input(gradmill::fuzz::text_of(data, size));
  return 0;
}
