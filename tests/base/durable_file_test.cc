// Not tested: a crash between rename and sync, and a disk that fails.
#include "base/durable_file.h"

#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "base/descriptor.h"
#include "base/error.h"
#include "base/file_limit.h"

namespace gradmill {
namespace {

using std::filesystem::path;
using testing::StartsWith;

/// Gives each test a temporary directory.
class DurableFile : public testing::Test {
 protected:
  DurableFile() {
    std::string name = testing::TempDir() + "durable_file_test.XXXXXX";
    EXPECT_NE(::mkdtemp(name.data()), nullptr);
    directory_ = name;
  }
  ~DurableFile() override {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  [[nodiscard]] std::string at(const std::string& name) const { return directory_ / name; }
  [[nodiscard]] std::ptrdiff_t files() const {
    return std::distance(std::filesystem::directory_iterator(directory_), {});
  }
  static void put(const std::string& file, std::string_view content) {
    std::ofstream(file, std::ios::binary) << content;
  }
  static std::string content(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream(file, std::ios::binary).rdbuf();
    return text.str();
  }
  static void write(const std::string& file, std::string_view text) {
    write_file_durably(file, std::array{text});
  }

  path directory_;
};

template <typename Function>
std::optional<Error> error_of(Function function) {
  try {
    function();
  } catch (const Error& error) {
    return error;
  }
  return std::nullopt;
}

TEST_F(DurableFile, HoldsAllPartsInOrder) {
  const std::string_view binary("\0\xFF\n", 3);
  write_file_durably(at("model"), std::array<std::string_view, 4>{"one", "", "two", binary});
  EXPECT_EQ(content(at("model")), "onetwo" + std::string(binary));
  EXPECT_EQ(files(), 1);
}

TEST_F(DurableFile, MayBeEmpty) {
  write_file_durably(at("model"), {});
  EXPECT_EQ(read_file(at("model"), 0), "");
}

TEST_F(DurableFile, ReplacesTheOldFileWhole) {
  put(at("model"), "a long old content");
  write(at("model"), "new");
  EXPECT_EQ(content(at("model")), "new");
  EXPECT_EQ(files(), 1);
}

TEST_F(DurableFile, FollowsSymlinks) {
  put(at("model"), "old");
  std::filesystem::create_symlink("model", at("link"));
  write(at("link"), "new");
  EXPECT_TRUE(std::filesystem::is_symlink(at("link")));
  EXPECT_EQ(content(at("model")), "new");
}

TEST_F(DurableFile, FollowsDanglingSymlinks) {
  std::filesystem::create_symlink("next", at("link"));
  std::filesystem::create_symlink("model", at("next"));
  write(at("link"), "new");
  EXPECT_TRUE(std::filesystem::is_symlink(at("link")));
  EXPECT_TRUE(std::filesystem::is_symlink(at("next")));
  EXPECT_EQ(content(at("model")), "new");
}

TEST_F(DurableFile, RejectsOtherUsersEntriesInSharedDirectories) {
  constexpr uid_t kNobody = 65534;
  write(at("thesis"), "old");
  write(at("file"), "his");
  std::filesystem::create_symlink("thesis", at("link"));
  std::filesystem::create_symlink("absent", at("dangling"));
  ASSERT_EQ(::chmod(at("").c_str(), 01777), 0);
  for (const std::string& name : {at("file"), at("link"), at("dangling")}) {
    if (::geteuid() != 0 || ::lchown(name.c_str(), kNobody, kNobody) != 0) {
      GTEST_SKIP() << "only root can give files away";
    }
    EXPECT_THAT(fault_of_writing(name), StartsWith("it belongs to another user"));
    EXPECT_TRUE(error_of([&] { write(name, "new"); })) << name;
  }
  EXPECT_EQ(content(at("thesis")), "old");
  EXPECT_EQ(content(at("file")), "his");
  EXPECT_EQ(files(), 4);
}

TEST_F(DurableFile, ResistsSymlinkRaces) {
  constexpr uid_t kNobody = 65534;
  std::filesystem::create_symlink("thesis", at("aside"));
  ASSERT_EQ(::chmod(at("").c_str(), 01777), 0);
  if (::geteuid() != 0 || ::lchown(at("aside").c_str(), kNobody, kNobody) != 0) {
    GTEST_SKIP() << "only root can give files away";
  }
  const std::jthread other([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::filesystem::rename(at("aside"), at("link"));
      std::filesystem::rename(at("link"), at("aside"));
    }
  });
  for (int look = 0; look < 30'000; ++look) {
    ASSERT_EQ(without_links(at("link")), at("link"));
  }
}

TEST_F(DurableFile, ReplacesOnlyRegularFiles) {
  ASSERT_EQ(::mkfifo(at("fifo").c_str(), 0600), 0);
  std::filesystem::create_symlink("loop", at("loop"));
  for (const std::string& name : {at("fifo"), at("loop"), std::string("/dev/null")}) {
    const auto error = error_of([&] { write(name, "new"); });
    ASSERT_TRUE(error) << name;
    EXPECT_EQ(error->what(), name + ": cannot be written: it is not a regular file");
  }
  EXPECT_EQ(files(), 2);
}

/// Sets the umask for its lifetime.
class Umask {
 public:
  explicit Umask(mode_t mask) : before_(::umask(mask)) {}
  Umask(const Umask&) = delete;
  Umask& operator=(const Umask&) = delete;
  ~Umask() { ::umask(before_); }

