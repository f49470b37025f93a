// Byte streams from files, pipes or memory, with transparent gzip decompression.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/descriptor.h"

namespace gradmill::table {

class GzipReader;

/// A stream of raw bytes, such as a file or a pipe.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  /// Reads into `buffer` and returns the number of bytes, which is 0 only at the end.
  [[nodiscard]] virtual std::size_t read(std::span<char> buffer) = 0;
  /// Returns the descriptor of the underlying file, or -1.
  [[nodiscard]] virtual int descriptor() const { return -1; }
};

/// Reads a file in chunks, decompressing it if it is gzipped. Constructors and methods that read
/// throw Error(kInvalidInput) on an I/O error or corrupt gzip data. Not thread-safe.
class ByteInput {
 public:
  /// Opens the file at `path` for reading, or standard input for "-".
  explicit ByteInput(const std::string& path);
  /// Reads from `source`. Reading throws after `bytes_max` decompressed bytes.
  ByteInput(std::unique_ptr<ByteSource> source, const std::string& name, std::uint64_t bytes_max);
  /// Reads from memory, without decompression. `bytes` must outlive this object.
  ByteInput(std::string_view bytes, const std::string& name);

  /// Returns the first bytes of the input without consuming them, for file format detection. The
  /// result is empty once read() has been called.
  [[nodiscard]] std::string_view start() const { return start_; }
  /// Appends the next chunk of the decompressed input to `bytes`. Returns false at end of file.
  bool read(std::string& bytes);
  /// Returns the whole input as a seekable file, copying it to a temporary file if necessary. Use
  /// this instead of read(), not after it.
  [[nodiscard]] Descriptor as_file();

  /// Makes read() and check_size() throw Error(kCancelled) after a request of `stop`.
  void stop_on(std::stop_token stop) { stop_ = std::move(stop); }
  [[nodiscard]] const std::stop_token& stop() const noexcept { return stop_; }
  /// Returns the limit on the decompressed size.
  [[nodiscard]] std::uint64_t bytes_max() const noexcept { return bytes_max_; }
  /// Throws if `bytes` exceeds bytes_max(). For readers that expand the input themselves.
  void check_size(std::uint64_t bytes) const;
  [[nodiscard]] bool is_in_memory() const noexcept { return source_ == nullptr; }
  /// Returns whether the input is gzipped.
  [[nodiscard]] bool is_compressed() const;
  /// Returns the file name to use in messages.
  [[nodiscard]] const std::string& name() const noexcept { return name_; }

 private:
  struct Close {
    void operator()(GzipReader* reader) const noexcept;
  };

  std::string name_;
  std::unique_ptr<ByteSource> source_;  // Null when reading from memory.
  std::unique_ptr<GzipReader, Close> reader_;
  std::string start_;
  std::stop_token stop_;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t bytes_max_ = UINT64_MAX;
};

/// Throws Error(kInvalidInput) about the file `name` if `bytes` exceeds `bytes_max`.
void check_decompressed_size(const std::string& name, std::uint64_t bytes, std::uint64_t bytes_max);

}  // namespace gradmill::table
