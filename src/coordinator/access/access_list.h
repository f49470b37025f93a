// Role-based access control.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

namespace gradmill::coordinator {

/// The permission that a call requires.
enum class Right {
  kNone,        ///< Public, such as signing in.
  kConnect,     ///< Any authenticated caller, or anyone with --auto-tls.
  kEnroll,      ///< As kConnect. The call itself checks a token or certificate.
  kView,        ///< Read jobs, models, nodes and results, and predict.
  kOperate,     ///< Change anything, and read data.
  kAdminister,  ///< Manage users and join tokens, and read the audit log.
  kJoin,        ///< Join the cluster as a node.
};

/// The access rule of a method, which is the same for Thrift and HTTP.
struct CallRule {
  std::string_view method;
  Right right;
  bool is_client_work = true;  ///< Whether fault injection applies.
};

/// Returns null for an unknown method, which must be denied.
[[nodiscard]] const CallRule* rule_of(std::string_view method);

/// Each role includes the rights of the previous one.
using Role = wire::UserRole::type;

/// Parses a role name. Returns UNKNOWN if it is invalid.
[[nodiscard]] Role role_called(std::string_view word);
/// Returns the lowest role that has a user right.
[[nodiscard]] Role role_with(Right right);
/// Throws Error(kNotAllowed), naming the user and the required role, if `role` lacks `right`.
void check_role(const std::string& user, Role role, Right right);

/// Decides what the holder of a verified certificate may do. Thread-safe.
class Authorizer {
 public:
  virtual ~Authorizer() = default;
  /// Throws Error(kNotAllowed) if the certificate `name` lacks `right`.
  virtual void check(const std::string& name, Right right) const = 0;
  [[nodiscard]] virtual bool is_operator(const std::string& name) const = 0;
};

/// The authorised nodes and users, by certificate name. Immutable.
class AccessList final : public Authorizer {
 public:
  /// Each of `users` is NAME=ROLE. An admin has every right except kJoin. Throws
  /// Error(kInvalidInput) for an invalid entry.
  AccessList(const std::vector<std::string>& nodes, const std::vector<std::string>& users);

  void check(const std::string& name, Right right) const override;
  [[nodiscard]] bool is_operator(const std::string& name) const override;

 private:
  std::set<std::string> nodes_;
  std::map<std::string, Role> users_;
};

}  // namespace gradmill::coordinator
