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
  const wire::CollectGarbageResponse garbage =
      link.call(&Service::collectGarbage, [&](auto& rpc_request) {
        rpc_request = wire::to_wire(request.dry_run, request.rule);
        rpc_request.keep_versions = request.keep_versions;
        if (request.discard_unfetched) {
          rpc_request.__set_discard_unfetched_ms(request.discard_unfetched->count());
        }
      });
  if (link.was_retried() && !request.dry_run) {
    console.notify("an earlier attempt got no response; anything it deleted is not counted here");
  }
  if (garbage.unfinished) {
    console.notify("garbage collection is incomplete",
                   garbage.problem.empty() ? "" : " (" + garbage.problem + ")",
                   "; run this command again");
  } else if (!garbage.problem.empty()) {
    console.notify(garbage.problem);
  }
  if (request.format == Format::kJson) {
    write_json(console.out, wire::to_json(garbage));
    return program::kSucceeded;
  }
  std::string text;
  for (const std::string& job : garbage.jobs) {
    text += "job " + plain_line(job) + '\n';
  }
  for (const std::string& version : garbage.versions) {
    text += "version " + plain_line(version) + '\n';
  }
  if (const std::int64_t more = garbage.more_jobs + garbage.more_versions; more > 0) {
    text += "and " + std::to_string(more) + " more\n";
  }
  if (garbage.released_jobs > 0) {
    text += count_with_noun(garbage.released_jobs, "failed job") +
            (garbage.dry_run ? " could" : " can") + " no longer be resumed\n";
  }
  if (garbage.unfetched_jobs > 0) {
    text += "keeping " + count_with_noun(garbage.unfetched_jobs, "unfetched result") +
            "; see --discard-unfetched\n";
  }
  text += garbage.dry_run ? "would delete " : "deleted ";
  text += count_with_noun(std::ssize(garbage.jobs) + garbage.more_jobs, "job") + " and " +
          count_with_noun(std::ssize(garbage.versions) + garbage.more_versions, "version") +
          ", freeing " + bytes_text(static_cast<std::uint64_t>(garbage.bytes)) + " of " +
          bytes_text(static_cast<std::uint64_t>(garbage.stored_bytes)) + '\n';
  console.out << text << std::flush;
  return program::kSucceeded;
}

}  // namespace gradmill::client
