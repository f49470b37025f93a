#include "net/rpc/tls_credentials.h"

#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdio>
#include <new>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::rpc {
namespace {

using Certificates = std::vector<openssl::Certificate>;

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20U;

Certificates parse_certificates(const std::string& text, const std::string& path) {
  const openssl::Bio reader = openssl::reader_of(text);
  Certificates certificates;
  while (X509* const next = PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(next);
  }
  if (certificates.empty() || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    throw invalid_input(path + ": the PEM certificate is missing or damaged");
  }
  return certificates;
}

/// Checks that a private key is owned by the current user or root and is accessible only to its
/// owner. A key owned by root may also be group-readable.
void check_access(const std::string& path, const struct stat& status) {
  if (status.st_uid != ::geteuid() && status.st_uid != 0) {
    throw invalid_input(fmt::format("{}: this key belongs to another user ({}); run: chown {} {}",
                                    path,
                                    status.st_uid,
                                    ::geteuid(),
                                    as_argument(path)));
  }
  const mode_t allowed = status.st_uid == 0 ? 0740 : 0700;
  if ((status.st_mode & 0777 & ~allowed) != 0) {
    std::array<char, 8> mode{};
    std::snprintf(mode.data(), mode.size(), "%04o", status.st_mode & 07777U);
    throw invalid_input(
        fmt::format("{}: others can read or change this key (mode {}); run: chmod 600 {}",
                    path,
                    mode.data(),
                    as_argument(path)));
  }
}

/// A passphrase callback that records the request and fails, so that OpenSSL does not prompt.
int no_passphrase(char* /*buffer*/, int /*bytes*/, int /*writing*/, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

openssl::Key parse_private_key(const std::string& text, const std::string& path) {
  bool is_encrypted = false;
  openssl::Key key(PEM_read_bio_PrivateKey(
      openssl::reader_of(text).get(), nullptr, no_passphrase, &is_encrypted));
  if (is_encrypted) {
    throw invalid_input(path + ": the key is protected by a passphrase; use an unencrypted key");
  }
  if (key == nullptr) {
    throw invalid_input(path + ": no PEM private key found");
  }
  return key;
}

std::string time_text(const ASN1_TIME* time) {
  const openssl::Bio writer(BIO_new(BIO_s_mem()));
  ASN1_TIME_print(writer.get(), time);
  return openssl::contents_of(writer);
}

/// Describes why this process's own certificate failed verification.
std::string reason_of(int verify_result, const X509* certificate, const TlsFiles& files) {
  switch (verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "expired on " + time_text(X509_get0_notAfter(certificate)) +
             "; issue a new certificate";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "is not valid before " + time_text(X509_get0_notBefore(certificate)) +
             "; check the clock";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "was not signed by " + files.ca;
    default:
      return X509_verify_cert_error_string(verify_result);
  }
}

/// Verifies this process's certificate against the CA, as a peer would.
void check_acceptable(SSL_CTX* context, X509* certificate, const TlsFiles& files) {
  const openssl::StoreContext verifier(X509_STORE_CTX_new());
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  if (verifier == nullptr ||
      X509_STORE_CTX_init(verifier.get(), SSL_CTX_get_cert_store(context), certificate, chain) !=
          1) {
    throw std::bad_alloc();
  }
  if (X509_verify_cert(verifier.get()) != 1) {
    const bool is_own = X509_STORE_CTX_get_error_depth(verifier.get()) == 0;
    throw invalid_input((is_own ? files.cert : files.ca) + ": the certificate " +
                        reason_of(X509_STORE_CTX_get_error(verifier.get()),
                                  X509_STORE_CTX_get_current_cert(verifier.get()),
                                  files));
  }
}

/// Checks the extended key usage now, rather than letting every peer reject the certificate later.
void check_purpose(X509* certificate, TlsRole role, const std::string& path) {
  const bool may_dial = X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) == 1;
  const bool may_serve = X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
  if (role == TlsRole::kClient && !may_dial) {
    throw invalid_input(
        path + ": the certificate is not for clients (clientAuth); use a user certificate");
  }
  if ((role == TlsRole::kServer || role == TlsRole::kEnrollingServer) && !(may_dial && may_serve)) {
    throw invalid_input(path +
                        ": the certificate is not for servers, which also call each other "
                        "(serverAuth and clientAuth); use a server certificate");
  }
}

/// Runs OpenSSL's usual verification with the pinned CA as the only trust anchor.
int verify_pinned(X509_STORE_CTX* verifier, void* fingerprint) noexcept try {
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_untrusted(verifier);
  for (int n = 0; n < sk_X509_num(chain); ++n) {
    X509* const candidate = sk_X509_value(chain, n);
    if (openssl::fingerprint_of(candidate).hex() == *static_cast<const std::string*>(fingerprint)) {
      X509_STORE_add_cert(X509_STORE_CTX_get0_store(verifier), candidate);
      return X509_verify_cert(verifier) == 1 ? 1 : 0;
    }
  }
  X509_STORE_CTX_set_error(verifier, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
} catch (const std::bad_alloc&) {
  X509_STORE_CTX_set_error(verifier, X509_V_ERR_OUT_OF_MEM);
  return 0;
}

/// `files` names the parts of `pem` in error messages.
/// A web server verifies no peers, so its CA is optional.
bool needs_ca(const TlsFiles& files, TlsRole role) {
  return role != TlsRole::kWebServer || !files.ca.empty();
}

openssl::Context context_from_pem(const TlsCredentials& pem, const TlsFiles& files, TlsRole role) {
  ERR_clear_error();
  openssl::Context context = make_context(role);
  SSL_CTX* const raw = context.get();
  const Certificates own = parse_certificates(pem.cert, files.cert);
  const openssl::Key key = parse_private_key(pem.key, files.key);
  if (SSL_CTX_use_certificate(raw, own.front().get()) != 1) {
    throw invalid_input(files.cert + ": the certificate cannot be used: " + openssl::last_reason());
  }
  for (std::size_t n = 1; n < own.size(); ++n) {
    SSL_CTX_add1_chain_cert(raw, own[n].get());
  }
  if (X509_check_private_key(own.front().get(), key.get()) != 1) {
    throw invalid_input(files.key + ": the key does not match the certificate " + files.cert);
  }
  if (SSL_CTX_use_PrivateKey(raw, key.get()) != 1) {
    throw invalid_input(files.key + ": the key cannot be used: " + openssl::last_reason());
  }
  if (needs_ca(files, role)) {
    for (const openssl::Certificate& authority : parse_certificates(pem.ca, files.ca)) {
      X509_STORE_add_cert(SSL_CTX_get_cert_store(raw), authority.get());
    }
    check_acceptable(raw, own.front().get(), files);
  }
  check_purpose(own.front().get(), role, files.cert);
  ERR_clear_error();
  return context;
}

}  // namespace

openssl::Context make_context(TlsRole role) {
  openssl::Context context(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  if (context == nullptr) {
    throw std::bad_alloc();
  }
  SSL_CTX* const raw = context.get();
  SSL_CTX_set_min_proto_version(raw, TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(raw, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  // Session tickets would arrive as unsolicited data and make an idle connection look unusable.
  SSL_CTX_set_num_tickets(raw, 0);
  // Frames carry their length, so truncation is detected even without a close_notify alert.
  SSL_CTX_set_options(raw,
                      SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
                          SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(raw, 1);
  if (role == TlsRole::kEnrollingServer) {
    SSL_CTX_set_verify(raw, SSL_VERIFY_PEER, nullptr);
  } else if (role == TlsRole::kWebServer) {
    SSL_CTX_set_verify(raw, SSL_VERIFY_NONE, nullptr);
    SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS);  // Thousands of connections may be idle.
  }
  return context;
}

openssl::Context make_pinned_context(const std::string& ca_fingerprint) {
  openssl::Context context = make_context(TlsRole::kClient);
  SSL_CTX_set_cert_verify_callback(
      context.get(), verify_pinned, const_cast<std::string*>(&ca_fingerprint));
  return context;
}

openssl::Context load_credentials(const TlsFiles& files, TlsRole role) {
  const auto check_key = [&](const struct stat& status) { check_access(files.key, status); };
  const TlsCredentials pem{.cert = read_file(files.cert, kFileBytesMax),
                           .key = read_file(files.key, kFileBytesMax, check_key),
                           .ca = needs_ca(files, role) ? read_file(files.ca, kFileBytesMax) : ""};
  return context_from_pem(pem, files, role);
}

openssl::Context load_credentials(const TlsCredentials& credentials, TlsRole role) {
  return context_from_pem({credentials.cert + credentials.ca, credentials.key, credentials.ca},
                          {"issued credentials", "issued credentials", "the cluster's CA"},
                          role);
}

}  // namespace gradmill::rpc
