// The input is a shard of features or items. An accepted shard must encode to the same bytes.
#include "base/error.h"
#include "fuzz/target.h"
#include "model/formats/item_shard.h"
#include "model/formats/shard_blob.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  const std::string_view bytes = fuzz::text_of(data, size);
  try {
    GRADMILL_CHECK(formats::encode_shard(formats::decode_shard(bytes)) == bytes);
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  try {
    GRADMILL_CHECK(formats::encode_item_shard(formats::view_item_shard(bytes)) == bytes);
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  return 0;
}
