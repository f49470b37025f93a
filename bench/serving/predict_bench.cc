// Benchmarks predictions with real processes over loopback. Prints `key value` lines.
// usage: predict_bench [KEY...]; without keys, all of them.
//        predict_bench serve [PORT]: serves the empty RPC, and relays it to PORT if that is given
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <wire/CoordinatorService.h>

#include "base/durable_file.h"
#include "base/program/process.h"
#include "load_generator.h"
#include "net/rpc/connection.h"
#include "net/rpc/server.h"
#include "requests.h"
#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::bench {
namespace {

using system_test::Cluster;
using system_test::Process;

constexpr std::chrono::seconds kDuration{4};
constexpr std::chrono::seconds kWarmUp{1};
constexpr double kRate = 2000;
constexpr std::size_t kOpenConnections = 16;
constexpr std::size_t kConnections = 64;
constexpr std::size_t kBatchConnections = 4;
constexpr std::size_t kBatchRows = 4096;

Cluster::Options with_page(std::uint16_t port) {
  Cluster::Options options;
  options.coordinator_options = {"--http", std::to_string(port)};
  return options;
}

/// Nodes that predict, and a coordinator.
struct Serving {
  system_test::ReservedPort page;
  Cluster cluster{with_page(page.number())};

  /// Trains a letters model with 24 hidden units.
  Serving() {
    const system_test::Ended trained =
        cluster.train({letters_directory(), "3", "75", "24", "0.0001"});
    if (trained.code != 0) {
      throw std::runtime_error("the client failed: " + trained.err);
    }
    const auto is_ready = [&] {
      return cluster.client({"predict", "letters", "--row", kLettersRow}).code == 0;
    };
    if (!system_test::eventually(is_ready)) {
      throw std::runtime_error("no node predicts");
    }
  }
  [[nodiscard]] std::unique_ptr<LoadGenerator> load(std::size_t connections,
                                                    std::size_t rows) const {
    auto generator =
        std::make_unique<LoadGenerator>(cluster.port(), connections, thrift_prediction(rows));
    static_cast<void>(generator->as_fast_as_possible(kWarmUp));
    return generator;
  }
};

/// Implements only the handshake.
class HelloOnly : public wire::CoordinatorServiceNull {
 public:
  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    response.protocol_version = request.protocol_version;
    response.role = wire::Role::COORDINATOR;
  }
};

/// Forwards the handshake to another server.
class Relay final : public HelloOnly {
 public:
  explicit Relay(std::uint16_t port) : upstream_({"127.0.0.1", port}) {}
  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    upstream_.call(std::chrono::seconds(3), [&](auto& client) { client.hello(response, request); });
  }

 private:
  rpc::Connection<wire::CoordinatorServiceClient> upstream_;
};

class HelloFactory final : public wire::CoordinatorServiceIfFactory {
 public:
  explicit HelloFactory(std::uint16_t port) : port_(port) {}
  wire::CoordinatorServiceIf* getHandler(const apache::thrift::TConnectionInfo&) override {
    return port_ == 0 ? new HelloOnly : new Relay(port_);
  }
  void releaseHandler(wire::CoordinatorServiceIf* handler) override { delete handler; }

 private:
  std::uint16_t port_;
};

int serve(std::uint16_t upstream) {
  rpc::ServerOptions options;
  options.name = "hello";
  options.address = {"127.0.0.1", 0};
  rpc::Server server(options,
                     std::make_shared<wire::CoordinatorServiceProcessorFactory>(
                         std::make_shared<HelloFactory>(upstream)));
  server.start();
  program::announce_listening({options.address.host, server.port()});
  program::wait_for_stop_signal();
  return server.stop() ? 0 : 1;
}

/// A chain of two empty servers, which measures the RPC overhead alone.
struct BareHops {
  Process last{{"/proc/self/exe", "serve"}};
  std::uint16_t last_port = system_test::announced_port(last);
  Process first{{"/proc/self/exe", "serve", std::to_string(last_port)}};
  std::uint16_t port = system_test::announced_port(first);

  [[nodiscard]] LoadGenerator load(std::size_t connections) const {
    return {port, connections, {hello_frame(), hello_frame()}};
  }
};

using Print = std::function<void(const std::string& key, double value)>;

void bare(const Print& print) {
  const BareHops hops;
  const LoadResult at_rate = hops.load(kOpenConnections).at_rate(kRate, kDuration);
  print("bare_two_hop_p50_us_at_2000", at_rate.percentile(0.5));
  print("bare_two_hop_p99_us_at_2000", at_rate.percentile(0.99));
  print("bare_two_hop_rps_64_connections",
        hops.load(kConnections).as_fast_as_possible(kDuration).rate());
}

void single_rows(const Print& print) {
  const Serving serving;
  const LoadResult at_rate = serving.load(kOpenConnections, 1)->at_rate(kRate, kDuration);
  print("predict_p50_us_at_2000", at_rate.percentile(0.5));
  print("predict_p99_us_at_2000", at_rate.percentile(0.99));
  print("predict_rps_64_connections",
        serving.load(kConnections, 1)->as_fast_as_possible(kDuration).rate());
}

