#include "net/pki/certificates.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <ctime>
#include <utility>

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/address.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/random_id.h"
#include "net/rpc/openssl.h"

namespace gradmill::pki {
namespace {

namespace openssl = rpc::openssl;
using SigningRequest = std::unique_ptr<X509_REQ, openssl::Free<&X509_REQ_free>>;

// Certificates are backdated, so that a peer with a slow clock accepts them.
constexpr std::chrono::seconds kClockSkew = std::chrono::hours(1);
constexpr std::chrono::seconds kAuthorityLifetime = std::chrono::years(20);
constexpr int kSerialBits = 127;
constexpr int kSecurityBitsMin = 112;
// A container may have a new name at each start, and a TLS handshake has limited space.
constexpr std::size_t kEarlierHostsMax = 64;
constexpr std::size_t kEarlierCertificatesMax = 16;

void require_success(bool succeeded) {
  if (!succeeded) {
    throw Error(ErrorCode::kFailed,
                "cannot create a key or certificate: " + openssl::last_reason());
  }
}

/// Parses the first PEM block that `read`, a PEM_read_bio_* function, recognises.
template <class Pointer, class Read>
Pointer from_pem(const std::string& pem, Read read, const std::string& what) {
  const auto never_prompt = [](char*, int, int, void*) { return -1; };
  Pointer object(read(openssl::reader_of(pem).get(), nullptr, never_prompt, nullptr));
  if (object == nullptr) {
    throw invalid_input("the PEM " + what + " is missing, encrypted or damaged");
  }
  return object;
}

openssl::Key parse_key(const std::string& pem) {
  return from_pem<openssl::Key>(pem, PEM_read_bio_PrivateKey, "private key");
}

openssl::Certificate parse_certificate(const std::string& pem) {
  return from_pem<openssl::Certificate>(pem, PEM_read_bio_X509, "certificate");
}

/// Returns the output of `write`, a PEM_write_bio_* function.
template <class Write, class... Arguments>
std::string to_pem(Write write, Arguments... arguments) {
  const openssl::Bio writer(BIO_new(BIO_s_mem()));
  require_success(writer != nullptr && write(writer.get(), arguments...) == 1);
  return openssl::contents_of(writer);
}

openssl::Key verified_key(const std::string& pem) {
  const auto request = from_pem<SigningRequest>(pem, PEM_read_bio_X509_REQ, "signing request");
  openssl::Key key(X509_REQ_get_pubkey(request.get()));
  if (key == nullptr || EVP_PKEY_get_security_bits(key.get()) < kSecurityBitsMin ||
      X509_REQ_verify(request.get(), key.get()) != 1) {
    throw invalid_input("the signing request has a weak key or an invalid signature");
  }
  return key;
}

std::int64_t unix_ms(const ASN1_TIME* time) {
  std::tm fields{};
  if (ASN1_TIME_to_tm(time, &fields) != 1) {
    throw invalid_input("the certificate has an invalid date");
  }
  return std::int64_t{::timegm(&fields)} * 1000;
}

openssl::Certificate unsigned_certificate(const std::string& name,
                                          EVP_PKEY* key,
                                          std::chrono::seconds lifetime) {
  openssl::Certificate certificate(X509_new());
  const std::unique_ptr<BIGNUM, openssl::Free<&BN_free>> serial(BN_new());
  X509* const raw = certificate.get();
  require_success(raw != nullptr && serial != nullptr);
  require_success(X509_set_version(raw, X509_VERSION_3) == 1);
  require_success(BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
  require_success(BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(raw)) != nullptr);
  require_success(X509_gmtime_adj(X509_getm_notBefore(raw), -kClockSkew.count()) != nullptr);
  require_success(X509_gmtime_adj(X509_getm_notAfter(raw), lifetime.count()) != nullptr);
  require_success(X509_set_pubkey(raw, key) == 1);
  const auto* const text = reinterpret_cast<const unsigned char*>(name.c_str());
  X509_NAME* const subject = X509_get_subject_name(raw);
  require_success(X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, text, -1, -1, 0) == 1);
  return certificate;
}

/// Extension IDs and their values, in the syntax of x509v3_config(5).
using Extensions = std::vector<std::pair<int, std::string>>;

std::string sign(X509* certificate, const Extensions& extensions, X509* issuer, EVP_PKEY* key) {
  require_success(X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1);
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  for (const auto& [id, value] : extensions) {
    const std::unique_ptr<X509_EXTENSION, openssl::Free<&X509_EXTENSION_free>> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, id, value.c_str()));
    require_success(extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1);
  }
  require_success(X509_sign(certificate, key, EVP_sha256()) > 0);
  return to_pem(PEM_write_bio_X509, certificate);
}

