// An error of the disk that passes is never taken for a file that is missing or damaged, and leaves
// no change half made.
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <string>
#include <system_error>
#include <utility>

#include <sys/stat.h>

#include "coordinator/store/account_files.h"
#include "coordinator/store/files/file_system.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"
#include "coordinator/store/table_files.h"

namespace {

/// The look of this thread at a file or folder that brings it to 0 fails.
thread_local std::size_t looks_left = 0;

/// Once it is 0, all syncs of data in this thread fail.
thread_local std::size_t syncs_left = SIZE_MAX;

bool look_fails() {
  const bool fails = looks_left > 0 && --looks_left == 0;
  errno = fails ? EIO : errno;
  return fails;
}

template <class Function>
Function* of_the_system(Function& /*ours*/, const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

// These stand before the system's, also for the C++ library.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int lstat(const char* path, struct stat* status) noexcept {
  return look_fails() ? -1 : ::fstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
}
extern "C" int stat(const char* path, struct stat* status) noexcept {
  return look_fails() ? -1 : ::fstatat(AT_FDCWD, path, status, 0);
}
extern "C" DIR* fdopendir(int fd) {
  return look_fails() ? nullptr : of_the_system(fdopendir, "fdopendir")(fd);
}
extern "C" FILE* fopen64(const char* path, const char* mode) {
  return look_fails() ? nullptr : of_the_system(fopen64, "fopen64")(path, mode);
}
extern "C" int fdatasync(int fd) {
  if (syncs_left == 0) {
    errno = EIO;
    return -1;
  }
  --syncs_left;
  return of_the_system(fdatasync, "fdatasync")(fd);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

namespace gradmill::coordinator {
namespace {

using PassingError = StateFolder;

TEST_F(PassingError, OfASyncIsMetWhileALargeFileStillComesInSmallParts) {
  const Descriptor file = opened(::creat(beside("large").c_str(), 0600));
  const std::string part(100'000, 'x');
  int parts = 0;
  syncs_left = 0;
  try {
    for (; parts < 200; ++parts) {
      write_all(file.get(), part);
    }
  } catch (const std::system_error&) {
  }
  syncs_left = SIZE_MAX;
  EXPECT_EQ(parts, 167) << "the next one goes beyond 16 MiB";
}

TEST_F(PassingError, AtAStartCostsNothing) {
  commit({added("a"), finished("a", 1), finished("a", 2), added("b", 2), finished("b", 1)});
  commit({ended("b"), predicting("p"), predicted("p", 0, 10)});
  commit({registered("m", 1), registered("m", 2), aliased("m", 1)});
  const std::string whole = describe(path());
  copy_folder(path(), beside("whole"));
  std::size_t look = 1;
  for (;; look += kDamageStride) {
    copy_folder(beside("whole"), path());
    looks_left = look;
    static_cast<void>(error_of([&] {
      const auto store = open_state_folder(path());
      static_cast<void>(store->load());
      collect(*store);
    }));
    if (std::exchange(looks_left, 0) > 0) {
      break;
    }
    EXPECT_TRUE(describe(path()) == whole) << "look " << look;
  }
  EXPECT_GT(look, 50U);
}

TEST_F(PassingError, InADeletionIsToldOnlyIfNothingWasDeleted) {
  commit({added("a"), finished("a", 1), ended("a"), registered("m", 1), aliased("m", 1)});
  const std::string whole = describe(path());
  copy_folder(path(), beside("whole"));
  for (unsigned look = 1;; ++look) {
    copy_folder(beside("whole"), path());
    auto store = open_state_folder(path());
    static_cast<void>(store->load());
    looks_left = look;
    const auto error = error_of([&] { store->commit(std::vector<Record>{JobRemoved{"a"}}); });
    if (std::exchange(looks_left, 0) > 0) {
      break;
    }
    store.reset();
    EXPECT_EQ(describe(path()) == whole, error.has_value()) << "look " << look;
  }
}

TEST_F(PassingError, OfASyncOfTheLogDoesNotLeaveTheCommitInIt) {
  commit({added("a"), ended("a"), registered("m", 1), registered("m", 2), aliased("m", 1)});
  for (const bool is_first_in_log : {false, true}) {
    SCOPED_TRACE(is_first_in_log);
    const auto store = open_state_folder(path());
    static_cast<void>(store->load());
    static_cast<void>(store->events("a", 0, 1));  // A reader keeps the log from being removed.
    if (!is_first_in_log) {
      store->commit(std::vector<Record>{registered("other", 1)});
    }
    copy_folder(path(), beside("before"));
    syncs_left = is_first_in_log ? 1 : 0;  // That of the log's header succeeds.
    EXPECT_TRUE(error_of([&] {
      store->commit(std::vector<Record>{aliased("m", 2), JobRemoved{"a"}});
    }));
    syncs_left = SIZE_MAX;
    copy_folder(path(), beside("killed"));
    EXPECT_TRUE(describe(beside("killed")) == describe(beside("before")));
  }
}

TEST_F(PassingError, LeavesTheTablesAsTheyWere) {
  commit({});
  FaultyFileSystem files;
  const auto tables = open_table_files(path(), files);
  const auto until_done = [&](const std::function<void()>& change) {
    const std::size_t before = tables->list().size();
    unsigned step = 1;
    for (files.fail(FaultyFileSystem::Fault::kThrow, step); error_of(change);
         files.fail(FaultyFileSystem::Fault::kThrow, ++step)) {
      ASSERT_EQ(tables->list().size(), before) << "step " << step;
      ASSERT_TRUE(files.failed());
    }
    EXPECT_NE(tables->list().size(), before);
  };
  std::string id;
  until_done([&] {
    id = tables
             ->add(
                 "t.csv", [](const auto& write) { write("1,2\n"); }, [](const OpenTable&) {})
             .id;
  });
  until_done([&] { tables->remove(id); });
}

TEST_F(PassingError, LeavesTheUsersAsTheyWere) {
  commit({});
  FaultyFileSystem files;
  const auto accounts = open_account_file(path(), files);
  for (const std::string next : {"ann", "ann and bob"}) {
    const std::string before = accounts->load();
    for (unsigned step = 1;; ++step) {
      files.fail(FaultyFileSystem::Fault::kThrow, step);
      if (!error_of([&] { accounts->save(next); })) {
        break;
      }
      ASSERT_EQ(accounts->load(), before) << "step " << step;
    }
    EXPECT_EQ(accounts->load(), next);
  }
  files.fail(FaultyFileSystem::Fault::kNone, 0);
  for (std::size_t look = 1;; ++look) {
    const std::string next = std::to_string(look);
    looks_left = look;
    const auto error = error_of([&] { accounts->save(next); });
    if (std::exchange(looks_left, 0) > 0) {
      break;
    }
    EXPECT_EQ(accounts->load() != next, error.has_value()) << "look " << look;
  }
}

}  // namespace
}  // namespace gradmill::coordinator
