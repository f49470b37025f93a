#include "coordinator/access/accounts.h"

#include <gmock/gmock.h>

#include "coordinator/access/login_limit.h"
#include "coordinator/service/memory_accounts.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::seconds;

/// Returns how many of 100 simultaneous attempts are allowed. `guess` receives each attempt's
/// index.
template <class Guess>
int guesses_allowed(LoginLimit& limit, const Guess& guess, seconds at = {}) {
  int allowed = 0;
  for (int n = 0; n < 100; ++n) {
    const auto [user, address] = guess(std::to_string(n));
    allowed +=
        limit.attempt(user, address, LoginLimit::Clock::time_point(at)) == seconds(0) ? 1 : 0;
  }
  return allowed;
}

TEST(LoginLimit, LimitsPerUserAndAddressWithoutLockout) {
  LoginLimit limit;
  const auto same = [](const auto&) { return std::pair("ada", "there"); };
  EXPECT_EQ(guesses_allowed(limit, same), 5);
  EXPECT_EQ(limit.attempt("ada", "there", {}), seconds(60));
  EXPECT_EQ(limit.attempt("ada", "at home", {}), seconds(0));
  EXPECT_EQ(guesses_allowed(limit, [](const auto& n) { return std::pair(n, "sprayer"); }), 20);
  EXPECT_EQ(guesses_allowed(limit, [](const auto& n) { return std::pair("bob", n); }), 50);
  EXPECT_EQ(guesses_allowed(limit, same, seconds(60)), 1);
  EXPECT_EQ(guesses_allowed(limit, same, seconds(9999)), 5);
}

TEST(LoginLimit, IgnoresSuccessfulSignIns) {
  LoginLimit limit;
  for (int n = 0; n < 100; ++n) {
    ASSERT_EQ(limit.attempt("student", "school", {}), seconds(0));
    limit.forgive("student", "school");
  }
}

wire::DeleteUserRequest deletion_of(const std::string& name, const std::string& call = "") {
  wire::DeleteUserRequest request;
  request.name = name;
  request.call_id = call;
  return request;
}

TEST(Accounts, ApplyARepeatedChangeOnlyOnce) {
  MemoryAccounts users;
  wire::AddUserRequest added;
  added.name = "bob";
  added.password = "long enough";
  added.role = Role::OPERATOR;
  added.call_id = "add";
  const wire::User bob = users.accounts.add(added);
  wire::ChangeUserRequest changed;
  changed.name = "bob";
  changed.__set_password("the first choice");
  changed.call_id = "change";
  users.accounts.change(changed);
  EXPECT_EQ(users.accounts.remove(deletion_of("bob", "delete")), bob);

  Accounts restarted(users);
  EXPECT_EQ(restarted.add(added), bob);
  EXPECT_FALSE(restarted.has_users());
  added.call_id = "";
  restarted.add(added);
  EXPECT_EQ(restarted.remove(deletion_of("bob", "delete")), bob);
  EXPECT_EQ(restarted.change(changed), bob);
  EXPECT_TRUE(restarted.by_password("bob", added.password));
  changed.password = "no repetition";
  restarted.change(changed);
  EXPECT_TRUE(restarted.by_password("bob", changed.password));
}

TEST(Accounts, LetNoTwoAdminsDeleteEachOther) {
  MemoryAccounts users;
  wire::AddUserRequest admin;
  admin.password = "long enough";
  admin.role = Role::ADMIN;
  for (const char* const name : {"ada", "bob"}) {
    admin.name = name;
    users.accounts.add(admin);
  }
  const Principal bob = users.accounts.by_password("bob", admin.password).value();
  users.accounts.remove(deletion_of("bob"),
                        users.accounts.by_password("ada", admin.password).value());
  EXPECT_THROW(users.accounts.remove(deletion_of("ada"), bob), Error);
  EXPECT_TRUE(users.accounts.has_users());
}

