#include "base/formats/zip_archive.h"

#include <string>

#include <gtest/gtest.h>

#include "base/spill_file.h"
#include "model/formats/error_of.h"
#include "table/zip_writer.h"

namespace gradmill::formats {
namespace {

/// Returns the contents of all entries, one after the other.
std::string unzipped(const std::string& archive, std::size_t entries_max = 9) {
  SpillFile file;
  EXPECT_TRUE(file.append(archive));
  const ZipReader zip(file.descriptor(), entries_max, "z:");
  std::string contents;
  for (std::size_t n = 0; n < zip.entries().size(); ++n) {
    for (const auto next = zip.chunk_reader(n); next(contents);) {
    }
  }
  return contents;
}

TEST(ZipArchive, StreamsEachEntry) {
  const std::string large(1'000'000, 'x');
  EXPECT_EQ(unzipped(write_zip({{"a", "small"}, {"b", ""}, {"c", large}})), "small" + large);
}

TEST(ZipArchive, RejectsCorruptionDuplicatesAndTooManyEntries) {
  std::string archive = write_zip({{"a", "body"}});
  EXPECT_EQ(error_of([&] { return unzipped(archive, 0); }),
            "z: it has 1 arrays; at most 0 are allowed");
  archive[archive.find("body")] ^= 1;
  EXPECT_EQ(error_of([&] { return unzipped(archive); }), "z: 'a' is damaged");
  EXPECT_EQ(error_of([&] { return unzipped(write_zip({{"a", "1"}, {"a", "2"}})); }),
            "z: it has 'a' twice");
}

}  // namespace
}  // namespace gradmill::formats
