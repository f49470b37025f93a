// Decodes the input as each document of a job. Whatever is accepted must survive a round trip.
#include <functional>

#include "fuzz/target.h"
#include "pipeline/split/manifest.h"
#include "protocol/specification_codec.h"
#include "table/profile/table_codec.h"
#include "table/read/formats/parquet_footer.h"

namespace gradmill::fuzz {
namespace {

void check_round_trip(std::string_view input, const auto& decode, const auto& encode) {
  std::string encoded;
  try {
    encoded = encode(decode(input));
  } catch (const Error& error) {
    GRADMILL_CHECK(error.code() == ErrorCode::kInvalidInput);
    return;
  }
  GRADMILL_CHECK(encode(decode(encoded)) == encoded);
}

}  // namespace
}  // namespace gradmill::fuzz

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  const std::string_view input = fuzz::text_of(data, size);
  fuzz::check_round_trip(input, decode_specification, encode_specification);
  fuzz::check_round_trip(
      input, pipeline::Manifest::decode, std::mem_fn(&pipeline::Manifest::encode));
  fuzz::check_round_trip(input, table::decode_table, table::encode_table);
  fuzz::check_round_trip(input, table::decode_schema, table::encode_schema);
  try {
    static_cast<void>(table::parquet_row_groups(input));
  } catch (const Error& error) {
    GRADMILL_CHECK(error.code() == ErrorCode::kInvalidInput);
  }
  return 0;
}
