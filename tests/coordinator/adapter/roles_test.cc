// Every call of the coordinator's service, made by every kind of caller over mutual TLS.
#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <semaphore>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <thrift/TApplicationException.h>
#include <wire/CoordinatorService.h>
#include <wire/common_constants.h>

#include "certificates/certificates.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/service/memory_accounts.h"
#include "coordinator/service/service_fixture.h"
#include "coordinator/service/temporary_file_store.h"
#include "coordinator/serving/registered_models.h"
#include "ml/train_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"
#include "net/rpc/connection.h"
#include "net/rpc/server.h"
#include "wire/description.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

using apache::thrift::protocol::TMessageType;
using apache::thrift::protocol::TType;
using testing::ElementsAre;
using testing::HasSubstr;
using CallerConnection = rpc::Connection<wire::CoordinatorServiceClient>;

constexpr std::chrono::seconds kAmple{20};
constexpr std::int16_t kRefusedField = 5;  // The same in every result of the IDL.

const std::vector<std::string> kCallers = {"node", "viewer", "operator", "admin", "stranger"};

/// The callers that each call allows. A new call needs an entry here and in the access rules.
const std::map<std::string, std::set<std::string>> kServed = {
    {"node", {"join"}},
    {"admin",
     {"addUser",
      "changeUser",
      "deleteUser",
      "listUsers",
      "createJoinToken",
      "listCredentials",
      "revokeCredential"}},
    {"node viewer operator admin", {"hello", "enroll", "renewCertificate"}},
    {"viewer operator admin",
     {"explainJob",    "followJob",     "getBlob",         "getCoordinator",   "getJob",
      "getModel",      "getScheduling", "jobLogs",         "jobModel",         "jobPredictions",
      "jobStatistics", "listFaults",    "listFiles",       "listFileVersions", "listJobs",
      "listModels",    "listNodes",     "modelStatistics", "predict",          "servedModel",
      "putRows",       "logOut"}},
    {"operator admin",
     {"addNode",       "collectGarbage", "commitFiles",   "controlJob",   "deleteFiles",
      "deleteJob",     "deleteModel",    "getFileChunk",  "getFiles",     "importModel",
      "listObjects",   "readObject",     "locateFile",    "promoteModel", "putBlob",
      "putFileChunk",  "removeNode",     "rollbackModel", "setBatchRows", "setFaults",
      "setScheduling", "submitJob",      "annotateJob"}}};

/// Returns an empty list for a call without an entry.
std::string served_by(const std::string& call) {
  const auto found = std::find_if(kServed.begin(), kServed.end(), [&](const auto& calls) {
    return calls.second.contains(call);
  });
  return found == kServed.end() ? "" : found->first;
}

/// Makes a call without arguments, and returns whether it is denied.
bool is_refused(wire::CoordinatorServiceClient& client, const std::string& call) {
  const auto out = client.getOutputProtocol();
  out->writeMessageBegin(call, TMessageType::T_CALL, 0);
  out->writeStructBegin("args");
  out->writeFieldStop();
  out->writeStructEnd();
  out->writeMessageEnd();
  out->getTransport()->writeEnd();
  out->getTransport()->flush();

  const auto in = client.getInputProtocol();
  std::string name;
  TMessageType type = TMessageType::T_EXCEPTION;
  std::int32_t sequence = 0;
  in->readMessageBegin(name, type, sequence);
  EXPECT_EQ(type, TMessageType::T_REPLY) << call;
  bool refused = false;
  in->readStructBegin(name);
  for (;;) {
    TType field = TType::T_STOP;
    std::int16_t id = 0;
    in->readFieldBegin(name, field, id);
    if (field == TType::T_STOP) {
      break;
    }
    refused = refused || id == kRefusedField;
    in->skip(field);
    in->readFieldEnd();
  }
  in->readStructEnd();
  in->readMessageEnd();
  in->getTransport()->readEnd();
  return refused;
}

class Roles : public ServiceTest {
 protected:
  static constexpr int kClients = 16;

