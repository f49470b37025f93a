// Folders of jobs, which come and go with something in them: an empty one would not tell whose it
// is.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/store/files/file_system.h"

namespace gradmill::coordinator {

/// The file in a job's folder that tells whose the folder is.
inline constexpr std::string_view kDefinitionName = "job";

/// A free name beside the folder that it has while it may be empty. Nobody else calls folders so.
[[nodiscard]] std::string unfinished_name(const std::string& folder);
/// Whether the path is that of a folder with such a name.
[[nodiscard]] bool is_unfinished(const std::string& folder);

/// Names of the files in the folder of a job that the store wrote; that of its definition comes
/// last.
[[nodiscard]] std::vector<std::string> own_files_in(const std::string& folder);
/// Those of them that do not have their names yet.
[[nodiscard]] std::vector<std::string> temporary_files_in(const std::string& folder);

/// Removes these files, in order, and with them the folder if nothing else is in it. Throws
/// std::system_error.
void remove_from(const std::string& folder, std::span<const std::string> names, FileSystem& files);
/// Whether remove_from() with own_files_in() would take more than a moment, so that hide() should
/// do instead.
[[nodiscard]] bool is_removed_in_parts(const std::string& folder);
/// Puts own_files_in() the folder under an unfinished_name(), by which they are no job any more,
/// and returns that. Files of others stay where they are; beside such, what cannot be moved is
/// removed. Throws std::system_error.
[[nodiscard]] std::string hide(const std::string& folder, FileSystem& files);
/// The first of own_files_in(): as many as can be removed in a moment, and one at least.
[[nodiscard]] std::vector<std::string> some_own_files_in(const std::string& folder);
/// Removes all that the store wrote in the folder, if the disk obeys.
void try_remove_job(FileSystem& files, const std::string& folder);

}  // namespace gradmill::coordinator
