#include "coordinator/api/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

const Principal& signed_in(const Call& call) {
  if (call.principal.user.empty()) {
    throw invalid_input(
        "passwords and tokens require a user account; create one with gradmill user add NAME");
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
    throw invalid_input("the first user must be an admin");
  }
  return call.backend.accounts.add(request, call.principal);
}

wire::User change_user(Call& call, const wire::ChangeUserRequest& request) {
  if (call.backend.enrollments != nullptr) {
    call.backend.enrollments->revoke_lapsed_tokens(request.name);
  }
  return call.backend.accounts.change(request, call.principal);
}

wire::User delete_user(Call& call, const wire::DeleteUserRequest& request) {
  // Deleting the last user could disable authentication.
  if (request.name == call.principal.user) {
    throw invalid_input(
        "you cannot delete your own account here; ask another admin or run gradmill user delete");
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
  call.exchange.reserve_memory(32 << 20);  // Covers the largest page.
  return call.backend.audit.page(limit_of(request.limit), request.cursor);
}

}  // namespace

Routes user_routes() {
  return {
      route("GET /api/v1/session", "getSession", "Get the current user and role.", session),
      route("POST /api/v1/session", "signIn", "Sign in and set a session cookie.", sign_in)
          .failing(401)
          .failing(429),
      route("DELETE /api/v1/session", "signOut", "Sign out.", sign_out),
      route("PUT /api/v1/session/password",
            "changePassword",
            "Change the caller's password and end the caller's other sessions.",
            change_password)
          .failing(429),
      route("GET /api/v1/users", "listUsers", "List users and their roles.", list_users),
      route("POST /api/v1/users",
            "addUser",
            "Create a user. Once a user exists, authentication is required.",
            add_user),
      route("PATCH /api/v1/users/{name}",
            "changeUser",
            "Change a user's role or password.",
            change_user),
      route("DELETE /api/v1/users/{name}",
            "deleteUser",
            "Delete a user and revoke the user's sessions, tokens and logins.",
            delete_user),
      route("GET /api/v1/tokens",
            "listTokens",
            "List API tokens, without their secrets.",
            list_tokens),
      route("POST /api/v1/tokens",
            "addToken",
            "Create an API token. Requires a session or HTTP Basic authentication.",
            add_token)
          .by_password()
          .failing(429),
      route(
          "DELETE /api/v1/tokens/{token_id}", "revokeToken", "Revoke an API token.", revoke_token),
      route("GET /.well-known/jwks.json",
            "getKeys",
            "Get the public key for verifying tokens (ES256, audience gradmill).",
            web_keys)
          .returning({kJson, "WebKeys"}),
      route("GET /api/v1/audit", "listAudit", "List audit log entries.", list_audit),
  };
}

}  // namespace gradmill::coordinator::web
