#include "ml/crosses/cross_search.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <set>
#include <utility>

#include "base/stop.h"
#include "ml/crosses/cross.h"
#include "ml/numerics/bin_thresholds.h"

namespace gradmill::ml {
namespace {

/// About 1,500 crosses are tried, so chance alone passes this z score in one table of 200.
constexpr double kSignificantZ = 4.5;
/// Likewise for a single key, whose few levels give the score a heavier tail.
constexpr double kSignificantZOfKey = 5.5;
constexpr double kPromisingZ = 3;
constexpr std::size_t kPairedKeysMax = 36;
constexpr std::size_t kExtendingKeysMax = 64;

struct ScoredCross {
  std::vector<std::size_t> keys;
  CellEffect effect{};

  [[nodiscard]] double gain() const {
    return keys.size() == 1 ? effect.mean_gain : effect.sparse_gain + effect.size_gain;
  }
};

/// Returns the quantile bin of each value. Missing values have a bin of their own.
KeyLevels quantile_levels(std::span<const double> values) {
  constexpr std::size_t kSortedMax = 512;
  const std::size_t bins = values.size() < 1000 ? 8 : values.size() < 8000 ? 16 : 32;
  const auto narrowed = [](double value) {
    return static_cast<float>(std::clamp(value, -1e38, 1e38));
  };
  std::vector<float> sorted;
  for (std::size_t row = 0; row < values.size(); row += 1 + values.size() / kSortedMax) {
    if (std::isfinite(values[row])) {
      sorted.push_back(narrowed(values[row]));
    }
  }
  std::ranges::sort(sorted);
  const std::vector<float> thresholds = bin_thresholds(sorted, bins);
  KeyLevels levels = {std::vector<std::uint32_t>(values.size()),
                      static_cast<std::uint32_t>(thresholds.size() + 2)};
  std::ranges::transform(values, levels.of_row.begin(), [&](double value) {
    return std::isfinite(value) ? bin_of(thresholds, narrowed(value)) : levels.count - 1;
  });
  return levels;
}

void sort_by_gain(std::vector<ScoredCross>& crosses) {
  std::ranges::stable_sort(crosses, std::greater(), &ScoredCross::gain);
}

class CrossSearch {
 public:
  CrossSearch(std::span<const SearchKey> keys, Residuals residuals, const SearchOptions& options)
      : keys_(keys),
        options_(options),
        residuals_(std::move(residuals)),
        whole_(SampleCells::whole(keys.front().levels.of_row.size())) {}

  SearchResult run() {
    remove_single_keys();
    if (options_.crosses_max == 0) {
      return std::move(result_);
    }
    const std::vector<std::size_t> paired = paired_keys();
    std::vector<ScoredCross> beam;
    beam.reserve(paired.size());
    for (const std::size_t key : paired) {
      beam.push_back({{key}});
    }
    beam = best_of(extend(beam, paired), 10);
    beam = best_of(extend(beam, strongest(kExtendingKeysMax)), 4);
    static_cast<void>(extend(beam, strongest(kExtendingKeysMax)));
    accept_greedily();
    return std::move(result_);
  }

  std::vector<std::size_t> run(
      const std::function<Proposals(std::span<const std::size_t>)>& propose) {
    remove_single_keys();
    const Proposals proposals = propose(ranked_);
    const std::vector<ScoredCross> best = best_proposals(proposals);
    if (best.empty()) {
      return {};
    }
    std::vector<SearchKey> keys;
    keys.reserve(best.size());
    for (const ScoredCross& number : best) {
      keys.push_back({quantile_levels(proposals.values_of(number.keys.front()))});
    }
    CrossSearch among_best(keys, std::move(residuals_), options_);
    for (std::size_t n = 0; n < best.size(); ++n) {
      among_best.candidates_.push_back({{n}, best[n].effect});
    }
    among_best.accept_greedily();
    std::vector<std::size_t> found;
    found.reserve(among_best.result_.crosses.size());
    for (const FoundCross& accepted : among_best.result_.crosses) {
      found.push_back(best[accepted.keys.front()].keys.front());
    }
    return found;
  }

