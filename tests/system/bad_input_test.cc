// Bad input gets one line that names the culprit, and the documented exit code.

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "support/paths.h"
#include "system/cluster.h"
#include "system/raw_peer.h"
#include "system/unprivileged.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;

void expect_refused(const std::string& program,
                    const std::vector<std::string>& words,
                    const std::string& culprit,
                    const std::string& directory = ".",
                    int code = 2) {
  const Ended result = run(program, words, seconds(30), directory);
  EXPECT_EQ(result.code, code) << program << ": " << culprit << ": " << result.err;
  EXPECT_EQ(result.out, "");
  EXPECT_NE(result.err.find(culprit), std::string::npos) << culprit << ": " << result.err;
  EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << result.err;
  EXPECT_EQ(result.err.rfind((program == "client" ? "gradmill" : program) + ": ", 0), 0U)
      << result.err;
}

std::vector<std::string> client_args(std::size_t index, const std::string& value) {
  static const ReservedPort silent;
  std::vector<std::string> words = {
      "127.0.0.1", std::to_string(silent.number()), letters_directory(), "3", "75", "24", "0.0001"};
  words[index] = value;
  return words;
}

TEST(BadInput, ClientNumbers) {
  const std::vector<std::string> names = {
      "", "<coordinator_port>", "", "<rounds>", "<epochs>", "<h>", "<eta>"};
  for (const std::size_t index : {1U, 3U, 4U, 5U, 6U}) {
    for (const char* const value : {"abc", "-1", "0", "1e99", "", "nan"}) {
      if (index == 6 && std::string(value) == "1e99") {
        continue;  // A valid learning rate.
      }
      expect_refused("client", client_args(index, value), names[index]);
    }
  }
}

TEST(BadInput, ClientOptionsAndArguments) {
  const std::vector<std::string> good = client_args(3, "3");
  const auto with = [&](const std::vector<std::string>& more) {
    std::vector<std::string> words = good;
    words.insert(words.end(), more.begin(), more.end());
    return words;
  };
  expect_refused("client", {}, "<coordinator_ip> is required");
  expect_refused("client", {good.begin(), good.end() - 1}, "<eta> is required");
  expect_refused("client", with({"more"}), "more");
  expect_refused("client", with({"--what"}), "--what");
  expect_refused("client", with({"--precision", "half"}), "--precision: 'half'");
  expect_refused("client", with({"--activation", "gelu"}), "--activation: 'gelu'");
  expect_refused("client", with({"--optimizer", "lion"}), "--optimizer: 'lion'");
  expect_refused("client", with({"--preset", "finest"}), "--preset: 'finest'");
  expect_refused("client", with({"--server-optimizer", "sgd"}), "--server-optimizer: 'sgd'");
  expect_refused("client", with({"--early-stop", "0"}), "--early-stop: '0'");
  expect_refused("client", with({"--seed", "-1"}), "--seed: '-1'");
  expect_refused("client", with({"--min-loss-change", "nan"}), "--min-loss-change: 'nan'");
  expect_refused("client", with({"--classes", "0"}), "--classes: '0'");
  expect_refused("client", with({"--classes", "20"}), "the label '20' is not an integer below 20");
  expect_refused("client", with({"--format", "xml"}), "--format: 'xml'");
  expect_refused("client", with({"--output", "/nonexistent/m"}), "/nonexistent/m");
  expect_refused(
      "client", with({"--output", "m.pt"}), "--output: m.pt: a model file must end in .saf");
  expect_refused("client", with({"--timing", "/nonexistent/t"}), "/nonexistent/t");
}

TEST(BadInput, ClientRecipes) {
  const auto with = [](const std::string& hidden, const std::vector<std::string>& more) {
    std::vector<std::string> words = client_args(5, hidden);
    words.insert(words.end(), more.begin(), more.end());
    return words;
  };
  const std::vector<std::string> sgd = {"--optimizer", "sgd"};
  const auto with_sgd = [&](const std::vector<std::string>& more) {
    std::vector<std::string> words = with("24", sgd);
    words.insert(words.end(), more.begin(), more.end());
    return words;
  };
  expect_refused("client", with_sgd({"--batch-size", "0"}), "--batch-size: '0'");
  expect_refused("client", with_sgd({"--schedule", "linear"}), "--schedule: 'linear'");
  expect_refused("client", with_sgd({"--label-smoothing", "1"}), "--label-smoothing: '1'");
  expect_refused("client", with_sgd({"--weight-decay", "-1"}), "--weight-decay: '-1'");
  expect_refused("client", with_sgd({"--momentum", "0.9"}), "--momentum: applies only to");
  expect_refused(
      "client", with_sgd({"--min-loss-change", "0"}), "--min-loss-change: applies only to");
  expect_refused("client", with("24", {"--batch-size", "16"}), "--batch-size: applies only to");
  expect_refused("client",
                 with("24", {"--server-momentum", "0.9"}),
                 "--server-momentum: applies only to the server optimiser momentum");
  std::string deep = "1";
  for (int layer = 1; layer < 64; ++layer) {
    deep += ",1";
  }
  expect_refused("client", with(deep, {}), "<h>: '1,1,");
  expect_refused("client", with("24,65537", {}), "<h>: '24,65537'");
  expect_refused("client", with("65536,65536", {}), "more than 100000000 parameters");
  expect_refused(
      "client", with("8,8", {"--activation", "ml-py"}), "ml-py requires exactly one hidden layer");
}

