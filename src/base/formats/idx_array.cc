#include "base/formats/idx_array.h"

#include <array>
#include <utility>

#include "base/error.h"

namespace gradmill::formats {
namespace {

constexpr std::size_t kIdxWordBytes = 4;
constexpr char kIdxAxesMax = 4;
constexpr std::string_view kIdxTypes = "\x08\x09\x0B\x0C\x0D\x0E";
constexpr std::array kIdxDtypes = {">u1", ">i1", ">i2", ">i4", ">f4", ">f8"};

}  // namespace

bool has_idx_magic(std::string_view bytes) {
  return bytes.size() >= kIdxWordBytes && bytes[0] == 0 && bytes[1] == 0 &&
         kIdxTypes.find(bytes[2]) != std::string_view::npos && bytes[3] > 0 &&
         bytes[3] <= kIdxAxesMax;
}

NpyArray parse_idx(std::string bytes, const std::string& what) {
  if (!has_idx_magic(bytes)) {
    throw invalid_input(what + " is not an IDX file");
  }
  NpyArray array;
  array.dtype = kIdxDtypes[kIdxTypes.find(bytes[2])];
  array.shape.resize(static_cast<unsigned char>(bytes[3]));
  array.header_bytes = kIdxWordBytes * (1 + array.shape.size());
  if (bytes.size() < array.header_bytes) {
    throw invalid_input(what + " has a truncated header");
  }
  for (std::size_t at = kIdxWordBytes; at < array.header_bytes; ++at) {
    std::uint64_t& size = array.shape[at / kIdxWordBytes - 1];
    size = size << 8U | static_cast<unsigned char>(bytes[at]);
  }
  array.bytes = std::move(bytes);
  return array;
}

}  // namespace gradmill::formats
