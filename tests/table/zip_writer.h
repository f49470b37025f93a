// Writes zip archives for tests of the readers, as APPNOTE.TXT 4.3 describes them.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace gradmill::formats {

/// Returns an uncompressed archive of `files`, each a name and its content.
inline std::string write_zip(const std::vector<std::pair<std::string, std::string>>& files) {
  const auto number = [](std::uint64_t value, std::size_t bytes) {
    return std::string(reinterpret_cast<const char*>(&value), bytes);
  };
  std::string archive;
  std::string directory;
  for (const auto& [name, content] : files) {
    const uLong crc = ::crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size());
    const std::string header = number(20, 2) + number(0, 8) + number(crc, 4) +
                               number(content.size(), 4) + number(content.size(), 4) +
                               number(name.size(), 4);
    directory.append("PK\1\2").append(number(20, 2)).append(header).append(10, '\0');
    directory.append(number(archive.size(), 4)).append(name);
    archive.append("PK\3\4").append(header).append(name).append(content);
  }
  return archive + directory + "PK\5\6" + number(0, 4) + number(files.size(), 2) +
         number(files.size(), 2) + number(directory.size(), 4) + number(archive.size(), 4) +
         number(0, 2);
}

}  // namespace gradmill::formats
