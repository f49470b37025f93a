// Predictions for clients, by whichever node is free.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/address.h"
#include "base/error.h"
#include "coordinator/ports/node_link.h"
#include "coordinator/service/node_listener.h"
#include "coordinator/service/prediction/batch_queue.h"
#include "coordinator/service/prediction/caller_rows.h"
#include "coordinator/service/prediction/model_source.h"
#include "coordinator/service/prediction/node_choice.h"
#include "coordinator/service/prediction/prediction_listener.h"
#include "coordinator/service/statistics/model_recorders.h"
#include "protocol/node_status.h"
#include "protocol/prediction.h"

namespace gradmill::wire {
class NodeStatus;
}

namespace gradmill::coordinator {

struct PredictorOptions {
  std::uint32_t batch_rows = 4096;           ///< Requests are put together up to so many rows.
  std::chrono::microseconds batch_delay{0};  ///< For a batch to fill, while all nodes are busy.
  // For one model; more are turned away.
  std::uint64_t queued_rows_max = 1U << 20U;
  std::uint32_t queued_requests_max = 1024;
  std::uint32_t calls_per_node = 2;                    ///< At a time; each is a connection.
  std::chrono::milliseconds call_deadline{3000};       ///< Of one call, beside its arithmetic.
  std::chrono::milliseconds request_deadline{10'000};  ///< For a third try, or more, to begin.
  /// Whoever has waited so long is looked at before his rows go to a node: he may have left.
  std::chrono::milliseconds long_wait{1000};
};

/// Who asks for predictions.
struct PredictionCaller {
  std::string name;  ///< One with a name first waits while he has many rows under way.
  /// Whether nobody would read the answer; may be empty. Called by any thread while he waits.
  std::function<bool()> has_left;
};

/// Asks nodes for predictions, over connections that nothing else uses. A request that finds a node
/// free goes there at once, from the caller's own thread. Else it waits, and once a node is free,
/// one of those that wait asks for all of them that can go together. What a node fails to answer is
/// asked of another one, and it gets less to do as long as it fails. A model that a node lacks is
/// sent by one connection; whoever else needs it there waits for that. Thread-safe. No call to a
/// node is made under the lock, which is a leaf.
class RemotePredictor final : public NodeListener {
 public:
  /// `models` must outlive it.
  RemotePredictor(const PredictorOptions& options, NodeLinkFactory make_link, ModelSource& models);
  RemotePredictor(const RemotePredictor&) = delete;
  RemotePredictor& operator=(const RemotePredictor&) = delete;
  ~RemotePredictor() override;

  /// What the model says of the rows, which check_rows() has seen; they stay the caller's. Throws
  /// Error: kNotFound for an unknown model, kInvalidInput for rows of another width, kUnavailable
  /// at once if too many wait or no node serves, if no node has answered in time, if the only
  /// nodes that may take the model are away, and if the caller has left while others wait.
  [[nodiscard]] ModelPredictions predict(const std::string& model,
                                         const RawRows& rows,
                                         PredictionCaller caller = {});
  /// As predict() by a reference, with the model that served() has found for it.
  [[nodiscard]] ModelPredictions predict(std::shared_ptr<const ServedModel> served,
                                         const RawRows& rows,
                                         PredictionCaller caller = {});
  /// The model that a reference stands for now; throws as predict().
  [[nodiscard]] std::shared_ptr<const ServedModel> served(const std::string& model) const {
    return models_.resolve(model);
  }

  /// Counts what is predicted from now on; before all predictions. `recorders` must outlive it.
  void record_in(ModelRecorders& recorders) { recorders_ = &recorders; }
  /// Tells `listener` of each request; before all predictions. It must outlive this.
  void tell(PredictionListener& listener) { listener_ = &listener; }
  /// Adds the last predictions of nodes to what is known of them, and which ones failed lately.
  void tell_of_answers(std::vector<wire::NodeStatus>& nodes);

  void node_serves(NodeId node, const Address& address, const std::string& incarnation) override;
  void node_silent(NodeId node) override;
  void node_gone(NodeId node) override;
  void nodes_hoped_for(std::size_t count) override { nodes_hoped_for_ = count; }