std::string address_text(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, bytes, text.data(), text.size());
}

/// Returns the spelling of `host` that permitted_hosts() gives.
std::string constraint_for(std::string host) {
  const int family = host.contains(':') ? AF_INET6 : AF_INET;
  if (in6_addr bytes{}; ::inet_pton(family, host.c_str(), &bytes) == 1) {
    return address_text(family, &bytes);
  }
  std::ranges::transform(host, host.begin(), [](unsigned char c) { return std::tolower(c); });
  return host.starts_with("*.") ? host.substr(2) : host;
}

/// Returns the hosts in the name constraints of a generated CA; none if it has no constraints.
std::vector<std::string> permitted_hosts(const X509* root) {
  const std::unique_ptr<NAME_CONSTRAINTS, openssl::Free<&NAME_CONSTRAINTS_free>> constraints(
      static_cast<NAME_CONSTRAINTS*>(
          X509_get_ext_d2i(root, NID_name_constraints, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int n = 0; constraints && n < sk_GENERAL_SUBTREE_num(constraints->permittedSubtrees); ++n) {
    int type = 0;
    const auto* const value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(
        sk_GENERAL_SUBTREE_value(constraints->permittedSubtrees, n)->base, &type));
    if (type == GEN_DNS) {
      hosts.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                         static_cast<std::size_t>(ASN1_STRING_length(value)));
    } else if (type == GEN_IPADD) {  // An address is followed by its mask.
      const bool is_v6 = ASN1_STRING_length(value) == 2 * sizeof(in6_addr);
      hosts.push_back(address_text(is_v6 ? AF_INET6 : AF_INET, ASN1_STRING_get0_data(value)));
    }
  }
  return hosts;
}

/// Returns the loopback hosts, `hosts` and the first of `earlier`, without repetitions.
std::vector<std::string> merged_hosts(const std::vector<std::string>& hosts,
                                      std::vector<std::string> earlier) {
  earlier.resize(std::min(earlier.size(), kEarlierHostsMax));
  std::vector<std::string> all = loopback_hosts();
  for (const std::vector<std::string>& some : {hosts, earlier}) {
    for (const std::string& host : some) {
      if (std::string name = constraint_for(host); !std::ranges::contains(all, name)) {
        all.push_back(std::move(name));
      }
    }
  }
  return all;
}

/// `hosts` must have a name and an address, because a type without an entry is unconstrained.
std::string sign_root(X509* root, EVP_PKEY* key, const std::vector<std::string>& hosts) {
  std::string constraints = "critical";
  for (const std::string& host : hosts) {
    constraints += !is_ip_address(host) ? ",permitted;DNS:" + host
                   : host.contains(':')
                       ? ",permitted;IP:" + host + "/ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"
                       : ",permitted;IP:" + host + "/255.255.255.255";
  }
  const Extensions extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                 {NID_key_usage, "critical,keyCertSign"},
                                 {NID_ext_key_usage, "serverAuth,clientAuth"},
                                 {NID_name_constraints, constraints},
                                 {NID_subject_key_identifier, "hash"}};
  return sign(root, extensions, root, key);
}

std::string public_key_fingerprint(const EVP_PKEY* key) {
  return sha256(to_pem(PEM_write_bio_PUBKEY, key)).hex();
}

}  // namespace

std::vector<std::string> loopback_hosts() { return {"localhost", "127.0.0.1", "::1"}; }

