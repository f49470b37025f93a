#include "pipeline/plan/split_warnings.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <filesystem>
#include <map>
#include <numeric>

namespace gradmill::pipeline {
namespace {

std::string base_name(const std::string& file) { return std::filesystem::path(file).filename(); }

}  // namespace

std::string duplicate_files_warning(const TableProfile& training, const TableProfile* validation) {
  std::map<std::uint64_t, std::string> names;
  std::string first;
  std::size_t others = 0;
  const auto check_files = [&](const TableProfile& profile, const char* consequence) {
    for (const auto& [file, hash] : profile.totals().file_hashes) {
      const std::string name = base_name(profile.origins().paths.at(file));
      const auto [same, is_new] = names.emplace(hash, name);
      if (!is_new && first.empty()) {
        first = name + " has the same rows as " + same->second + consequence;
      } else if (!is_new) {
        ++others;
      }
    }
  };
  check_files(training, ", so they count twice");
  if (validation != nullptr) {
    check_files(*validation, ", so the validation error is less reliable");
  }
  return first + (others == 0 ? "" : "; other duplicate files: " + std::to_string(others));
}

std::string class_skew_warning(const table::Table& table,
                               const std::vector<std::string>& files,
                               const model::Signature& signature,
                               const std::vector<model::Rows>& shards) {
  if (signature.labels.empty()) {
    return "";
  }
  std::vector<double> class_totals(signature.labels.size());
  std::vector<std::vector<std::uint16_t>> labels;
  for (const model::Rows& shard : shards) {
    for (const std::uint16_t label :
         labels.emplace_back(signature.ground_truth(table, shard).labels)) {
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
      return "the class distribution differs between shards, e.g. " + base_name(files[n]) + " (" +
             std::to_string(own.size()) + " of " + std::to_string(class_totals.size()) +
             " classes present); gd uses each file as a shard, so shuffle the rows "
             "before splitting them";
    }
  }
  return "";
}

}  // namespace gradmill::pipeline
