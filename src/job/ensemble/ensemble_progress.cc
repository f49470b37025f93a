#include "job/ensemble/ensemble_progress.h"

#include <algorithm>

namespace gradmill::job {
namespace {

/// A fit that outlasts the others of its candidate is not done yet.
constexpr double kExpectedDoneMax = 0.95;
/// After this many fits, their times also predict those of candidates that have not run yet.
constexpr int kMeasuredFitsMin = 32;

}  // namespace

void EnsembleProgress::start_stage(std::span<const Fit> fits,
                                   std::uint32_t planned,
                                   std::uint32_t bound) {
  planned_ = planned;
  bound_ = bound;
  const bool has_times = std::ranges::all_of(
      fits, [&](const Fit& fit) { return by_candidate_.contains(fit.candidate); });
  double sum = 0;
  for (const Fit& fit : fits) {
    double weight = std::max(1.0, fit.work);
    if (has_times) {
      const Measured& earlier = by_candidate_.at(fit.candidate);
      weight = earlier.seconds / earlier.fits;
    }
    open_[fit.index] = {fit.candidate, weight};
    sum += weight;
  }
  remaining_ = static_cast<double>(open_.size());
  for (auto& [index, fit] : open_) {
    fit.weight *= remaining_ / sum;
  }
  update_all();
}

void EnsembleProgress::advance(std::uint32_t fit, double fraction) {
  OpenFit& open = open_.at(fit);
  open.fraction = std::max(open.fraction, fraction);
  update(open);
}

void EnsembleProgress::finish(std::uint32_t fit, double seconds) {
  const OpenFit ended = open_.extract(fit).mapped();
  remaining_ = open_.empty() ? 0 : remaining_ - ended.weight * (1 - ended.done);
  if (seconds > 0 && ended.fraction > 0) {  // Otherwise it has diverged.
    for (Measured* const sums : {&by_candidate_[ended.candidate], &all_}) {
      *sums = {sums->fits + 1, sums->seconds + seconds, sums->fraction + ended.fraction};
    }
  }
  update_all();
}

double EnsembleProgress::fraction() const {
  return std::max(0.0, planned_ - std::max(0.0, remaining_)) / bound_;
}

void EnsembleProgress::update(OpenFit& fit) {
  const auto own = by_candidate_.find(fit.candidate);
  const Measured& earlier = own != by_candidate_.end() ? own->second : all_;
  const double expected_end = earlier.fits > 0 ? earlier.fraction / earlier.fits : 1;
  const double done =
      std::max({fit.done, fit.fraction, std::min(kExpectedDoneMax, fit.fraction / expected_end)});
  remaining_ -= fit.weight * (done - fit.done);
  fit.done = done;
}

void EnsembleProgress::update_all() {
  bool is_measured = true;
  for (auto& [index, fit] : open_) {
    update(fit);
    is_measured = is_measured && by_candidate_.contains(fit.candidate);
  }
  is_steady_ = planned_ == bound_ && (is_measured || bound_ == 1 || all_.fits >= kMeasuredFitsMin);
}

}  // namespace gradmill::job
