// A coordinator with real threads and real workers, but without sockets and files.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>
#include <wire/coordinator_types.h>

#include "base/error.h"
#include "compute_node/worker/worker.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/memory_store.h"
#include "job/result_seal.h"
#include "model/formats/shard_blob.h"
#include "sanitized.h"
#include "wire/status_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

/// The ways in which a test node can misbehave.
enum class Fault {
  kNone,
  kDead,
  kGone,
  kBreaksEveryThirdCall,
  kFailsTasks,
  kReturnsNonsense,
  kReturnsInfinity,
  kReturnsTooMuch,
  kFlipsABit,
  kReturnsTheRoundBefore,
  kOtherKernel,
  kHangs,
};

/// A node in this process.
struct InProcessNode {
  InProcessNode(double load, Fault wrong, const std::string& name)
      : worker({.load_delay = std::chrono::milliseconds(1)}, node::LoadSimulation(load, 1, name)),
        fault(wrong) {}
  node::Worker worker;
  std::atomic<Fault> fault;
  std::atomic<unsigned> calls{0};
  std::atomic<bool> is_hanging = false;
};

/// Calls the worker directly, without sockets.
class InProcessLink final : public NodeLink {
 public:
  InProcessLink(InProcessNode& node, Fence fence) : node_(node), fence_(std::move(fence)) {}

  Heartbeat heartbeat() override {
    if (node_.fault == Fault::kGone) {
      throw ConnectionRefused("connection refused");
    }
    check();
    Heartbeat beat = node_.worker.heartbeat(fence_);
    if (node_.fault == Fault::kOtherKernel) {
      beat.hello.kernel_id = "another";
    }
    return beat;
  }
  TaskResponse run_task(const TaskRequest& request, std::chrono::milliseconds wait) override {
    if (node_.fault == Fault::kHangs) {
      node_.is_hanging = true;
      node_.is_hanging.notify_all();
      interrupted_.wait(false);
    }
    check();
    // Like a real node, the worker shares neither learner nor specification with the coordinator.
    const TaskRequest received = wire::request_from(wire::to_wire(request));
    return with_fault(node_.worker.run(fence_, received, wait));
  }
  TaskResponse poll_task(const TaskId& task, bool yield, std::chrono::milliseconds wait) override {
    check();
    return with_fault(node_.worker.poll(fence_, task, yield, wait));
  }
  void cancel_task(const TaskId& task) override { node_.worker.cancel(fence_, task); }
  void put_blob(const Blob& blob) override { node_.worker.put_blob(fence_, blob); }
  std::optional<Predictions> predict(const Digest& /*model*/,
                                     std::span<const RawRows> /*parts*/,
                                     std::chrono::milliseconds /*deadline*/) override {
    return {};
  }
  void put_model(const Blob& /*file*/) override {}
  Blob get_blob(const BlobRef& blob) override { return node_.worker.get_blob(fence_, blob); }
  TransferResponse transfer(const TransferRequest& /*request*/,
                            std::chrono::milliseconds /*wait*/) override {
    return {true, "there is no S3 service"};
  }
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  void interrupt() override {
    interrupted_ = true;
    interrupted_.notify_all();
  }
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

 private:
  void check() {
    const unsigned call = ++node_.calls;
    if (interrupted_ || node_.fault == Fault::kDead || node_.fault == Fault::kGone ||
        (node_.fault == Fault::kBreaksEveryThirdCall && call % 3 == 0)) {
      throw Error(ErrorCode::kUnreachable, "broke");
    }
  }
  [[nodiscard]] TaskResponse with_fault(TaskResponse response) const {
    if (response.state != TaskState::kDone) {
      return response;
    }
    std::string delta(*response.result.output.bytes);
    switch (node_.fault) {
      case Fault::kFailsTasks:
        response.state = TaskState::kFailed;
        response.message = "the batch does not fit in memory";
        break;
      case Fault::kReturnsNonsense:
        delta.assign(delta.size(), '\xff');
        break;
      case Fault::kReturnsInfinity:
        delta.replace(0, 4, std::string_view("\0\0\x80\x7f", 4));
        break;
      case Fault::kReturnsTooMuch:
        delta += std::string(4, '\0');
        break;
      case Fault::kFlipsABit:
        delta.front() = static_cast<char>(delta.front() ^ 1);
        response.result.output.bytes = share_bytes(std::move(delta));
        return response;
      case Fault::kReturnsTheRoundBefore:
        --response.task.step;
        return response;
      default:
        return response;
    }
    response.result.output.ref.bytes = delta.size();
    response.result.output.bytes = share_bytes(std::move(delta));
    response.seal = job::seal_of(response);  // The computation itself has gone wrong.
    return response;
  }
  InProcessNode& node_;
  const Fence fence_;
  std::atomic<bool> interrupted_{false};
};

/// Returns a job's result weights.
inline BlobRef result_of(const wire::JobStatus& job) {
  return {wire::digest_from(job.parameters_sha256, "the weights"),
          static_cast<std::uint64_t>(job.parameters_bytes)};
}

/// With this many epochs, a task of ServiceTest takes about a millisecond.
inline constexpr std::uint32_t kEpochsOfShortTask = kSanitized ? 8 : 200;

