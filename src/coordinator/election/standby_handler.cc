#include "coordinator/election/standby_handler.h"

#include <cstdint>
#include <utility>

#include <thrift/TDispatchProcessor.h>
#include <wire/CoordinatorService.h>

#include "coordinator/web/site.h"

namespace gradmill::coordinator {
namespace {

/// Responds to `hello` with Unavailable and closes the connection.
class StandbyProcessor final : public apache::thrift::TDispatchProcessor {
 public:
  explicit StandbyProcessor(std::string message) : message_(std::move(message)) {}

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
    result.unavailable.message = message_;
    result.__isset.unavailable = true;
    out->writeMessageBegin(method, apache::thrift::protocol::T_REPLY, sequence);
    result.write(out);
    out->writeMessageEnd();
    out->getTransport()->writeEnd();
    out->getTransport()->flush();
    return false;
  }

  const std::string message_;
};

class ReferringProcessorFactory final : public apache::thrift::TProcessorFactory {
 public:
  ReferringProcessorFactory(Referral referral, std::shared_ptr<TProcessorFactory> leader)
      : referral_(std::move(referral)), leader_(std::move(leader)) {}

  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& connection) override {
    if (const std::optional<std::string> message = referral_()) {
      return std::make_shared<StandbyProcessor>(*message);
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
    const std::optional<std::string> message = referral_();
    if (!message) {
      return leader_().handle(exchange);
    }
    if (exchange.request().path == "/livez") {
      return {.type = "text/plain; charset=utf-8", .body = "ok\n"};
    }
    if (exchange.request().path == "/v2/health/live") {
      return {.type = "application/json", .body = R"({"live":true})"};
    }
    throw http::HttpError(503, *message);
  }

  [[nodiscard]] http::Response error_response(const http::Request& request,
                                              const http::HttpError& error) const override {
    return web::problem_response(request, error);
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
