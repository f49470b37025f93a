#include <csignal>
#include <future>

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/blob_cache.h"
#include "base/mapped_file.h"
#include "base/program/scoped_variable.h"
#include "worker/process_usage.h"
#include "worker/worker_pool.h"

namespace gradmill::worker {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

std::unique_ptr<WorkerProcess> shell(const std::string& script) {
  return std::make_unique<WorkerProcess>(std::vector<std::string>{"sh", "-c", script});
}

std::string failure_of(const std::string& script, const Request& request = {.timeout = 60s}) {
  const auto process = shell(script);
  try {
    return process->call(request).payload;
  } catch (const Error& error) {
    EXPECT_FALSE(process->is_usable());
    return error.what();
  }
}

std::stop_token stopped() {
  std::stop_source source;
  source.request_stop();
  return source.get_token();
}

bool has_children() {
  siginfo_t info{};
  return ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

TEST(WorkerProcess, ReportsTheSignalAndTheLastLineOfALongStderr) {
  EXPECT_EQ(failure_of("seq 50000 >&2; kill -TERM $$"),
            "the worker process ended with signal 15: 50000");
}

TEST(WorkerProcess, InheritsNeitherSecretsNorDescriptors) {
  const program::ScopedVariable secret("PGPASSWORD", "secret");
  const Descriptor leaked(::dup2(STDERR_FILENO, 99));
  EXPECT_THAT(failure_of("echo \"[$PGPASSWORD]\" >&2; test -e /proc/$$/fd/99"),
              HasSubstr("exit code 1: []"));
}

TEST(WorkerProcess, TimesOutEvenIfTheWorkerDoesNotRead) {
  const std::string large(8U << 20U, 'x');
  EXPECT_THAT(failure_of("exec sleep 600", {.payload = large, .timeout = 50ms}),
              HasSubstr("did not respond"));
  EXPECT_FALSE(has_children());
}

TEST(WorkerProcess, IsKilledOnCancellationOnlyIfItHangs) {
  const Request request = {
      .header = {{"op", "echo"}}, .payload = "abc", .timeout = 600s, .stop = stopped()};
  EXPECT_THAT(failure_of("exec sleep 600", request), HasSubstr("cancelled"));
  const auto echo = shell("exec cat <&3 >&3");
  EXPECT_EQ(echo->call(request).payload, "abc");
  EXPECT_TRUE(echo->is_usable());
}

TEST(WorkerProcess, RejectsInvalidFrames) {
  EXPECT_THAT(failure_of("printf zzzzzzzz >&3; exec sleep 600"), HasSubstr("oversized"));
  EXPECT_THAT(failure_of(R"(printf '\1\0\0\0\0\0\0\0[' >&3; exec sleep 600)"),
              HasSubstr("malformed"));
}

TEST(WorkerProcess, CountsTowardsTheMemoryOfItsParent) {
  const std::uint64_t before = process_usage().resident_bytes;
  WorkerProcess process;
  process.call({.header = {{"op", "hello"}}, .timeout = 60s}).check();
  EXPECT_GT(process_usage().resident_bytes, before + 5'000'000);
}

class WorkerPools : public testing::Test {
 protected:
  WorkerFactory factory(char name) {
    return [this, name] {
      started_ += name;
      return shell("exec cat <&3");
    };
  }
  static void use(WorkerPool& pool, const WorkerFactory& kind) {
    EXPECT_TRUE(WorkerPool::Lease(pool, kind, {}).process().is_usable());
  }

  std::string started_;
  const WorkerFactory a_ = factory('a');
  const WorkerFactory b_ = factory('b');
  const WorkerFactory c_ = factory('c');
};

TEST_F(WorkerPools, ReuseWorkersAndEvictTheLeastRecentlyUsed) {
  WorkerPool pool(2, 1h);
  for (const WorkerFactory* const kind : {&a_, &b_, &a_, &b_, &a_, &c_, &a_, &b_}) {
    use(pool, *kind);
  }
  EXPECT_EQ(started_, "abcb");
  pool.evict(a_);
  pool.evict(b_);
  EXPECT_FALSE(has_children());
}

TEST_F(WorkerPools, MakeCallersWaitAtCapacity) {
  WorkerPool pool(1, 1h);
  std::future<void> waiter;
  {
    const WorkerPool::Lease held(pool, a_, {});
    EXPECT_THROW(WorkerPool::Lease(pool, a_, stopped()), Error);
    waiter = std::async(std::launch::async, [&] { use(pool, b_); });
    EXPECT_EQ(waiter.wait_for(50ms), std::future_status::timeout);
  }
  waiter.get();
  EXPECT_EQ(started_, "b");
}

TEST_F(WorkerPools, EndIdleWorkers) {
  WorkerPool pool(1, 20ms);
  use(pool, a_);
  for (int n = 0; n < 3000 && has_children(); ++n) {
    std::this_thread::sleep_for(10ms);
  }
  EXPECT_FALSE(has_children());
}

TEST(DescriptorOf, IsReadOnlyAndCopiesOnlySmallBlobs) {
  BlobCache cache;
  for (const std::size_t size : {100U, 16U << 20U}) {
    const SharedBytes bytes = cache.hold(share_bytes(std::string(size, 'x')));
    const Descriptor file = descriptor_of(bytes);
    struct stat first{};
    struct stat second{};
    ::fstat(file.get(), &first);
    ::fstat(descriptor_of(bytes).get(), &second);
    EXPECT_EQ(static_cast<std::size_t>(first.st_size), size);
    EXPECT_EQ(first.st_ino == second.st_ino, size > 100);
    EXPECT_EQ(::write(file.get(), "y", 1), -1);
  }
}

}  // namespace
}  // namespace gradmill::worker
