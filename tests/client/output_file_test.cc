#include "client/report/output_file.h"

#include <sched.h>
#include <unistd.h>

#include <climits>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>

#include <gtest/gtest.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "base/durable_file.h"
#include "base/error.h"

namespace gradmill::client {
namespace {

class OutputFile : public testing::Test {
 protected:
  OutputFile() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
  }
  ~OutputFile() override { std::filesystem::remove_all(directory_); }
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  [[nodiscard]] std::string at(const std::string& name) const {
    return (directory_ / name).string();
  }
  [[nodiscard]] static std::string refusal(const std::string& path) {
    try {
      check_writable("--output", path);
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      return error.what();
    }
    return "";
  }

  std::filesystem::path directory_;
};

TEST_F(OutputFile, AcceptsNewFileExistingFileAndSymlink) {
  EXPECT_EQ(refusal(""), "");
  EXPECT_EQ(refusal(at("new")), "");
  std::ofstream(at("old")) << "old";
  EXPECT_EQ(refusal(at("old")), "");
  std::filesystem::create_symlink(at("old"), at("link"));
  EXPECT_EQ(refusal(at("link")), "");
}

TEST_F(OutputFile, RejectsSpecialFilesAndMissingDirectories) {
  ASSERT_EQ(::mkfifo(at("pipe").c_str(), 0600), 0);
  EXPECT_EQ(refusal(at("pipe")),
            "--output: '" + at("pipe") + "' cannot be written: it is not a regular file");
  EXPECT_NE(refusal("/dev/null").find("it is not a regular file"), std::string::npos);
  EXPECT_NE(refusal(directory_.string()).find("it is a directory"), std::string::npos);
  EXPECT_NE(refusal(at("none/file")).find("no such directory"), std::string::npos);
}

TEST_F(OutputFile, RejectsSymlinkIntoMissingDirectory) {
  std::filesystem::create_symlink("none/file", at("link"));
  EXPECT_NE(refusal(at("link")).find("no such directory"), std::string::npos);
}

TEST_F(OutputFile, AcceptsNamesUpToNameMax) {
  const std::string longest = at(std::string(NAME_MAX, 'x'));
  EXPECT_EQ(refusal(longest), "");
  write_file_durably(longest, {});
  EXPECT_TRUE(std::filesystem::exists(longest));
  EXPECT_NE(refusal(longest + "x").find("File name too long"), std::string::npos);
}

TEST_F(OutputFile, RejectsSymlinkLoop) {
  std::filesystem::create_symlink("loop", at("loop"));
  EXPECT_NE(refusal(at("loop")).find("it is not a regular file"), std::string::npos);
}

TEST_F(OutputFile, RejectsOtherUsersFileInStickyDirectory) {
  constexpr uid_t kNobody = 65534;
  if (::geteuid() != 0) {
    GTEST_SKIP() << "only root can give files to others";
  }
  std::ofstream(at("old")) << "old";
  ASSERT_EQ(::chmod(at("old").c_str(), 0666), 0);
  ASSERT_EQ(::chmod(directory_.c_str(), 01777), 0);
  EXPECT_EQ(refusal(at("old")), "");
  EXPECT_EXIT(
      {
        const bool is_nobody = ::setuid(kNobody) == 0;
        std::cerr << refusal(at("new")) << refusal(at("old"));
        std::_Exit(is_nobody ? 0 : 1);
      },
      testing::ExitedWithCode(0),
      "^--output: '" + at("old") + "' cannot be written: Operation not permitted$");
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(directory_), {}), 1);
}

TEST_F(OutputFile, RejectsMountPoint) {
  std::ofstream(at("old")) << "old";
  const std::string old = at("old");
  EXPECT_EXIT(
      {
        // The private mount namespace disappears with this process.
        const bool is_mounted = ::unshare(CLONE_NEWNS) == 0 &&
                                ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                                ::mount(old.c_str(), old.c_str(), nullptr, MS_BIND, nullptr) == 0;
        std::cerr << (is_mounted ? refusal(old) : "it is a mount point, if we may make one");
        std::_Exit(0);
      },
      testing::ExitedWithCode(0),
      "it is a mount point");
}

TEST_F(OutputFile, DanglingSymlinkEqualsItsTarget) {
  std::filesystem::create_symlink("model", at("link"));
  EXPECT_TRUE(is_same_file(at("link"), at("model")));
  EXPECT_TRUE(is_same_file(at("model"), at("link")));
  EXPECT_FALSE(is_same_file(at("link"), at("other")));
}

TEST_F(OutputFile, NormalisesNonexistentPathsForComparison) {
  EXPECT_TRUE(is_same_file("not-there", "./not-there"));
  EXPECT_TRUE(is_same_file(std::filesystem::current_path() / "not-there", "not-there"));
  EXPECT_FALSE(is_same_file("not-there", "../not-there"));
}

TEST_F(OutputFile, RejectsReadOnlyFile) {
  if (::geteuid() == 0) {
    GTEST_SKIP() << "root may write to any file";
  }
  std::ofstream(at("old")) << "old";
  std::filesystem::permissions(at("old"), std::filesystem::perms::owner_read);
  EXPECT_NE(refusal(at("old")).find("it is write-protected"), std::string::npos);
}

}  // namespace
}  // namespace gradmill::client
