// A single-threaded load generator that repeats one request over many connections.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace gradmill::bench {

/// A request that is serialised once.
struct Call {
  std::string hello;  ///< The handshake frame; empty for HTTP.
  std::string frame;
};

/// The measurements of a load test.
struct LoadResult {
  std::vector<double> latencies_us;  ///< From scheduled send time to response, ascending.
  double seconds = 0;
  [[nodiscard]] double rate() const { return static_cast<double>(latencies_us.size()) / seconds; }
  [[nodiscard]] double percentile(double share) const;
};

/// Generates load on one server. Throws std::runtime_error on any failure, including an error
/// response. Not thread-safe.
class LoadGenerator {
 public:
  LoadGenerator(std::uint16_t port, std::size_t connections, Call call);
  LoadGenerator(const LoadGenerator&) = delete;
  LoadGenerator& operator=(const LoadGenerator&) = delete;
  ~LoadGenerator();

  /// Open-loop load at a fixed rate. Waiting for a free connection counts as latency.
  [[nodiscard]] LoadResult at_rate(double calls_per_second, std::chrono::duration<double> duration);
  /// Closed-loop load: each connection sends a request as soon as it has a response.
  [[nodiscard]] LoadResult as_fast_as_possible(std::chrono::duration<double> duration);

 private:
  using Clock = std::chrono::steady_clock;
  struct Connection;

  void send(Connection& connection, Clock::time_point due);
  /// Returns whether the response is complete.
  bool receive(Connection& connection);
  [[nodiscard]] std::vector<Connection*> responded_within(Clock::duration wait);

  Call call_;
  int poll_;
  std::vector<std::unique_ptr<Connection>> connections_;
};

}  // namespace gradmill::bench
