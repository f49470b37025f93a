// The input is a request body: a training job, rows, or tensors with binary data after the first
// line. An accepted struct must survive a round trip, and features must be finite.
#include <cmath>

#include <wire/web_types.h>

#include "base/error.h"
#include "fuzz/target.h"
#include "serving/rest/inference/json_rows.h"
#include "serving/rest/inference/tensor_rows.h"
#include "serving/rest/json_body.h"
#include "wire/json.h"

namespace gradmill::rest {
namespace {

table::Encoder mixed_encoder() {
  table::NumericInput date;
  date.date_format = "%Y-%m-%d";
  date.periods = {86'400};
  return {{},
          {{"x", table::NumericInput()},
           {"word", table::CategoricalInput{{"True", "a"}}},
           {"day", date}}};
}

void check_body(std::string_view input) {
  static const std::array encoders = {mixed_encoder(), table::Encoder::plain(2, 1)};
  const std::string_view line = input.substr(0, input.find('\n'));
  nlohmann::json body = parse_object(line);
  if (!body.contains("rows") && !body.contains("inputs")) {
    const auto request = wire::from_json<wire::TrainDataRequest>(body);
    GRADMILL_CHECK(wire::from_json<wire::TrainDataRequest>(wire::to_json(request)) == request);
    GRADMILL_CHECK(nlohmann::json::accept(json_line(wire::to_json(request))));
    return;
  }
  const table::Encoder& encoder = encoders.at(body.count("plain"));
  const model::Signature signature = {encoder, {}};
  const auto in_tensors = [&] {
    const TensorRows tensors(parse_inference_request(line).inputs,
                             input.substr(std::min(input.size(), line.size() + 1)),
                             encoder,
                             exchange::graph_inputs(encoder));
    return tensors.cells(signature, {});
  };
  const table::CellRows rows =
      (body.contains("rows") ? rows_in(body["rows"], signature) : in_tensors()).cells;
  GRADMILL_CHECK(!rows.cells.empty() && rows.cells.size() % encoder.columns().size() == 0);
  for (const float feature :
       encoder.encode(rows, 0, rows.cells.size() / encoder.columns().size())) {
    GRADMILL_CHECK(std::isfinite(feature));
  }
}

}  // namespace
}  // namespace gradmill::rest

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  try {
    rest::check_body(fuzz::text_of(data, size));
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  return 0;
}
