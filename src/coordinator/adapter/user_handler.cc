#include "coordinator/adapter/user_handler.h"

#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

/// Lets Accounts check that the caller is still an admin when the change commits.
Principal acting_admin(const ClientSession& session) {
  const UserRef& user = session.caller().user;
  return {.user = user.name, .role = Role::ADMIN, .user_id = user.id, .by_login = true};
}

}  // namespace

void UserHandler::addUser(wire::User& response, const wire::AddUserRequest& request) {
  response = session_.audit_refusal("addUser",
                                    [&] { return accounts_.add(request, acting_admin(session_)); });
  session_.audit("addUser", response);
}

void UserHandler::changeUser(wire::User& response, const wire::ChangeUserRequest& request) {
  response = session_.audit_refusal("changeUser", [&] {
    if (Enrollments* const enrollments = session_.parts().enrollments) {
      enrollments->revoke_lapsed_tokens(request.name);
    }
    return accounts_.change(request, acting_admin(session_));
  });
  session_.audit("changeUser", request);
}

void UserHandler::deleteUser(wire::User& response, const wire::DeleteUserRequest& request) {
  response = session_.audit_refusal(
      "deleteUser", [&] { return accounts_.remove(request, acting_admin(session_)); });
  session_.audit("deleteUser", request);
}

void UserHandler::listUsers(wire::ListUsersResponse& response,
                            const wire::ListUsersRequest& /*request*/) {
  response.users = accounts_.users();
}

}  // namespace gradmill::coordinator
