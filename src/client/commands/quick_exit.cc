#include "client/commands/quick_exit.h"

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "base/program/exit_code.h"
#include "base/program/process.h"
#include "base/staging_directory.h"

namespace gradmill::client {

QuickExit::QuickExit(const Console& console)
    : watcher_([&console](const std::stop_token& finished) {
        // Work that polls the stop token gets this long to end with its own message.
        constexpr std::chrono::milliseconds kGrace{400};
        std::stop_source woken;
        const std::stop_callback on_finish(finished, [&] { woken.request_stop(); });
        const std::stop_callback on_interrupt(console.stop, [&] { woken.request_stop(); });
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any timer;
        timer.wait(lock, woken.get_token(), [] { return false; });
        timer.wait_for(lock, finished, kGrace, [] { return false; });
        if (!finished.stop_requested()) {
          console.notify("interrupted");
          StagingDirectory::remove_all();
          program::exit_immediately(program::kDetached);
        }
      }) {}

}  // namespace gradmill::client
