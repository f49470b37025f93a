#include "client/commands/backup_commands.h"

#include "base/error.h"
#include "base/program/child_process.h"
#include "base/program/store_options.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "client/sdk/login/own_cluster.h"

namespace gradmill::client {
namespace {

/// Returns a request that passes the command to the coordinator program, which links the store.
std::optional<Request> parse_store_command(const std::string& command,
                                           const std::string& purpose,
                                           const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " " + command, purpose);
  line.positional("<file>", "backup file");
  const bool is_backup = command == "backup";
  if (is_backup) {
    line.flag("--skip-corrupt", "leave out missing or corrupt data, and list what it belongs to");
  }
  program::add_store_options(line);
  QueryRequest request;
  const std::optional<program::Arguments> arguments = parse_local_or_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  if (is_store_path(arguments->text("<file>"))) {
    throw invalid_input(command + " does not accept store:NAME; name a local file");
  }
  const bool names_store = arguments->given("--state-dir") || arguments->given("--database");
  const std::optional<OwnCluster> own =
      request.choice == ClusterChoice::kUp && !names_store ? find_own_cluster() : std::nullopt;
  // The default directory may belong to a different cluster than the named coordinator.
  if (!request.is_local && !names_store && !own) {
    throw invalid_input(command +
                        " accesses the store directly, not through a login, --coordinator or "
                        "GRADMILL_COORDINATOR; specify the coordinator's --state-dir (by default "
                        "~/.local/state/gradmill), or its --database and --blobs");
  }
  std::vector<std::string> delegated = {
      program::sibling_executable("coordinator"), command, arguments->text("<file>")};
  for (const char* const option : program::kStoreOptions) {
    if (arguments->given(option)) {
      delegated.push_back(option + ("=" + arguments->text(option)));
    }
  }
  if (own && !own->state_directory.empty()) {
    delegated.push_back("--state-dir=" + own->state_directory);
  }
  if (is_backup && arguments->flag("--skip-corrupt")) {
    delegated.emplace_back("--skip-corrupt");
  }
  if (request.format == Format::kJson) {
    delegated.emplace_back("--json");
  }
  request.execute = [delegated](CoordinatorClient&, const Console&, Format) {
    program::replace_process(delegated);
  };
  return request;
}

}  // namespace

std::optional<Request> parse_backup(const std::vector<std::string>& words) {
  return parse_store_command(
      "backup", "Write a cluster's state to a new file. Coordinators may keep running.", words);
}

std::optional<Request> parse_restore(const std::vector<std::string>& words) {
  return parse_store_command(
      "restore", "Load a backup into an empty store that no coordinator is using.", words);
}

}  // namespace gradmill::client
