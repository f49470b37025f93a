#include "coordinator/command_line/backup_command.h"

#include <iostream>
#include <optional>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/event_log.h"
#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "base/program/process.h"
#include "base/program/store_options.h"
#include "coordinator/command_line/store_location.h"
#include "coordinator/store/backup.h"

namespace gradmill::coordinator {

bool is_backup_command(const std::vector<std::string>& words) {
  return !words.empty() && (words.front() == "backup" || words.front() == "restore");
}

int run_backup_command(const std::vector<std::string>& words) {
  const std::string& command = words.front();
  program::CommandLine line("coordinator " + command, "See gradmill help " + command + ".");
  line.positional("<file>", "backup file").flag("--json", "print the result as JSON");
  const bool is_backup = command == "backup";
  if (is_backup) {
    line.flag("--skip-corrupt", "leave out missing or corrupt data");
  }
  program::add_store_options(line);
  const std::optional<program::Arguments> arguments = line.parse({words.begin() + 1, words.end()});
  if (!arguments) {
    return program::kSucceeded;
  }
  const std::string& file = arguments->text("<file>");
  const StoreLocation location = with_default_directory(read_store_location(*arguments));
  const std::string store = describe_store(location);
  log_event(
      {.message = (is_backup ? "backing up the " : "restoring into the ") + store, .plain = true});

  if (!is_backup) {
    program::unblock_stop_signals();  // A restore is atomic and has no temporary file to delete.
  }
  const auto check_cancelled = [] {
    if (program::poll_stop_signal({}, {})) {
      throw Error(ErrorCode::kCancelled, "the backup was interrupted; no file was written");
    }
  };
  const OnCorrupt on_corrupt =
      is_backup && arguments->flag("--skip-corrupt") ? OnCorrupt::kSkip : OnCorrupt::kFail;
  const BackupSummary summary = is_backup
                                    ? write_backup(location, file, check_cancelled, on_corrupt)
                                    : restore_backup(file, location);
  if (arguments->flag("--json")) {
    auto skipped = nlohmann::ordered_json::array();
    for (const SkippedItem& item : summary.skipped) {
      skipped.push_back({{"kind", item.kind}, {"name", item.name}});
    }
    const nlohmann::ordered_json result = {{"file", file},
                                           {"store", store},
                                           {"jobs", summary.jobs},
                                           {"model_versions", summary.model_versions},
                                           {"blob_bytes", summary.blob_bytes},
                                           {"skipped", skipped}};
    std::cout << result.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) << '\n';
  } else {
    std::cout << (is_backup ? "wrote " : "restored ") << file << " (jobs: " << summary.jobs
              << ", model versions: " << summary.model_versions
              << ", blob bytes: " << summary.blob_bytes << ")\n";
    for (const SkippedItem& item : summary.skipped) {
      std::cout << "skipped corrupt data of the " << item.kind << ' ' << plain_line(item.name)
                << '\n';
    }
  }
  return program::kSucceeded;
}

}  // namespace gradmill::coordinator
