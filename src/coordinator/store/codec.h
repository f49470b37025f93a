// Converts stored values to and from JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "coordinator/ports/file_store.h"
#include "coordinator/scheduler/record.h"

namespace gradmill::coordinator::storage {

/// The part of a job that changes after submission. See StoredJob for most fields.
struct JobProgress {
  JobState state = JobState::kPending;
  EndReason end;
  std::int64_t ended_ms = 0;
  job::Summary summary;
  NodeTallies tallies;
  std::optional<QueryStatistics> statistics;
  bool result_taken = false;
  FileRef saved_as{};  ///< The version of StateChanged::file; its number is 0 if there is none.
  std::optional<RunInfo> run{};    ///< If it has changed since the submission.
  std::optional<bool> is_named{};  ///< Unknown for the jobs of version 0.4.
};

/// The JSON format of T, which must be one of the types that sql/schema.h lists.
///
/// A Blob is stored as a reference, without its bytes. Numbers round-trip exactly, and invalid
/// UTF-8 is replaced. A missing field keeps its default value, so adding one needs no migration.
template <class T>
struct Codec {
  [[nodiscard]] static std::string encode(const T& value);
  /// Throws Error(kFailed) if the text is invalid.
  [[nodiscard]] static T decode(std::string_view text);
};

template <class T>
[[nodiscard]] std::string serialize(const T& value) {
  return Codec<T>::encode(value);
}

template <class T>
[[nodiscard]] T deserialize(std::string_view text) {
  return Codec<T>::decode(text);
}

}  // namespace gradmill::coordinator::storage
