#include "serving/rest/status.h"

#include <thrift/transport/TTransportException.h>

#include "base/event_log.h"
#include "base/plain_text.h"
#include "serving/rest/option_fields.h"
#include "serving/rest/route.h"
#include "wire/diagnostic_convert.h"

namespace gradmill::rest {

http::HttpError current_http_error() {
  try {
    throw;
  } catch (const http::HttpError& refusal) {
    return refusal;
  } catch (const Error& error) {
    http::HttpError refusal(status_of(error.code()), error.diagnostic().text(field_spelling));
    refusal.cause = error.diagnostic();
    refusal.log_message = error.log_message();
    return refusal;
  } catch (const std::bad_alloc&) {
    return {503,
            "out of memory; send less data per request, try again later, or give the server more "
            "memory"};
  } catch (const apache::thrift::transport::TTransportException&) {
    throw;
  } catch (const std::exception& error) {
    http::HttpError failure(500, "internal error; the server's log has the cause");
    failure.log_message = error.what();
    return failure;
  }
}

http::Response problem_response(const http::Request& request, const http::HttpError& error) {
  if (error.status == 500) {
    // The query string and the headers may hold secrets.
    log_event({.level = LogLevel::kError,
               .event = "request_failed",
               .fields = {{"method", request.method}, {"path", request.path.substr(0, 200)}},
               .message = error.log_message.empty() ? error.what() : error.log_message});
  }
  wire::Problem problem;
  problem.title = http::reason_phrase(error.status);
  problem.status = error.status;
  problem.detail = plain_line(error.what());
  if (!error.cause.code.empty()) {
    problem.__set_diagnostic(wire::to_wire(error.cause));
  }
  const bool is_inference = is_open_inference(request.path);
  http::Response response = json_response(
      is_inference ? nlohmann::ordered_json{{"error", problem.detail}} : wire::to_json(problem));
  response.status = error.status;
  response.type = is_inference ? kJson : kProblemJson;
  response.headers = error.headers;
  if (error.status == 401) {
    response.headers.emplace_back("WWW-Authenticate", "Bearer");
  } else if (error.status == 503) {
    response.headers.emplace_back("Retry-After", "1");
  }
  return response;
}

}  // namespace gradmill::rest
