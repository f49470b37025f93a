#include "table/read/table_files.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "table/read/read_table.h"

namespace gradmill::table {
namespace {

class TableFiles : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::string write(const std::string& name, const std::string& content) {
    const std::filesystem::path path = std::filesystem::path(root_) / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << content;
    return path;
  }

  const std::string root_ =
      std::filesystem::temp_directory_path() / fmt::format("gradmill-files-{}", ::getpid());
};

TEST_F(TableFiles, EveryRowIsReadOrItsPlaceIsNamed) {
  const std::vector<std::string> endings = {
      ".csv", ".CSV", ".txt", "", ".jsonl", ".json", ".dat", ".log", ".orc", ".csv.bak"};
  const std::vector<std::string> directories = {"", "", "", "", "", "old/", "old/k=1/"};
  int complete = 0;
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::filesystem::remove_all(root_);
    write("_SUCCESS", "");
    write("README", "Some text.\n");
    std::vector<std::string> places;  // Of each row: its file, or that file's subdirectory.
    for (unsigned n = 0, count = 1 + random() % 4; n < count; ++n) {
      const std::string& directory = directories[random() % directories.size()];
      const std::string& ending = endings[random() % endings.size()];
      const std::string path =
          write(fmt::format("{}part{}{}", directory, n, ending),
                ending.contains("json") ? fmt::format("{{\"b\": 1, \"a\": {}}}\n", n)
                                        : fmt::format("a,b\n{},1\n", n));
      places.push_back(directory.empty() || ending == ".log" ? path : root_ + "/old/");
      if (!directory.empty() && ending == ".log") {
        places.pop_back();  // A directory of logs is not searched for rows.
      }
    }
    try {
      const Table table = read_tables({&root_, 1}, {});
      const std::string note = table.notes.empty() ? "" : table.notes.back().message + ',';
      const auto is_named = [&](const std::string& place) { return note.contains(place + ','); };
      EXPECT_EQ(table.rows() + std::ranges::count_if(places, is_named), places.size()) << note;
      complete += table.rows() == places.size() ? 1 : 0;
    } catch (const Error& error) {
      const std::string message = error.what();
      EXPECT_TRUE(places.empty() ||
                  std::ranges::any_of(
                      places, [&](const std::string& place) { return message.contains(place); }))
          << message;
    }
  }
  EXPECT_GT(complete, 30);
}

TEST_F(TableFiles, ReadsLabelFilesOnlyWithTheirArrays) {
  const std::string features = write("X_1.npy", "");
  write("y_1.npy", "");
  const std::vector<std::string> texts = {write("x_2", ""), write("y_2", "")};
  EXPECT_THAT(list_table_files(root_), testing::UnorderedElementsAre(features, texts[0], texts[1]));
}

}  // namespace
}  // namespace gradmill::table