 private:
  mode_t before_;
};

struct stat status_of(const std::string& file) {
  struct stat status{};
  EXPECT_EQ(::lstat(file.c_str(), &status), 0) << file;
  return status;
}
mode_t mode_of(const std::string& file) { return status_of(file).st_mode & 07777U; }

TEST_F(DurableFile, RespectsTheUmask) {
  for (const mode_t mask : {0022U, 0077U, 0027U, 0002U, 0U}) {
    const Umask umask(mask);
    const std::string file = at(std::to_string(mask));
    write(file, "new");
    EXPECT_EQ(mode_of(file), 0666U & ~mask);
  }
}

TEST_F(DurableFile, PreservesTheMode) {
  put(at("model"), "old");
  for (const mode_t mask : {0022U, 0077U, 0U}) {
    const Umask umask(mask);
    for (const mode_t mode : {0600U, 0640U, 0664U, 0666U, 0755U, 0400U}) {
      ASSERT_EQ(::chmod(at("model").c_str(), mode), 0);
      write(at("model"), "new");
      EXPECT_EQ(mode_of(at("model")), mode) << mask;
    }
  }
}

TEST_F(DurableFile, PreservesTheOwnerIfPermitted) {
  constexpr uid_t kNobody = 65534;
  if (::geteuid() != 0) {
    GTEST_SKIP() << "only root has files of others";
  }
  put(at("model"), "old");
  ASSERT_EQ(::chown(at("model").c_str(), kNobody, kNobody), 0);
  write(at("model"), "new");
  EXPECT_EQ(status_of(at("model")).st_uid, kNobody);
  EXPECT_EQ(status_of(at("model")).st_gid, kNobody);
}

/// Returns an ACL in the kernel's format: a version, then each entry's tag, permissions and id.
std::string access_list(std::uint16_t for_nobody, std::uint16_t for_others = 0) {
  constexpr std::uint32_t kNone = 0xFFFFFFFF;
  struct Entry {
    std::uint16_t tag;
    std::uint16_t permissions;
    std::uint32_t id;
  };
  // Owner, the user "nobody", group, mask, others.
  const std::array<Entry, 5> entries = {{{1, 6, kNone},
                                         {2, for_nobody, 65534},
                                         {4, 0, kNone},
                                         {16, 6, kNone},
                                         {32, for_others, kNone}}};
  std::string list("\2\0\0\0", 4);
  list.append(reinterpret_cast<const char*>(entries.data()), sizeof entries);
  return list;
}

TEST_F(DurableFile, PreservesTheAcl) {
  const std::string old = access_list(4);
  const std::string of_new_files = access_list(6);
  put(at("model"), "old");
  put(at("plain"), "old");
  ASSERT_EQ(::chmod(at("plain").c_str(), 0640), 0);
  if (::setxattr(at("model").c_str(), "system.posix_acl_access", old.data(), old.size(), 0) != 0) {
    GTEST_SKIP() << "this file system has no access lists";
  }
  ASSERT_EQ(::setxattr(directory_.c_str(),
                       "system.posix_acl_default",
                       of_new_files.data(),
                       of_new_files.size(),
                       0),
            0);
  write(at("model"), "new");
  write(at("plain"), "new");
  std::string found(old.size() + 1, '\0');
  const ssize_t bytes =
      ::getxattr(at("model").c_str(), "system.posix_acl_access", found.data(), found.size());
  EXPECT_EQ(found.substr(0, static_cast<std::size_t>(std::max<ssize_t>(bytes, 0))), old);
  EXPECT_EQ(::getxattr(at("plain").c_str(), "system.posix_acl_access", nullptr, 0), -1);
  EXPECT_EQ(mode_of(at("plain")), 0640U);
}

TEST_F(DurableFile, GrantsNoNewAccessWhenTheGroupChanges) {
  constexpr uid_t kNobody = 65534;
  if (::geteuid() != 0) {
    GTEST_SKIP() << "only root has files of others";
  }
  const std::string list = access_list(4, 4);
  put(at("model"), "old");
  if (::setxattr(at("model").c_str(), "system.posix_acl_access", list.data(), list.size(), 0) !=
      0) {
    GTEST_SKIP() << "this file system has no access lists";
  }
  ASSERT_EQ(::chown(at("model").c_str(), kNobody, 0), 0);
  ASSERT_EQ(::chown(directory_.c_str(), kNobody, kNobody), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    if (::setgroups(0, nullptr) == 0 && ::setgid(kNobody) == 0 && ::setuid(kNobody) == 0) {
      write(at("model"), "new");
    }
    std::_Exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status_of(at("model")).st_gid, kNobody);
  EXPECT_EQ(mode_of(at("model")), 0600U);
}

TEST_F(DurableFile, AFullDiskIsNotAnInputError) {
  put(at("model"), "old");
  const FileLimit limit(10);
  try {
    write(at("model"), "more than ten bytes");
    ADD_FAILURE() << "written";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kFailed);
  }
  EXPECT_EQ(read_file(at("model"), 100), "old");
}

/// Exceeds the file size limit, which kills the process in the middle of the write.
void die_writing(const std::string& file) {
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit none{0, 0};
    const rlimit small{10, 10};
    ::setrlimit(RLIMIT_CORE, &none);
    ::setrlimit(RLIMIT_FSIZE, &small);
    ::signal(SIGXFSZ, SIG_DFL);
    const std::string_view all = "more than ten bytes";
    write_file_durably(file, {&all, 1});
    std::_Exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFSIGNALED(status));
}

