// A TCP proxy that injects network faults.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/descriptor.h"
#include "chaos/lane.h"
#include "simulation/random.h"

namespace gradmill::chaos {

/// The current faults of a link. All its connections share the rate limit.
struct LinkConditions {
  LaneConditions requests{};  ///< From the client to the server.
  LaneConditions responses{};
  /// Each connection is reset (RST to both ends) in the middle of what it next carries.
  bool resets = false;
};

/// Forwards connections to servers on loopback, on its own thread. If the server refuses a
/// connection, the proxy resets it. Thread-safe, except for add_link().
class Proxy {
 public:
  /// `seed` draws lost frames and jitter.
  explicit Proxy(std::uint64_t seed);
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;
  ~Proxy();

  /// Adds a link from a free loopback port to `target`, and returns its index. Connections are
  /// reset while the target is 0. Call before start().
  std::size_t add_link();
  void start();
  void set_target(std::size_t link, std::uint16_t port);
  [[nodiscard]] std::uint16_t port(std::size_t link) const { return links_.at(link)->port; }
  /// Applies to both existing and new connections.
  void set(std::size_t link, const LinkConditions& conditions);
  /// Open connections of all links.
  [[nodiscard]] std::size_t connections() const { return connections_; }

 private:
  struct Link {
    Descriptor listener;
    std::uint16_t port = 0;
    std::atomic<std::uint16_t> target{0};
    LinkConditions conditions;  // guarded by mutex_
    std::array<Lane::LinkTime, 2> free{};
  };
  /// Index 0 is the client and the data that it sends; index 1 is the server.
  struct Connection {
    Link* link = nullptr;
    std::array<Descriptor, 2> ends;
    std::array<Lane, 2> lanes;
    bool reset = false;
  };

  void run();
  void accept(Link& link);
  void serve(Connection& connection, const std::array<short, 2>& ready);
  void read(Connection& connection, std::size_t end, const LinkConditions& conditions);
  static void write(Connection& connection, std::size_t lane, Clock::time_point now);
  static void finish(Connection& connection);
  [[nodiscard]] LinkConditions conditions_of(const Link& link) const;
  void wake() const;

  simulation::Random random_;
  mutable std::mutex mutex_;
  std::vector<std::unique_ptr<Link>> links_;
  std::list<Connection> open_;
  std::atomic<std::size_t> connections_ = 0;
  std::atomic<bool> stopping_ = false;
  Descriptor wake_;
  std::thread thread_;
};

}  // namespace gradmill::chaos