TEST(BadInput, CoordinatorUnreachable) {
  const auto start = std::chrono::steady_clock::now();
  const std::vector<std::string> words = client_args(3, "3");
  expect_refused("client", words, "127.0.0.1:" + words[1], ".", 4);
  EXPECT_LT(std::chrono::steady_clock::now() - start, seconds(5));
}

/// A server that responds to its first line like an HTTP server.
class HttpServer {
 public:
  HttpServer() : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(fd_, generic, size) + ::listen(fd_, 1) + ::getsockname(fd_, generic, &size),
              0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] {
      const RawPeer peer = RawPeer::of(::accept(fd_, nullptr, nullptr));
      if (peer.receive_frame().find("\r\n\r\n") != std::string::npos) {
        EXPECT_TRUE(peer.send("HTTP/1.1 400 Bad Request\r\n\r\n"));
      }
      EXPECT_TRUE(peer.closed_within(seconds(10)));
    });
  }
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  ~HttpServer() {
    ::shutdown(fd_, SHUT_RDWR);  // In case no client connected.
    thread_.join();
    ::close(fd_);
  }
  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  int fd_;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

TEST(WrongPeer, IsNamedInOneLine) {
  const Cluster cluster;
  const auto list_at = [](std::uint16_t port) {
    return std::vector<std::string>{
        "job", "list", "--coordinator", "127.0.0.1:" + std::to_string(port)};
  };
  expect_refused(
      "client", list_at(cluster.node_port(0)), " is a compute node, not a coordinator", ".", 4);
  const HttpServer http;
  expect_refused("client", list_at(http.port()), ": is an HTTP server", ".", 4);
}

TEST(BadInput, TerminalEscapesAreSanitized) {
  for (const char* const word : {"a\x1b[2J\n", "a\u009b2J", "a\x9b", "a\u202eb"}) {
    const Ended result = run("client", {"job", "submit", "train", word}, seconds(30));
    EXPECT_EQ(result.code, 2);
    EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << result.err;
    EXPECT_EQ(result.err.find(word), std::string::npos) << result.err;
    EXPECT_NE(result.err.find('\\'), std::string::npos) << result.err;
  }
}

TEST(BadInput, UnwritableOutputFails) {
  const std::string client = command("client", {}).front();
  Process full({"/bin/sh", "-c", "exec \"$0\" --help > /dev/full", client});
  EXPECT_EQ(full.wait(seconds(10)), 1);
  EXPECT_EQ(full.err(),
            "gradmill: the output could not be written: the pipe is closed or the disk is full\n");
}

TEST(BadInput, ServerArguments) {
  expect_refused("compute_node", {}, "<port> is required");
  expect_refused("compute_node", {"0"}, "<load_probability> is required");
  for (const char* const value : {"abc", "-0.1", "1.1", "nan", "inf", "1e99", ""}) {
    expect_refused("compute_node", {"0", value}, "<load_probability>");
  }
  for (const char* const value : {"abc", "-1", "65536", "1e99", "", "nan"}) {
    expect_refused("compute_node", {value, "0"}, "<port>");
    expect_refused("coordinator", {value, "random"}, "<port>");
  }
  expect_refused("compute_node", {"0", "0", "--threads", "0"}, "--threads: '0'");
  expect_refused("compute_node", {"0", "0", "--slots", "0"}, "--slots: '0'");
  expect_refused("compute_node",
                 {"0", "0", "--slots", "4", "--max-clients", "7"},
                 "--max-clients: 7 is too few; one coordinator needs 8 connections for --slots 4");
  expect_refused("compute_node", {"0", "0", "--load-delay", "3"}, "--load-delay: '3'");
  expect_refused("compute_node", {"0", "0", "--cache-size", "5 pages"}, "--cache-size: '5 pages'");
  expect_refused(
      "compute_node", {"0", "0", "--cache-dir", "/dev/null"}, "not a writable directory");
  expect_refused("compute_node", {"0", "0", "--log-format", "xml"}, "--log-format: 'xml'");
  expect_refused("compute_node", {"0", "0", "--join", "a:1,a:b"}, "--join: 'a:b'");
  expect_refused("compute_node", {"0", "0", "--join", "a:1,a:1"}, "--join: 'a:1'");
  expect_refused("compute_node", {"0", "0", "--advertise", "h"}, "requires --join");
  expect_refused("compute_node", {"0", "0", "--join", "a:1", "--host", "0.0.0.0"}, "--advertise");
  expect_refused("compute_node", {"0", "0", "--host", "no.such.host.invalid"}, "no.such.host");
  expect_refused("coordinator", {"0", "fastest"}, "'fastest'");
  expect_refused("coordinator", {"0", "4"}, "'4'");
}

