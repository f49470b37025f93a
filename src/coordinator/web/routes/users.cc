#include "coordinator/web/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

const Principal& signed_in(const Call& call) {
  if (call.principal.user.empty()) {
    throw invalid_input("the coordinator has no users, and asks for neither passwords nor tokens");
  }
  return call.principal;
}

wire::Session session(Call& call, const wire::Nothing& /*request*/) {
  wire::Session about;
  if (!call.principal.user.empty()) {
    about.__set_user(call.principal.user);
  }
  about.role = call.principal.role;
  about.has_users = call.backend.accounts.has_users();
  return about;
}

wire::Session open_session(Call& call) {
  call.headers.push_back(
      call.backend.gate.cookie_of(call.backend.accounts.open_session(call.principal)));
  return session(call, {});
}

wire::Session sign_in(Call& call, const wire::LoginRequest& request) {
  call.principal = call.backend.gate.sign_in(call.request(), request.name, request.password);
  return open_session(call);
}

wire::Nothing sign_out(Call& call, const wire::Nothing& /*request*/) {
  if (!signed_in(call).by_api_token) {
    call.backend.accounts.revoke(call.principal, call.principal.token_id);
  }
  call.headers.push_back(call.backend.gate.cookie_of({}));
  return {};
}

wire::Session change_password(Call& call, const wire::PasswordRequest& request) {
  call.principal = call.backend.accounts.change_password(
      call.backend.gate.sign_in(call.request(), signed_in(call).user, request.old_password),
      request.password);
  return open_session(call);
}

wire::UserPage list_users(Call& call, const wire::PageRequest& request) {
  return page_of(&wire::UserPage::users, call.backend.accounts.users(), request, &wire::User::name);
}

wire::User add_user(Call& call, const wire::AddUserRequest& request) {
  if (!call.backend.accounts.has_users() && request.role != Role::UNKNOWN &&
      request.role != Role::ADMIN) {
    throw invalid_input("the first user is an admin, or nobody could add the second");
  }
  return call.backend.accounts.add(request, call.principal);
}

wire::User change_user(Call& call, const wire::ChangeUserRequest& request) {
  return call.backend.accounts.change(request, call.principal);
}

wire::User delete_user(Call& call, const wire::DeleteUserRequest& request) {
  // So the last user never goes by a click, which could open the page to all.
  if (request.name == call.principal.user) {
    throw invalid_input(
        "you cannot delete your own user here; another admin can, or gradmill user delete");
  }
  return call.backend.accounts.remove(request, call.principal);
}

wire::TokenPage list_tokens(Call& call, const wire::PageRequest& request) {
  return page_of(
      &wire::TokenPage::tokens,
      call.backend.accounts.tokens(call.principal),
      request,
      [](const wire::Token& token) { return descending(token.created) + token.token_id; });
}

wire::NewToken add_token(Call& call, const wire::AddTokenRequest& request) {
  return call.backend.accounts.add_token(signed_in(call), request);
}

wire::Nothing revoke_token(Call& call, const wire::TokenRequest& request) {
  call.backend.accounts.revoke(call.principal, request.token_id);
  return {};
}

http::Response web_keys(Call& call, const wire::Nothing& /*request*/) {
  auto keys = nlohmann::ordered_json::array();
  if (const std::shared_ptr<const SigningKey> key = call.backend.accounts.key()) {
    keys.push_back(key->web_key());
  }
  return json_response({{"keys", keys}});
}

wire::AuditPage list_audit(Call& call, const wire::PageRequest& request) {
  call.exchange.take_room(32 << 20);  // Both files of the log, twice.
  return call.backend.audit.page(limit_of(request.limit), request.cursor);
}

}  // namespace

Routes user_routes() {
  return {
      route("GET /api/v1/session", "getSession", "Who the caller is.", session),
      route("POST /api/v1/session", "signIn", "Signs in; the session is a cookie.", sign_in)
          .failing(401)
          .failing(429),
      route("DELETE /api/v1/session", "signOut", "Ends the session.", sign_out),
      route("PUT /api/v1/session/password",
            "changePassword",
            "Changes the caller's password, and ends his other sessions.",
            change_password)
          .failing(429),
      route("GET /api/v1/users", "listUsers", "Users, and their roles.", list_users),
      route("POST /api/v1/users",
            "addUser",
            "Adds a user. From the first on, everybody has to sign in.",
            add_user),
      route("PATCH /api/v1/users/{name}",
            "changeUser",
            "Gives a user another role or password.",
            change_user),
      route("DELETE /api/v1/users/{name}",
            "deleteUser",
            "Deletes a user, with his sessions and tokens.",
            delete_user),
      route("GET /api/v1/tokens", "listTokens", "API tokens, without their secrets.", list_tokens),
      route("POST /api/v1/tokens",
            "addToken",
            "Makes an API token, in a session or by name and password.",
            add_token)
          .by_password()
          .failing(429),
      route("DELETE /api/v1/tokens/{token_id}", "revokeToken", "Revokes a token.", revoke_token),
      route("GET /.well-known/jwks.json",
            "getKeys",
            "The key by which other services verify tokens: ES256, for the audience gradmill.",
            web_keys)
          .giving({kJson, "WebKeys"}),
      route("GET /api/v1/audit", "listAudit", "Who changed what.", list_audit),
  };
}

}  // namespace gradmill::coordinator::web
