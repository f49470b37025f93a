#include "base/spool.h"

namespace gradmill {

void Spool::append(std::string_view part) {
  constexpr std::size_t kMemoryBytesMax = std::size_t{8} << 20U;
  std::optional<std::uint64_t> offset;
  if (memory_bytes_ + part.size() > kMemoryBytesMax) {
    if (file_ == nullptr) {
      file_ = std::make_unique<SpillFile>();
    }
    offset = file_->append(part);
  }
  parts_.push_back({offset ? std::string() : std::string(part), offset, part.size()});
  memory_bytes_ += parts_.back().bytes.size();
}

void Spool::replay(const std::function<void(std::string_view)>& visit) const {
  std::string buffer;
  for (const Part& part : parts_) {
    if (part.offset) {
      buffer.resize(part.size);
      file_->read(*part.offset, buffer);
    }
    visit(part.offset ? buffer : part.bytes);
  }
}

}  // namespace gradmill
