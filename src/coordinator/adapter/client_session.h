// The state that the handlers of a client connection share.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "coordinator/adapter/coordinator_handler.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

/// Holds a long-poll permit, if one is available.
class LongPoll {
 public:
  LongPoll(WaitPlaces& places, std::int32_t wait_ms)
      : places_(places),
        time_(wait_ms > 0 && places.try_acquire() ? std::min(wait_ms, kWaitMsMax) : 0) {}
  LongPoll(const LongPoll&) = delete;
  LongPoll& operator=(const LongPoll&) = delete;
  ~LongPoll() {
    if (time_.count() > 0) {
      places_.release();
    }
  }
  /// Returns the requested wait, capped, or zero without a permit.
  [[nodiscard]] std::chrono::milliseconds time() const { return time_; }

 private:
  static constexpr std::int32_t kWaitMsMax = 1000;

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
  std::string name{};  ///< In its certificate.
  const Authorizer* access = nullptr;
  std::optional<std::string> address{};  ///< Unset if its actions are audited elsewhere.
  std::function<bool()> has_left{};      ///< Detects a disconnect; empty without a connection.
  /// Has no certificate, and is not the account that runs the coordinator.
  bool is_anonymous = false;
  UserRef user{};  ///< The owner of its login, or the user of an HTTP request.

  /// Returns the name for the audit log and for `created_by`; empty without authentication.
  [[nodiscard]] const std::string& identity() const { return user.name.empty() ? name : user.name; }

  /// Returns the key for per-caller limits. Anonymous callers may share a host, so they are also
  /// distinguished by method.
  [[nodiscard]] std::string party_of(const std::string& call) const {
    return name.empty() ? call + '@' + address.value_or("") : name;
  }
};

/// Uploads are unreferenced until their job or model is accepted, so the connection pins them.
struct PinnedUploads {
  BlobPin job;     ///< All blobs of the job that is being submitted.
  BlobPin latest;  ///< The latest upload.
  std::shared_ptr<UploadLease> lease;
};

/// Authorizes and audits the calls of a connection, and holds its uploads. Not thread-safe.
class ClientSession {
 public:
  /// `waits` and the components in `parts` must outlive this object.
  ClientSession(const CoordinatorParts& parts, WaitPlaces& waits, Caller caller)
      : parts_(parts), waits_(waits), caller_(std::move(caller)) {}

  [[nodiscard]] const CoordinatorParts& parts() const { return parts_; }
  [[nodiscard]] const Caller& caller() const { return caller_; }
  [[nodiscard]] PinnedUploads& uploads() { return uploads_; }
  [[nodiscard]] LongPoll long_poll(std::int32_t wait_ms) { return {waits_, wait_ms}; }

  /// Audits the refusal of `action` and throws wire::NotAllowed, unless the caller has `right`.
  void allow(std::string_view action, Right right) const;
  /// Like wire::translate(), but audits a refusal.
  template <class Function>
  [[nodiscard]] auto audit_refusal(std::string_view action, const Function& function) const {
    try {
      return wire::translate(function);
    } catch (const wire::NotAllowed& refusal) {
      record_refusal(action, refusal.message);
      throw;
    }
  }
  /// Viewers submit no jobs, so their downloads do not mark a result as fetched.
  [[nodiscard]] bool may_own_results() const {
    return caller_.access == nullptr || caller_.access->is_operator(caller_.name);
  }

  /// Audits a change, unless TLS is off and no user was ever created.
  void record_change(const char* action, const std::string& subject) const;
  /// Audits that the caller has obtained a certificate.
  void record_enrollment(const wire::Credential& certificate) const;
  /// Calls record_change() with the objects that `request` names.
  template <class Request>
  void audit(const char* action, const Request& request) const {
    record_change(action, subject_of(request));
  }

 private:
  [[nodiscard]] wire::AuditEntry audit_entry(std::string_view action) const;
  void record_refusal(std::string_view action, const std::string& message) const;

  const CoordinatorParts parts_;
  WaitPlaces& waits_;
  const Caller caller_;
  PinnedUploads uploads_;
};

}  // namespace gradmill::coordinator
