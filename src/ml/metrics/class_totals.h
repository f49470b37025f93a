// The metrics that depend only on predicted classes, following the definitions of scikit-learn.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace gradmill::ml {

/// The summed weights of a class's row, column and diagonal cell in a confusion matrix.
struct ClassTotals {
  double rows = 0;
  double predictions = 0;
  double correct = 0;

  [[nodiscard]] double f1() const { return correct > 0 ? 2 * correct / (rows + predictions) : 0; }
};

/// Adds a row to the totals of all classes. An index that is out of range belongs to no class.
inline void count_prediction(std::span<ClassTotals> classes,
                             std::uint32_t label,
                             std::uint32_t predicted,
                             double weight) {
  if (label < classes.size()) {
    classes[label].rows += weight;
    classes[label].correct += label == predicted ? weight : 0;
  }
  if (predicted < classes.size()) {
    classes[predicted].predictions += weight;
  }
}

/// Returns `balanced_accuracy`, `f1`, `f1_macro` or `mcc`, and for any other name the accuracy.
/// `f1` is that of `positive_class` if there are two classes, and otherwise the macro average.
[[nodiscard]] double class_score(std::string_view metric,
                                 std::span<const ClassTotals> classes,
                                 std::uint32_t positive_class);

}  // namespace gradmill::ml
