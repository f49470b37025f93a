// What the file `identity` of the state folder says.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "coordinator/store/files/file_batch.h"
#include "ml/kernel/kernels.h"

namespace gradmill::coordinator {

/// The newest format of state folders that this program knows. In 1 each prediction job has its
/// model file in its folder; such jobs are still read.
inline constexpr std::uint64_t kStateFormat = 2;

/// Whose the folder is.
struct Identity {
  std::uint64_t format = kStateFormat;
  std::string coordinator;  ///< Random, as old as the folder; empty: not yet known.
  std::uint64_t epoch = 0;  ///< Of the last start.
  /// ml::kKernelNames has those that there are. Earlier folders name none and are of the first.
  std::string kernel = std::string(ml::name_of(ml::KernelChoice::kGradmill));
  std::string folder{};  ///< birth_of() its lock, so that a copy is known; empty: not yet known.
  std::uint32_t keep_jobs = 0;  ///< As in StoredState; 0: not known.
};

/// The file, as commit `commit` writes it.
[[nodiscard]] FileContent identity_file(std::uint64_t commit, const Identity& identity);

/// JSON, pure ASCII.
[[nodiscard]] std::string text_of(const Identity& identity);
/// Throws Damage. What is absent is as in a new Identity, since later formats may leave things out.
[[nodiscard]] Identity identity_of(std::string_view text);

}  // namespace gradmill::coordinator