 private:
  /// Scores each proposal alone. The levels of all would take too much memory to keep.
  [[nodiscard]] std::vector<ScoredCross> best_proposals(const Proposals& proposals) {
    constexpr std::size_t kKeptMax = 96;
    std::vector<ScoredCross> best;
    for (std::size_t n = 0; n < proposals.count; ++n) {
      throw_if_stopped(options_.stop);
      const KeyLevels levels = quantile_levels(proposals.values_of(n));
      const KeyLevels* const key = &levels;
      if (ScoredCross number = {{n}, residuals_.measure(whole_, {&key, 1}).front()};
          is_acceptable(number)) {
        best.push_back(std::move(number));
      }
    }
    sort_by_gain(best);
    best.resize(std::min(best.size(), kKeptMax));
    return best;
  }

  [[nodiscard]] std::span<const std::size_t> strongest(std::size_t count) const {
    return std::span(ranked_).first(std::min(count, ranked_.size()));
  }

  /// Prefers nominal keys and the best key of each source to further resolutions of a source: a
  /// column without an effect of its own, such as a year, may have one in a cross.
  [[nodiscard]] std::vector<std::size_t> paired_keys() const {
    std::vector<std::size_t> preferred;
    std::vector<std::size_t> others;
    std::set<std::uint32_t> sources;
    for (const std::size_t key : ranked_) {
      if (keys_[key].is_nominal) {
        preferred.push_back(key);
      } else if (!options_.starts_nominal) {
        (sources.insert(keys_[key].source).second ? preferred : others).push_back(key);
      }
    }
    preferred.insert(preferred.end(), others.begin(), others.end());
    preferred.resize(std::min(preferred.size(), kPairedKeysMax));
    return preferred;
  }

  [[nodiscard]] SampleCells cells_of(std::span<const std::size_t> keys) const {
    throw_if_stopped(options_.stop);
    SampleCells cells = whole_;
    for (const std::size_t key : keys) {
      cells = cells.divided_by(keys_[key].levels);
    }
    return cells;
  }

  [[nodiscard]] std::vector<CellEffect> measure(std::span<const std::size_t> parent,
                                                std::span<const std::size_t> added) {
    std::vector<const KeyLevels*> levels;
    for (const std::size_t key : added) {
      levels.push_back(&keys_[key].levels);
    }
    return residuals_.measure(cells_of(parent), levels);
  }

  [[nodiscard]] CellEffect measure(std::span<const std::size_t> cross) {
    return measure(cross.first(cross.size() - 1), cross.last(1)).front();
  }

  /// Backfits an additive model, and ranks the keys by their effects on the original labels.
  void remove_single_keys() {
    ranked_.resize(keys_.size());
    std::iota(ranked_.begin(), ranked_.end(), 0U);
    const std::vector<CellEffect> effects = measure({}, ranked_);
    std::ranges::transform(
        effects, std::back_inserter(result_.prior_rows), &CellEffect::prior_rows);
    std::ranges::stable_sort(ranked_, std::greater(), [&](std::size_t key) {
      // Without a significant effect, nominal keys are the most likely to matter in a cross.
      const CellEffect& effect = effects[key];
      return std::pair(effect.z > 2 ? effect.mean_gain + effect.size_gain : 0,
                       keys_[key].is_nominal);
    });
    std::vector<std::size_t> order = ranked_;
    std::ranges::stable_sort(order, {}, [&](std::size_t key) { return keys_[key].stage; });
    result_.is_informative.resize(keys_.size());
    for (int pass = 0; pass < (options_.crosses_max > 0 ? 2 : 1); ++pass) {
      for (const std::size_t key :
           pass == 0 ? std::span<const std::size_t>(order) : strongest(kExtendingKeysMax)) {
        const CellEffect effect = measure({&key, 1});
        if (pass == 0) {
          result_.is_informative[key] = effect.z > kPromisingZ || effect.size_gain > 0;
        }
        if (effect.z > 2 || effect.size_gain > 0) {
          residuals_.remove(cells_of({&key, 1}), effect);
        }
      }
    }
  }

  /// Returns whether `key` can be added to `parent`, and that cross has not been tried.
  [[nodiscard]] bool is_new(std::vector<std::size_t> parent, std::size_t key) {
    std::uint64_t room = kCellNumbersMax / keys_[key].levels.count;
    for (const std::size_t other : parent) {
      room = keys_[other].source == keys_[key].source ? 0 : room / keys_[other].levels.count;
    }
    parent.push_back(key);
    std::ranges::sort(parent);
    return room > 0 && tried_.insert(std::move(parent)).second;
  }

