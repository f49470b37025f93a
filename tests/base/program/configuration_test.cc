#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>

#include "base/descriptor.h"
#include "base/error.h"
#include "base/program/arguments.h"
#include "base/program/scoped_variable.h"

namespace gradmill::program {
namespace {

class ServerConfiguration : public testing::Test {
 protected:
  [[nodiscard]] Arguments parse(const std::string& content,
                                const std::vector<std::string>& words = {}) const {
    std::ofstream(path_) << content;
    const ScopedVariable config("SERVER_CONFIG", path_.c_str());
    CommandLine line("server", "Tests.");
    line.positional("<rpc_port>", "").option("--state-dir", "DIR", "default", "");
    return line.flag("--insecure", "").configurable("SERVER_").parse(words).value();
  }

  /// Returns the error message without the file's path.
  [[nodiscard]] std::string refusal(const std::string& content,
                                    const std::vector<std::string>& words = {}) const {
    try {
      static_cast<void>(parse(content, words));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      const std::string message = error.what();
      return message.starts_with(path_) ? message.substr(path_.size()) : message;
    }
    return "accepted";
  }

 private:
  Descriptor file_{::memfd_create("configuration", MFD_CLOEXEC)};
  std::string path_ = "/proc/self/fd/" + std::to_string(file_.get());
};

TEST_F(ServerConfiguration, PrefersTheCommandLineThenVariablesThenTheFile) {
  const std::string content = "# A comment.\nrpc-port = 1\n\nstate-dir = file";
  EXPECT_EQ(parse("", {"1"}).text("--state-dir"), "default");
  EXPECT_EQ(parse(content).text("--state-dir"), "file");
  EXPECT_EQ(parse(content).text("<rpc_port>"), "1");
  const ScopedVariable directory("SERVER_STATE_DIR", "variable");
  const ScopedVariable port("SERVER_RPC_PORT", "2");
  EXPECT_EQ(parse(content).text("--state-dir"), "variable");
  EXPECT_EQ(parse(content).text("<rpc_port>"), "2");
  EXPECT_EQ(parse(content, {"--state-dir", "option"}).text("--state-dir"), "option");
  EXPECT_EQ(parse(content, {"3"}).text("<rpc_port>"), "3");
}

TEST_F(ServerConfiguration, SetsAFlagOnlyIfItIsTrue) {
  EXPECT_TRUE(parse("insecure = true", {"1"}).flag("--insecure"));
  EXPECT_FALSE(parse("insecure = false", {"1"}).flag("--insecure"));
  EXPECT_FALSE(parse("insecure =", {"1"}).flag("--insecure"));
  const ScopedVariable flag("SERVER_INSECURE", "false");
  EXPECT_FALSE(parse("insecure = true", {"1"}).flag("--insecure"));
}

TEST_F(ServerConfiguration, IgnoresEmptyAndUnknownVariables) {
  const ScopedVariable empty("SERVER_STATE_DIR", "");
  const ScopedVariable unknown("SERVER_SERVICE_HOST", "10.0.0.1");
  EXPECT_EQ(parse("state-dir = file", {"1"}).text("--state-dir"), "file");
}

TEST_F(ServerConfiguration, ErrorsNameTheLine) {
  EXPECT_EQ(refusal("\nstate_dir = a"),
            ":2: unknown setting 'state_dir'; did you mean 'state-dir'?");
  EXPECT_EQ(refusal("token secret"), ":1: expected NAME = VALUE; a flag takes true or false");
  EXPECT_EQ(refusal("rpc-port = 1\nrpc-port = 2"), ":2: rpc-port is set twice");
  EXPECT_EQ(refusal("insecure = %value%"), ":1: insecure: '%value%' is not true or false");
  EXPECT_EQ(refusal("", {"--config", "/"}), "--config: cannot read /: Is a directory");
  EXPECT_EQ(refusal(""), "<rpc_port> is required; see server --help");
}

}  // namespace
}  // namespace gradmill::program
