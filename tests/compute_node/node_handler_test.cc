#include "compute_node/adapter/node_handler.h"

#include <memory>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <wire/NodeService.h>
#include <wire/common_constants.h>

#include "compute_node/worker_fixture.h"
#include "rpc/socket.h"
#include "wire/wire_convert.h"

namespace gradmill::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A coordinator's connection, without a server: calls and answers are in memory.
class NodeHandlerTest : public WorkerTest {
 protected:
  NodeHandlerTest() {
    const auto socket = std::make_shared<rpc::Socket>(
        std::make_unique<rpc::PlainStream>(Descriptor(::socket(AF_UNIX, SOCK_STREAM, 0))), "test");
    processor_ = make_node_handlers([this] {
                   return NodeParts{worker_, nullptr};
                 })->getProcessor({calls_, answers_, socket});
    wire::HelloRequest request;
    request.protocol_version = wire::g_common_constants.PROTOCOL_VERSION;
    client_.send_hello(request);
    processor_->process(calls_, answers_, nullptr);
    wire::HelloResponse response;
    client_.recv_hello(response);
  }

  static std::shared_ptr<apache::thrift::protocol::TProtocol> in_memory() {
    return std::make_shared<apache::thrift::protocol::TBinaryProtocol>(
        std::make_shared<apache::thrift::transport::TMemoryBuffer>());
  }
  std::string fetch(const BlobRef& blob, std::uint64_t offset, std::int32_t bytes) {
    wire::GetBlobRequest request;
    request.blob = wire::to_wire(blob);
    request.offset = static_cast<std::int64_t>(offset);
    request.bytes_max = bytes;
    request.fence = wire::to_wire(kFence);
    client_.send_getBlob(request);
    processor_->process(calls_, answers_, nullptr);
    wire::GetBlobResponse response;
    client_.recv_getBlob(response);
    return response.data;
  }

  Worker worker_{{.result_bytes_max = 1}, load(0)};
  std::shared_ptr<apache::thrift::protocol::TProtocol> calls_ = in_memory();
  std::shared_ptr<apache::thrift::protocol::TProtocol> answers_ = in_memory();
  wire::NodeServiceClient client_{answers_, calls_};
  std::shared_ptr<apache::thrift::TProcessor> processor_;
};

TEST_F(NodeHandlerTest, AResultMakesRoomForOthersOnceItsLastByteWentOut) {
  const Fence other{"other", 1};
  const TaskAnswer done = run(worker_, request(1));
  ASSERT_EQ(done.state, TaskState::kDone);
  EXPECT_EQ(fetch(done.delta, 0, 8), done.delta_bytes->substr(0, 8));
  EXPECT_EQ(worker_.run(other, request(1), milliseconds(0)).state, TaskState::kBusy);
  EXPECT_EQ(fetch(done.delta, 8, 1 << 20), done.delta_bytes->substr(8));
  EXPECT_EQ(worker_.run(other, request(1), seconds(10)).state, TaskState::kDone);
}

}  // namespace
}  // namespace gradmill::node
