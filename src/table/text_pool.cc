#include "table/text_pool.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/checksum.h"
#include "base/number_text.h"
#include "base/secret_hash.h"

namespace gradmill::table {
namespace {

/// All pools that a thread fills share a file, or a wide table would use up the descriptors.
std::shared_ptr<SpillFile> spill_file_of_thread() {
  thread_local std::weak_ptr<SpillFile> last;
  std::shared_ptr<SpillFile> file = last.lock();
  if (file == nullptr) {
    last = file = std::make_shared<SpillFile>();
  }
  return file;
}

}  // namespace

std::string_view TextPool::held(std::uint32_t place) const {
  const std::size_t begin = place == 0 ? 0 : entries_[place - 1].end;
  return {bytes_.data() + begin, entries_[place].end - begin};
}

void TextPool::grow_slots() {
  slots_.assign(std::max<std::size_t>(2 * slots_.size(), 4), 0);
  const std::size_t mask = slots_.size() - 1;
  for (std::uint32_t place = 0; place < size(); ++place) {
    std::size_t at = hashes_[place] & mask;
    while (slots_[at] != 0) {
      at = (at + 1) & mask;
    }
    slots_[at] = place + 1;
  }
}

bool TextPool::spill(std::string_view text) {
  constexpr std::size_t kBytesHeld = 256U << 10U;  // Categories hardly have more.
  if (bytes_.size() < kBytesHeld || text.size() <= kBeginningBytes + sizeof(Extent)) {
    return false;
  }
  if (file_ == nullptr) {
    file_ = spill_file_of_thread();
  }
  const std::optional<std::uint64_t> offset = file_->append(text.substr(kBeginningBytes));
  if (offset) {
    const Extent rest = {*offset, text.size() - kBeginningBytes};
    bytes_.append(text, 0, kBeginningBytes)
        .append(reinterpret_cast<const char*>(&rest), sizeof rest);
  }
  return offset.has_value();
}

std::uint32_t TextPool::place_of(std::string_view text) {
  if (2 * size() >= slots_.size()) {
    grow_slots();
  }
  const auto wanted = static_cast<std::uint32_t>(SecretHash()(text));
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = wanted & mask;
  for (; slots_[at] != 0; at = (at + 1) & mask) {
    const std::uint32_t place = slots_[at] - 1;
    if (hashes_[place] == wanted &&
        (entries_[place].is_spilled != 0 ? (*this)[place] == text : held(place) == text)) {
      return place;
    }
  }
  const bool is_spilled = spill(text);
  if (!is_spilled) {
    bytes_ += text;
  }
  hashes_.push_back(wanted);
  entries_.push_back({checksum(text), bytes_.size() & INT64_MAX, is_spilled});
  slots_[at] = static_cast<std::uint32_t>(size());
  return slots_[at] - 1;
}

std::string TextPool::operator[](std::uint32_t place) const {
  std::string text(held(place));
  if (entries_[place].is_spilled != 0) {
    Extent rest;
    std::memcpy(&rest, &text[kBeginningBytes], sizeof rest);
    text.resize(kBeginningBytes + rest.bytes);
    file_->read(rest.offset, std::span(text).subspan(kBeginningBytes));
  }
  return text;
}

int TextPool::compare(std::uint32_t a, std::uint32_t b) const {
  const int order = beginning(a).compare(beginning(b));
  return order != 0 ? order : (*this)[a].compare((*this)[b]);
}

std::string TextPool::in_words(Cell cell) const {
  if (cell.is_gap()) {
    return "";
  }
  if (cell.is_text()) {
    return (*this)[cell.text()];
  }
  // The shortest form of 100000 is 1e+05, which nobody would know for a label.
  const double number = cell.number();
  const bool is_whole = std::abs(number) < 1e15 && number == std::floor(number);
  return is_whole ? std::to_string(static_cast<std::int64_t>(number)) : number_text(number);
}

}  // namespace gradmill::table