std::string generate_key() {
  const openssl::Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  require_success(key != nullptr);
  return to_pem(PEM_write_bio_PrivateKey, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
}

std::string signing_request(const std::string& key) {
  const openssl::Key parsed = parse_key(key);
  const SigningRequest request(X509_REQ_new());
  require_success(request != nullptr && X509_REQ_set_pubkey(request.get(), parsed.get()) == 1 &&
                  X509_REQ_sign(request.get(), parsed.get(), EVP_sha256()) > 0);
  return to_pem(PEM_write_bio_X509_REQ, request.get());
}

std::string key_fingerprint(const std::string& request) {
  return public_key_fingerprint(verified_key(request).get());
}

CertificateInfo inspect(const std::string& certificate) {
  const openssl::Certificate parsed = parse_certificate(certificate);
  const std::int64_t issued =
      unix_ms(X509_get0_notBefore(parsed.get())) + std::chrono::milliseconds(kClockSkew).count();
  const std::int64_t expires = unix_ms(X509_get0_notAfter(parsed.get()));
  return {openssl::fingerprint_of(parsed.get()).hex(),
          issued + (expires - issued) / 3,
          expires,
          public_key_fingerprint(X509_get0_pubkey(parsed.get()))};
}

std::string Authority::generate(const std::vector<std::string>& hosts) {
  const std::string pem = generate_key();
  const openssl::Key key = parse_key(pem);
  // Trust stores tell the CAs of different clusters apart by their names.
  const openssl::Certificate root =
      unsigned_certificate("gradmill CA " + random_id(8), key.get(), kAuthorityLifetime);
  return sign_root(root.get(), key.get(), merged_hosts(hosts, {})) + pem;
}

Authority::Authority(std::string pem) : pem_(std::move(pem)) {
  const openssl::Certificate root = parse_certificate(pem_);
  if (X509_check_ca(root.get()) != 1 || X509_self_signed(root.get(), 1) != 1) {
    throw invalid_input("the certificate is not a self-signed CA certificate");
  }
  if (X509_check_private_key(root.get(), parse_key(pem_).get()) != 1) {
    throw invalid_input("the key does not match the CA certificate");
  }
  certificate_ = to_pem(PEM_write_bio_X509, root.get());
  fingerprint_ = openssl::fingerprint_of(root.get()).hex();
  const openssl::Bio reader = openssl::reader_of(pem_);
  while (const openssl::Certificate other{
      PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr)}) {
    if (X509_cmp(other.get(), root.get()) != 0 &&
        EVP_PKEY_eq(X509_get0_pubkey(other.get()), X509_get0_pubkey(root.get())) == 1) {
      earlier_.push_back(to_pem(PEM_write_bio_X509, other.get()));
    }
  }
  ERR_clear_error();  // Reaching the end of the text counts as an error.
}

std::string Authority::earlier_certificates() const {
  return std::ranges::fold_left(earlier_, std::string(), std::plus());
}

bool Authority::has_fingerprint(const std::string& fingerprint) const {
  return fingerprint == fingerprint_ || std::ranges::any_of(earlier_, [&](const std::string& pem) {
           return inspect(pem).fingerprint == fingerprint;
         });
}

std::string Authority::constrained_to(const std::vector<std::string>& hosts) const {
  const openssl::Certificate current = parse_certificate(certificate_);
  const std::vector<std::string> permitted = permitted_hosts(current.get());
  if (std::ranges::all_of(merged_hosts(hosts, {}), [&](const std::string& host) {
        return std::ranges::contains(permitted, host);
      })) {
    return pem_;
  }
  const openssl::Key key = parse_key(pem_);
  const openssl::Certificate root = unsigned_certificate("CA", key.get(), kAuthorityLifetime);
  require_success(X509_set_subject_name(root.get(), X509_get_subject_name(current.get())) == 1);
  std::string pem =
      sign_root(root.get(), key.get(), merged_hosts(hosts, permitted)) +
      to_pem(PEM_write_bio_PrivateKey, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  for (std::size_t n = 0; n < earlier_.size(); ++n) {
    // Fixed tokens most likely name the first certificate, so the second one is dropped.
    pem += n == 1 && earlier_.size() >= kEarlierCertificatesMax ? "" : earlier_[n];
  }
  return pem + certificate_;
}

std::string Authority::issue(const std::string& request, const CertificateProfile& profile) const {
  Extensions extensions = {
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, profile.is_server ? "serverAuth,clientAuth" : "clientAuth"},
      {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid,issuer"}};
  std::string names;
  for (const std::string& host : profile.hosts) {
    names.append(names.empty() ? "" : ",").append(is_ip_address(host) ? "IP:" : "DNS:") += host;
  }
  if (!names.empty()) {
    extensions.emplace_back(NID_subject_alt_name, names);
  }
  const openssl::Certificate leaf =
      unsigned_certificate(profile.name, verified_key(request).get(), profile.lifetime);
  return sign(leaf.get(), extensions, parse_certificate(pem_).get(), parse_key(pem_).get());
}

}  // namespace gradmill::pki
