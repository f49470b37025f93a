#include "wire/hello.h"

#include <wire/common_constants.h>

#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

/// Returns an empty string unless the role is a server.
std::string kind_of(Role::type role) {
  return role == Role::COORDINATOR ? "coordinator" : role == Role::NODE ? "compute node" : "";
}

}  // namespace

HelloRequest hello_request(Role::type role) {
  HelloRequest request;
  request.protocol_version = g_common_constants.PROTOCOL_VERSION;
  request.role = role;
  request.program_version = GRADMILL_VERSION "\r\n\r\n";
  return request;
}

std::string other_kind(const HelloResponse& response, Role::type wanted) {
  if (response.role == wanted) {
    return "";
  }
  const std::string kind = kind_of(response.role);
  return (kind.empty() ? "is not a " : "is a " + kind + ", not a ") + kind_of(wanted);
}

void HelloGate::open(HelloResponse& response, const HelloRequest& request, Role::type role) {
  translate([&] { check_version(request.protocol_version, "the caller"); });
  response.protocol_version = g_common_constants.PROTOCOL_VERSION;
  response.role = role;
  response.program_version = GRADMILL_VERSION;
  opened_ = true;
}

void HelloGate::check() const {
  if (!opened_) {
    throw with_message<InvalidRequest>("the first call on a connection must be hello");
  }
}

}  // namespace gradmill::wire