TEST(Accounts, RejectChangesByAStalePrincipal) {
  MemoryAccounts users;
  Accounts& accounts = users.accounts;
  wire::AddUserRequest admin;
  admin.password = "was stolen";
  admin.role = Role::ADMIN;
  for (const char* const name : {"ada", "bob", "eve"}) {
    admin.name = name;
    accounts.add(admin);
  }
  wire::ChangeUserRequest reset;
  reset.name = "bob";
  reset.__set_password("a brand new one");
  wire::ChangeUserRequest demotion;
  demotion.name = "eve";
  demotion.role = Role::VIEWER;
  wire::AddTokenRequest token;
  token.name = "for later";
  admin.name = "accomplice";

  for (const wire::ChangeUserRequest& change : {reset, demotion}) {
    const Principal by_password = accounts.by_password(change.name, admin.password).value();
    const Principal by_session =
        accounts.by_token(accounts.open_session(by_password).secret).value();
    accounts.change(change);
    wire::ChangeUserRequest undoing = change;
    undoing.role = Role::ADMIN;
    undoing.__set_password(admin.password);
    for (const Principal& late : {by_password, by_session}) {
      EXPECT_THROW(accounts.change(undoing, late), Error);
      EXPECT_THROW(static_cast<void>(accounts.change_password(late, admin.password)), Error);
      EXPECT_THROW(accounts.add(admin, late), Error);
      EXPECT_THROW(static_cast<void>(accounts.open_session(late)), Error);
      EXPECT_THROW(static_cast<void>(accounts.add_token(late, token)), Error);
    }
  }
  EXPECT_TRUE(accounts.by_password("bob", reset.password));
}

TEST(Accounts, MakeNoChangeThatIsNotDurable) {
  MemoryAccounts users;
  wire::AddUserRequest ada;
  ada.name = "ada";
  ada.password = "long enough";
  EXPECT_EQ(users.accounts.add(ada).role, Role::ADMIN);
  EXPECT_EQ(users.accounts.add(ada).role, Role::ADMIN) << "the call may come again";
  const std::string session =
      users.accounts.open_session(users.accounts.by_password("ada", ada.password).value()).secret;
  users.is_full = true;
  EXPECT_THROW(users.accounts.remove(deletion_of("ada")), Error);
  EXPECT_TRUE(users.accounts.by_token(session));
  EXPECT_TRUE(Accounts(users).by_token(session));
}

TEST(Accounts, RollBackAChangeWhoseAcknowledgementIsLost) {
  MemoryAccounts users;
  wire::AddUserRequest ada;
  ada.name = "ada";
  ada.password = "long enough";
  users.loses_acknowledgements = true;
  EXPECT_THROW(users.accounts.add(ada), Error);
  users.loses_acknowledgements = false;
  EXPECT_THROW(users.accounts.remove(deletion_of("ada")), Error) << "no such user";
  EXPECT_FALSE(Accounts(users).has_user("ada")) << "nor after a restart";
}

TEST(Accounts, DistinguishUsersOfTheSameName) {
  MemoryAccounts users;
  users.saved = R"({"users": {"ada": {"user": {"name": "ada", "role": "admin"}}}})";  // From 0.2.
  Accounts accounts(users);
  const UserRef first = accounts.resolve("ada");
  EXPECT_EQ(accounts.role_of(first), Role::ADMIN);
  const Principal login{.user = "ada", .role = Role::ADMIN, .user_id = first.id, .by_login = true};
  EXPECT_THROW(accounts.remove(deletion_of("ada"), login), Error) << "a lockout";
  accounts.remove(deletion_of("ada"));
  wire::AddUserRequest added;
  added.name = "ada";
  added.password = "long enough";
  accounts.add(added);
  EXPECT_EQ(accounts.role_of(first), Role::UNKNOWN);
  EXPECT_THROW(accounts.add(added, login), Error);
  EXPECT_EQ(Accounts(users).role_of(accounts.resolve("ada")), Role::ADMIN);
}

}  // namespace

}  // namespace gradmill::coordinator
