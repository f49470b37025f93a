#include "coordinator/adapter/coordinator_handler.h"

#include <algorithm>
#include <semaphore>
#include <utility>

#include <wire/CoordinatorService.h>

#include "base/byte_budget.h"
#include "coordinator/adapter/checking_processor.h"
#include "coordinator/adapter/enrollment_handler.h"
#include "coordinator/adapter/file_handler.h"
#include "net/rpc/blob_transfer.h"
#include "net/rpc/server.h"
#include "wire/fault_convert.h"
#include "wire/garbage_convert.h"
#include "wire/hello.h"
#include "wire/job_convert.h"
#include "wire/node_convert.h"
#include "wire/prediction_convert.h"
#include "wire/response_budget.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

constexpr std::int32_t kWaitMax = 1000;
static_assert(wire::kListBytesMax < rpc::kFrameBytesMax &&
              wire::kListElementsMax <= rpc::kContainerElementsMax);

/// Holds a long-poll permit, if one is available.
class Wait {
 public:
  Wait(WaitPlaces& places, std::int32_t wait_ms)
      : places_(places),
        time_(wait_ms > 0 && places.try_acquire() ? std::min(wait_ms, kWaitMax) : 0) {}
  Wait(const Wait&) = delete;
  Wait& operator=(const Wait&) = delete;
  ~Wait() {
    if (time_.count() > 0) {
      places_.release();
    }
  }
  /// Returns the requested wait, capped, or zero without a permit.
  [[nodiscard]] std::chrono::milliseconds time() const { return time_; }

 private:
  WaitPlaces& places_;
  const std::chrono::milliseconds time_;
};

/// Returns how many list elements earlier responses have delivered.
template <class Request>
std::size_t skip_of(const Request& request) {
  return wire::unsigned_from<std::uint32_t>(request.skip, "the number of elements to skip");
}

/// A peer's identity and rights. Without `access`, it has all rights.
struct Caller {
  std::string name;
  const Authorizer* access = nullptr;
  std::optional<std::string> address;  ///< Unset if its actions are audited elsewhere.
  std::function<bool()> has_left{};    ///< Detects a disconnect; empty without a connection.
  /// Has no certificate, and is not the account that runs the coordinator.
  bool is_anonymous = false;

  /// Returns the key for per-caller limits. Anonymous callers may share a host, so they are also
  /// distinguished by method.
  [[nodiscard]] std::string party_of(const std::string& call) const {
    return name.empty() ? call + '@' + address.value_or("") : name;
  }
};

