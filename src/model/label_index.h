// Finds the class of a label.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "table/cell_text.h"
#include "table/number_index.h"
#include "table/unicode.h"

namespace gradmill::model {

/// Looks up a label by its text, or else by its escaped text in a CSV file, its NFC form or its
/// number. Immutable and thread-safe.
class LabelIndex {
 public:
  /// `labels` are a model's classes.
  explicit LabelIndex(std::span<const std::string> labels) : by_number_(labels) {
    for (std::size_t n = 0; n < labels.size(); ++n) {
      by_text_.emplace(labels[n], n);
    }
    for (std::size_t n = 0; n < labels.size(); ++n) {  // Version 0.4 did not normalise its labels.
      by_text_.emplace(table::normalized_text(labels[n]), n);
    }
  }

  /// Returns the class index of `label`, or nullopt if it is unknown.
  [[nodiscard]] std::optional<std::size_t> find(const std::string& label) const {
    auto found = by_text_.find(label);
    if (found == by_text_.end()) {
      found = by_text_.find(table::normalized_text(table::unescape_formula(label)));
    }
    return found == by_text_.end() ? by_number_.find(label) : found->second;
  }

 private:
  std::map<std::string, std::size_t> by_text_;
  table::NumberIndex by_number_;
};

}  // namespace gradmill::model
