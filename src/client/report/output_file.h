// Files that the user asked for.
#pragma once

#include <sstream>
#include <string>

namespace gradmill::client {

/// Refuses a file that could not be written later, before any work is done for it; an empty path is
/// fine. Throws Error(kInvalidInput) naming option and path.
void check_writable(const std::string& option, const std::string& path);

/// A stream that gathers the text of a file. It throws std::bad_alloc when memory runs out, where a
/// plain one would drop the rest of the text without a word.
[[nodiscard]] std::ostringstream text_of_file();

/// Whether both paths lead to one file, by whatever name. Empty paths lead nowhere.
[[nodiscard]] bool is_same_file(const std::string& one, const std::string& other);

/// Refuses an output that is one of the files that the same command reads or writes, by whatever
/// name; `what` says which one. Empty paths are fine. Throws as check_writable().
void check_is_another(const std::string& option,
                      const std::string& path,
                      const std::string& other,
                      const std::string& what);

/// As check_is_another() for all that is read of a table: its file or standard input, the files of
/// its folder, those of labels beside arrays, and the packed copies that are passed over.
void check_is_no_part_of(const std::string& option,
                         const std::string& path,
                         const std::string& table);

}  // namespace gradmill::client
