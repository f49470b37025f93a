#include "table/gzip_reader.h"

#include <new>
#include <utility>

#include "base/error.h"

namespace gradmill::table {

GzipReader::GzipReader(ByteSource& source, std::string name)
    : source_(source), name_(std::move(name)) {
  constexpr int kGzipWindowBits = MAX_WBITS + 16;
  is_compressed_ = is_at_member();
  if (is_compressed_ && inflateInit2(&stream_, kGzipWindowBits) != Z_OK) {
    throw std::bad_alloc();
  }
}

GzipReader::~GzipReader() {
  if (is_compressed_) {
    ::inflateEnd(&stream_);
  }
}

std::size_t GzipReader::read(std::span<char> output) {
  std::size_t count = 0;
  while (count < output.size() && !has_ended_) {
    const std::span<char> rest = output.subspan(count);
    count += is_compressed_ ? inflate_some(rest) : copy_some(rest);
  }
  return count;
}

bool GzipReader::fill(std::size_t bytes) {
  constexpr std::size_t kBufferBytes = 32U << 10U;
  while (input_.size() < bytes) {
    const std::size_t before = input_.size();
    input_.resize(kBufferBytes);
    input_.resize(before + source_.read(std::span(input_).subspan(before)));
    if (input_.size() == before) {
      return false;
    }
  }
  return true;
}

bool GzipReader::is_at_member() { return fill(2) && input_.starts_with("\x1f\x8b"); }

std::size_t GzipReader::copy_some(std::span<char> output) {
  const std::size_t count =
      input_.empty() ? source_.read(output) : input_.copy(output.data(), output.size());
  input_.erase(0, count);
  has_ended_ = count == 0;
  return count;
}

std::size_t GzipReader::inflate_some(std::span<char> output) {
  fill(1);  // Without input, inflate() reports that it cannot make progress.
  stream_.next_in = reinterpret_cast<Bytef*>(input_.data());
  stream_.avail_in = static_cast<uInt>(input_.size());
  stream_.next_out = reinterpret_cast<Bytef*>(output.data());
  stream_.avail_out = static_cast<uInt>(output.size());
  const int status = ::inflate(&stream_, Z_NO_FLUSH);
  input_.erase(0, input_.size() - stream_.avail_in);
  if (status == Z_STREAM_END) {
    has_ended_ = !is_at_member();
    ::inflateReset(&stream_);
  } else if (status != Z_OK) {
    throw invalid_input(name_ + ": gzip data is corrupt or truncated");
  }
  return output.size() - stream_.avail_out;
}

}  // namespace gradmill::table