TEST_F(DurableFile, TheTemporaryFileHasNoExtraPermissions) {
  const Umask umask(0027);
  put(at("secret"), "old");
  ASSERT_EQ(::chmod(at("secret").c_str(), 0400), 0);
  die_writing(at("secret"));
  die_writing(at("new"));
  EXPECT_EQ(content(at("secret")), "old");
  EXPECT_EQ(files(), 3);
  for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
    const std::string name = entry.path().filename();
    const mode_t most = name.starts_with("secret") ? 0400U : 0640U;
    EXPECT_EQ(mode_of(entry.path()) & ~most, 0U) << name;
  }
}

TEST_F(DurableFile, AcceptsARelativePath) {
  const path before = std::filesystem::current_path();
  std::filesystem::current_path(directory_);
  write("model", "new");
  std::filesystem::current_path(before);
  EXPECT_EQ(content(at("model")), "new");
}

TEST_F(DurableFile, FailsCleanlyInAMissingDirectory) {
  const auto error = error_of([&] { write(at("missing/model"), "new"); });
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code(), ErrorCode::kInvalidInput);
  EXPECT_THAT(error->what(), StartsWith(at("missing/model") + ": cannot be written"));
  EXPECT_EQ(files(), 0);
}

TEST_F(DurableFile, DoesNotReplaceADirectory) {
  std::filesystem::create_directory(at("model"));
  put(at("model/inside"), "kept");
  const auto error = error_of([&] { write(at("model"), "new"); });
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code(), ErrorCode::kInvalidInput);
  EXPECT_THAT(error->what(), StartsWith(at("model") + ": cannot be written"));
  EXPECT_EQ(content(at("model/inside")), "kept");
  EXPECT_EQ(files(), 1);
}

TEST_F(DurableFile, LeavesNoTemporaryFileInATargetDirectory) {
  std::filesystem::create_directory(at("model"));
  EXPECT_TRUE(error_of([&] { write(at("model/"), "new"); }));
  EXPECT_TRUE(std::filesystem::is_empty(at("model")));
}

TEST_F(DurableFile, DoesNotFollowDescriptorLinks) {
  const std::string_view text = "before";
  write_file_durably(at("log"), {&text, 1});
  const Descriptor log(::open(at("log").c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  const std::string name = "/dev/fd/" + std::to_string(log.get());
  EXPECT_EQ(fault_of_writing(name), "it is not a regular file");
  EXPECT_TRUE(error_of([&] { write_file_durably(name, {}); }));
  EXPECT_EQ(read_file(at("log"), 10), text);
}

TEST_F(DurableFile, IsNotWrittenBelowAFile) {
  put(at("file"), "kept");
  EXPECT_TRUE(error_of([&] { write(at("file/model"), "new"); }));
  EXPECT_EQ(content(at("file")), "kept");
  EXPECT_EQ(files(), 1);
}

TEST_F(DurableFile, IsReadWholeUpToItsLargestSize) {
  const std::string bytes(100'000, 'x');
  put(at("file"), bytes);
  EXPECT_EQ(read_file(at("file"), bytes.size()), bytes);
}

TEST_F(DurableFile, IsNotReadWhenTooLarge) {
  put(at("file"), "12345");
  const auto error = error_of([&] { static_cast<void>(read_file(at("file"), 4)); });
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code(), ErrorCode::kInvalidInput);
  EXPECT_EQ(error->what(), at("file") + ": has 5 bytes; the limit is 4 bytes");
}

TEST_F(DurableFile, IsInvalidInputWhenMissing) {
  const auto error = error_of([&] { static_cast<void>(read_file(at("file"), 10)); });
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code(), ErrorCode::kInvalidInput);
  EXPECT_THAT(error->what(), StartsWith(at("file") + ": cannot be read"));
}

TEST_F(DurableFile, IsReadOnlyIfItIsARegularFile) {
  ASSERT_EQ(::mkfifo(at("fifo").c_str(), 0600), 0);
  for (const std::string& name : {at("fifo"), directory_.string(), std::string("/dev/zero")}) {
    const auto error = error_of([&] { static_cast<void>(read_file(name, 10)); });
    ASSERT_TRUE(error) << name;
    EXPECT_EQ(error->code(), ErrorCode::kInvalidInput);
    EXPECT_EQ(error->what(), name + ": is not a regular file");
  }
}

}  // namespace
}  // namespace gradmill
