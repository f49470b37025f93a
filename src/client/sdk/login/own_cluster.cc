#include "client/sdk/login/own_cluster.h"

#include <array>
#include <chrono>
#include <filesystem>
#include <set>
#include <sstream>

#include <fmt/core.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/environment.h"
#include "client/sdk/login/login.h"

namespace gradmill::client {
namespace {

/// Returns "" without a home directory. Machines and containers can share a home, but a loopback
/// address is valid in only one network namespace.
std::string up_record_directory() {
  const std::optional<std::string> home = xdg_directory("XDG_CONFIG_HOME", ".config");
  struct stat network{};
  ::stat("/proc/self/ns/net", &network);
  return home ? fmt::format("{}/gradmill/up/{}-{}", *home, machine_name(), network.st_ino) : "";
}

/// Returns the paths of all records, oldest first.
std::set<std::string> up_record_paths() {
  std::set<std::string> paths;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(up_record_directory(), failure), end; entry != end;
       entry.increment(failure)) {
    if (entry->path().extension() == ".lock") {
      paths.insert(entry->path());
    }
  }
  return paths;
}

/// Returns nullopt if the record is stale, or if another account could have written or locked it.
std::optional<OwnCluster> read_up_record(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  struct stat status{};
  if (::fstat(file.get(), &status) != 0 || status.st_uid != ::geteuid() ||
      (status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return std::nullopt;
  }
  const bool is_locked = ::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  std::array<char, 8192> text{};
  if (!is_locked || ::read(file.get(), text.data(), text.size() - 1) <= 0) {
    return std::nullopt;
  }
  OwnCluster cluster;
  std::istringstream fields(text.data());
  fields >> cluster.address >> cluster.uses_tls >> std::ws;
  std::getline(fields, cluster.state_directory, '\0');
  return cluster;
}

}  // namespace

OwnClusterRecord::OwnClusterRecord(const OwnCluster& cluster) {
  const std::string directory = up_record_directory();
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  if (failure) {
    return;
  }
  for (const std::string& path : up_record_paths()) {
    if (!read_up_record(path)) {
      ::unlink(path.c_str());
    }
  }
  // The record gets its final name once it is complete and locked.
  std::string draft = fmt::format(
      "{}/{:020}-XXXXXX", directory, std::chrono::steady_clock::now().time_since_epoch().count());
  file_ = Descriptor(::mkostemp(draft.data(), O_CLOEXEC));
  path_ = draft + ".lock";
  const std::string text =
      fmt::format("{} {:d} {}", cluster.address, cluster.uses_tls, cluster.state_directory);
  if (::flock(file_.get(), LOCK_EX | LOCK_NB) != 0 ||
      ::write(file_.get(), text.data(), text.size()) != std::ssize(text) ||
      ::rename(draft.c_str(), path_.c_str()) != 0) {
    ::unlink(draft.c_str());
  }
}

OwnClusterRecord::~OwnClusterRecord() { ::unlink(path_.c_str()); }

std::optional<OwnCluster> find_own_cluster(const std::string& address) {
  for (const std::string& path : up_record_paths()) {
    std::optional<OwnCluster> cluster = read_up_record(path);
    if (cluster && (address.empty() || cluster->address == address) &&
        (!cluster->uses_tls || cluster->address == login_address())) {
      return cluster;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill::client
