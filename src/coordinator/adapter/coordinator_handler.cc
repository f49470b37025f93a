#include "coordinator/adapter/coordinator_handler.h"

#include <utility>

#include "base/byte_budget.h"
#include "coordinator/adapter/blob_handler.h"
#include "coordinator/adapter/checking_processor.h"
#include "coordinator/adapter/cluster_handler.h"
#include "coordinator/adapter/enrollment_handler.h"
#include "coordinator/adapter/file_handler.h"
#include "coordinator/adapter/job_handler.h"
#include "coordinator/adapter/model_handler.h"
#include "coordinator/adapter/user_handler.h"
#include "net/rpc/server.h"
#include "wire/hello.h"
#include "wire/response_budget.h"

namespace gradmill::coordinator {
namespace {

static_assert(wire::kListBytesMax < rpc::kFrameBytesMax &&
              wire::kListElementsMax <= rpc::kContainerElementsMax);

/// Serves one connection. Each base class implements a group of calls.
class CoordinatorHandler final : public CheckedHandler,
                                 public BlobHandler,
                                 public ClusterHandler,
                                 public EnrollmentHandler,
                                 public FileHandler,
                                 public JobHandler,
                                 public ModelHandler,
                                 public UserHandler {
 public:
  explicit CoordinatorHandler(std::unique_ptr<ClientSession> session, bool is_refused = false)
      : BlobHandler(*session),
        ClusterHandler(*session),
        EnrollmentHandler(*session),
        FileHandler(session->parts().files),
        JobHandler(*session),
        ModelHandler(*session),
        UserHandler(*session),
        session_(std::move(session)),
        is_refused_(is_refused) {}

  [[nodiscard]] std::string party_of(const std::string& call) const override {
    return session_->caller().party_of(call);
  }
  void check(const CallRule& rule) const override {
    if (rule.right != Right::kConnect) {
      gate_.check();
    }
    session_->allow(rule.method, rule.right);
    if (is_refused_) {
      wire::NotAllowed refusal;
      refusal.message =
          "this cluster serves only the local account that started it; use that account, or share "
          "the cluster over TLS with gradmill up --host HOST or the coordinator's --auto-tls";
      throw wire::NotAllowed(std::move(refusal));
    }
  }

  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    gate_.open(response, request, wire::Role::COORDINATOR);
  }

 private:
  void record_change(const char* action, const std::string& subject) const override {
    session_->record_change(action, subject);
  }

  const std::unique_ptr<ClientSession> session_;
  const bool is_refused_;  // The peer is another account, which may not call anything.
  wire::HelloGate gate_;
};

class ProcessorFactory final : public apache::thrift::TProcessorFactory {
 public:
  ProcessorFactory(std::function<CoordinatorParts()> parts,
                   int clients_max,
                   std::shared_ptr<const AccessList> access,
                   bool same_account_only)
      : parts_(std::move(parts)),
        waits_(rpc::long_polls_max(clients_max)),
        calls_(rpc::connections_max(clients_max), kConnectionAlpha),
        access_(std::move(access)),
        same_account_only_(same_account_only) {}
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
    if (parts.enrollments != nullptr) {
      caller.user = parts.enrollments->owner_of(caller.name);
    }
    const bool is_refused = same_account_only_ && caller.is_anonymous;
    return make_checking_processor(
        std::make_shared<CoordinatorHandler>(
            std::make_unique<ClientSession>(parts, waits_, std::move(caller)), is_refused),
        calls_);
  }

 private:
  const std::function<CoordinatorParts()> parts_;
  WaitPlaces waits_;
  ByteBudget calls_;
  const std::shared_ptr<const AccessList> access_;
  const bool same_account_only_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessorFactory> make_coordinator_handlers(
    std::function<CoordinatorParts()> parts,
    int clients_max,
    std::shared_ptr<const AccessList> access,
    bool same_account_only) {
  return std::make_shared<ProcessorFactory>(
      std::move(parts), clients_max, std::move(access), same_account_only);
}

std::unique_ptr<wire::CoordinatorServiceIf> make_coordinator_service(const CoordinatorParts& parts,
                                                                     WaitPlaces& waits,
                                                                     const UserRef& user) {
  return std::make_unique<CoordinatorHandler>(
      std::make_unique<ClientSession>(parts, waits, Caller{.user = user}));
}

}  // namespace gradmill::coordinator
