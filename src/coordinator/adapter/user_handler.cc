#include "coordinator/adapter/user_handler.h"

#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void UserHandler::addUser(wire::User& response, const wire::AddUserRequest& request) {
  response = wire::translate([&] { return accounts_.add(request); });
  session_.audit("addUser", response);
}

void UserHandler::changeUser(wire::User& response, const wire::ChangeUserRequest& request) {
  response = wire::translate([&] { return accounts_.change(request); });
  session_.audit("changeUser", request);
}

void UserHandler::deleteUser(wire::User& response, const wire::DeleteUserRequest& request) {
  response = wire::translate([&] { return accounts_.remove(request); });
  session_.audit("deleteUser", request);
}

void UserHandler::listUsers(wire::ListUsersResponse& response,
                            const wire::ListUsersRequest& /*request*/) {
  response.users = accounts_.users();
}

}  // namespace gradmill::coordinator
