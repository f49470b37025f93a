// Transparent gzip decompression of a stream of bytes.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <span>
#include <string>

#include "table/byte_input.h"

namespace gradmill::table {

/// Behaves like zlib's gzread(), but needs no file descriptor: it concatenates gzip members,
/// ignores data after the last member, and passes uncompressed input through. Not thread-safe.
class GzipReader {
 public:
  /// `source` must outlive this object. `name` appears in error messages.
  GzipReader(ByteSource& source, std::string name);
  GzipReader(const GzipReader&) = delete;
  GzipReader& operator=(const GzipReader&) = delete;
  ~GzipReader();

  [[nodiscard]] bool is_compressed() const { return is_compressed_; }
  /// Fills `output` unless the input ends, and returns the number of bytes. Throws
  /// Error(kInvalidInput) for corrupt or truncated gzip data.
  [[nodiscard]] std::size_t read(std::span<char> output);

 private:
  /// Buffers at least `bytes` of input. Returns false if the input ends first.
  bool fill(std::size_t bytes);
  [[nodiscard]] bool is_at_member();
  /// Each produces some output, or sets `has_ended_`.
  std::size_t copy_some(std::span<char> output);
  std::size_t inflate_some(std::span<char> output);

  ByteSource& source_;
  const std::string name_;
  std::string input_;  // Read from the source, but not yet consumed.
  z_stream stream_{};
  bool is_compressed_ = false;
  bool has_ended_ = false;
};

}  // namespace gradmill::table
