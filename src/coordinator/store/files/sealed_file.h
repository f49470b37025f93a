// The envelope of all files of the state folder but shards: any flipped bit and any missing byte
// shows.
//
// Little endian: "GMSTATE1" (8 bytes), u32 kind, u32 sections, u64 commit; of each section u64
// bytes and u64 XXH3; u64 XXH3 of all before; then the sections. Nothing follows.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/store/files/file_batch.h"

namespace gradmill::coordinator {

/// What a file is.
enum class FileKind : std::uint32_t {
  kIdentity = 1,
  kJob = 2,
  kState = 3,
  kWeights = 4,
  kModel = 5,
  kAliases = 6,
  kPredictions = 7,
  kMembers = 8,
  kAccounts = 9,
  kFit = 10
};

/// A file whose checksums hold.
struct Sealed {
  std::uint64_t commit = 0;                ///< Which commit of the folder wrote it.
  std::vector<std::string_view> sections;  ///< Of the bytes given.
};

/// The bytes with which each file of the kind begins.
[[nodiscard]] std::string start_of(FileKind kind);

/// What the front of a file says of a section.
struct SectionSum {
  std::uint64_t bytes = 0;
  std::uint64_t sum = 0;
};
[[nodiscard]] SectionSum sum_of(std::string_view section);

/// Bytes before the first section.
[[nodiscard]] std::size_t head_bytes(std::size_t sections);
[[nodiscard]] std::string head_of(FileKind kind,
                                  std::uint64_t commit,
                                  std::span<const SectionSum> sections);

/// A file of `sections`; they are views of what `content` keeps or the caller does.
[[nodiscard]] FileContent seal(FileKind kind,
                               std::uint64_t commit,
                               std::span<const std::string_view> sections,
                               FileContent content = {});

/// The sections in `bytes`, or nothing if a byte is not as seal() wrote it or there are not exactly
/// `sections`. Checks every size against the file's before it is used.
[[nodiscard]] std::optional<Sealed> unseal(std::string_view bytes,
                                           FileKind kind,
                                           std::size_t sections);

/// What stands before all that is large in a file.
struct SealedFront {
  std::uint64_t commit = 0;
  std::string text;  ///< The first section.
};

/// Reads that alone, if it is as seal() wrote it, `sections` follow each other in the file and the
/// text has at most `text_bytes_max`. Nothing if there is no such file.
[[nodiscard]] std::optional<SealedFront> read_front(const std::string& path,
                                                    FileKind kind,
                                                    std::size_t sections,
                                                    std::uint64_t text_bytes_max);

/// Whether the file has a sound head, and the length that this gives it. Reads the head alone.
[[nodiscard]] bool has_whole_length(const std::string& path, FileKind kind, std::size_t sections);

}  // namespace gradmill::coordinator
