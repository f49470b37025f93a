#include "worker/process_usage.h"

#include <unistd.h>

#include <ctime>
#include <fstream>
#include <mutex>
#include <set>
#include <string>

#include <sys/times.h>

namespace gradmill::worker {
namespace {

struct TrackedChildren {
  std::mutex mutex;
  std::set<pid_t> ids;
};

TrackedChildren& tracked_children() {
  static auto* const children = new TrackedChildren;  // Workers may outlive static objects.
  return *children;
}

void add_usage(ProcessUsage& usage, pid_t id) {
  clockid_t clock = 0;
  if (timespec time{};
      ::clock_getcpuclockid(id, &clock) == 0 && ::clock_gettime(clock, &time) == 0) {
    usage.cpu_seconds +=
        static_cast<double>(time.tv_sec) + 1e-9 * static_cast<double>(time.tv_nsec);
  }
  std::uint64_t total_pages = 0;
  std::uint64_t resident_pages = 0;
  if (std::ifstream statm("/proc/" + std::to_string(id) + "/statm");
      statm >> total_pages >> resident_pages) {
    usage.resident_bytes += resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  }
}

}  // namespace

ProcessUsage process_usage() {
  tms ticks{};
  ::times(&ticks);
  ProcessUsage usage = {.cpu_seconds = static_cast<double>(ticks.tms_cutime + ticks.tms_cstime) /
                                       static_cast<double>(::sysconf(_SC_CLK_TCK))};
  add_usage(usage, ::getpid());
  const std::lock_guard lock(tracked_children().mutex);
  for (const pid_t id : tracked_children().ids) {
    add_usage(usage, id);
  }
  return usage;
}

void track_child(pid_t id) {
  const std::lock_guard lock(tracked_children().mutex);
  tracked_children().ids.insert(id);
}

void untrack_child(pid_t id) noexcept {
  const std::lock_guard lock(tracked_children().mutex);
  tracked_children().ids.erase(id);
}

}  // namespace gradmill::worker
