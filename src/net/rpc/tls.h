// Mutual TLS for incoming and outgoing connections.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "base/descriptor.h"
#include "base/tls_files.h"
#include "net/rpc/openssl.h"
#include "net/rpc/stream.h"

namespace gradmill::rpc {

/// How a program uses its certificate, which determines the key usages that it must permit.
enum class TlsRole {
  kClient,
  /// An RPC server. Its certificate must permit both serverAuth and clientAuth, because servers
  /// also call each other.
  kServer,
  /// An RPC server that also accepts clients without a certificate, so that they can enroll.
  kEnrollingServer,
  /// The web UI's HTTPS server. It does not request client certificates, because web users sign in
  /// instead.
  kWebServer,
};

/// Creates TLS streams from this process's credentials. A peer's certificate must be signed by the
/// CA in --tls-ca, and a server's certificate must also match its host name. Thread-safe.
class TlsContext {
 public:
  /// Loads the certificate, key and CA files. Throws Error(kInvalidInput) if any is unusable.
  TlsContext(TlsFiles files, TlsRole role);
  /// Creates a context for a cluster's own CA. Handshakes fail until install() is called. Host
  /// names are not verified, so outgoing connections must set ClientTls::names.
  explicit TlsContext(TlsRole role);
  /// Creates a client without a certificate, which trusts only the CA with this hexadecimal
  /// SHA-256. It must also be used with ClientTls::names.
  explicit TlsContext(std::string ca_fingerprint);

  /// Replaces the credentials for new connections. Throws Error(kInvalidInput) if they are
  /// unusable.
  void install(const TlsCredentials& credentials);

  /// Reloads the TLS files for new connections and logs `tls_reloaded`. Open connections are
  /// unaffected. On failure, logs `tls_reload_failed` and keeps the previous credentials.
  void reload();

  /// Returns whether this process's certificate is valid for the DNS name `host`.
  [[nodiscard]] bool matches_host(const std::string& host) const;
  /// Returns when this process's certificate expires, in Unix milliseconds, or 0 if it has none.
  [[nodiscard]] std::int64_t expires_ms() const;

  /// Wraps an accepted socket in a server-side TLS stream.
  [[nodiscard]] std::unique_ptr<Stream> accept(Descriptor fd) const;
  /// Wraps a connected socket in a client-side TLS stream that verifies the server's certificate
  /// against `host`, a DNS name or IP address.
  [[nodiscard]] std::unique_ptr<Stream> connect(Descriptor fd, const std::string& host) const;

 private:
  [[nodiscard]] openssl::Ssl make_ssl(int fd) const;

  const TlsFiles files_;
  const TlsRole role_;
  const std::string ca_fingerprint_;
  mutable std::mutex mutex_;
  openssl::Context context_;  // The pointer is guarded by mutex_; the SSL_CTX is immutable.
};

/// An allowlist of peer certificate names.
struct AllowedNames {
  std::set<std::string> names;
  /// The command-line option that sets the allowed certificate names, for error messages.
  std::string option;
};

/// The TLS settings of a client connection.
struct ClientTls {
  /// The client's credentials. If null, TLS is disabled and `names` is ignored.
  std::shared_ptr<const TlsContext> context{};
  /// The accepted server names. If null, any valid certificate for the host is accepted.
  std::shared_ptr<const AllowedNames> names{};
  /// If set, receives the server's certificate name before every call, and may reject it by
  /// throwing Error(kNotAllowed). It can replace `names`. Must be thread-safe.
  std::function<void(const std::string&)> authorize{};
};

}  // namespace gradmill::rpc
