#include "coordinator/command_line/store_location.h"

#include <filesystem>

#include "base/environment.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

std::string state_home() {
  const std::optional<std::string> home = xdg_directory("XDG_STATE_HOME", ".local/state");
  if (!home) {
    throw invalid_input("HOME is not set; specify the state directory with --state-dir DIR");
  }
  return *home;
}

/// Returns HOST:PORT/NAME of a URL. The parts before and after it may contain a password.
std::string public_part_of(const std::string& url) {
  const std::size_t at = url.rfind('@');
  const std::size_t begin = at == std::string::npos ? url.find("//") + 2 : at + 1;
  const std::size_t end = url.find('?');
  return begin < end ? url.substr(begin, end - begin) : "given by --database";
}

}  // namespace

StoreLocation read_store_location(const program::Arguments& arguments) {
  const auto value = [&](const char* name) {
    return arguments.given(name) ? arguments.text(name) : std::string();
  };
  StoreLocation location{value("--state-dir"), value("--database"), value("--blobs")};
  if (location.database.empty()) {
    return location;
  }
  if (!location.database.starts_with("postgresql://") &&
      !location.database.starts_with("postgres://")) {
    // The value is not quoted, because it may contain a password.
    throw invalid_input(
        "--database must be a URL of the form postgresql://[USER@]HOST[:PORT]/NAME; for SQLite, "
        "use --state-dir");
  }
  if (location.blobs.empty()) {
    throw invalid_input(
        "--database requires --blobs: s3://BUCKET[/PREFIX], or a directory that all coordinators "
        "share");
  }
  return location;
}

void read_seaweedfs_urls(const program::Arguments& arguments, StoreLocation& location) {
  if (!arguments.given("--seaweedfs-filer") && !arguments.given("--seaweedfs-master")) {
    return;
  }
  const auto read_url = [&](const char* option) {
    const std::string url = arguments.given(option) ? arguments.text(option) : std::string();
    if (!location.blobs.starts_with("s3://") ||
        !(url.starts_with("http://") || url.starts_with("https://"))) {
      throw invalid_input(
          "--seaweedfs-filer and --seaweedfs-master must both be given as http[s]://HOST:PORT, "
          "together with --blobs s3://BUCKET");
    }
    return url.substr(0, url.find_last_not_of('/') + 1);
  };
  location.seaweedfs_filer = read_url("--seaweedfs-filer");
  location.seaweedfs_master = read_url("--seaweedfs-master");
}

StoreLocation with_default_directory(StoreLocation location) {
  if (location.state_directory.empty() && location.database.empty()) {
    const std::string home = state_home();
    std::error_code ignored;  // Opening the store reports the problem.
    std::filesystem::create_directories(home, ignored);
    location.state_directory = home + "/gradmill";
  }
  return location;
}

std::string describe_store(const StoreLocation& location) {
  return (location.database.empty() ? "state directory " + location.state_directory
                                    : "PostgreSQL database " + public_part_of(location.database)) +
         (location.blobs.empty() ? "" : " with blobs in " + location.blobs);
}

}  // namespace gradmill::coordinator
