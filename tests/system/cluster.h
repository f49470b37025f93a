// A coordinator and its nodes as real processes on free ports.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "support/paths.h"
#include "system/process.h"

namespace gradmill::system_test {

/// A temporary directory.
class ScratchDirectory {
 public:
  ScratchDirectory();
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;
  ~ScratchDirectory();
  [[nodiscard]] std::string path(const std::string& name = "") const;
  void write(const std::string& name, const std::string& content) const;

 private:
  std::filesystem::path path_;
};

/// The validation set of the letters.
inline const std::string kValidation = source_path("data/letters/validate_letters.txt");
/// The log message for a job that was restored from the store.
inline constexpr const char* kTakenUp = "resuming after round ";

/// The content of a file; empty if there is none.
[[nodiscard]] std::string bytes_in(const std::string& path);

/// Wraps a command in a shell that first runs `limits`, such as `ulimit -n 64`.
[[nodiscard]] std::vector<std::string> limited(const std::string& limits,
                                               const std::vector<std::string>& words);

/// The port that a server announced, 0 if it did not.
[[nodiscard]] std::uint16_t announced_port(Process& server);

/// Reserves a loopback port, so that the system does not assign it to another process. Connections
/// are refused until a server is started on it.
class ReservedPort {
 public:
  ReservedPort();
  ~ReservedPort();
  ReservedPort(ReservedPort&& other) noexcept;
  ReservedPort(const ReservedPort&) = delete;
  ReservedPort& operator=(const ReservedPort&) = delete;
  ReservedPort& operator=(ReservedPort&&) = delete;

  [[nodiscard]] std::uint16_t number() const { return number_; }

 private:
  int socket_;  ///< Bound but not listening, so a server with SO_REUSEADDR can share it.
  std::uint16_t number_ = 0;
};

/// A coordinator and one node per load probability. Throws if a server does not start.
class Cluster {
 public:
  struct Options {
    std::string coordinator = "coordinator";  ///< The program.
    std::string policy = "load-balancing";
    std::vector<std::string> load = {"0", "0"};
    std::vector<std::string> node_options = {"--load-delay", "5ms"};
    std::vector<std::string> coordinator_options;
    std::vector<std::string> client_options;
    /// Shell commands to run before each program, such as `ulimit -n 64`.
    std::string node_limits;
    std::string coordinator_limits;
    std::vector<std::uint16_t> other_ports;  ///< More entries of the node list.
    /// Maps a node's real port to its port in the node list.
    std::function<std::uint16_t(std::uint16_t)> listed_port = [](std::uint16_t port) {
      return port;
    };
  };
  Cluster() : Cluster(Options()) {}
  explicit Cluster(const Options& options);

  [[nodiscard]] std::uint16_t port() const { return port_.number(); }
  [[nodiscard]] Process& coordinator() { return *coordinator_; }
  [[nodiscard]] Process& node(std::size_t n) { return *nodes_.at(n); }
  [[nodiscard]] std::uint16_t node_port(std::size_t n) const { return node_ports_.at(n).number(); }
  /// Starts node n again on its port.
  void restart_node(std::size_t n);
  /// Starts a node with --join and returns its index.
  std::size_t start_joining_node();
  [[nodiscard]] std::string node_address(std::size_t n) const;

  /// Returns the coordinator's state directory.
  [[nodiscard]] std::string state_directory() const;
  /// Sends SIGKILL and waits for the exit.
  void kill_coordinator();
  /// Kills the coordinator and restarts it with the same port and state. `environment` has
  /// NAME=VALUE entries for this start only.
  void restart_coordinator(const std::vector<std::string>& environment = {});
  /// Like restart_coordinator(), but does not wait for the coordinator to listen.
  void relaunch_coordinator(const std::vector<std::string>& environment = {});
  /// Sets the state directory for later restarts.
  void use_state_directory(const std::string& path) { state_directory_ = path; }

  /// Runs a client command against this cluster.
  [[nodiscard]] Ended client(std::vector<std::string> words) const;
  /// Returns the JSON output of a client command. Throws if the command fails.
  [[nodiscard]] nlohmann::json ask(std::vector<std::string> words) const;
  /// Return node n's entry in `node list` or `node stats`, which is empty for a non-member.
  [[nodiscard]] nlohmann::json standing(std::size_t n) const;
  [[nodiscard]] nlohmann::json stats(std::size_t n) const;
  /// Submits a job that outlasts any test.
  void submit_endless_job(const std::string& id) const;
  /// Returns the positional client's arguments for this cluster.
  [[nodiscard]] std::vector<std::string> train_args(std::vector<std::string> arguments) const;
  /// Trains to the end with --format json.
  [[nodiscard]] Ended train(std::vector<std::string> arguments) const;

 private:
  [[nodiscard]] nlohmann::json member(const std::string& verb, std::size_t n) const;

  Options options_;
  ScratchDirectory directory_;
  std::string state_directory_;
  std::vector<std::unique_ptr<Process>> nodes_;
  std::vector<ReservedPort> node_ports_;
  std::unique_ptr<Process> coordinator_;
  ReservedPort port_;
};

/// Polls a condition. Returns false on timeout.
[[nodiscard]] bool eventually(const std::function<bool()>& is_so,
                              std::chrono::milliseconds timeout = std::chrono::seconds(20));

/// A short job on the letters: rounds, epochs, h, eta.
[[nodiscard]] std::vector<std::string> short_job();
/// A job long enough to disturb: some seconds on two nodes.
[[nodiscard]] std::vector<std::string> long_job();
/// A job of many short rounds: a second or two on two nodes.
[[nodiscard]] std::vector<std::string> many_rounds();
// The hashes of these two jobs without faults. Computing them would double the time of many tests.
#ifdef __SANITIZE_ADDRESS__
inline const std::string kHashOfLongJob =
    "48c47245f80c1ca21b2fb5ebbd0758839df994a908b7eeecb108cb03969f12ee";
inline const std::string kHashOfManyRounds =
    "cc57ce7d4add692e5f75b1be9af97f0c121f51b5b029346ea528f5fca5359468";
#else
inline const std::string kHashOfLongJob =
    "08268d8c6fe9002d2866615fb4bb18e6b2fd0c02fa204b4ab44584a0b4e146f2";
inline const std::string kHashOfManyRounds =
    "d518dfa18946fd4d5184d911825e200180f3906114d5e9eb6d4f2653b0a20f0b";
#endif
/// Concatenates two argument lists.
[[nodiscard]] std::vector<std::string> with(std::vector<std::string> words,
                                            const std::vector<std::string>& more);
/// Waits for a client to exit. Returns its job's hash, or an error message.
[[nodiscard]] std::string finish(Process& client);
/// The highest round that the client has shown.
[[nodiscard]] int last_round_shown(Process& client);
/// Returns the `parameters_sha256` of a result, or an error message.
[[nodiscard]] std::string hash_of(const Ended& result);

}  // namespace gradmill::system_test
