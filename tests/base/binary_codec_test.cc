#include "base/binary_codec.h"

#include <gmock/gmock.h>

namespace gradmill {
namespace {

using NestedValue = std::map<std::string, std::vector<std::optional<BlobRef>>>;

TEST(BinaryCodec, RoundTripsAndRejectsEveryTruncation) {
  const NestedValue value = {{"", {}},
                             {std::string("a\0\xff", 3), {std::nullopt, make_blob("x").ref}}};
  const std::string bytes = encode_binary(value);
  EXPECT_EQ(decode_binary<NestedValue>(bytes), value);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_THROW(static_cast<void>(decode_binary<NestedValue>(bytes.substr(0, size))), Error)
        << size;
  }
}

TEST(BinaryCodec, DoesNotAllocateADeclaredLength) {
  const std::string length = encode_binary(UINT64_MAX);
  EXPECT_THROW(static_cast<void>(decode_binary<std::string>(length)), Error);
  EXPECT_THROW(static_cast<void>(decode_binary<std::vector<double>>(length)), Error);
}

}  // namespace
}  // namespace gradmill
