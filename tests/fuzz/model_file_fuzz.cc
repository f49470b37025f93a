// The input is a model file. An accepted model must survive a round trip.
#include "base/error.h"
#include "fuzz/target.h"
#include "model/formats/model_file.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  try {
    const formats::ModelFile model = formats::decode_model(
        std::make_shared<std::string_view>(fuzz::text_of(data, size)), "model", {"relu"});
    const SharedBytes bytes = formats::encode_model_file(model);
    const formats::ModelFile again = formats::decode_model(bytes, "model");
    GRADMILL_CHECK(again.problem == model.problem);
    GRADMILL_CHECK(ml::group_members(again.members) == ml::group_members(model.members));
    GRADMILL_CHECK(again.metadata == model.metadata);
    GRADMILL_CHECK(formats::data_section(again) == formats::data_section(model));
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  return 0;
}