  Roles() {
    certificates_.add_user("stranger");
    start("random", {{0, Fault::kNone}});
    const auto no_link = [](const Address& /*address*/) { return std::unique_ptr<NodeLink>(); };
    models_.emplace(*coordinator_);
    predictor_.emplace(PredictorOptions{}, no_link, *models_);
    relay_.emplace([] { return std::vector<NodeMember>(); }, no_link, nullptr);
    server_ = serve(
        std::make_shared<rpc::TlsContext>(certificates_.of("coordinator"), rpc::TlsRole::kServer),
        std::make_shared<AccessList>(
            std::vector<std::string>{"node"},
            std::vector<std::string>{"viewer=viewer", "operator=operator", "admin=admin"}));
  }
  ~Roles() override { server_.reset(); }

  std::unique_ptr<rpc::Server> serve(std::shared_ptr<const rpc::TlsContext> tls,
                                     std::shared_ptr<const AccessList> access) {
    rpc::ServerOptions options;
    options.name = "test";
    options.address = {"127.0.0.1", 0};
    options.tls = std::move(tls);
    options.clients_max = kClients;
    auto server = std::make_unique<rpc::Server>(
        options,
        make_coordinator_handlers(
            [this] {
              return CoordinatorParts{
                  *coordinator_, *relay_, *predictor_, users_.accounts, users_.audit, files_.get()};
            },
            kClients,
            std::move(access)));
    server->start();
    return server;
  }

  /// Connects and sends the hello.
  [[nodiscard]] static CallerConnection connection(const rpc::Server& server, rpc::ClientTls tls) {
    return CallerConnection({"127.0.0.1", server.port()},
                            {.tls = std::move(tls)},
                            [](wire::CoordinatorServiceClient& client) {
                              wire::HelloRequest request;
                              request.protocol_version = wire::g_common_constants.PROTOCOL_VERSION;
                              wire::HelloResponse response;
                              client.hello(response, request);
                            });
  }
  [[nodiscard]] CallerConnection as(const std::string& name) const {
    return connection(*server_,
                      {.context = std::make_shared<rpc::TlsContext>(certificates_.of(name),
                                                                    rpc::TlsRole::kClient)});
  }

  /// Returns whether the server allows `caller` to make the call.
  static bool is_served(CallerConnection& caller, const std::string& call) {
    try {
      return caller.call(kAmple, [&](auto& client) { return !is_refused(client, call); });
    } catch (const wire::NotAllowed&) {  // The hello was denied.
      return false;
    }
  }

  /// Fetches a small blob and returns the error, if any.
  static std::string fetch(CallerConnection& caller,
                           const BlobRef& ref,
                           std::uint64_t offset = 0,
                           const std::string& job = "") {
    wire::GetBlobRequest request;
    request.blob = wire::to_wire(ref);
    request.offset = static_cast<std::int64_t>(offset);
    request.bytes_max = 1 << 20;
    request.job_id = job;
    wire::GetBlobResponse response;
    try {
      caller.call(kAmple, [&](auto& client) { client.getBlob(response, request); });
      return "";
    } catch (const wire::NotAllowed& refused) {
      return refused.message;
    } catch (const wire::NotFound& missing) {
      return missing.message;
    }
  }

  test::Certificates certificates_;
  MemoryAccounts users_;
  TemporaryFileStore files_;
  std::optional<RegisteredModels> models_;
  std::optional<RemotePredictor> predictor_;
  std::optional<FaultRelay> relay_;
  std::unique_ptr<rpc::Server> server_;
};

TEST_F(Roles, AllowExactlyTheirCalls) {
  for (const std::string& name : kCallers) {
    CallerConnection caller = as(name);
    for (const std::string& call : wire::calls()) {
      const std::string callers = served_by(call);
      ASSERT_NE(callers, "") << call << " needs a row in kServed";
      const bool may = (" " + callers + " ").find(" " + name + " ") != std::string::npos;
      EXPECT_EQ(is_served(caller, call), may) << name << ": " << call;
    }
  }
}

