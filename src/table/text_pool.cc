#include "table/text_pool.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/binary_codec.h"
#include "base/checksum.h"
#include "base/number_text.h"
#include "base/secret_hash.h"

namespace gradmill::table {
namespace {

/// Returns this thread's shared spill file. One file per pool would exhaust the file descriptors on
/// a wide table.
std::shared_ptr<SpillFile> spill_file_of_thread() {
  thread_local std::weak_ptr<SpillFile> last;
  std::shared_ptr<SpillFile> file = last.lock();
  if (file == nullptr) {
    last = file = std::make_shared<SpillFile>();
  }
  return file;
}

}  // namespace

std::string_view TextPool::stored_bytes(std::uint32_t index) const {
  const std::size_t begin = index == 0 ? 0 : entries_[index - 1].end;
  return {bytes_.data() + begin, entries_[index].end - begin};
}

void TextPool::grow_slots() {
  slots_.assign(std::max<std::size_t>(2 * slots_.size(), 4), 0);
  const std::size_t mask = slots_.size() - 1;
  for (std::uint32_t index = 0; index < size(); ++index) {
    std::size_t at = hashes_[index] & mask;
    while (slots_[at] != 0) {
      at = (at + 1) & mask;
    }
    slots_[at] = index + 1;
  }
}

bool TextPool::spill(std::string_view text) {
  constexpr std::size_t kSpillThreshold = 256U << 10U;  // Categorical columns rarely exceed this.
  if (bytes_.size() < kSpillThreshold || text.size() <= kPrefixBytes + sizeof(Extent)) {
    return false;
  }
  if (file_ == nullptr) {
    file_ = spill_file_of_thread();
  }
  const std::optional<std::uint64_t> offset = file_->append(text.substr(kPrefixBytes));
  if (offset) {
    const Extent rest = {*offset, text.size() - kPrefixBytes};
    bytes_.append(text, 0, kPrefixBytes).append(reinterpret_cast<const char*>(&rest), sizeof rest);
  }
  return offset.has_value();
}

std::uint32_t TextPool::intern(std::string_view text) {
  if (2 * size() >= slots_.size()) {
    grow_slots();
  }
  const auto hash = static_cast<std::uint32_t>(SecretHash()(text));
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = hash & mask;
  for (; slots_[at] != 0; at = (at + 1) & mask) {
    const std::uint32_t index = slots_[at] - 1;
    if (hashes_[index] == hash &&
        (entries_[index].is_spilled != 0 ? (*this)[index] == text : stored_bytes(index) == text)) {
      return index;
    }
  }
  total_bytes_ += text.size();
  const bool is_spilled = spill(text);
  if (!is_spilled) {
    bytes_ += text;
  }
  hashes_.push_back(hash);
  entries_.push_back({checksum(text), bytes_.size() & INT64_MAX, is_spilled});
  slots_[at] = static_cast<std::uint32_t>(size());
  return slots_[at] - 1;
}

std::string TextPool::operator[](std::uint32_t index) const {
  std::string text(stored_bytes(index));
  if (entries_[index].is_spilled != 0) {
    Extent rest;
    std::memcpy(&rest, &text[kPrefixBytes], sizeof rest);
    text.resize(kPrefixBytes + rest.bytes);
    file_->read(rest.offset, std::span(text).subspan(kPrefixBytes));
  }
  return text;
}

int TextPool::compare(std::uint32_t a, std::uint32_t b) const {
  const int order = prefix(a).compare(prefix(b));
  return order != 0 ? order : (*this)[a].compare((*this)[b]);
}

std::string TextPool::format_cell(Cell cell) const {
  if (cell.is_missing()) {
    return "";
  }
  if (cell.is_text()) {
    return (*this)[cell.text()];
  }
  // Print integers in full: the shortest form of the label 100000 would be 1e+05.
  const double number = cell.number();
  const bool is_whole = std::abs(number) < 1e15 && number == std::floor(number);
  return is_whole ? std::to_string(static_cast<std::int64_t>(number)) : number_text(number);
}

void TextPool::write(BinaryWriter& writer) const {
  writer.write(std::uint64_t{size()});
  for (std::uint32_t n = 0; n < size(); ++n) {
    writer.write((*this)[n]);
  }
}

TextPool TextPool::read(BinaryReader& reader) {
  TextPool texts;
  for (auto left = reader.next<std::uint64_t>(); left > 0; --left) {
    static_cast<void>(texts.intern(reader.take(reader.next<std::uint64_t>())));
  }
  return texts;
}

}  // namespace gradmill::table
