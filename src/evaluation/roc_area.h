// The area under the ROC curve of one class against the others, found a part at a time.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

namespace gradmill::evaluation {

/// The share of all pairs of a row of the class and another one in which the former has the larger
/// score, ties counting half: Mann and Whitney's U. Pairs are counted exactly, so the area does not
/// depend on how the work is divided. Not thread-safe.
class RocArea {
 public:
  /// Scores are numbers, not NaN. None is added after the first advance().
  void add_own(float score) { own_.push_back(score); }
  void add_other(float score) { others_.push_back(score); }

  /// First sorts the fewer of the two kinds of rows, and then compares about a millisecond's worth
  /// of the others with them. Returns whether there is more to do.
  [[nodiscard]] bool advance();
  /// Takes as long as what advance() has left. Nothing unless there are rows of both kinds.
  [[nodiscard]] std::optional<double> value() const;

 private:
  [[nodiscard]] bool has_fewer_own() const { return own_.size() <= others_.size(); }
  [[nodiscard]] bool is_done() const;

  std::vector<float> own_;
  std::vector<float> others_;
  bool is_sorted_ = false;
  std::size_t compared_ = 0;
  double won_by_fewer_ = 0;  // pairs
};

}  // namespace gradmill::evaluation
