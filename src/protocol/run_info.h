// Describes a job to people. Nothing here affects the job's result.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"

namespace gradmill {

/// The options that a user has set, by their names in the HTTP API.
using RunOptionValues = std::map<std::string, std::string>;

struct RunInfo {
  // Users can change these three at any time.
  std::string name{};  ///< Need not be unique. If it is empty at submission, one is chosen.
  std::vector<std::string> tags{};
  std::string note{};
  std::string data{};  ///< The training data as the user knows it; empty for data in memory.
  RunOptionValues options{};

  /// Sets `data` and `options`, shortened to their limits. Keeps only the base name of a local
  /// path or a web address, because the rest may be private and means nothing on other machines.
  void record_training(std::string_view path, const RunOptionValues& values);

  friend bool operator==(const RunInfo&, const RunInfo&) = default;
};

void visit_fields(MaybeConst<RunInfo> auto& run, const auto& field) {
  field("name", run.name);
  field("tags", run.tags);
  field("note", run.note);
  field("data", run.data);
  field("options", run.options);
}

/// Returns the leading `values` that a list of thousands of runs can afford, with long ones cut.
[[nodiscard]] RunOptionValues shortened_options(const RunOptionValues& values);

/// Throws Error(kInvalidInput) if a text is too long or is not printable UTF-8.
void check_run_info(const RunInfo& run);

}  // namespace gradmill
