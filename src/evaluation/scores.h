// From answers and what is true to metrics, as scikit-learn defines them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "evaluation/roc_area.h"
#include "protocol/metric.h"

namespace gradmill::evaluation {

/// Collects the answers of one model, a row at a time. Its arithmetic is the same on all machines.
/// Not thread-safe.
class Scores {
 public:
  /// Rows by their label and the class that the model says.
  using Confusions = std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t>;

  /// `labels` are those of the model, none if it tells amounts; about `rows` rows are to come.
  Scores(std::vector<std::string> labels, std::uint64_t rows);

  /// A label or an answer beyond the classes is one that the model does not know, or none, and
  /// wrong. `probabilities` are those of all classes, or empty.
  void add(std::uint32_t label, std::uint32_t answer, std::span<const double> probabilities);
  void add(std::span<const double> targets, std::span<const double> amounts);

  /// For who must not be busy for long: after the last row, does a part of what would take
  /// metrics() long. A part sorts half a million probabilities at most. Whether there is more to
  /// do.
  [[nodiscard]] bool rank();

  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  [[nodiscard]] const Confusions& confusions() const { return confusions_; }

  /// The first target and its amount, of evenly spread rows: 1000 at most.
  [[nodiscard]] const std::vector<std::pair<double, double>>& examples() const { return examples_; }
  /// Those of kMetrics that the rows allow. auc, of each class against the rest, f1 and
  /// balanced_accuracy are means over the classes, r2 is one over the targets. Beyond a million
  /// probabilities, auc compares the rows of a class with an even sample of the others.
  [[nodiscard]] Metrics metrics() const;
  /// What one gets who does not look at the features: always the commonest label, or the mean. It
  /// lacks mae.
  [[nodiscard]] Metrics baseline() const;

 private:
  struct OfClass {
    double rows = 0;
    double answers = 0;
    double right = 0;
    RocArea roc;  // by its probability
  };
  /// The square of a double may be too large for one.
  struct OfTarget {
    long double mean = 0;
    long double spread = 0;   // squares about the mean
    long double squares = 0;  // of the errors
    long double distances = 0;
  };

  [[nodiscard]] Metrics of_classes() const;
  [[nodiscard]] Metrics of_amounts() const;

  std::vector<std::string> labels_;
  std::uint64_t sampled_every_;
  std::uint64_t example_every_;
  std::uint64_t rows_ = 0;
  std::uint64_t rows_with_probabilities_ = 0;
  double log_loss_ = 0;
  std::vector<OfClass> classes_;
  std::size_t ranked_ = 0;  // classes
  std::vector<OfTarget> targets_;
  Confusions confusions_;
  std::vector<std::pair<double, double>> examples_;
};

}  // namespace gradmill::evaluation
