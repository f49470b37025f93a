#include "engine/split_warnings.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <filesystem>
#include <map>
#include <numeric>

namespace gradmill::engine {
namespace {

/// Of sorted keys: those that another one equals.
std::size_t count_copies(const RowKeys& keys) {
  std::size_t copies = 0;
  for (std::size_t n = 0; n < keys.size(); ++n) {
    copies += (n > 0 && keys[n - 1] == keys[n]) || (n + 1 < keys.size() && keys[n + 1] == keys[n])
                  ? 1U
                  : 0U;
  }
  return copies;
}

std::string without_folder(const std::string& file) {
  return std::filesystem::path(file).filename();
}

}  // namespace

std::string same_files_warning(const DataSet& data,
                               const RowKeys& training,
                               const RowKeys& validation) {
  std::map<std::uint64_t, std::string> names;
  std::string first;
  std::size_t others = 0;
  const auto look_at = [&](const table::Table& table,
                           const RowKeys& keys,
                           const std::vector<std::string>& files,
                           const char* so) {
    std::size_t row = 0;
    for (std::size_t n = 0; n < table.file_ends.size(); ++n) {
      std::uint64_t sum = 0;
      for (; row < table.file_ends[n]; ++row) {
        sum += keys[row];
      }
      const auto [same, is_new] = names.emplace(sum, without_folder(files[n]));
      if (!is_new && first.empty()) {
        first = without_folder(files[n]) + " has the same rows as " + same->second + so;
      } else if (!is_new) {
        ++others;
      }
    }
  };
  look_at(data.training, training, data.files.training, ", so that they count twice");
  if (data.validation) {
    look_at(*data.validation,
            validation,
            data.files.validation,
            ", so that the validation error says less");
  }
  return first + (others == 0 ? "" : "; so it is with " + std::to_string(others) + " more");
}

std::string leak_warning(const RowKeys& training, const RowKeys& validation) {
  const auto shared = std::count_if(validation.begin(), validation.end(), [&](std::uint64_t key) {
    return std::binary_search(training.begin(), training.end(), key);
  });
  const double by_chance = static_cast<double>(count_copies(training) * validation.size()) /
                           static_cast<double>(training.size());
  if (static_cast<double>(shared) <= by_chance + 4 * std::sqrt(by_chance)) {
    return "";
  }
  return std::to_string(shared) + " of " + std::to_string(validation.size()) +
         " validation rows are equal to training rows, so that the validation error looks better "
         "than it is; take them out of one of the tables";
}

std::string copies_warning(const RowKeys& rows) {
  const std::size_t copies = count_copies(rows);
  if (3 * copies < rows.size()) {
    return "";
  }
  return std::to_string(copies) + " of " + std::to_string(rows.size()) +
         " rows are equal to another one; if they are copies, the validation error looks better "
         "than it is: keep one of each";
}

std::string uneven_labels_warning(const DataSet& data,
                                  const Signature& signature,
                                  const std::vector<Rows>& shards) {
  if (signature.labels.empty()) {
    return "";
  }
  std::vector<double> of_all(signature.labels.size());
  std::vector<std::vector<std::uint16_t>> labels;
  for (const Rows& shard : shards) {
    for (const std::uint16_t label :
         labels.emplace_back(signature.truth(data.training, shard).labels)) {
      ++of_all.at(label);
    }
  }
  const double all = std::accumulate(of_all.begin(), of_all.end(), 0.0);
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const auto rows = static_cast<double>(labels[n].size());
    std::map<std::uint16_t, double> own;
    for (const std::uint16_t label : labels[n]) {
      ++own[label];
    }
    double beyond =
        0;  // Rows beyond their class's share: the total variation distance, times the rows.
    for (const auto& [label, count] : own) {
      beyond += std::max(0.0, count - rows * of_all[label] / all);
    }
    if (beyond > rows / 5 + std::sqrt(rows * static_cast<double>(of_all.size())) / 2) {
      return "the shards differ in their labels, as " + without_folder(data.files.training[n]) +
             " with " + std::to_string(own.size()) + " of " + std::to_string(of_all.size()) +
             " labels in other shares than all have; gd keeps a file a shard, so mix the rows "
             "before you split them, or take another --optimizer";
    }
  }
  return "";
}

}  // namespace gradmill::engine
