// Authorization and concurrency limits for Thrift calls.
#pragma once

#include <memory>
#include <string>

#include <thrift/TProcessor.h>
#include <wire/CoordinatorService.h>

#include "base/byte_budget.h"
#include "coordinator/access/access_list.h"

namespace gradmill::coordinator {

/// The handler of one connection, which knows the caller's identity.
class CheckedHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// Throws InvalidRequest or NotAllowed unless the peer may make the call now.
  virtual void check(const CallRule& rule) const = 0;
  /// Returns the key under which a call counts towards the per-caller limit.
  [[nodiscard]] virtual std::string party_of(const std::string& call) const = 0;
};

/// Creates a processor that authorizes each call before it reaches the handler. Busy connections
/// cannot be evicted, so `calls`, which must outlive the result, limits the calls in progress.
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessor> make_checking_processor(
    const std::shared_ptr<CheckedHandler>& handler, ByteBudget& calls);

}  // namespace gradmill::coordinator
