// The bytes of tables, from wherever people keep them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/descriptor.h"

struct gzFile_s;

namespace gradmill::table {

/// The bytes of a file, a piece at a time, and unpacked if it is gzip. All that reads throws
/// Error(kInvalidInput) if the file cannot be read or ends amid its packed data. Not thread-safe.
class ByteInput {
 public:
  /// Opens the file, or standard input for "-".
  explicit ByteInput(const std::string& path);
  /// Reads on where `file` stands, and refuses more than `bytes_max` once they are unpacked.
  ByteInput(Descriptor file, const std::string& name, std::uint64_t bytes_max);
  /// Takes the bytes as they are; they must outlive it.
  ByteInput(std::string_view bytes, const std::string& name);

  /// The first piece, which tells what kind of file this is, until read() has handed it out.
  [[nodiscard]] std::string_view start() const { return start_; }
  /// Appends the next piece. Returns whether there was one.
  bool read(std::string& bytes);
  /// Before read(): makes start() all of the file, unless that has more than `bytes_max`. Returns
  /// whether it is.
  [[nodiscard]] bool read_ahead(std::size_t bytes_max);
  /// Instead of read(): all bytes as a file in which one can seek, a temporary one if need be.
  [[nodiscard]] Descriptor as_file();
  /// Begins again. Returns whether it can, which a pipe cannot.
  [[nodiscard]] bool rewind();

  /// What messages call the file.
  [[nodiscard]] const std::string& name() const noexcept { return name_; }

 private:
  struct Close {
    void operator()(gzFile_s* file) const noexcept;
  };

  std::string name_;
  std::unique_ptr<gzFile_s, Close> file_;  // zlib passes on what is not packed.
  int descriptor_ = -1;                    // which file_ owns
  std::string_view given_;                 // instead of a file
  std::string start_;
  std::uint64_t bytes_max_ = UINT64_MAX;
};

}  // namespace gradmill::table
