// The calls of CoordinatorService that manage user accounts.
#pragma once

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class UserHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit UserHandler(ClientSession& session) : session_(session) {}

  void addUser(wire::User& response, const wire::AddUserRequest& request) final;
  void changeUser(wire::User& response, const wire::ChangeUserRequest& request) final;
  void deleteUser(wire::User& response, const wire::DeleteUserRequest& request) final;
  void listUsers(wire::ListUsersResponse& response, const wire::ListUsersRequest& request) final;

 private:
  ClientSession& session_;
  Accounts& accounts_ = session_.parts().accounts;
};

}  // namespace gradmill::coordinator
