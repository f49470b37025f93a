#include "coordinator/autoscale/slurm.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/number.h"
#include "base/time.h"
#include "worker/subprocess.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::seconds kSlurmCommandTimeout{60};

/// Runs a Slurm command with additional environment variables, and returns its standard output.
std::string run_slurm_command(
    const std::vector<std::string>& command,
    const char* remedy = "check that Slurm works for the coordinator's user",
    std::vector<std::string> variables = {}) {
  for (const char* const name : {"SLURM_CONF", "SLURM_CONF_SERVER", "GRADMILL_PYTHON"}) {
    if (const char* const value = std::getenv(name)) {  // NOLINT(concurrency-mt-unsafe)
      variables.push_back(fmt::format("{}={}", name, value));
    }
  }
  worker::Subprocess child({.command = command, .variables = std::move(variables)});
  const TimePoint deadline = TimePoint::clock::now() + kSlurmCommandTimeout;
  std::string output;
  std::array<char, 4096> buffer{};
  while (TimePoint::clock::now() < deadline) {
    if (child.poll(POLLIN, std::chrono::seconds(1))) {
      const ssize_t got = TEMP_FAILURE_RETRY(::read(child.channel(), buffer.data(), buffer.size()));
      if (got <= 0) {
        const std::string outcome = child.finish();
        if (child.kill() != 0) {
          throw Error(ErrorCode::kFailed,
                      fmt::format("{} failed ({}); {}", command.front(), outcome, remedy));
        }
        return output;
      }
      output.append(buffer.data(), static_cast<std::size_t>(got));
    }
  }
  throw Error(ErrorCode::kUnavailable, command.front() + " timed out; check the Slurm controller");
}

std::string slurm_batch_script(const SlurmOptions& options) {
  std::string script = "exec";
  for (const std::string& word : options.node_command) {
    script += " '";
    for (const char character : word) {
      script += character == '\'' ? R"('\'')" : std::string(1, character);
    }
    script += '\'';
  }
  if (options.is_remote) {
    script += " --host 0.0.0.0 --advertise $(uname -n)";
  }
  return script + " --name slurm-$SLURM_JOB_ID";
}

class SlurmGroup final : public NodeGroup {
 public:
  explicit SlurmGroup(SlurmOptions options) : options_(std::move(options)) {}

  [[nodiscard]] std::uint32_t size() const override {
    return static_cast<std::uint32_t>(pending_.size() + started_.size());
  }

  void refresh() override {
    std::istringstream listing(
        run_slurm_command({"squeue",
                           "--me",
                           "--all",
                           "--noheader",
                           "--name=" + options_.job_name,
                           "--states=PENDING,CONFIGURING,RUNNING,SUSPENDED,FAILED",
                           "--format=%A %T"}));
    std::set<std::uint64_t> known = std::exchange(pending_, {});
    known.merge(std::exchange(started_, {}));
    std::uint64_t failed = 0;
    std::string state;
    for (std::uint64_t id = 0; listing >> id >> state;) {
      if (state != "FAILED") {
        (state == "PENDING" ? pending_ : started_).insert(id);
      } else if (known.contains(id)) {
        failed = id;
      }
    }
    if (failed != 0) {
      throw Error(ErrorCode::kFailed,
                  fmt::format("the node in Slurm job {0} failed; see its output (by default "
                              "slurm-{0}.out in the coordinator's working directory)",
                              failed));
    }
  }

  void resize(std::uint32_t nodes) override {
    if (nodes > size()) {
      submit(nodes - size());
    } else if (nodes < size()) {
      cancel(size() - nodes);
    }
  }

 private:
  void submit(std::uint32_t count) {
    // The last occurrence of an option wins.
    std::vector<std::string> command = {"sbatch", fmt::format("--cpus-per-task={}", options_.cpus)};
    command.insert(command.end(), options_.sbatch_options.begin(), options_.sbatch_options.end());
    command.insert(command.end(),
                   {"--parsable",
                    "--ntasks=1",
                    "--no-requeue",
                    "--job-name=" + options_.job_name,
                    "--wrap=" + slurm_batch_script(options_)});
    const std::vector<std::string> secrets = options_.secrets();
    for (std::uint32_t n = 0; n < count; ++n) {
      const std::string output =
          run_slurm_command(command, "check --sbatch-options and --node-slots", secrets);
      const auto id = parse_integer<std::uint64_t>(output.substr(0, output.find_first_of(";\n")));
      if (!id) {
        throw Error(ErrorCode::kFailed, "sbatch printed no job ID; check --sbatch-options");
      }
      pending_.insert(*id);
    }
  }

  /// Cancels pending jobs first, and then the newest, whose caches are the coldest.
  void cancel(std::uint32_t count) {
    std::vector<std::uint64_t> surplus(pending_.rbegin(), pending_.rend());
    surplus.insert(surplus.end(), started_.rbegin(), started_.rend());
    surplus.resize(count);
    std::vector<std::string> command = {"scancel", "--quiet"};
    for (const std::uint64_t id : surplus) {
      command.push_back(std::to_string(id));
    }
    run_slurm_command(command);
    for (const std::uint64_t id : surplus) {
      pending_.erase(id);
      started_.erase(id);
    }
  }

  const SlurmOptions options_;
  std::set<std::uint64_t> pending_;  // Job IDs.
  std::set<std::uint64_t> started_;
};

}  // namespace

std::unique_ptr<NodeGroup> make_slurm_group(SlurmOptions options) {
  return std::make_unique<SlurmGroup>(std::move(options));
}

}  // namespace gradmill::coordinator
