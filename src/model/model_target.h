// What a model predicts. A model is replaced only by one with the same target.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/formats/model_file.h"

namespace gradmill::model {

/// The task, the label columns and the classes of a model. A value; thread-safe.
struct ModelTarget {
  enum class Task { kClassification, kMultiLabel, kRegression, kEmbedding };

  Task task = Task::kClassification;
  /// Empty for images, single texts, and the last columns of a table without a header.
  std::vector<std::string> columns{};
  std::vector<std::string> classes{};  ///< Empty unless the task is kClassification.
  std::uint32_t values = 0;            ///< The number of predicted values, if there are no classes.
  bool takes_images = false;

  /// Throws Error(kInvalidInput) if the model's metadata is malformed.
  [[nodiscard]] static ModelTarget of(const formats::ModelFile& model);

  /// Returns whether one model can stand in for the other. New data may add or drop classes, so
  /// they need to share only half of the shorter list.
  [[nodiscard]] bool matches(const ModelTarget& other) const;

  /// Returns a phrase that follows "predicts", such as "the value of 'price'".
  [[nodiscard]] std::string text() const;

  /// Returns the first of NAME, NAME-COLUMN, NAME-COLUMN-TASK, NAME-COLUMN-2, ... that `is_usable`
  /// accepts. It must accept one eventually.
  [[nodiscard]] std::string choose_name(
      const std::string& name, const std::function<bool(const std::string&)>& is_usable) const;
};

/// Returns the names whose model a job probably replaces, the likeliest first, before the job has
/// read its data. `label` is the value of that option, or empty.
[[nodiscard]] std::vector<std::string> names_to_replace(const std::string& name,
                                                        const std::string& label);

/// Returns whether `label` names a column of the model's training table that is not its target.
[[nodiscard]] bool is_other_column(const formats::ModelFile& model, const std::string& label);

/// Throws Error(kInvalidInput) with the code "promotion_refused" unless the targets of the two
/// named versions match.
void check_promoted_target(const std::string& candidate,
                           const ModelTarget& candidate_target,
                           const std::string& incumbent,
                           const ModelTarget& incumbent_target);

}  // namespace gradmill::model
