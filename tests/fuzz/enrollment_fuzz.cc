// The input is a history of enrollments, renewals, revocations and restarts, one per line. After
// each step, every certificate must have exactly the rights that a simple model predicts.
//
// A line starts with a letter, and its next bytes select from short lists:
//   e TOKEN KIND REQUEST   enroll as a node (odd KIND) or a client; see signing_request_from()
//   d DESCRIPTION          set the description of later requests
//   n CERTIFICATE REQUEST  renew
//   c ROLE SECONDS         create a token
//   t TOKEN, r CERTIFICATE revoke
//   s                      restart from the store
//   p TEXT                 parse TEXT as a join token, and as a certificate
#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <openssl/pem.h>

#include "base/digest.h"
#include "base/error.h"
#include "coordinator/access/enrollments.h"
#include "coordinator/service/memory_accounts.h"
#include "fuzz/memory_credential_store.h"
#include "fuzz/target.h"
#include "net/rpc/openssl.h"

namespace gradmill::coordinator {
namespace {

using fuzz::take_byte;
using wire::CredentialRole;

constexpr std::size_t kStepsMax = 16;  // Each step may sign and verify, which takes milliseconds.

/// The keys and certificates that all inputs share, because generating them is slow.
struct Keys {
  pki::Authority authority{pki::Authority::generate()};
  std::array<std::string, 3> requests = {pki::signing_request(pki::generate_key()),
                                         pki::signing_request(pki::generate_key()),
                                         pki::signing_request(pki::generate_key())};
};

const Keys& keys() {
  static const Keys shared;
  return shared;
}

/// Each user is named after the value of its role. Loading them avoids hashing passwords.
const Accounts& accounts_with_each_role() {
  static MemoryAccounts store;
  store.saved =
      R"({"users": {"1": {"user": {"role": "viewer"}}, "2": {"user": {"role": "operator"}},
                              "3": {"user": {"role": "admin"}}}})";
  static const Accounts accounts(store);
  return accounts;
}

/// XORs the DER encoding of `pem` with `edits`, which are pairs of an offset and a mask.
std::string with_edited_der(const std::string& pem, std::string_view edits) {
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* der = nullptr;
  long size = 0;
  GRADMILL_CHECK(PEM_read_bio(rpc::openssl::reader_of(pem).get(), &name, &header, &der, &size));
  while (!edits.empty()) {
    const std::uint8_t offset = take_byte(edits);
    der[offset % size] ^= take_byte(edits);
  }
  const rpc::openssl::Bio writer(BIO_new(BIO_s_mem()));
  GRADMILL_CHECK(PEM_write_bio(writer.get(), name, header, der, size) > 0);
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_free(der);
  return rpc::openssl::contents_of(writer);
}

/// The first byte selects a valid request, which the other bytes damage, or arbitrary text.
std::string signing_request_from(std::string_view line) {
  const std::size_t choice = take_byte(line) % (keys().requests.size() + 1);
  return choice < keys().requests.size() ? with_edited_der(keys().requests[choice], line)
                                         : std::string(line);
}

/// What the model knows about a token or a certificate.
struct Grant {
  CredentialRole::type role = CredentialRole::NODE;
  bool is_revoked = false;
  std::string secret;  ///< Tokens only.
  std::string key;     ///< Certificates only: the fingerprint of the public key.
};

class History {
 public:
  History() {
    options_.certificate_lifetime = std::chrono::hours(1);
    for (const auto role : {CredentialRole::NODE, CredentialRole::VIEWER}) {
      const std::string secret(32, role == CredentialRole::NODE ? 'n' : 'v');
      options_.tokens.push_back({{keys().authority.fingerprint(), secret}, role, "--token"});
      tokens_["token-" + sha256(secret).hex().substr(0, 32)] = {role, false, secret, ""};
    }
    restart();
  }

  void step(std::string_view line) {
    try {
      run(line);
    } catch (const Error& error) {
      const std::string_view message = error.what();
      fuzz::check_message(message);
      for (const auto& [name, token] : tokens_) {
        GRADMILL_CHECK(message.find(token.secret) == std::string_view::npos);
      }
    }
    check_rights();
  }

 private:
  using Grants = std::map<std::string, Grant>;

  /// Returns one of `grants`, or null, which stands for a credential that was never issued.
  static Grants::value_type* choose(Grants& grants, std::string_view& line) {
    const std::size_t index = take_byte(line) % (grants.size() + 1);
    return index < grants.size() ? &*std::next(grants.begin(), static_cast<int>(index)) : nullptr;
  }

  void run(std::string_view line) {
    switch (take_byte(line)) {
      case 'e':
        return enroll(line);
      case 'd':
        description_ = line;
        return;
      case 'n':
        return renew(line);
      case 'c':
        return create_token(line);
      case 't':
        return revoke(tokens_, line);
      case 'r':
        return revoke(certificates_, line);
      case 's':
        return restart();
      case 'p':
        return parse(line);
      default:
        return;
    }
  }

