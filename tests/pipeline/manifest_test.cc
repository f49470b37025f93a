#include "pipeline/split/manifest.h"

#include <gmock/gmock.h>

#include "table/read/read_table.h"
#include "table/table_file.h"

namespace gradmill::pipeline {
namespace {

TEST(Manifest, ReadsATableFromExtentsAfterARoundTrip) {
  const Blob chunk = make_blob("2,ash\nUNUSEDx,kind\n1,elm\n");
  Manifest manifest;
  manifest.files.training = {"t.csv"};
  manifest.contents["t.csv"] = {{chunk.ref, 12, 13}, {chunk.ref, 0, 6}};
  const auto read = [&] {
    const Manifest decoded = Manifest::decode(manifest.encode());
    return table::read_table(
        decoded.files.training, {}, BlobFiles(decoded.contents, loader_of({chunk})));
  };
  EXPECT_EQ(manifest.blobs(), std::vector{chunk.ref});
  EXPECT_THAT(table::column_strings(read(), 1), testing::ElementsAre("elm", "ash"));

  ++manifest.contents["t.csv"][0].bytes;
  EXPECT_THAT(read, testing::ThrowsMessage<Error>(testing::HasSubstr("outside its chunk")));
  manifest.images.emplace_back();
  EXPECT_THAT(read, testing::ThrowsMessage<Error>(testing::HasSubstr("malformed")));
}

TEST(BlobFiles, ListsByPrefixAndNeverOpensLocalFiles) {
  const FileContents contents = {{"d/a", {}}, {"d/sub/b", {}}, {"d2/c", {}}};
  const BlobFiles files(contents);
  EXPECT_TRUE(files.is_directory("d/sub"));
  EXPECT_FALSE(files.is_directory("d/a"));
  EXPECT_THAT(files.list("d"), testing::ElementsAre("d/a", "d/sub"));
  EXPECT_THAT(files.list_recursively("d"), testing::ElementsAre("a", "sub/b"));
  const table::TableFile local("x\n1\n");
  EXPECT_THROW(static_cast<void>(files.open(local.path())), Error);
}

TEST(PackItems, SharesAChunkAndDetectsAChangedFile) {
  std::string content = "before";
  const ItemSet items = {text_item("first"), text_item(""), {"file", "", [&] { return content; }}};
  const PackedItems packed = pack_items(items);
  ASSERT_EQ(packed.chunks.size(), 1U);
  for (std::size_t n = 0; n < items.size(); ++n) {
    EXPECT_EQ(ExtentReader(packed.load).read(packed.contents.at(n), 100), items[n].read());
  }
  content = "BEFORE";
  EXPECT_THAT([&] { packed.load(packed.chunks[0]); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("changed while it was being read")));
}

}  // namespace
}  // namespace gradmill::pipeline