/// Serves one connection: decodes requests, calls the coordinator and encodes responses.
class CoordinatorHandler final : public CheckedHandler,
                                 public FileHandler,
                                 public EnrollmentHandler {
 public:
  CoordinatorHandler(const CoordinatorParts& parts, WaitPlaces& waits, Caller caller)
      : FileHandler(parts.files),
        EnrollmentHandler(parts.enrollments, caller.name),
        coordinator_(parts.coordinator),
        faults_(parts.faults),
        predictor_(parts.predictor),
        accounts_(parts.accounts),
        audit_(parts.audit),
        waits_(waits),
        caller_(std::move(caller)),
        receiver_(rpc::kBlobBytesMax, &parts.coordinator.blobs().cache()) {}

  [[nodiscard]] std::string party_of(const std::string& call) const override {
    return caller_.party_of(call);
  }
  void check(const CallRule& rule) const override {
    if (rule.right != Right::kConnect) {
      gate_.check();
    }
    allow(rule.right);
  }

  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    gate_.open(response, request, wire::Role::COORDINATOR);
  }

  void submitJob(wire::SubmitJobResponse& response,
                 const wire::SubmitJobRequest& request) override {
    const std::vector<Digest> missing = wire::translate([&] {
      const JobSpecification specification = wire::specification_from(request.specification);
      job_pin_ = coordinator_.blobs().pin(specification.blobs());
      std::vector<Digest> digests =
          coordinator_.submissions().submit(request.job_id,
                                            specification,
                                            wire::submit_options_from(request),
                                            wire::call_from(request.call_id));
      if (digests.empty()) {
        release_uploads();
        audit("submitJob", request);
      } else {
        upload_lease_.reset();
        upload_lease_ =
            coordinator_.blobs().upload_leases().acquire(digests, TimePoint::clock::now());
        response.uploading = upload_lease_ == nullptr;
      }
      return digests;
    });
    response.job_id = request.job_id;
    wire::ResponseBudget budget;
    static_cast<void>(wire::fill(response.missing, budget, missing, 0, [](const Digest& digest) {
      return wire::to_wire(digest);
    }));
  }

  void followJob(wire::JobStatus& response, const wire::FollowJobRequest& request) override {
    response = wire::translate([&] {
      JobQuery query;
      query.job = request.job_id;
      query.version = wire::unsigned_from<std::uint64_t>(request.revision, "the revision");
      query.rounds_known =
          wire::unsigned_from<std::uint32_t>(request.rounds_known, "the number of rounds");
      query.with_tasks = request.with_tasks;
      query.gather = std::chrono::milliseconds{std::max(request.gather_ms, 0)};
      return coordinator_.jobs().follow(query, Wait(waits_, request.wait_ms).time());
    });
  }

  void controlJob(wire::ControlJobResponse& response,
                  const wire::ControlJobRequest& request) override {
    response = wire::translate([&] {
      return coordinator_.jobs().control(request.job_id,
                                         wire::command_from(request.command),
                                         Wait(waits_, request.wait_ms).time(),
                                         wire::call_from(request.call_id));
    });
    audit("controlJob", request);
  }

  void listJobs(wire::ListJobsResponse& response, const wire::ListJobsRequest& request) override {
    wire::translate([&] {
      const std::vector<wire::JobSummary> jobs =
          coordinator_.jobs().list(wire::unsigned_from<std::uint32_t>(request.limit, "the limit"));
      wire::ResponseBudget budget;
      response.more = !wire::fill(response.jobs, budget, jobs, skip_of(request));
    });
  }

  void getJob(wire::GetJobResponse& response, const wire::GetJobRequest& request) override {
    response = wire::translate([&] { return coordinator_.jobs().details(request.job_id); });
  }

  void explainJob(wire::ExplainJobResponse& response,
                  const wire::ExplainJobRequest& request) override {
    response = wire::translate([&] { return coordinator_.jobs().explain(request.job_id); });
    wire::ResponseBudget budget;
    wire::shorten(response.nodes, budget);
  }

  void setScheduling(wire::SetSchedulingResponse& response,
                     const wire::SetSchedulingRequest& request) override {
    wire::translate([&] {
      coordinator_.set_scheduling(wire::scheduling_from(request.mode),
                                  wire::call_from(request.call_id));
    });
    response.mode = request.mode;
    audit("setScheduling", request);
  }

  void getScheduling(wire::GetSchedulingResponse& response,
                     const wire::GetSchedulingRequest& /*request*/) override {
    response.mode = wire::translate([&] { return wire::to_wire(coordinator_.scheduling()); });
  }

  void jobLogs(wire::JobLogsResponse& response, const wire::JobLogsRequest& request) override {
    response = wire::translate([&] {
      const auto after = wire::unsigned_from<std::uint64_t>(request.after, "the last event");
      const auto last = wire::unsigned_from<std::uint32_t>(request.last, "'last'");
      return coordinator_.jobs().logs(
          request.job_id,
          last == 0 ? after : coordinator_.jobs().before_last_events(request.job_id, after, last),
          Wait(waits_, request.wait_ms).time());
    });
  }

  void jobPredictions(wire::JobPredictionsResponse& response,
                      const wire::JobPredictionsRequest& request) override {
    wire::translate([&] {
      response = wire::to_wire(coordinator_.jobs().predictions(
          request.job_id,
          wire::unsigned_from<std::uint64_t>(request.first_row, "the first row"),
          wire::rows_max_from(request.rows_max),
          Wait(waits_, request.wait_ms).time()));
      if (request.has_all && response.ended && may_own_results()) {
        coordinator_.results().note_taken(request.job_id);
      }
    });
  }

  void setBatchRows(wire::SetBatchRowsResponse& response,
                    const wire::SetBatchRowsRequest& request) override {
    wire::translate([&] {
      coordinator_.jobs().set_batch_rows(
          request.job_id,
          wire::unsigned_from<std::uint32_t>(request.batch_rows, "the batch size"),
          wire::call_from(request.call_id));
    });
    response.job_id = request.job_id;
    audit("setBatchRows", request);
  }

  void jobStatistics(wire::JobStatisticsResponse& response,
                     const wire::JobStatisticsRequest& request) override {
    response = wire::translate([&] { return coordinator_.jobs().statistics(request.job_id); });
  }

  void deleteJob(wire::DeleteJobResponse& response,
                 const wire::DeleteJobRequest& request) override {
    wire::translate(
        [&] { coordinator_.removal().remove(request.job_id, wire::call_from(request.call_id)); });
    response.job_id = request.job_id;
    audit("deleteJob", request);
  }

  void collectGarbage(wire::CollectGarbageResponse& response,
                      const wire::CollectGarbageRequest& request) override {
    response = wire::translate([&] {
      return coordinator_.removal().collect_garbage(
          request.dry_run, wire::retention_from(request), wire::call_from(request.call_id));
    });
    wire::ResponseBudget budget;
    response.more_jobs = wire::shorten(response.jobs, budget);
    response.more_files = wire::shorten(response.files, budget);
    if (!request.dry_run) {
      audit("collectGarbage", request);
    }
  }

  void listModels(wire::ListModelsResponse& response,
                  const wire::ListModelsRequest& request) override {
    wire::translate([&] {
      wire::ResponseBudget budget;
      response.more =
          !wire::fill(response.models,
                      budget,
                      request.model.empty() ? coordinator_.models().champions()
                                            : coordinator_.models().versions(request.model),
                      skip_of(request));
    });
  }

  void getModel(wire::GetModelResponse& response, const wire::GetModelRequest& request) override {
    response.model =
        wire::translate([&] { return coordinator_.models().details(request.reference); });
  }

  void modelStatistics(wire::ModelStatisticsResponse& response,
                       const wire::ModelStatisticsRequest& request) override {
    response = wire::translate([&] { return coordinator_.models().statistics(request.reference); });
  }

  void importModel(wire::ImportModelResponse& response,
                   const wire::ImportModelRequest& request) override {
    response.model = request.model;
    response.version = wire::translate([&] {
      const BlobRef file = wire::blob_from(request.file, "the model file");
      const BlobPin pin = std::exchange(upload_pin_, nullptr);
      return coordinator_.models()
          .import_version(request.model, file, wire::call_from(request.call_id))
          .version;
    });
    audit("importModel", request);
  }

  void promoteModel(wire::PromoteModelResponse& response,
                    const wire::PromoteModelRequest& request) override {
    response.reference = request.reference;
    response.move = wire::translate([&] {
      std::optional<Remeasurement> measured;
      if (request.__isset.measured) {
        measured = Remeasurement{
            wire::unsigned_from<std::uint32_t>(request.measured.against, "the version"),
            request.measured.ours,
            request.measured.theirs};
      }
      return coordinator_.models().promote(request.reference,
                                           request.alias_name,
                                           request.force,
                                           wire::call_from(request.call_id),
                                           measured);
    });
    audit("promoteModel", request);
  }

  void rollbackModel(wire::RollbackModelResponse& response,
                     const wire::RollbackModelRequest& request) override {
    response.model = request.model;
    response.move = wire::translate([&] {
      return coordinator_.models().roll_back(
          request.model,
          request.alias_name,
          wire::unsigned_from<std::uint32_t>(request.from_version, "the version"),
          wire::call_from(request.call_id));
    });
    audit("rollbackModel", request);
  }

  void deleteModel(wire::DeleteModelResponse& response,
                   const wire::DeleteModelRequest& request) override {
    response.model = request.model;
    wire::translate([&] {
      const auto version = wire::unsigned_from<std::uint32_t>(request.version, "the version");
      if (version > 0) {
        coordinator_.models().delete_version(
            request.model, version, wire::call_from(request.call_id));
      } else {
        coordinator_.models().delete_model(request.model, wire::call_from(request.call_id));
      }
    });
    audit("deleteModel", request);
  }

  void join(wire::JoinResponse& response, const wire::JoinRequest& request) override {
    response = wire::translate([&] {
      const Address address = wire::address_from(request.host, request.port);
      const std::string incarnation = wire::incarnation_from(request.incarnation);
      if (enrollments() != nullptr) {
        coordinator_.membership().check_reachable(address, incarnation);
        enrollments()->bind_node(caller_.name, address);
      }
      return wire::to_wire(coordinator_.membership().join(address, incarnation));
    });
  }

  void addNode(wire::AddNodeResponse& response, const wire::AddNodeRequest& request) override {
    response.node = wire::translate([&] {
      return coordinator_.membership().add_node(wire::address_from(request.host, request.port),
                                                wire::call_from(request.call_id));
    });
    audit("addNode", request);
  }

  void removeNode(wire::RemoveNodeResponse& response,
                  const wire::RemoveNodeRequest& request) override {
    response.node = wire::translate([&] {
      const Address address = wire::address_from(request.host, request.port);
      wire::NodeStatus removed = coordinator_.membership().remove_node(
          address, Wait(waits_, request.wait_ms).time(), wire::call_from(request.call_id));
      if (enrollments() != nullptr) {
        enrollments()->revoke_node(address);
      }
      return removed;
    });
    audit("removeNode", request);
  }

  void listNodes(wire::ListNodesResponse& response,
                 const wire::ListNodesRequest& request) override {
    wire::translate([&] {
      std::vector<wire::NodeStatus> nodes = coordinator_.membership().nodes();
      predictor_.add_last_predictions(nodes);
      wire::ResponseBudget budget;
      response.more = !wire::fill(response.nodes, budget, nodes, skip_of(request));
    });
  }

  void getCoordinator(wire::CoordinatorStatus& response,
                      const wire::GetCoordinatorRequest& /*request*/) override {
    response = wire::translate([&] { return coordinator_.status(); });
  }

  void addUser(wire::User& response, const wire::AddUserRequest& request) override {
    response = wire::translate([&] { return accounts_.add(request); });
    audit("addUser", response);
  }

  void changeUser(wire::User& response, const wire::ChangeUserRequest& request) override {
    response = wire::translate([&] { return accounts_.change(request); });
    audit("changeUser", request);
  }

  void deleteUser(wire::User& response, const wire::DeleteUserRequest& request) override {
    response = wire::translate([&] { return accounts_.remove(request); });
    audit("deleteUser", request);
  }

  void listUsers(wire::ListUsersResponse& response,
                 const wire::ListUsersRequest& /*request*/) override {
    response.users = accounts_.users();
  }

  void setFaults(wire::SetFaultsResponse& response,
                 const wire::SetFaultsRequest& request) override {
    response.reports = wire::translate([&] {
      return faults_.set(wire::fault_target_from(request),
                         wire::faults_from(request.faults),
                         wire::call_from(request.call_id));
    });
    audit("setFaults", request);
  }

  void listFaults(wire::ListFaultsResponse& response,
                  const wire::ListFaultsRequest& /*request*/) override {
    response.reports = wire::translate([&] { return faults_.list(); });
  }

  void servedModel(wire::ServedModelResponse& response,
                   const wire::ServedModelRequest& request) override {
    response = wire::translate([&] { return wire::to_wire(*predictor_.served(request.model)); });
    response.stand_in =
        request.model == response.model && coordinator_.models().champion_of(response.model) == 0;
  }

  void predict(wire::PredictResponse& response, const wire::PredictRequest& request) override {
    response = wire::translate([&] {
      return wire::to_wire(predictor_.predict(
          request.model, wire::rows_from(request.rows), {request.nodes, caller_.has_left}));
    });
  }

  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    wire::translate([&] {
      const BlobRef ref = wire::blob_from(request.blob, "the blob");
      const auto offset = wire::unsigned_from<std::uint64_t>(request.offset, "the offset");
      response.digest = request.blob.digest;
      if (upload_lease_ != nullptr) {
        upload_lease_->renew(TimePoint::clock::now());
      }
      try {
        if (const std::optional<Blob> blob = receiver_.add(ref, offset, request.data)) {
          upload_pin_ = coordinator_.blobs().put(*blob);
          response.received = request.blob.bytes;
        } else {
          response.received = static_cast<std::int64_t>(receiver_.received());
        }
      } catch (const Error& error) {
        if (error.code() == ErrorCode::kFailed) {  // The job's data may have filled the disk.
          release_uploads();
          coordinator_.collector().request();
        }
        throw;
      }
    });
  }

  void getBlob(wire::GetBlobResponse& response, const wire::GetBlobRequest& request) override {
    wire::translate([&] {
      const BlobRef ref = wire::blob_from(request.blob, "the blob");
      // Viewers may download models and job results, but not training data.
      if (caller_.access != nullptr && !coordinator_.results().is_result(ref)) {
        allow(Right::kOperate);
      }
      // A request at the end offset confirms that the client has saved the whole blob.
      if (std::cmp_equal(request.offset, ref.bytes)) {
        if (may_own_results()) {
          coordinator_.results().note_taken(ref);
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

 private:
  /// Audits a change, unless TLS is off and no user was ever created.
  template <class Request>
  void audit(const char* action, const Request& request) const {
    record_change(action, subject_of(request));
  }

  void record_change(const char* action, const std::string& subject) const override {
    if (caller_.address && (caller_.access != nullptr || accounts_.key() != nullptr)) {
      wire::AuditEntry entry;
      entry.user = caller_.name;
      entry.address = *caller_.address;
      entry.action = action;
      entry.subject = subject;
      audit_.add(std::move(entry));
    }
  }

  void allow(Right right) const {
    // Checked on every call, because the first user can be created while a connection is open.
    if (caller_.is_anonymous && accounts_.requires_authentication()) {
      wire::translate([] {
        throw Error(ErrorCode::kNotAllowed,
                    "the coordinator requires authentication; without TLS, this port accepts only "
                    "the local account that runs the coordinator; use that account or the HTTP "
                    "API, or set up TLS (--auto-tls or --tls-cert)");
      });
    }
    if (caller_.access != nullptr) {
      wire::translate([&] { caller_.access->check(caller_.name, right); });
    }
  }

  void release_uploads() {
    job_pin_.reset();
    upload_pin_.reset();
    upload_lease_.reset();
  }

  /// Viewers submit no jobs, so their downloads do not mark a result as fetched.
  [[nodiscard]] bool may_own_results() const {
    return caller_.access == nullptr || caller_.access->is_operator(caller_.name);
  }

  Coordinator& coordinator_;
  const FaultRelay& faults_;
  RemotePredictor& predictor_;
  Accounts& accounts_;
  AuditLog& audit_;
  WaitPlaces& waits_;
  const Caller caller_;
  wire::HelloGate gate_;
  rpc::BlobReceiver receiver_;
  std::optional<Blob> download_;  // Kept between chunks, so it is read and verified once.
  // Uploads are unreferenced until their job or model is accepted, so the connection pins them.
  BlobPin job_pin_;     // All blobs of the job that is being submitted.
  BlobPin upload_pin_;  // The latest upload.
  std::shared_ptr<UploadLease> upload_lease_;
};

class ProcessorFactory final : public apache::thrift::TProcessorFactory {
 public:
  ProcessorFactory(std::function<CoordinatorParts()> parts,
                   int clients_max,
                   std::shared_ptr<const AccessList> access)
      : parts_(std::move(parts)),
        waits_(rpc::long_polls_max(clients_max)),
        calls_(rpc::connections_max(clients_max), kConnectionAlpha),
        access_(std::move(access)) {}
  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& connection) override {
    const CoordinatorParts parts = parts_();
    const Authorizer* access = access_.get();
    if (parts.enrollments != nullptr) {
      access = parts.enrollments;
    }
    Caller caller{rpc::peer_of(connection).value_or(rpc::PeerIdentity{}).name,
                  access,
                  parse_address(connection.transport->getOrigin()).value_or(Address()).host,
                  rpc::disconnect_probe(connection),
                  access == nullptr && !rpc::is_same_account(connection)};
    return make_checking_processor(
        std::make_shared<CoordinatorHandler>(parts, waits_, std::move(caller)), calls_);
  }

 private:
  const std::function<CoordinatorParts()> parts_;
  WaitPlaces waits_;
  ByteBudget calls_;
  const std::shared_ptr<const AccessList> access_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessorFactory> make_coordinator_handlers(
    std::function<CoordinatorParts()> parts,
    int clients_max,
    std::shared_ptr<const AccessList> access) {
  return std::make_shared<ProcessorFactory>(std::move(parts), clients_max, std::move(access));
}

std::unique_ptr<wire::CoordinatorServiceIf> make_coordinator_service(const CoordinatorParts& parts,
                                                                     WaitPlaces& waits) {
  return std::make_unique<CoordinatorHandler>(parts, waits, Caller());
}

}  // namespace gradmill::coordinator
