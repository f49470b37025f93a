// The response to calls beyond the concurrency limit.
#include "coordinator/adapter/checking_processor.h"

#include <fstream>
#include <iterator>
#include <regex>
#include <string>

#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "support/paths.h"

namespace gradmill::coordinator {
namespace {

class OpenHandler final : public CheckedHandler, public wire::CoordinatorServiceNull {
 public:
  void check(const CallRule& /*rule*/) const override {}
  [[nodiscard]] std::string party_of(const std::string& /*call*/) const override { return ""; }
};

/// Returns the id of the field in the response to `call`.
int response_field(apache::thrift::TProcessor& processor, const std::string& call) {
  namespace protocol = apache::thrift::protocol;
  using apache::thrift::transport::TMemoryBuffer;
  const auto in = std::make_shared<protocol::TBinaryProtocol>(std::make_shared<TMemoryBuffer>());
  const auto out = std::make_shared<protocol::TBinaryProtocol>(std::make_shared<TMemoryBuffer>());
  in->writeMessageBegin(call, protocol::T_CALL, 1);
  in->writeFieldStop();
  processor.process(in, out, nullptr);
  std::string name;
  protocol::TMessageType kind{};
  std::int32_t sequence = 0;
  out->readMessageBegin(name, kind, sequence);
  protocol::TType type{};
  std::int16_t field = 0;
  out->readFieldBegin(name, type, field);
  return field;
}

TEST(CheckingProcessor, ReportsOverloadWithTheFieldIdOfEachCall) {
  ByteBudget none(0);
  const auto processor = make_checking_processor(std::make_shared<OpenHandler>(), none);
  std::ifstream file(source_path("thrift/coordinator.thrift"));
  const std::string idl(std::istreambuf_iterator<char>(file), {});
  const std::string service = idl.substr(idl.find("\nservice "));
  const std::regex call(R"((\w+)\(1: [\w.]+ request\)[^)]*(\d): common\.Unavailable)");
  int calls = 0;
  for (std::sregex_iterator it(service.begin(), service.end(), call); it != std::sregex_iterator();
       ++it, ++calls) {
    EXPECT_EQ(response_field(*processor, (*it)[1]), std::stoi((*it)[2])) << (*it)[1];
  }
  EXPECT_GT(calls, 30);
}

}  // namespace
}  // namespace gradmill::coordinator
