// How much of an ensemble job's work is done, although fits differ in cost and stop early.
#pragma once

#include <cstdint>
#include <map>
#include <span>

namespace gradmill::job {

/// Each stage gets a share of the job in proportion to its number of fits, and divides that share
/// by their expected times. A candidate's finished fits show how long its others take, and how
/// early they stop. Not thread-safe.
class EnsembleProgress {
 public:
  struct Fit {
    std::uint32_t index = 0;
    std::uint32_t candidate = 0;
    double work = 1;  ///< See ml::FitCost.
  };

  /// Begins a stage with its unfinished `fits`. All other fits below `planned` have finished, and
  /// the job has at most `bound`.
  void start_stage(std::span<const Fit> fits, std::uint32_t planned, std::uint32_t bound);
  /// Records the ml::FitProgress::fraction of an unfinished fit.
  void advance(std::uint32_t fit, double fraction);
  /// Records that a fit has ended after computing for `seconds`.
  void finish(std::uint32_t fit, double seconds);

  /// Returns Progress::fraction, which never decreases.
  [[nodiscard]] double fraction() const;
  /// Returns Progress::is_steady. While the job still chooses candidates, its remaining work is
  /// unknown. Before its first step, it is starting up.
  [[nodiscard]] bool is_steady() const { return is_steady_ && fraction() > 0; }

 private:
  /// Sums over finished fits.
  struct Measured {
    int fits = 0;
    double seconds = 0;
    double fraction = 0;
  };
  struct OpenFit {
    std::uint32_t candidate = 0;
    double weight = 1;    // The mean in a stage is 1.
    double fraction = 0;  // Of its planned steps.
    double done = 0;      // Of its expected steps.
  };

  void update(OpenFit& fit);
  void update_all();

  std::map<std::uint32_t, OpenFit> open_;
  std::map<std::uint32_t, Measured> by_candidate_;
  Measured all_;
  std::uint32_t planned_ = 0;
  std::uint32_t bound_ = 1;
  double remaining_ = 0;  // The weight of the unfinished parts of `open_`.
  bool is_steady_ = false;
};

}  // namespace gradmill::job
