// Bytes under TLS.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include <thrift/transport/TTransportException.h>

#include "base/descriptor.h"
#include "base/error.h"
#include "rpc/openssl.h"
#include "rpc/stream.h"

namespace gradmill::rpc {

/// What two peers cannot agree on; what() is for the middle of a line that begins with the peer.
class TlsFailure final : public apache::thrift::transport::TTransportException {
 public:
  /// kNotAllowed when one side does not accept the other's certificate, kUnavailable when the
  /// server has no room, else kUnreachable.
  TlsFailure(ErrorCode code, const std::string& why)
      : TTransportException(NOT_OPEN, why), code_(code) {}
  [[nodiscard]] ErrorCode code() const noexcept { return code_; }

 private:
  ErrorCode code_;
};

/// What a server says in place of a TLS handshake, by the numbers of RFC 8446.
enum class TlsAlert : std::uint8_t {
  kNoTls = 70,   ///< protocol_version: one side speaks TLS, and the other does not.
  kNoRoom = 80,  ///< internal_error: no fault of the peer, who may try again.
};

/// The alert unencrypted, which peers with TLS and without understand.
[[nodiscard]] std::array<std::uint8_t, 7> record_of(TlsAlert alert) noexcept;
/// Sends that; nothing if it would block.
void send_alert(const Descriptor& fd, TlsAlert alert) noexcept;

/// A Stream under TLS. Throws TlsFailure. A failed handshake is final.
class TlsStream final : public Stream {
 public:
  /// Takes over `fd` and `ssl`, which knows its side and what to demand of the peer. `target` is
  /// the host that was dialled; empty: the peer has dialled us.
  TlsStream(Descriptor fd, openssl::Ssl ssl, std::string target);
  ~TlsStream() override { close(); }

  StreamStep handshake() override;
  StreamStep read(std::uint8_t* buffer, std::uint32_t bytes) override;
  StreamStep write(const std::uint8_t* buffer, std::uint32_t bytes) override;
  [[nodiscard]] bool quiet() const noexcept override;
  void close() noexcept override;
  [[nodiscard]] int fd() const noexcept override { return fd_.get(); }
  [[nodiscard]] std::optional<PeerIdentity> peer() const override;

 private:
  // What came of OpenSSL's last step, which returned `result` <= 0.
  StreamStep progress_of(int result);
  [[noreturn]] void fail();

  Descriptor fd_;
  openssl::Ssl ssl_;
  const std::string target_;
  bool usable_ = false;  // The handshake is over and nothing has failed since.
};

}  // namespace gradmill::rpc
