#include "pipeline/plan/split_warnings.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <filesystem>
#include <map>
#include <numeric>

namespace gradmill::pipeline {
namespace {

/// Counts the keys that equal at least one other key. `keys` must be sorted.
std::size_t count_duplicates(const RowKeys& keys) {
  std::size_t copies = 0;
  for (std::size_t n = 0; n < keys.size(); ++n) {
    copies += (n > 0 && keys[n - 1] == keys[n]) || (n + 1 < keys.size() && keys[n + 1] == keys[n])
                  ? 1U
                  : 0U;
  }
  return copies;
}

std::string base_name(const std::string& file) { return std::filesystem::path(file).filename(); }

}  // namespace

std::string duplicate_files_warning(const DataSet& data,
                                    const RowKeys& training,
                                    const RowKeys& validation) {
  std::map<std::uint64_t, std::string> names;
  std::string first;
  std::size_t others = 0;
  const auto check_files = [&](const table::Table& table,
                               const RowKeys& keys,
                               const std::vector<std::string>& files,
                               const char* consequence) {
    std::size_t row = 0;
    for (std::size_t n = 0; n < table.file_ends.size(); ++n) {
      std::uint64_t sum = 0;
      for (; row < table.file_ends[n]; ++row) {
        sum += keys[row];
      }
      const auto [same, is_new] = names.emplace(sum, base_name(files[n]));
      if (!is_new && first.empty()) {
        first = base_name(files[n]) + " has the same rows as " + same->second + consequence;
      } else if (!is_new) {
        ++others;
      }
    }
  };
  check_files(data.training, training, data.files.training, ", so they count twice");
  if (data.validation) {
    check_files(*data.validation,
                validation,
                data.files.validation,
                ", so the validation error is less reliable");
  }
  return first + (others == 0 ? "" : "; other duplicate files: " + std::to_string(others));
}

std::string leakage_warning(const RowKeys& training, const RowKeys& validation) {
  const auto shared = std::count_if(validation.begin(), validation.end(), [&](std::uint64_t key) {
    return std::binary_search(training.begin(), training.end(), key);
  });
  const double by_chance = static_cast<double>(count_duplicates(training) * validation.size()) /
                           static_cast<double>(training.size());
  if (static_cast<double>(shared) <= by_chance + 4 * std::sqrt(by_chance)) {
    return "";
  }
  return std::to_string(shared) + " of " + std::to_string(validation.size()) +
         " validation rows also occur in the training data, so the validation error is "
         "optimistic; remove them from one of the tables";
}

std::string duplicate_rows_warning(const RowKeys& rows) {
  const std::size_t copies = count_duplicates(rows);
  if (3 * copies < rows.size()) {
    return "";
  }
  return std::to_string(copies) + " of " + std::to_string(rows.size()) +
         " rows have duplicates, which can make the validation error optimistic; remove any "
         "accidental copies";
}

std::string class_skew_warning(const DataSet& data,
                               const model::Signature& signature,
                               const std::vector<model::Rows>& shards) {
  if (signature.labels.empty()) {
    return "";
  }
  std::vector<double> class_totals(signature.labels.size());
  std::vector<std::vector<std::uint16_t>> labels;
  for (const model::Rows& shard : shards) {
    for (const std::uint16_t label :
         labels.emplace_back(signature.ground_truth(data.training, shard).labels)) {
      ++class_totals.at(label);
    }
  }
  const double all = std::accumulate(class_totals.begin(), class_totals.end(), 0.0);
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const auto rows = static_cast<double>(labels[n].size());
    std::map<std::uint16_t, double> own;
    for (const std::uint16_t label : labels[n]) {
      ++own[label];
    }
    // Total variation distance from the overall class distribution, times the number of rows.
    double excess = 0;
    for (const auto& [label, count] : own) {
      excess += std::max(0.0, count - rows * class_totals[label] / all);
    }
    if (excess > rows / 5 + std::sqrt(rows * static_cast<double>(class_totals.size())) / 2) {
      return "the class distribution differs between shards, e.g. " +
             base_name(data.files.training[n]) + " (" + std::to_string(own.size()) + " of " +
             std::to_string(class_totals.size()) +
             " classes present); gd uses each file as a shard, so shuffle the rows "
             "before splitting them";
    }
  }
  return "";
}

}  // namespace gradmill::pipeline
