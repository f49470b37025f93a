// Who may do what at a coordinator.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

namespace gradmill::coordinator {

/// What a call needs.
enum class Right {
  kNone,        ///< Nothing: what a stranger needs to sign in, and what tells nothing.
  kConnect,     ///< To be known at all.
  kView,        ///< Look at jobs, models and nodes, fetch results, and predict.
  kOperate,     ///< Change anything, and read data.
  kAdminister,  ///< Manage users, and read the audit log.
  kJoin,        ///< Announce a node.
};

/// What holds for a call of CoordinatorService or of the HTTP API, whichever way it comes in.
struct CallRule {
  std::string_view method;
  Right right;
  bool is_client_work = true;  ///< So that faults on purpose may strike it.
};

/// Null: there is no such call, and nobody may make it.
[[nodiscard]] const CallRule* rule_of(std::string_view method);

/// Each has all rights of the one before.
using Role = wire::UserRole::type;

/// The role that users call so; UNKNOWN if there is none.
[[nodiscard]] Role role_called(std::string_view word);
/// The lowest that has a right of users.
[[nodiscard]] Role role_with(Right right);
/// Throws Error(kNotAllowed), naming the user and what it takes.
void check_role(const std::string& user, Role role, Right right);

/// The nodes and users that a coordinator knows, by the names in their certificates. Immutable.
class AccessList {
 public:
  /// `users` are NAME=ROLE; an admin has all rights but that of nodes. Throws
  /// Error(kInvalidInput) that names --tls-users.
  AccessList(const std::vector<std::string>& nodes, const std::vector<std::string>& users);

  /// Throws Error(kNotAllowed), naming the caller and what it takes.
  void check(const std::string& name, Right right) const;
  [[nodiscard]] bool is_operator(const std::string& name) const;

 private:
  std::set<std::string> nodes_;
  std::map<std::string, Role> users_;
};

}  // namespace gradmill::coordinator