TEST(BadInput, UnsupportedKernels) {
  for (const std::string program : {"compute_node", "coordinator"}) {
    Process server(with({"/usr/bin/env", "GRADMILL_KERNEL=abacus"}, command(program, {"0", "1"})));
    EXPECT_EQ(server.wait(seconds(10)), 2);
    const std::string line =
        program + ": GRADMILL_KERNEL: this machine cannot run 'abacus'; supported kernels: ";
    EXPECT_EQ(server.err().rfind(line, 0), 0U) << server.err();
    EXPECT_GT(server.err().size(), line.size() + 1);
  }
}

TEST(BadInput, PortInUse) {
  Process node(command("compute_node", {"0", "0"}));
  const std::string port = std::to_string(announced_port(node));
  expect_refused("compute_node", {port, "0"}, "127.0.0.1:" + port);
  const ScratchDirectory directory;
  directory.write("compute_nodes.txt", "127.0.0.1," + port + "\n");
  expect_refused("coordinator", {port, "random"}, "127.0.0.1:" + port, directory.path());
}

TEST(BadInput, NodeLists) {
  const ScratchDirectory directory;
  expect_refused("coordinator", {"0", "1", "--nodes", "none.txt"}, "none.txt", directory.path());
  directory.write("empty.txt", "# nobody\n\n");
  expect_refused("coordinator", {"0", "1", "--nodes", "empty.txt"}, "empty.txt", directory.path());
  directory.write("bad.txt", "127.0.0.1,9000\nfoo\n");
  expect_refused("coordinator", {"0", "1", "--nodes", "bad.txt"}, "bad.txt:2", directory.path());
  directory.write("long.txt", std::string(1'000'000, '1') + ",9001\n");
  expect_refused("coordinator", {"0", "1", "--nodes", "long.txt"}, "long.txt:1", directory.path());
  std::string many;
  for (int node = 1; node <= 10'001; ++node) {
    many += "127.0.0.1," + std::to_string(node) + "\n";
  }
  directory.write("many.txt", many);
  expect_refused("coordinator",
                 {"0", "1", "--nodes", "many.txt"},
                 "many.txt: lists 10001 nodes; the limit is 4096",
                 directory.path());
}

TEST(BadInput, DataDirectories) {
  const auto refused = [](const std::vector<std::pair<std::string, std::string>>& files,
                          const std::string& culprit) {
    const ScratchDirectory directory;
    for (const auto& [name, content] : files) {
      directory.write(name, content);
    }
    expect_refused("client", client_args(2, directory.path()), culprit);
  };
  expect_refused("client", client_args(2, "/nonexistent"), "/nonexistent");
  refused({}, "contains no table files; expected .csv");
  refused({{"train_1.txt", "1,2,0\n"}}, "at least 4 are needed");
  refused({{"validate_1.txt", "1,2,0\n"}}, "contains only validation files");
  const std::pair<std::string, std::string> validate = {"validate_1.txt", "1,2,0\n"};
  refused({{"train_1.txt", "1,2,0\n5,1,0\n3,7,0\n2,2,0\n"}, validate}, "--label");  // One class.
  refused({{"train_1.txt", ""}, validate}, "train_1.txt");
  refused({{"train_1.txt", "1,2,0\n1,0\n"}, validate}, "line 2 has 2");
  refused({{"train_1.txt", "1,1e39,0\n"}, validate}, "column '2' has '1e+39' in row 1");
  refused({{"train_1.txt", "1,2,0\n"}, {"train_2.txt", "1,2,3,0\n"}, validate},
          "train_2.txt: has 4 columns");
  refused({{"train_1.txt", "1,2,0\n"}, {"validate_1.txt", "1,2,3,0\n"}},
          "validate_1.txt: has 4 columns");
  refused({{"train_1.txt", "1,2,0\n"}, {"validate_1.txt", "1,2,0\n1,x,0\n"}},
          "row 2: column '2' has 'x'");
}