  void restart() {
    enrollments_.emplace(store_, accounts_with_each_role(), keys().authority, options_);
  }

  void enroll(std::string_view line) {
    const auto* const token = choose(tokens_, line);
    wire::EnrollRequest request;
    request.secret = token != nullptr ? token->second.secret : sha256(line).hex();
    request.is_node = take_byte(line) % 2 == 1;
    request.signing_request = signing_request_from(line);
    request.description = description_;
    const wire::IssuedCertificate issued = enrollments_->enroll(request);

    GRADMILL_CHECK(token != nullptr && !token->second.is_revoked);
    const CredentialRole::type role = token->second.role;
    GRADMILL_CHECK(issued.credential.role == role);
    GRADMILL_CHECK(request.is_node == (role == CredentialRole::NODE));
    GRADMILL_CHECK(issued.credential.name != pki::kCoordinatorName);
    GRADMILL_CHECK(pki::inspect(issued.certificate).expires_ms <= issued.credential.expires);
    const Grant grant = {role, false, "", pki::key_fingerprint(request.signing_request)};
    const Grant& known = certificates_.try_emplace(issued.credential.name, grant).first->second;
    GRADMILL_CHECK(!known.is_revoked && known.key == grant.key);
  }

  void renew(std::string_view line) {
    const auto* const certificate = choose(certificates_, line);
    const std::string name = certificate != nullptr ? certificate->first : tokens_.begin()->first;
    const std::string request = signing_request_from(line);
    const wire::IssuedCertificate issued = enrollments_->renew(name, request);

    GRADMILL_CHECK(certificate != nullptr && !certificate->second.is_revoked);
    GRADMILL_CHECK(certificate->second.key == pki::key_fingerprint(request));
    GRADMILL_CHECK(issued.credential.name == name);
  }

  void create_token(std::string_view line) {
    wire::CreateJoinTokenRequest request;
    request.role = static_cast<CredentialRole::type>(take_byte(line) - '0');
    request.user = request.role == CredentialRole::NODE ? "" : std::to_string(request.role);
    std::from_chars(line.data(), line.data() + line.size(), request.seconds);
    request.description = description_;
    const wire::NewJoinToken created = enrollments_->create_token(request);

    const pki::JoinToken token = pki::parse_join_token(created.token);
    GRADMILL_CHECK(token.ca_fingerprint == keys().authority.fingerprint());
    tokens_[created.credential.name] = {created.credential.role, false, token.secret, ""};
  }

  void revoke(Grants& grants, std::string_view line) {
    auto* const grant = choose(grants, line);
    enrollments_->revoke(grant != nullptr ? grant->first : '?' + std::string(line));
    GRADMILL_CHECK(grant != nullptr);
    grant->second.is_revoked = true;
  }

  static void parse(std::string_view text) {
    if (text.starts_with("gm1")) {
      GRADMILL_CHECK(pki::parse_join_token(text).text() == text);
    } else {
      static_cast<void>(pki::inspect(with_edited_der(keys().authority.certificate(), text)));
    }
  }

  [[nodiscard]] bool allows(const std::string& name, Right right) const {
    try {
      enrollments_->check(name, right);
      return true;
    } catch (const Error& error) {
      GRADMILL_CHECK(error.code() == ErrorCode::kNotAllowed);
      return false;
    }
  }

  void check_rights() const {
    for (const auto& [name, certificate] : certificates_) {
      const auto has = [&, grant = certificate](auto... roles) {
        return !grant.is_revoked && ((grant.role == roles) || ...);
      };
      GRADMILL_CHECK(allows(name, Right::kJoin) == has(CredentialRole::NODE));
      GRADMILL_CHECK(allows(name, Right::kAdminister) == has(CredentialRole::ADMIN));
      GRADMILL_CHECK(allows(name, Right::kOperate) ==
                     has(CredentialRole::ADMIN, CredentialRole::OPERATOR));
      GRADMILL_CHECK(allows(name, Right::kView) ==
                     has(CredentialRole::ADMIN, CredentialRole::OPERATOR, CredentialRole::VIEWER));
    }
    for (const auto& [name, token] : tokens_) {  // A token's name is not a certificate's name.
      GRADMILL_CHECK(!allows(name, Right::kConnect));
    }
  }

  fuzz::MemoryCredentialStore store_;
  EnrollmentOptions options_;
  std::optional<Enrollments> enrollments_;
  std::string description_;
  Grants tokens_;
  Grants certificates_;
};

void check_history(std::string_view input) {
  History history;
  for (std::size_t steps = 0; steps < kStepsMax && !input.empty(); ++steps) {
    const std::string_view line = input.substr(0, input.find('\n'));
    history.step(line);
    input.remove_prefix(std::min(input.size(), line.size() + 1));
  }
}

}  // namespace
}  // namespace gradmill::coordinator

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gradmill::coordinator::check_history(gradmill::fuzz::text_of(data, size));
  return 0;
}
