// How a coordinator that is not the leader redirects its callers.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/error.h"

namespace gradmill {

/// The Error(kUnavailable) with which a standby rejects a call.
class NotLeader final : public Error {
 public:
  /// `leader` is HOST:PORT, or empty if the leader is unknown.
  NotLeader(const std::string& message, const std::string& leader)
      : Error(ErrorCode::kUnavailable, message),
        leader_(std::make_shared<const std::string>(leader)) {}

  /// Returns the leader's address, if the standby knows it.
  [[nodiscard]] std::optional<Address> leader() const { return parse_address(*leader_); }

 private:
  std::shared_ptr<const std::string> leader_;  // Copying an exception must not throw.
};

}  // namespace gradmill
