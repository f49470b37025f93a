// The OpenSSL implementation of Stream.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include <thrift/transport/TTransportException.h>

#include "base/descriptor.h"
#include "base/error.h"
#include "net/rpc/openssl.h"
#include "net/rpc/stream.h"

namespace gradmill::rpc {

/// A TLS handshake or protocol error. Its message, such as "presented no certificate", does not
/// name the peer. The code that catches the error prepends the peer's "HOST:PORT: ".
class TlsFailure final : public apache::thrift::transport::TTransportException {
 public:
  /// Creates a TLS error with the message `why`. `code` is kNotAllowed if either side rejected the
  /// other's certificate, kUnavailable if the server is at capacity, and kUnreachable otherwise.
  TlsFailure(ErrorCode code, const std::string& why)
      : TTransportException(NOT_OPEN, why), code_(code) {}
  [[nodiscard]] ErrorCode code() const noexcept { return code_; }

 private:
  ErrorCode code_;
};

/// The alert codes (RFC 8446) that a server sends to reject a connection before the handshake.
enum class TlsAlert : std::uint8_t {
  kNoTls = 70,  ///< TLS alert protocol_version: only one of the two sides uses TLS.
  /// TLS alert internal_error: the server is at its connection limit; the client may retry.
  kAtCapacity = 80,
};

/// Encodes `alert` as an unencrypted TLS record, which both TLS and plaintext clients recognise.
[[nodiscard]] std::array<std::uint8_t, 7> encode_alert(TlsAlert alert) noexcept;
/// Sends an unencrypted TLS alert on a best-effort basis, without blocking.
void send_alert(const Descriptor& fd, TlsAlert alert) noexcept;

/// A TLS-encrypted Stream. Operations throw TlsFailure; a failed handshake cannot be retried.
class TlsStream final : public Stream {
 public:
  /// Takes ownership of `fd` and of `ssl`, which must be configured as a client or server. `target`
  /// is the server's host name for an outgoing connection, and empty for an incoming connection.
  TlsStream(Descriptor fd, openssl::Ssl ssl, std::string target);
  ~TlsStream() override { close(); }

  StreamStep handshake() override;
  StreamStep read(std::uint8_t* buffer, std::uint32_t bytes) override;
  StreamStep write(const std::uint8_t* buffer, std::uint32_t bytes) override;
  [[nodiscard]] bool is_idle() const noexcept override;
  [[nodiscard]] bool has_buffered_input() const noexcept override;
  void close() noexcept override;
  [[nodiscard]] int fd() const noexcept override { return fd_.get(); }
  [[nodiscard]] std::optional<PeerIdentity> peer() const override;

 private:
  // Converts the non-positive `result` of an OpenSSL call to a StreamStep, or throws TlsFailure.
  StreamStep step_from_error(int result);
  [[noreturn]] void fail();

  Descriptor fd_;
  openssl::Ssl ssl_;
  const std::string target_;
  bool usable_ = false;  // True from the end of the handshake until a failure or close().
};

}  // namespace gradmill::rpc