/// Interleaves the protocols, so that each is compared with Thrift under the same background load.
void by_http(const Print& print) {
  constexpr std::size_t kTurns = 7;
  constexpr std::chrono::milliseconds kTurn{500};
  const Serving serving;
  const auto measure = [&](std::uint16_t port, const Call& call) {
    const double median =
        LoadGenerator(port, kOpenConnections, call).at_rate(kRate, kTurn).percentile(0.5);
    return std::pair(median,
                     LoadGenerator(port, kConnections, call).as_fast_as_possible(kTurn).rate());
  };
  std::map<std::string, std::vector<double>> all;
  for (std::size_t turn = 0; turn < kTurns; ++turn) {
    const auto native = measure(serving.cluster.port(), thrift_prediction(1));
    for (const auto& [name, call] : std::map<std::string, Call>{
             {"http", http_prediction()}, {"open_inference", open_inference()}}) {
      const auto [median, rate] = measure(serving.page.number(), call);
      all[name + "_p50_us_above_native"].push_back(median - native.first);
      all[name + "_rps_over_native"].push_back(rate / native.second);
      all[name + "_rps_64_connections"].push_back(rate);
    }
  }
  for (auto& [key, values] : all) {
    std::sort(values.begin(), values.end());
    print(key, values[kTurns / 2]);
  }
}

/// Measures a constant response, as a lower bound for the cost of HTTP.
void by_nginx(const Print& print) {
  const system_test::ScratchDirectory directory;
  const system_test::ReservedPort port;
  directory.write(
      "nginx.conf",
      "daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {} http { "
      "access_log off; keepalive_requests 1000000000; client_body_temp_path .; proxy_temp_path .; "
      "fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .; server { listen 127.0.0.1:" +
          std::to_string(port.number()) + "; return 200 '{}'; } }");
  Process nginx({gradmill::source_path("build/nginx/nginx"),
                 "-e",
                 "stderr",
                 "-p",
                 directory.path(),
                 "-c",
                 "nginx.conf"});
  if (!nginx.wait_for_output("getrlimit", std::chrono::seconds(10))) {
    throw std::runtime_error("nginx does not start; scripts/bench --serving fetches it: " +
                             nginx.err());
  }
  print("nginx_p50_us_at_2000",
        LoadGenerator(port.number(), kOpenConnections, http_prediction())
            .at_rate(kRate, kWarmUp)
            .percentile(0.5));
  print("nginx_rps_64_connections",
        LoadGenerator(port.number(), kConnections, http_prediction())
            .as_fast_as_possible(kDuration)
            .rate());
}

void batches(const Print& print) {
  const Serving serving;
  const LoadResult load =
      serving.load(kBatchConnections, kBatchRows)->as_fast_as_possible(kDuration);
  print("predict_batch4096_rows_per_s", load.rate() * static_cast<double>(kBatchRows));
}

void while_training(const Print& print) {
  const Serving serving;
  Process client(system_test::command(
      "client", serving.cluster.train_args({letters_directory(), "100000", "75", "24", "0.0001"})));
  if (!client.wait_for_output("round 2/", std::chrono::seconds(30))) {
    throw std::runtime_error("the training does not begin: " + client.err());
  }
  print("predict_p99_us_while_training",
        serving.load(kOpenConnections, 1)->at_rate(kRate, kDuration).percentile(0.99));
}

int run(const std::vector<std::string>& keys) {
  const Print print = [&](const std::string& key, double value) {
    if (keys.empty() || std::ranges::contains(keys, key)) {
      static_cast<void>(std::printf("%s %.6g\n", key.c_str(), value));
      static_cast<void>(std::fflush(stdout));
    }
  };
  // The metrics of each benchmark.
  const std::vector<std::pair<std::vector<std::string>, void (*)(const Print&)>> parts = {
      {{"bare_two_hop_p50_us_at_2000",
        "bare_two_hop_p99_us_at_2000",
        "bare_two_hop_rps_64_connections"},
       bare},
      {{"predict_p50_us_at_2000", "predict_p99_us_at_2000", "predict_rps_64_connections"},
       single_rows},
      {{"http_p50_us_above_native",
        "http_rps_over_native",
        "http_rps_64_connections",
        "open_inference_p50_us_above_native",
        "open_inference_rps_over_native",
        "open_inference_rps_64_connections"},
       by_http},
      {{"nginx_p50_us_at_2000", "nginx_rps_64_connections"}, by_nginx},
      {{"predict_p99_us_while_training"}, while_training},
      {{"predict_batch4096_rows_per_s"}, batches}};
  for (const auto& [names, measure] : parts) {
    if (keys.empty() ||
        std::find_first_of(names.begin(), names.end(), keys.begin(), keys.end()) != names.end()) {
      measure(print);
    }
  }
  return 0;
}

}  // namespace
}  // namespace gradmill::bench

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  try {
    if (!words.empty() && words[0] == "serve") {
      return gradmill::program::run_program("predict_bench", [&] {
        return gradmill::bench::serve(
            words.size() > 1 ? static_cast<std::uint16_t>(std::stoi(words[1])) : std::uint16_t{0});
      });
    }
    return gradmill::bench::run(words);
  } catch (const std::exception& error) {
    static_cast<void>(std::fprintf(stderr, "predict_bench: %s\n", error.what()));
    return 1;
  }
}
