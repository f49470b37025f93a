#include "evaluation/roc_area.h"

#include <algorithm>
#include <span>

namespace gradmill::evaluation {
namespace {

constexpr std::size_t kComparedAtOnce = 16'384;

/// As std::lower_bound() on one value or more, without its branches, which no processor
/// predicts: Khuong and Morin, Array Layouts for Comparison-Based Searching, 2017.
std::size_t count_below(std::span<const float> sorted, float value) {
  std::size_t first = 0;
  for (std::size_t left = sorted.size(); left > 1; left -= left / 2) {
    first += left / 2 * static_cast<std::size_t>(sorted[first + left / 2] < value);
  }
  return first + static_cast<std::size_t>(sorted[first] < value);
}

/// Equal ones count half.
double count_above(std::span<const float> sorted, float value) {
  const std::size_t below = value <= sorted.front() ? 0 : count_below(sorted, value);
  const auto first = sorted.begin() + static_cast<std::ptrdiff_t>(below);
  const auto above = first != sorted.end() && *first == value
                         ? std::upper_bound(first, sorted.end(), value)
                         : first;
  return static_cast<double>((sorted.end() - first) + (sorted.end() - above)) / 2;
}

}  // namespace

bool RocArea::is_done() const {
  return own_.empty() || others_.empty() || compared_ == std::max(own_.size(), others_.size());
}

bool RocArea::advance() {
  if (is_done()) {
    return false;
  }
  std::vector<float>& fewer = has_fewer_own() ? own_ : others_;
  const std::vector<float>& more = has_fewer_own() ? others_ : own_;
  if (!is_sorted_) {
    std::sort(fewer.begin(), fewer.end());
    is_sorted_ = true;
  }
  const std::size_t end = std::min(more.size(), compared_ + kComparedAtOnce);
  for (; compared_ < end; ++compared_) {
    won_by_fewer_ += count_above(fewer, more[compared_]);
  }
  return !is_done();
}

std::optional<double> RocArea::value() const {
  if (!is_done()) {
    RocArea rest = *this;
    while (rest.advance()) {
    }
    return rest.value();
  }
  if (own_.empty() || others_.empty()) {
    return std::nullopt;
  }
  const auto own = static_cast<double>(own_.size());
  const auto others = static_cast<double>(others_.size());
  return (has_fewer_own() ? won_by_fewer_ : own * others - won_by_fewer_) / own / others;
}

}  // namespace gradmill::evaluation
