// HTTP/1.1 and WebSocket on the connections of rpc::Server, within its deadlines and budgets.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/byte_budget.h"
#include "http/message.h"
#include "rpc/server.h"

namespace gradmill::http {

/// Most bytes of a request's line and headers.
inline constexpr std::size_t kHeadBytesMax = 16 << 10;
/// The budget of a server. Half of it takes the largest request beside two that wait for their
/// nodes.
inline constexpr std::uint64_t kRequestsBytesMax = std::uint64_t{384} << 20U;

/// A request whose head has come. Its body is read only if somebody asks for it, and once. All that
/// reads throws Refusal: 400 for a broken body, 408 for a slow one, 413 for one beyond `bytes_max`.
class Exchange {
 public:
  virtual ~Exchange() = default;
  [[nodiscard]] virtual const Request& request() const = 0;
  /// Hands the body to `take` in pieces of some kilobytes.
  virtual void read(std::uint64_t bytes_max, const std::function<void(std::string_view)>& take) = 0;
  /// Says by whom shares of memory go; until then it is the peer's address.
  virtual void set_caller(std::string caller) = 0;
  /// Counts memory against the budget of the server until the response is sent. Waits for some
  /// seconds if others have it all, and then throws Refusal(503).
  virtual void take_room(std::uint64_t bytes) = 0;
  /// Gives back all but so many bytes, or takes what it lacks of them as take_room() does.
  virtual void keep_room(std::uint64_t bytes) = 0;
  /// For long work, between its steps: throws Refusal(503) if others wait for its room and the
  /// client has hung up.
  virtual void give_way_if_abandoned() = 0;
  /// Whether the client has ended his side. For any thread, while the request is being served.
  [[nodiscard]] virtual bool has_hung_up() const = 0;

  /// The whole body, for which it takes room, `factor` times its size, once it has come. Until then
  /// a large one waits on disk, so that a slow sender holds no memory that others need; what is
  /// beyond his share of the disk takes room as it comes.
  [[nodiscard]] std::string read_all(std::uint64_t bytes_max, std::uint64_t factor = 2);

 private:
  /// What the request has of the disk that all share.
  [[nodiscard]] virtual ByteShare& disk() = 0;
};

/// Who answers. Called by the threads of all connections.
class Handler {
 public:
  virtual ~Handler() = default;
  /// May throw Refusal; anything else ends the connection.
  [[nodiscard]] virtual Response answer(Exchange& exchange) = 0;
  /// The response to what was refused, by answer() or before it; the request may be incomplete.
  [[nodiscard]] virtual Response explain(const Request& request, const Refusal& refusal) const = 0;
};

/// `handler` is asked once a connection is there; what it returns must outlive the server.
[[nodiscard]] rpc::Conversation conversation(const std::function<Handler&()>& handler);

/// What the standard calls a status: "Not Found".
[[nodiscard]] std::string_view phrase_of(int status);

}  // namespace gradmill::http
