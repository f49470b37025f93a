#include "net/rpc/tls.h"

#include <ctime>
#include <new>
#include <utility>

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "base/error.h"
#include "base/event_log.h"
#include "net/rpc/tls_credentials.h"
#include "net/rpc/tls_stream.h"

namespace gradmill::rpc {

TlsContext::TlsContext(TlsFiles files, TlsRole role)
    : files_(std::move(files)), role_(role), context_(load_credentials(files_, role_)) {}

TlsContext::TlsContext(TlsRole role)
    : files_{.cert = "", .key = "", .ca = "", .verifies_hosts = false},
      role_(role),
      context_(make_context(role)) {}

TlsContext::TlsContext(std::string ca_fingerprint)
    : files_{.cert = "", .key = "", .ca = "", .verifies_hosts = false},
      role_(TlsRole::kClient),
      ca_fingerprint_(std::move(ca_fingerprint)),
      context_(make_pinned_context(ca_fingerprint_)) {}

void TlsContext::install(const TlsCredentials& credentials) {
  openssl::Context context = load_credentials(credentials, role_);
  const std::lock_guard lock(mutex_);
  context_.swap(context);
}

void TlsContext::reload() {
  try {
    openssl::Context context = load_credentials(files_, role_);
    const std::lock_guard lock(mutex_);
    context_.swap(context);
  } catch (const Error& error) {
    log_event({.level = LogLevel::kError,
               .event = "tls_reload_failed",
               .fields = {{"reason", error.what()}},
               .message = std::string(error.what()) + "; keeping the previous certificate",
               .plain = true});
    return;
  }
  log_event(
      {.event = "tls_reloaded",
       .fields = {{"certificate", files_.cert}},
       .message = files_.ca.empty()
                      ? fmt::format("reloaded {} and {}", files_.cert, files_.key)
                      : fmt::format("reloaded {}, {} and {}", files_.cert, files_.key, files_.ca),
       .plain = true});
}

bool TlsContext::matches_host(const std::string& host) const {
  const std::lock_guard lock(mutex_);
  return X509_check_host(SSL_CTX_get0_certificate(context_.get()),
                         host.data(),
                         host.size(),
                         X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                         nullptr) == 1;
}

std::int64_t TlsContext::expires_ms() const {
  const std::lock_guard lock(mutex_);
  const X509* const certificate = SSL_CTX_get0_certificate(context_.get());
  std::tm fields{};
  if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &fields) != 1) {
    return 0;
  }
  return std::int64_t{::timegm(&fields)} * 1000;
}

std::unique_ptr<Stream> TlsContext::accept(Descriptor fd) const {
  openssl::Ssl ssl = make_ssl(fd.get());
  SSL_set_accept_state(ssl.get());
  return std::make_unique<TlsStream>(std::move(fd), std::move(ssl), "");
}

std::unique_ptr<Stream> TlsContext::connect(Descriptor fd, const std::string& host) const {
  openssl::Ssl ssl = make_ssl(fd.get());
  SSL_set_connect_state(ssl.get());
  X509_VERIFY_PARAM* const verify_params = SSL_get0_param(ssl.get());
  X509_VERIFY_PARAM_set_hostflags(
      verify_params, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  if (files_.verifies_hosts && X509_VERIFY_PARAM_set1_ip_asc(verify_params, host.c_str()) != 1) {
    // The host is not an IP literal, so verify it as a DNS name.
    if (X509_VERIFY_PARAM_set1_host(verify_params, host.data(), host.size()) != 1) {
      throw std::bad_alloc();
    }
    // SSL_set_tlsext_host_name() without its C cast.
    SSL_ctrl(ssl.get(),
             SSL_CTRL_SET_TLSEXT_HOSTNAME,
             TLSEXT_NAMETYPE_host_name,
             const_cast<char*>(host.c_str()));
  }
  return std::make_unique<TlsStream>(std::move(fd), std::move(ssl), host);
}

openssl::Ssl TlsContext::make_ssl(int fd) const {
  openssl::Context context;
  {
    const std::lock_guard lock(mutex_);
    context = context_;
  }
  openssl::Ssl ssl(SSL_new(context.get()));
  if (ssl == nullptr || SSL_set_fd(ssl.get(), fd) != 1) {
    throw std::bad_alloc();
  }
  return ssl;
}

}  // namespace gradmill::rpc