TEST(BadInput, DataIsNotARegularFile) {
  const ScratchDirectory directory;
  directory.write("validate_1.txt", "1,2,0\n");
  const std::string train = directory.path("train_1.txt");
  const auto words = client_args(2, directory.path());
  ASSERT_EQ(::mkfifo(train.c_str(), S_IRUSR | S_IWUSR), 0);
  expect_refused("client", words, "train_1.txt");
  std::filesystem::remove(train);
  std::filesystem::create_directory(train);
  directory.write("train_1.txt/part-0.csv", "1,2,0\n");
  expect_refused("client", words, "train_1.txt");
  std::filesystem::remove_all(train);
  std::filesystem::create_symlink("/dev/zero", train);
  expect_refused("client", words, "train_1.txt");
}

TEST(BadInput, UnreadableData) {
  const ScratchDirectory directory;
  directory.write("train_1.txt", "1,2,0\n");
  directory.write("validate_1.txt", "1,2,0\n");
  std::filesystem::permissions(directory.path(), std::filesystem::perms::all);
  std::filesystem::permissions(directory.path("train_1.txt"), std::filesystem::perms::none);
  const Ended result = Unprivileged().run("client", client_args(2, directory.path()));
  EXPECT_EQ(result.code, 2);
  EXPECT_NE(result.err.find("train_1.txt"), std::string::npos) << result.err;
  EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << result.err;
}

TEST(Help, HasAShortOption) {
  for (const char* const program : {"client", "gradmill", "coordinator", "compute_node"}) {
    const Ended help = run(program, {"-h"});
    EXPECT_EQ(help.code, 0) << help.err;
    EXPECT_EQ(help.out, run(program, {"--help"}).out);
  }
  EXPECT_TRUE(run("gradmill", {"job", "-h"}).out.starts_with("usage: gradmill job "));
  EXPECT_TRUE(run("gradmill", {"train", "a.csv", "-h"}).out.starts_with("usage: gradmill train "));
  EXPECT_EQ(run("gradmill", {"train", "a.csv", "--target", "-h"}).code, 2) << "a value, not help";
}

TEST(Help, NamesEveryProgramAndVersion) {
  for (const char* const program : {"client", "coordinator", "compute_node"}) {
    const Ended help = run(program, {"--help"});
    EXPECT_EQ(help.code, 0);
    EXPECT_NE(help.out.find("usage: "), std::string::npos);
    EXPECT_EQ(run(program, {"--version"}).code, 0);
  }
}

void send_and_close(std::uint16_t port, const std::string& bytes) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  ASSERT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  const timeval limit{10, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  static_cast<void>(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL));
  ::shutdown(fd, SHUT_WR);
  char byte = 0;
  while (::recv(fd, &byte, 1, 0) > 0) {
  }
  ::close(fd);
}

std::size_t resident_bytes(int pid) {
  std::ifstream statm("/proc/" + std::to_string(pid) + "/statm");
  std::size_t size = 0;
  std::size_t resident = 0;
  statm >> size >> resident;
  return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

TEST(HostileBytes, DoNotHarmTheServers) {
  Cluster cluster;
  const std::string before = hash_of(cluster.train(short_job()));
  const std::string hello("\x80\x01\x00\x01\x00\x00\x00\x05hello\x00\x00\x00\x00\x00", 18);
  const std::vector<std::string> attacks = {
      "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
      std::string("\x7f\xff\xff\xff", 4) + hello,
      std::string("\xff\xff\xff\xff", 4) + hello,
      std::string("\x00\x00\x00\x40", 4) + hello,                    // a frame that is cut off
      hello,                                                         // unframed
      std::string("\x00\x00\x00\x0a\x82\x21\x01\x05hello\x00", 14),  // compact
      std::string(4096, '\xa5'),
  };
  const std::size_t resident = resident_bytes(cluster.coordinator().pid());
  for (int repeat = 0; repeat < 20; ++repeat) {
    for (const std::string& attack : attacks) {
      send_and_close(cluster.port(), attack);
      send_and_close(cluster.node_port(0), attack);
    }
  }
#ifndef __SANITIZE_ADDRESS__
  EXPECT_LT(resident_bytes(cluster.coordinator().pid()), resident + (20U << 20U));
#else
  static_cast<void>(resident);
#endif
  EXPECT_EQ(hash_of(cluster.train(short_job())), before);
}

}  // namespace
}  // namespace gradmill::system_test