TEST_F(Roles, AreNotCheckedWithoutTls) {
  const std::unique_ptr<rpc::Server> plain = serve(nullptr, nullptr);
  CallerConnection caller = connection(*plain, {});
  for (const std::string& call : wire::calls()) {
    EXPECT_TRUE(is_served(caller, call)) << call;
  }
}

TEST_F(Roles, AViewerGetsModelsAndResultsAndNoData) {
  specification_.rounds()->rounds = 1;
  submit("trained", specification_);
  const BlobRef weights = result_of(finish("trained"));
  const ml::TrainingConfig& rule = specification_.rounds()->rule;
  const Blob file =
      make_blob(formats::file_bytes(formats::mlp_model(rule, ml::initial_parameter_bytes(rule))));
  coordinator_->blobs().put(file);
  const ModelVersion version = coordinator_->models().import_version("letters", file.ref);
  const Blob rows = shard(99);  // Of a prediction job.
  coordinator_->blobs().put(rows);
  JobSpecification prediction;
  prediction.shards = {rows.ref};
  prediction.plan = PredictionPlan{
      .model = {"letters", version.version, file.ref, 3, version.labels}, .batch_rows = 7};
  submit("predicted", prediction);
  EXPECT_EQ(finish("predicted").state, wire::JobState::SUCCEEDED);

  CallerConnection viewer = as("viewer");
  CallerConnection operator_of_it = as("operator");
  for (const BlobRef& ref : {weights, file.ref}) {
    EXPECT_EQ(fetch(viewer, ref), "");
    EXPECT_EQ(fetch(operator_of_it, ref), "");
  }
  const BlobRef nothing = make_blob("not here").ref;
  const std::string refusal = fetch(viewer, nothing);
  EXPECT_THAT(refusal, HasSubstr("requires the role operator"));
  EXPECT_THAT(fetch(operator_of_it, nothing), HasSubstr("was not found"));
  for (const BlobRef& ref :
       {specification_.shards[1], specification_.training().validation[0], rows.ref}) {
    EXPECT_EQ(fetch(viewer, ref), refusal) << "a viewer must not learn what is stored";
    EXPECT_EQ(fetch(operator_of_it, ref), "");
  }
}

TEST_F(Roles, NoCallerOccupiesAllConnections) {
  store_->held_blobs = true;
  std::counting_semaphore<> refusals(0);
  std::vector<std::future<void>> calls;
  for (int n = 0; n < kClients; ++n) {
    calls.push_back(std::async(std::launch::async, [&, n] {
      CallerConnection caller = as("operator");
      try {
        static_cast<void>(fetch(caller, {sha256(std::to_string(n)), 1}));
      } catch (const wire::Unavailable&) {
        refusals.release();
      }
    }));
  }
  for (int n = 0; n < kClients / 8; ++n) {
    EXPECT_TRUE(refusals.try_acquire_for(std::chrono::seconds(5)));
  }
  CallerConnection viewer = as("viewer");
  EXPECT_NO_THROW(EXPECT_TRUE(is_served(viewer, "listJobs")));
  store_->held_blobs = false;
  store_->held_blobs.notify_all();
}

TEST_F(Roles, AViewersDownloadDoesNotMarkAResultAsFetched) {
  submit("older", specification_);
  static_cast<void>(finish("older"));
  specification_.rounds()->rule.seed = 7;
  submit("newer", specification_);
  const BlobRef weights = result_of(finish("newer"));
  const auto unfetched = [&] {
    return coordinator_->removal()
        .collect_garbage(true, Retention{}, "", std::chrono::seconds(0))
        .jobs;
  };
  CallerConnection viewer = as("viewer");
  EXPECT_EQ(fetch(viewer, weights, weights.bytes, "newer"), "");
  CallerConnection operator_of_it = as("operator");
  EXPECT_EQ(fetch(operator_of_it, weights, 0, "newer"), "");
  EXPECT_THAT(unfetched(), ElementsAre("older", "newer")) << "only the operator's receipt counts";
  EXPECT_EQ(fetch(operator_of_it, weights, weights.bytes, "newer"), "");
  EXPECT_THAT(unfetched(), ElementsAre("older"));
}

}  // namespace
}  // namespace gradmill::coordinator
