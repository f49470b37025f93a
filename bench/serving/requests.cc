#include "requests.h"

#include <memory>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <wire/CoordinatorService.h>

#include "ml/letters.h"
#include "support/paths.h"

namespace gradmill::bench {
namespace {

using apache::thrift::protocol::TBinaryProtocol;
using apache::thrift::transport::TFramedTransport;
using apache::thrift::transport::TMemoryBuffer;

constexpr std::size_t kFeatures = 16;

/// Returns the frame of the RPC that `send` makes.
template <class Send>
std::string frame_of(const Send& send) {
  const auto memory = std::make_shared<TMemoryBuffer>();
  wire::CoordinatorServiceClient client(
      std::make_shared<TBinaryProtocol>(std::make_shared<TFramedTransport>(memory)));
  send(client);
  return memory->getBufferAsString();
}

Call post(const std::string& path, const std::string& json) {
  return {"",
          "POST " + path +
              " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: " +
              std::to_string(json.size()) + "\r\n\r\n" + json};
}

}  // namespace

std::string hello_frame(std::int32_t protocol_version) {
  wire::HelloRequest request;
  request.protocol_version = protocol_version;
  request.role = wire::Role::CLIENT;
  return frame_of([&](auto& client) { client.send_hello(request); });
}

Call thrift_prediction(std::size_t rows) {
  const std::string path = source_path("data/letters/validate_letters.txt");
  const ml::Shard shard = ml::read_letters(path);
  const auto& bytes = std::get<std::vector<std::uint8_t>>(shard.values);
  wire::PredictRequest request;
  request.model = "letters";
  request.rows.elements = wire::ElementType::BYTE;
  request.rows.rows = static_cast<std::int32_t>(rows);
  request.rows.features = kFeatures;
  for (std::size_t k = 0; k < rows * kFeatures; ++k) {
    request.rows.values.push_back(static_cast<char>(bytes[k % bytes.size()]));
  }
  return {hello_frame(), frame_of([&](auto& client) { client.send_predict(request); })};
}

Call http_prediction(std::size_t rows) {
  const std::vector<const char*> all(rows, kLettersRow);
  return post("/api/v1/predictions",
              fmt::format(R"({{"model":"letters","rows":[[{}]]}})", fmt::join(all, "],[")));
}

Call open_inference() {
  return post(
      "/v2/models/letters/infer",
      std::string(R"({"inputs":[{"name":"features","datatype":"FP32","shape":[1,16],"data":[)") +
          kLettersRow + "]}]}");
}

}  // namespace gradmill::bench
