#include "coordinator/election/standby_handler.h"

#include <cstdint>
#include <utility>

#include <thrift/TDispatchProcessor.h>
#include <wire/CoordinatorService.h>

#include "serving/rest/status.h"

namespace gradmill::coordinator {
namespace {

std::string not_leader_message(const std::string& leader) {
  return "this coordinator is not the leader; " +
         (leader.empty() ? "an election is in progress, or its database is unreachable"
                         : "the leader is " + leader);
}

/// Responds to `hello` with Unavailable and closes the connection.
class StandbyProcessor final : public apache::thrift::TDispatchProcessor {
 public:
  explicit StandbyProcessor(std::string leader) : leader_(std::move(leader)) {}

 private:
  bool dispatchCall(apache::thrift::protocol::TProtocol* in,
                    apache::thrift::protocol::TProtocol* out,
                    const std::string& method,
                    std::int32_t sequence,
                    void* /*context*/) override {
    if (method != "hello") {
      return false;
    }
    in->skip(apache::thrift::protocol::T_STRUCT);
    in->readMessageEnd();
    in->getTransport()->readEnd();
    wire::CoordinatorService_hello_result result;
    result.unavailable.message = not_leader_message(leader_);
    result.unavailable.__set_leader(leader_.substr(0, leader_.find(' ')));
    result.__isset.unavailable = true;
    out->writeMessageBegin(method, apache::thrift::protocol::T_REPLY, sequence);
    result.write(out);
    out->writeMessageEnd();
    out->getTransport()->writeEnd();
    out->getTransport()->flush();
    return false;
  }

  const std::string leader_;
};

class ReferringProcessorFactory final : public apache::thrift::TProcessorFactory {
 public:
  ReferringProcessorFactory(Referral referral, std::shared_ptr<TProcessorFactory> leader)
      : referral_(std::move(referral)), leader_(std::move(leader)) {}

  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& connection) override {
    if (const std::optional<std::string> other = referral_()) {
      return std::make_shared<StandbyProcessor>(*other);
    }
    return leader_->getProcessor(connection);
  }

 private:
  const Referral referral_;
  const std::shared_ptr<TProcessorFactory> leader_;
};

class ReferringHttpHandler final : public http::Handler {
 public:
  ReferringHttpHandler(Referral referral, std::function<http::Handler&()> leader)
      : referral_(std::move(referral)), leader_(std::move(leader)) {}

  http::Response handle(http::Exchange& exchange) override {
    const std::optional<std::string> other = referral_();
    if (!other) {
      return leader_().handle(exchange);
    }
    if (exchange.request().path == "/livez") {
      return {.type = "text/plain; charset=utf-8", .body = "ok\n"};
    }
    if (exchange.request().path == "/v2/health/live") {
      return {.type = "application/json", .body = R"({"live":true})"};
    }
    throw http::HttpError(503, not_leader_message(*other));
  }

  [[nodiscard]] http::Response error_response(const http::Request& request,
                                              const http::HttpError& error) const override {
    return rest::problem_response(request, error);
  }

 private:
  const Referral referral_;
  const std::function<http::Handler&()> leader_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessorFactory> with_rpc_referral(
    Referral referral, std::shared_ptr<apache::thrift::TProcessorFactory> leader) {
  return std::make_shared<ReferringProcessorFactory>(std::move(referral), std::move(leader));
}

std::unique_ptr<http::Handler> with_http_referral(Referral referral,
                                                  std::function<http::Handler&()> leader) {
  return std::make_unique<ReferringHttpHandler>(std::move(referral), std::move(leader));
}

}  // namespace gradmill::coordinator
