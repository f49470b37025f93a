#include "client/commands/garbage_command.h"

#include <cstdint>
#include <iterator>
#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "wire/garbage_convert.h"
#include "wire/json.h"

namespace gradmill::client {

int run(const CollectGarbageRequest& request, CoordinatorClient& link, const Console& console) {
  const wire::CollectGarbageResponse garbage = link.call(
      &Service::collectGarbage,
      [&](auto& rpc_request) { rpc_request = wire::to_wire(request.dry_run, request.rule); });
  if (link.was_retried() && !request.dry_run) {
    console.notify("an earlier attempt got no response; anything it deleted is not counted here");
  }
  if (garbage.unfinished) {
    console.notify("garbage collection is incomplete; run this command again");
  }
  if (request.format == Format::kJson) {
    write_json(console.out, wire::to_json(garbage));
    return program::kSucceeded;
  }
  std::string text;
  for (const std::string& job : garbage.jobs) {
    text += "job " + plain_line(job) + '\n';
  }
  for (const std::string& file : garbage.files) {
    text += "file " + plain_line(file) + '\n';
  }
  if (garbage.more_jobs + garbage.more_files > 0) {
    text += "and " + std::to_string(garbage.more_jobs) + " more jobs and " +
            std::to_string(garbage.more_files) + " more files\n";
  }
  if (garbage.released_jobs > 0) {
    text += std::to_string(garbage.released_jobs) +
            (garbage.released_jobs == 1 ? " failed job " : " failed jobs ") +
            (garbage.dry_run ? "could" : "can") + " no longer be resumed\n";
  }
  text += garbage.dry_run ? "would delete " : "deleted ";
  text += std::to_string(std::ssize(garbage.jobs) + garbage.more_jobs) + " jobs and " +
          std::to_string(std::ssize(garbage.files) + garbage.more_files) + " files, " +
          bytes_text(static_cast<std::uint64_t>(garbage.bytes)) + " of " +
          bytes_text(static_cast<std::uint64_t>(garbage.stored_bytes)) + '\n';
  console.out << text << std::flush;
  return program::kSucceeded;
}

}  // namespace gradmill::client
