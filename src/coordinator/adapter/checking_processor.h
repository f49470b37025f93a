// What stands between a Thrift call and its handler.
#pragma once

#include <memory>
#include <string>

#include <thrift/TProcessor.h>
#include <wire/CoordinatorService.h>

#include "base/fair_places.h"
#include "coordinator/access/access_list.h"

namespace gradmill::coordinator {

/// The handler of one connection, which knows who calls.
class CheckedHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// Throws InvalidRequest or NotAllowed unless the peer may make the call now.
  virtual void check(const CallRule& rule) const = 0;
  /// Whose share the call of this name goes by.
  [[nodiscard]] virtual std::string party_of(const std::string& call) const = 0;
};

/// Asks the table of calls before a call reaches the handler. A connection with a call under way
/// gives way to no other, so the call also needs one of `calls`, which must outlive the result.
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessor> make_checking_processor(
    const std::shared_ptr<CheckedHandler>& handler, FairPlaces& calls);

}  // namespace gradmill::coordinator