  /// Ends all calls; later ones throw Error(kUnavailable).
  void stop();

 private:
  using Clock = std::chrono::steady_clock;
  /// A connection to a node, in use or not.
  struct Link {
    NodeId node = 0;
    std::unique_ptr<NodeLink> link;
    std::atomic<bool> interrupted = false;
    // Only whoever uses the link reads and writes these.
    TimePoint answered_at{};  // last
    bool sends_model = false;
    bool model_kept = true;  // by the node, when it last answered
  };
  struct Node {
    /// Interrupts and forgets all links.
    void end_calls();
    /// Forgets the idle ones. What has silenced one connection, such as a firewall that lost its
    /// state, has most likely silenced them too, and each would cost a request its deadline.
    void drop_idle();

    Address address;
    std::string incarnation;
    std::vector<std::shared_ptr<Link>> links;
    std::vector<std::shared_ptr<Link>> idle;  // some of them
    // The last times; 0: never.
    TimePoint answered_at{};
    TimePoint failed_at{};
    std::string fault;  // why
  };
  enum class State : int { kWaits, kLeads, kEnded };
  struct Failure;
  struct Request;
  using Queue = BatchQueue<Request>;
  using Batch = Queue::Batch;
  /// Requests and the connection they go by. Their first one makes the call.
  struct Trip {
    Batch batch;
    std::shared_ptr<Link> link;
    std::uint64_t rows = 0;
  };

  /// Waits for the caller's turn. The rows count as under way until the result goes.
  [[nodiscard]] std::shared_ptr<void> admit(const Request& request);
  /// Of no more rows than a node is asked about at a time.
  [[nodiscard]] ModelPredictions predict_part(std::shared_ptr<const ServedModel> served,
                                              const RawRows& rows,
                                              PredictionCaller caller,
                                              std::chrono::steady_clock::time_point asked);
  /// Returns once the request has its answer; throws as predict().
  void await_answer(const std::shared_ptr<Request>& self);
  void record(const Request& request) const;
  [[nodiscard]] static Error no_node();
  [[nodiscard]] static Error stopping();
  /// These set what a request's thread finds; it sleeps on until wake().
  static void fail(const Batch& batch, const Error& error);
  static void wake(const Batch& woken);

  // predictor_trips.cc
  void lead(const std::shared_ptr<Request>& self);
  [[nodiscard]] std::optional<Predictions> ask(const Trip& trip);
  [[nodiscard]] bool may_send_model(const Trip& trip);
  /// Ends the trip without a call if some of its callers have left while others wait; else false.
  [[nodiscard]] bool drops_abandoned(const Trip& trip);
  /// Ends the trip without a call; these of its requests wait again.
  void postpone(const Trip& trip, const Batch& waiting);
  static void deliver(const Trip& trip, const std::shared_ptr<const Predictions>& answer);
  [[nodiscard]] Blob file_of(const ServedModel& model);
  void give(const ServedModel& model, NodeLink& link);
  void try_again(const std::shared_ptr<Request>& self, const Trip& trip, const Error& error);
  [[nodiscard]] Error for_clients(const Trip& trip, const Error& error);
  bool note_fault(const Trip& trip, const Error& error, Duration took);

  // predictor_nodes.cc
  [[nodiscard]] Trip start(Batch batch, NodeId node);
  void end(const Trip& trip);
  void drop(const std::shared_ptr<Link>& link);
  [[nodiscard]] bool holds_back() const;
  [[nodiscard]] Batch serve_waiting();
  void keep_time();

  const PredictorOptions options_;
  const NodeLinkFactory make_link_;
  ModelSource& models_;
  ModelRecorders* recorders_ = nullptr;
  PredictionListener* listener_ = nullptr;
  CallerRows caller_rows_;
  std::atomic<std::size_t> nodes_hoped_for_ = 0;

  std::mutex mutex_;
  NodeChoice choice_;  // guarded by mutex_, as all below
  std::map<NodeId, Node> nodes_;
  Queue queue_;
  bool stopping_ = false;
  std::condition_variable held_back_;  // for the timer
  std::thread timer_;                  // only if batches may wait
};

}  // namespace gradmill::coordinator
