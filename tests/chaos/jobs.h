// Submits the jobs of a run, follows them through faults and compares their results.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "chaos/run_clock.h"
#include "system/cluster.h"

namespace gradmill::chaos {

/// A specification of a job.
struct JobKind {
  std::string name;
  std::vector<std::string> words;     ///< The client's arguments after host and port.
  std::string hash;                   ///< `parameters_sha256` of a run without faults.
  std::string table{};                ///< The training data; empty for the letters dataset.
  std::uint32_t partition_bytes = 0;  ///< If positive, it replaces the default size.
};

/// Returns jobs with different training methods. Each takes a second or two on two processors.
/// Writes a backbone and its images to `directory`.
[[nodiscard]] std::vector<JobKind> job_kinds(const system_test::ScratchDirectory& directory);

/// Stores the data, trains each kind once through `port`, and records the hashes. Throws if a job
/// fails.
void note_hashes(std::vector<JobKind>& kinds, std::uint16_t port);

enum class Outcome {
  kSame,     ///< The hash of the run without faults.
  kWrong,    ///< A different hash.
  kFailed,   ///< The job failed, or the client reported an error other than a lost connection.
  kUnended,  ///< The job timed out.
};

struct JobRun {
  std::string id;
  std::string kind;
  Outcome outcome = Outcome::kUnended;
  std::string why;  ///< Explains any outcome except kSame.
  Seconds began = 0;
  Seconds ended = 0;
  int clients = 0;  ///< The clients that were started, all with the same job id.
};

/// Keeps the coordinator supplied with jobs. Each thread runs one client at a time.
class JobRunner {
 public:
  /// Starts one thread per port. Job ids begin with `prefix`. `clock` must outlive this object.
  JobRunner(std::vector<JobKind> kinds,
            const std::vector<std::uint16_t>& ports,
            std::string prefix,
            const RunClock& clock);
  JobRunner(const JobRunner&) = delete;
  JobRunner& operator=(const JobRunner&) = delete;
  /// Kills clients that still run.
  ~JobRunner();

  /// Starts no further jobs; waits until all have ended, or `timeout` is over.
  [[nodiscard]] std::vector<JobRun> finish(std::chrono::seconds timeout);

 private:
  void work(std::uint16_t port);
  [[nodiscard]] JobRun next_job();
  /// Returns true once the outcome is known.
  [[nodiscard]] bool try_once(const JobKind& kind, std::uint16_t port, JobRun& run);
  [[nodiscard]] const JobKind& kind_of(const JobRun& run) const;

  const std::vector<JobKind> kinds_;
  const std::string prefix_;
  const RunClock& clock_;
  std::atomic<bool> closing_ = false;   // Start no further jobs.
  std::atomic<bool> stopping_ = false;  // Abandon the running jobs.
  std::mutex mutex_;
  std::condition_variable idle_;
  std::size_t working_ = 0;  // guarded by mutex_, like those below
  std::uint64_t submitted_ = 0;
  std::vector<JobRun> ended_;
  std::vector<std::thread> threads_;
};

}  // namespace gradmill::chaos
