#include "table/profile/table_codec.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

constexpr const char* kMixedCells = "size;kind\n1,5;elm\n;ash\n-2,25;7\n3,5;elm\n";

TEST(TableCodec, RoundTripsAndRejectsEveryTruncation) {
  const Table original = table_of(kMixedCells);
  const std::string bytes = encode_table(original);
  const Table decoded = decode_table(bytes);
  EXPECT_TRUE(decoded.has_header);
  EXPECT_EQ(decoded.file_ends, original.file_ends);
  EXPECT_EQ(decoded.format.prefers_decimal_comma, original.format.prefers_decimal_comma);
  EXPECT_EQ(decoded.columns.at(1).name, "kind");
  EXPECT_THAT(column_strings(decoded, 0), testing::ElementsAre("1.5", "", "-2.25", "3.5"));
  EXPECT_THAT(column_strings(decoded, 1), testing::ElementsAre("elm", "ash", "7", "elm"));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_THROW(static_cast<void>(decode_table(bytes.substr(0, size))), Error) << size;
  }
}

TEST(TableCodec, RejectsInconsistentTables) {
  std::array tables = {table_of(kMixedCells), table_of(kMixedCells), table_of(kMixedCells)};
  tables[0].columns.at(1).texts = {};
  tables[1].columns.at(1).name = "size";
  tables[2].file_ends = {5};
  for (const Table& wrong : tables) {
    EXPECT_THROW(static_cast<void>(decode_table(encode_table(wrong))), Error);
  }
}

TEST(TableCodec, KeepsTheWarningsOfASchemaAndChecksItsTargets) {
  Schema schema;
  schema.columns.resize(2);
  schema.targets = {1};
  schema.warnings = {{.code = "leak", .message = "a leak", .remedy = {"ignore", "x", "use {}"}}};
  EXPECT_EQ(decode_schema(encode_schema(schema)).warnings.at(0).text(), schema.warnings[0].text());
  schema.targets = {2};
  EXPECT_THROW(static_cast<void>(decode_schema(encode_schema(schema))), Error);
}

}  // namespace
}  // namespace gradmill::table