class ServiceTest : public testing::Test {
 protected:
  ServiceTest() {
    options_.scheduler.keep_unfetched = {};  // Few of these tests fetch a result.
    spdlog::set_level(spdlog::level::off);
    specification_.rounds()->rule.topology.units = {3, 4, 3};
    specification_.rounds()->rule.learning_rate = 0.001;
    specification_.rounds()->rule.epochs = 4;
    specification_.rounds()->rounds = 3;
    for (unsigned n = 0; n < 7; ++n) {
      blobs_.push_back(shard(n));
      specification_.shards.push_back(blobs_.back().ref);
    }
    specification_.training().validation = {blobs_.front().ref};
  }

  static Blob shard(unsigned seed) {
    ml::Shard shard;
    shard.rows = 40 + seed;
    shard.features = 3;
    std::vector<std::uint8_t> values;
    for (unsigned row = 0; row < shard.rows; ++row) {
      for (unsigned column = 0; column < 3; ++column) {
        values.push_back(static_cast<std::uint8_t>((row * 5 + column * 3 + seed) % 11));
      }
      shard.labels.push_back(static_cast<std::uint16_t>((row + seed) % 3));
    }
    shard.classes = 3;
    shard.values = values;
    return make_blob(formats::encode_shard(shard));
  }

  void start(const std::string& policy, const std::vector<std::pair<double, Fault>>& nodes) {
    std::vector<Address> addresses;
    for (const auto& [load, fault] : nodes) {
      const auto number = static_cast<std::uint16_t>(nodes_.size() + 1);
      nodes_.push_back(
          std::make_unique<InProcessNode>(load, fault, "node:" + std::to_string(number)));
      addresses.push_back({"node", number});
    }
    start_coordinator(policy, addresses);
  }

  /// Starts or restarts the coordinator on the same store.
  void start_coordinator(const std::string& policy, const std::vector<Address>& addresses) {
    coordinator_.reset();
    StoredState state = store_->load();
    const Fence fence{state.coordinator, state.epoch};
    CoordinatorOptions options = options_;
    options.scheduler.detection.suspect_after = std::chrono::milliseconds(300);
    options.scheduler.detection.failed_after = std::chrono::milliseconds(500);
    options.heartbeat_interval = std::chrono::milliseconds(50);
    coordinator_ = std::make_unique<Coordinator>(
        options,
        make_policy(policy, 1),
        addresses,
        [this, fence](const Address& address) {
          return std::make_unique<InProcessLink>(*nodes_.at(address.port - 1U), fence);
        },
        *store_,
        std::move(state));
    if (listener_ != nullptr) {
      coordinator_->add_work_listener(*listener_);
    }
    coordinator_->start();
  }

  /// Discards the cluster and its store, before another start().
  void reset() {
    coordinator_.reset();
    nodes_.clear();
    store_ = std::make_unique<MemoryStore>();
  }

  void submit(const std::string& id,
              const JobSpecification& specification,
              const SubmitOptions& options = {}) {
    for (const Digest& digest : coordinator_->submissions().submit(id, specification, options)) {
      for (const Blob& blob : blobs_) {
        if (blob.ref.digest == digest) {
          coordinator_->blobs().put(blob);
        }
      }
    }
    ASSERT_TRUE(coordinator_->submissions().submit(id, specification, options).empty());
  }

  /// Follows a job until `holds` is true or the job has ended, and returns that status.
  wire::JobStatus await_status(const std::string& id,
                               const std::function<bool(const wire::JobStatus&)>& holds) {
    JobQuery query{.job = id};
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (std::chrono::steady_clock::now() < end) {
      const wire::JobStatus status =
          coordinator_->jobs().follow(query, std::chrono::milliseconds(100));
      if (has_ended(status.state) || holds(status)) {
        return status;
      }
      query.version = static_cast<std::uint64_t>(status.revision);
    }
    ADD_FAILURE() << "timed out waiting for job " << id;
    return {};
  }

  wire::JobStatus finish(const std::string& id) {
    return await_status(id, [](const wire::JobStatus& /*status*/) { return false; });
  }

  /// Restarts the coordinator as if these jobs had ended long ago.
  void restart_long_after(const std::vector<std::string>& jobs) {
    coordinator_.reset();
    for (const std::string& job : jobs) {
      const StateChanged ended{
          .job = job, .state = JobState::kSucceeded, .end = {}, .ended_ms = 1, .tallies = {}};
      store_->commit(std::vector<Record>{ended});
    }
    start_coordinator("load-balancing", {{"node", 1}});
  }
  /// Waits until only `count` jobs remain, including `kept`.
  void await_expiry(std::size_t count, const std::string& kept) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (coordinator_->jobs().list(0).size() > count && std::chrono::steady_clock::now() < end) {
      static_cast<void>(coordinator_->jobs().follow({.job = kept, .version = ~0ULL >> 1U},
                                                    std::chrono::milliseconds(100)));
    }
    EXPECT_EQ(coordinator_->jobs().list(0).size(), count);
  }

  CoordinatorOptions options_;  // start_coordinator() overrides the failure detection.
  std::shared_ptr<WorkListener> listener_;
  JobSpecification specification_;
  std::vector<Blob> blobs_;
  std::vector<std::unique_ptr<InProcessNode>> nodes_;
  std::unique_ptr<MemoryStore> store_ = std::make_unique<MemoryStore>();
  std::unique_ptr<Coordinator> coordinator_;  // Destroyed before the nodes.
};

}  // namespace gradmill::coordinator
