#include "base/program/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/program/log_options.h"

namespace gradmill::program {
namespace {

Arguments parsed(const std::vector<std::string>& words) {
  CommandLine line("p", "Tests.");
  line.option("--join", "LIST", std::nullopt, "").option("--advertise", "HOST", std::nullopt, "");
  line.alias("--public-host");
  add_log_options(line);
  return line.parse(words).value();
}

// Returns the message of the error that `act` throws, or "accepted".
template <class F>
std::string error_message(const F& act) {
  try {
    act();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    return error.what();
  }
  return "accepted";
}

TEST(Arguments, ParsesAddressLists) {
  EXPECT_EQ(parsed({"--join", "a:1"}).addresses("--join"), (std::vector<Address>{{"a", 1}}));
  EXPECT_EQ(parsed({"--join", "a:1,b:65535,a:2"}).addresses("--join"),
            (std::vector<Address>{{"a", 1}, {"b", 65535}, {"a", 2}}));
}

TEST(Arguments, AddressListErrorsNameTheInvalidElement) {
  const auto refused = [](const std::string& list) {
    return error_message([&] { static_cast<void>(parsed({"--join", list}).addresses("--join")); });
  };
  EXPECT_EQ(refused("a:b"), "--join: 'a:b' is not HOST:PORT");
  EXPECT_EQ(refused("a:1,b"), "--join: 'b' is not HOST:PORT");
  EXPECT_EQ(refused("a:1,:2"), "--join: ':2' is not HOST:PORT");
  EXPECT_EQ(refused("a:0"), "--join: 'a:0' is not HOST:PORT");
  EXPECT_EQ(refused("a:65536"), "--join: 'a:65536' is not HOST:PORT");
  for (const char* const list : {"", ",", "a:1,", ",a:1", "a:1,,b:2"}) {
    EXPECT_EQ(refused(list), "--join: '' is not HOST:PORT") << list;
  }
  EXPECT_EQ(refused("a:1,b:2,a:1"), "--join: 'a:1' is listed twice");
  EXPECT_THAT(refused("a\n:x"), testing::Not(testing::HasSubstr("\n")));
}

TEST(Arguments, ParsesAnAddressWithAnOptionalPort) {
  const auto address = [](const std::string& value) {
    return parsed({"--advertise", value}).address("--advertise", 7);
  };
  EXPECT_EQ(address("h"), (Address{"h", 7}));
  EXPECT_EQ(address("h:9"), (Address{"h", 9}));
  EXPECT_EQ(error_message([&] { address("h:"); }), "--advertise: 'h:' is not HOST or HOST:PORT");
  EXPECT_EQ(error_message([&] { address("h:0"); }), "--advertise: 'h:0' is not HOST or HOST:PORT");
  EXPECT_EQ(error_message([&] { address(""); }), "--advertise: must not be empty");
}

TEST(Arguments, AnIpv6AddressHasBracketsWhereAPortMayFollow) {
  const auto join = [](const std::string& value) {
    return parsed({"--join", value}).addresses("--join");
  };
  EXPECT_EQ(join("[::1]:9,[fe80::1]:9"), (std::vector<Address>{{"::1", 9}, {"fe80::1", 9}}));
  EXPECT_EQ(error_message([&] { join("[::1]"); }), "--join: '[::1]' is not HOST:PORT");
  const auto advertise = [](const std::string& value) {
    return parsed({"--advertise", value}).address("--advertise", 7);
  };
  EXPECT_EQ(advertise("[::1]"), (Address{"::1", 7}));
  EXPECT_EQ(advertise("[::1]:9"), (Address{"::1", 9}));
  EXPECT_EQ(error_message([&] { advertise("::1"); }),
            "--advertise: '::1' is not HOST or HOST:PORT; write [IPV6]");
  EXPECT_EQ(parsed({"--advertise", "[::1]"}).host("--advertise"), "::1");
  EXPECT_EQ(parsed({"--advertise", "::1"}).host("--advertise"), "::1");
}

TEST(Arguments, AnUnknownOptionCannotGarbleItsMessage) {
  EXPECT_EQ(error_message([] { static_cast<void>(parsed({"--a\nb\x1b[2J\x7f"})); }),
            "unrecognised option '--a\\x0ab\\x1b[2J\\u007f'; see p --help");
  for (const char* const name : {"--%canonical_option%", "--%option%=1", "--%prefix%%%"}) {
    const std::string word = name;
    EXPECT_EQ(error_message([&] { static_cast<void>(parsed({word})); }),
              "unrecognised option '" + word.substr(0, word.find('=')) + "'; see p --help");
  }
  for (const char* const word : {"--unknown=%canonical_option%", "--help=%original_token%"}) {
    EXPECT_EQ(error_message([&] { static_cast<void>(parsed({word})); }),
              "cannot parse '" + std::string(word) + "'; see p --help");
  }
}

TEST(LogOptions, RejectUnknownFormats) {
  EXPECT_EQ(error_message([] { apply_log_options(parsed({"--log-format", "xml"})); }),
            "--log-format: 'xml' is not text or json");
}

TEST(Arguments, AnOptionOfPairsMayBeRepeated) {
  CommandLine line("p", "Tests.");
  line.option("--as", "NAME=VALUE", "", "");
  EXPECT_EQ(line.parse({"--as", "a=1,b=2", "--as=c=3"}).value().text("--as"), "a=1,b=2,c=3");
}

TEST(Arguments, AnAliasSetsItsOptionAndIsHiddenFromTheHelp) {
  EXPECT_EQ(parsed({"--public-host", "h"}).text("--advertise"), "h");
  EXPECT_TRUE(parsed({"--public-host=h"}).given("--advertise"));
  EXPECT_EQ(error_message([] { static_cast<void>(parsed({"--public-host=a", "--advertise=b"})); }),
            "option '--advertise' cannot be specified more than once; see p --help");
  EXPECT_THAT(CommandLine("p", "Tests.").flag("--new", "").alias("--old").help(),
              testing::Not(testing::HasSubstr("--old")));
}

TEST(Arguments, SuggestsOnlySimilarOptions) {
  for (const char* const word : {"--advertize", "--adevrtise=h", "--advrtis", "--adv"}) {
    EXPECT_THAT(error_message([&] { static_cast<void>(parsed({word})); }),
                testing::EndsWith("; did you mean '--advertise'?"));
  }
  for (const char* const word : {"--a", "--jump", "--something-else"}) {
    EXPECT_THAT(error_message([&] { static_cast<void>(parsed({word})); }),
                testing::EndsWith("; see p --help"));
  }
}

}  // namespace
}  // namespace gradmill::program
