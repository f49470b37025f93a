// The input is a model file. An accepted model must survive a round trip.
#include "base/error.h"
#include "fuzz/target.h"
#include "model/formats/model_file.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  try {
    const formats::ModelFile model = formats::decode_model(fuzz::text_of(data, size), "model");
    const SharedBytes bytes = formats::encode_model_file(model);
    const formats::ModelFile again = formats::decode_model(bytes, "model");
    GRADMILL_CHECK(again.topology.units == model.topology.units);
    GRADMILL_CHECK(again.precision == model.precision);
    GRADMILL_CHECK(again.standardization == model.standardization);
    GRADMILL_CHECK(again.specs == model.specs);
    GRADMILL_CHECK(again.metadata == model.metadata);
    GRADMILL_CHECK(again.parameters == model.parameters);
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  return 0;
}