  [[nodiscard]] bool is_acceptable(const ScoredCross& cross) const {
    const CellEffect& effect = cross.effect;
    return (cross.keys.size() == 1
                ? effect.z > kSignificantZOfKey
                : effect.z > kSignificantZ || effect.size_gain > options_.gain_min) &&
           cross.gain() > options_.gain_min;
  }

  /// Adds each of `added` to each of `parents`, and returns the promising results.
  [[nodiscard]] std::vector<ScoredCross> extend(std::span<const ScoredCross> parents,
                                                std::span<const std::size_t> added) {
    std::vector<ScoredCross> promising;
    for (const ScoredCross& parent : parents) {
      std::vector<std::size_t> keys;
      std::ranges::copy_if(added, std::back_inserter(keys), [&](std::size_t key) {
        return is_new(parent.keys, key);
      });
      const std::vector<CellEffect> effects = measure(parent.keys, keys);
      for (std::size_t n = 0; n < keys.size(); ++n) {
        ScoredCross cross = {parent.keys, effects[n]};
        cross.keys.push_back(keys[n]);
        // A key that follows from the others, such as the distance of a route, changes nothing.
        if ((cross.effect.z > kPromisingZ || cross.effect.size_gain > 0) &&
            std::abs(cross.gain() - parent.gain()) > 0.02 * parent.gain()) {
          promising.push_back(std::move(cross));
        }
      }
    }
    std::ranges::copy_if(promising, std::back_inserter(candidates_), [&](const ScoredCross& cross) {
      return is_acceptable(cross);
    });
    return promising;
  }

  /// Returns the best crosses that have different sources. Half are chosen by their cells' means
  /// alone, because one skewed column can give all of its crosses a gain by size.
  [[nodiscard]] std::vector<ScoredCross> best_of(std::vector<ScoredCross> crosses,
                                                 std::size_t count) const {
    std::set<std::set<std::uint32_t>> seen;
    std::vector<ScoredCross> best;
    const auto fill = [&](std::size_t size) {
      for (const ScoredCross& cross : crosses) {
        std::set<std::uint32_t> sources;
        for (const std::size_t key : cross.keys) {
          sources.insert(keys_[key].source);
        }
        if (best.size() < size && seen.insert(std::move(sources)).second) {
          best.push_back(cross);
        }
      }
    };
    std::ranges::stable_sort(
        crosses, std::greater(), [](const ScoredCross& cross) { return cross.effect.sparse_gain; });
    fill(count / 2);
    sort_by_gain(crosses);
    fill(count);
    return best;
  }

  /// Gains rarely rise, so only the best candidate is scored again (Minoux 1978).
  void accept_greedily() {
    constexpr int kScoresMax = 120;
    for (int scores = 0; scores < kScoresMax && !candidates_.empty() &&
                         result_.crosses.size() < options_.crosses_max;
         ++scores) {
      sort_by_gain(candidates_);
      ScoredCross& best = candidates_.front();
      best.effect = measure(best.keys);
      if (is_acceptable(best)) {
        // The tolerance grows, so that the scores suffice for all crosses.
        const double tolerance =
            0.8 * (1 - static_cast<double>(scores * scores) / (kScoresMax * kScoresMax));
        if (candidates_.size() > 1 && best.gain() < tolerance * candidates_[1].gain()) {
          continue;
        }
        result_.crosses.push_back({best.keys, best.effect.prior_rows});
        residuals_.remove(cells_of(best.keys), best.effect);
      }
      candidates_.erase(candidates_.begin());
    }
  }

  const std::span<const SearchKey> keys_;
  const SearchOptions& options_;
  Residuals residuals_;
  const SampleCells whole_;
  std::vector<std::size_t> ranked_;
  std::set<std::vector<std::size_t>> tried_;
  std::vector<ScoredCross> candidates_;
  SearchResult result_;
};

}  // namespace

SearchResult search_crosses(std::span<const SearchKey> keys,
                            Residuals residuals,
                            const SearchOptions& options) {
  return keys.empty() ? SearchResult() : CrossSearch(keys, std::move(residuals), options).run();
}

std::vector<std::size_t> search_numbers(
    std::span<const SearchKey> keys,
    Residuals residuals,
    const SearchOptions& options,
    const std::function<Proposals(std::span<const std::size_t>)>& propose) {
  return keys.empty() ? std::vector<std::size_t>()
                      : CrossSearch(keys, std::move(residuals), options).run(propose);
}

}  // namespace gradmill::ml
