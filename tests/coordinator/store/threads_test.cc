// One thread writes, as others read.
#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include <sys/syscall.h>

#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"

namespace {

std::mutex freeing;
std::condition_variable freed;
off_t freed_by_all = 0;  // guarded by freeing
thread_local off_t freed_by_this_thread = 0;

}  // namespace

// Stands in for the C library's, to count who frees how much of the disk.
extern "C" int fallocate(int fd, int mode, off_t offset, off_t bytes) {
  if ((mode & FALLOC_FL_PUNCH_HOLE) != 0) {
    const std::lock_guard lock(freeing);
    freed_by_all += bytes;
    freed_by_this_thread += bytes;
    freed.notify_all();
  }
  return static_cast<int>(::syscall(SYS_fallocate, fd, mode, offset, bytes));
}

namespace gradmill::coordinator {
namespace {

using testing::IsEmpty;

class StoreThreads : public StateFolder {};

TEST_F(StoreThreads, IsReadWhileItIsWritten) {
  commit({added("a")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::atomic<bool> done = false;
  std::thread reader([&] {
    while (!done) {
      const std::size_t before = store->rounds("a", 0, 1000).size();
      EXPECT_GE(store->rounds("a", 0, 1000).size(), before);
      static_cast<void>(store->events("a", 0, 1000));
      static_cast<void>(store->weights("a"));
      EXPECT_TRUE(store->blob(blobs()[0].ref));
      EXPECT_THAT(store->collect().files, IsEmpty());
    }
  });
  for (std::uint32_t round = 1; round <= 100; ++round) {
    store->commit(std::vector<Record>{finished("a", round), logged("a", round)});
  }
  done = true;
  reader.join();
  EXPECT_EQ(store->rounds("a", 0, 1000).size(), 100U);
}

TEST_F(StoreThreads, ManyReadersOfALongJobHoldUpNoneOfAnother) {
  constexpr std::uint32_t kRounds = 1200;
  constexpr int kReaders = 24;
  std::vector<Record> records = {
      added("a"), added("b"), finished("b", 1), logged("a", 3), logged("a", 7)};
  for (std::uint32_t round = 1; round <= kRounds; ++round) {
    records.emplace_back(finished("a", round));
  }
  commit(records);
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::atomic<int> reads = 0;
  std::atomic<bool> done = false;
  std::vector<std::jthread> readers;
  for (int n = 0; n < kReaders; ++n) {
    readers.emplace_back([&] {
      while (!done) {
        EXPECT_EQ(store->rounds("a", 0, kRounds).back().tasks.size(),
                  finished("a", kRounds).report.tasks.size());
        ++reads;
        reads.notify_all();
      }
    });
  }
  reads.wait(0);
  const int before = reads;
  for (int n = 0; n < 5; ++n) {
    EXPECT_EQ(store->rounds("b", 0, 10).size(), 1U);
    EXPECT_EQ(store->before_last_events("a", 1), 3U);
    EXPECT_EQ(store->before_last_events("a", 2), 0U);
  }
  EXPECT_LT(reads - before, kReaders);
  done = true;
}

TEST_F(StoreThreads, BytesAreSetAsideAndLeaveNothing) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::vector<std::string> names = names_in(path());
  std::vector<std::thread> threads;
  for (char byte = 'a'; byte <= 'd'; ++byte) {
    threads.emplace_back([&, byte] {
      const std::string bytes = std::string(3'000'000, byte) + "end";
      std::shared_ptr<const StoredBytes> last;
      for (int n = 0; n < 5; ++n) {
        last = store->set_aside(bytes);  // The one before goes.
        std::string read(bytes.size() - 10, ' ');
        last->read(10, read);
        EXPECT_TRUE(read == bytes.substr(10));
      }
    });
  }
  for (std::thread& thread : threads) {
    thread.join();
  }
  EXPECT_EQ(names_in(path()), names);
}

TEST_F(StoreThreads, WhoLetsGoOfBytesSetAsideDoesNotWaitForTheDisk) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::unique_lock lock(freeing);
  freed_by_all = 0;
  lock.unlock();
  const std::shared_ptr<const StoredBytes> kept = store->set_aside("kept");
  for (int n = 0; n < 3; ++n) {
    static_cast<void>(store->set_aside(std::string(100'000, 'a')));
  }
  EXPECT_EQ(freed_by_this_thread, 0);

  lock.lock();
  freed.wait_for(lock, std::chrono::seconds(30), [] { return freed_by_all >= 300'000; });
  EXPECT_EQ(freed_by_all, 300'000);
  lock.unlock();
  std::string read(4, ' ');
  kept->read(0, read);
  EXPECT_EQ(read, "kept");
}

/// Flips a bit of the file without a name in `folder` that this process has open.
void damage_file_in(const std::string& folder, std::uint64_t position) {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code gone;
    const std::string target = std::filesystem::read_symlink(entry.path(), gone);
    if (target.starts_with(folder) && target.ends_with(" (deleted)")) {
      std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
      file.seekg(static_cast<std::streamoff>(position));
      const int byte = file.get();
      file.seekp(static_cast<std::streamoff>(position));
      file.put(static_cast<char>(byte ^ 1));
      return;
    }
  }
  ADD_FAILURE() << "nothing is set aside";
}

TEST_F(StoreThreads, BytesSetAsideThatTheDiskHasChangedAreNotRead) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::shared_ptr<const StoredBytes> stored = store->set_aside(std::string(300'000, 'a'));
  damage_file_in(path(), 200'000);
  std::string part(100'000, ' ');
  stored->read(0, part);
  EXPECT_TRUE(part == std::string(part.size(), 'a'));
  try {
    stored->read(100'001, part);
    ADD_FAILURE() << "it is read";
  } catch (const Error& error) {
    EXPECT_THAT(error.what(),
                testing::HasSubstr("cannot read back a temporary file in the state directory"));
  }
}

TEST_F(StoreThreads, WhatIsCommittedWhileGarbageIsListedIsNone) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::atomic<bool> done = false;
  std::thread lister([&] {
    while (!done) {
      EXPECT_THAT(store->list_garbage({}).files, IsEmpty());
    }
  });
  for (char byte = 'a'; byte <= 'p'; ++byte) {
    const std::string job(1, byte);
    store->commit(std::vector<Record>{large(job, byte), registered(job, 1)});
    store->commit(std::vector<Record>{finished(job, 1)});
  }
  done = true;
  lister.join();
}

TEST_F(StoreThreads, GarbageIsListedWhileJobsComeAndGo) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::atomic<bool> done = false;
  std::thread lister([&] {
    while (!done) {
      EXPECT_FALSE(error_of([&] { static_cast<void>(store->list_garbage({})); }));
    }
  });
  for (int n = 0; n < 150; ++n) {
    const std::string name = "j" + std::to_string(n);
    store->commit(std::vector<Record>{added(name), ended(name), registered(name, 1)});
    store->commit(std::vector<Record>{JobRemoved{name}, ModelRemoved{name}});
  }
  done = true;
  lister.join();
}

TEST_F(StoreThreads, ShardsAreWrittenAheadWhileGarbageIsCollected) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  for (char byte = 'a'; byte <= 'p'; ++byte) {
    const JobAdded job = large(std::string(1, byte), byte);
    // Bounded, since a thread that takes a mutex again at once can keep others from it for ever.
    const std::jthread collector([&](const std::stop_token& stop) {
      const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(500);
      while (!stop.stop_requested() && std::chrono::steady_clock::now() < end) {
        EXPECT_FALSE(error_of([&] { collect(*store); }));
      }
    });
    store->put_ahead(job.blobs);
    store->commit(std::vector<Record>{job});
    EXPECT_TRUE(store->blob(job.blobs[0].ref)) << byte;
  }
  EXPECT_THAT(collect(*store).files, IsEmpty());
}

TEST_F(StoreThreads, TheDataOfAJobWaitForThoseOfNoOther) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  const JobAdded slow = large("slow", 'a');
  const JobAdded other = large("other", 'b');
  std::future<void> written;
  files.before_write = [&] {
    written = std::async(std::launch::async, [&] { store->put_ahead(other.blobs); });
    EXPECT_EQ(written.wait_for(std::chrono::seconds(20)), std::future_status::ready);
  };
  store->put_ahead(slow.blobs);
  written.get();
  EXPECT_TRUE(store->blob(slow.blobs[0].ref) && store->blob(other.blobs[0].ref));
}

TEST_F(StoreThreads, TheSameDataAreWrittenAheadByMany) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  for (char byte = 'a'; byte <= 'h'; ++byte) {
    const JobAdded job = large("job", byte);
    std::vector<std::jthread> writers;
    for (int n = 0; n < 4; ++n) {
      writers.emplace_back([&] {
        store->put_ahead(job.blobs);
        EXPECT_TRUE(store->blob(job.blobs[0].ref));
      });
    }
  }
  EXPECT_EQ(names_in(at("shards")).size(), 8U);
}

TEST_F(StoreThreads, LargeFilesAreWrittenAheadWhileOthersAreCommitted) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::vector<Record> models;
  for (std::uint32_t version = 1; version <= 16; ++version) {
    ModelAdded model = registered("m", version);
    model.file = make_blob(std::string(std::size_t{2} << 20U, static_cast<char>('a' + version)));
    model.version.file = model.file.ref;
    models.emplace_back(std::move(model));
  }
  std::atomic<std::size_t> written = 0;
  std::thread writer([&] {
    for (; written < models.size(); ++written) {
      store->write_ahead({&models[written], 1});
    }
  });
  for (std::size_t next = 0; next < models.size();) {
    EXPECT_THAT(collect(*store).files, IsEmpty());
    if (next < written) {
      store->commit({&models[next++], 1});
    }
  }
  writer.join();
  for (const Record& model : models) {
    EXPECT_TRUE(store->model(std::get<ModelAdded>(model).version));
  }
}

}  // namespace
}  // namespace gradmill::coordinator
