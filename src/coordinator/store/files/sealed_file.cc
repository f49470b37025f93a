#include "coordinator/store/files/sealed_file.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <fstream>
#include <iterator>
#include <utility>

#include "base/checksum.h"
#include "coordinator/store/files/file_identity.h"

namespace gradmill::coordinator {
namespace {

static_assert(std::endian::native == std::endian::little, "numbers are copied as they lie");

constexpr std::string_view kMagic = "GMSTATE1";

template <class Number>
void put(std::string& bytes, Number number) {
  char raw[sizeof number];
  std::memcpy(raw, &number, sizeof number);
  bytes.append(raw, sizeof number);
}

/// Takes a number off the front of `bytes`, which are long enough.
template <class Number>
Number take(std::string_view& bytes) {
  Number number{};
  std::memcpy(&number, bytes.data(), sizeof number);
  bytes.remove_prefix(sizeof number);
  return number;
}

struct Head {
  std::uint64_t commit = 0;
  std::vector<SectionSum> sections;
};

/// What head_of() wrote at the front of `bytes`.
std::optional<Head> head_in(std::string_view bytes, FileKind kind, std::size_t sections) {
  const std::size_t size = head_bytes(sections);
  if (bytes.size() < size || !bytes.starts_with(start_of(kind))) {
    return std::nullopt;
  }
  std::string_view rest = bytes.substr(start_of(kind).size());
  if (take<std::uint32_t>(rest) != sections) {
    return std::nullopt;
  }
  Head head;
  head.commit = take<std::uint64_t>(rest);
  for (std::size_t i = 0; i < sections; ++i) {
    const auto section_bytes = take<std::uint64_t>(rest);
    head.sections.push_back({section_bytes, take<std::uint64_t>(rest)});
  }
  const bool is_sound =
      take<std::uint64_t>(rest) == checksum(bytes.substr(0, size - sizeof(std::uint64_t)));
  return is_sound ? std::optional(std::move(head)) : std::nullopt;
}

std::optional<Head> read_head(std::ifstream& file, FileKind kind, std::size_t sections) {
  std::string bytes(head_bytes(sections), '\0');
  file.read(bytes.data(), std::ssize(bytes));
  return file ? head_in(bytes, kind, sections) : std::nullopt;
}

}  // namespace

std::string start_of(FileKind kind) {
  std::string start(kMagic);
  put(start, static_cast<std::uint32_t>(kind));
  return start;
}

SectionSum sum_of(std::string_view section) { return {section.size(), checksum(section)}; }

std::size_t head_bytes(std::size_t sections) {
  return kMagic.size() + 2 * sizeof(std::uint32_t) + sizeof(std::uint64_t) +
         sections * 2 * sizeof(std::uint64_t) + sizeof(std::uint64_t);
}

std::string head_of(FileKind kind, std::uint64_t commit, std::span<const SectionSum> sections) {
  std::string head = start_of(kind);
  put(head, static_cast<std::uint32_t>(sections.size()));
  put(head, commit);
  for (const SectionSum& section : sections) {
    put(head, section.bytes);
    put(head, section.sum);
  }
  put(head, checksum(head));
  return head;
}

FileContent seal(FileKind kind,
                 std::uint64_t commit,
                 std::span<const std::string_view> sections,
                 FileContent content) {
  std::vector<SectionSum> sums;
  std::transform(sections.begin(), sections.end(), std::back_inserter(sums), sum_of);
  content.parts.assign(1, content.keep(head_of(kind, commit, sums)));
  content.parts.insert(content.parts.end(), sections.begin(), sections.end());
  return content;
}

std::optional<Sealed> unseal(std::string_view bytes, FileKind kind, std::size_t sections) {
  const std::optional<Head> head = head_in(bytes, kind, sections);
  if (!head) {
    return std::nullopt;
  }
  Sealed sealed{head->commit, {}};
  std::string_view rest = bytes.substr(head_bytes(sections));
  for (const auto& [size, sum] : head->sections) {
    if (size > rest.size() || checksum(rest.substr(0, size)) != sum) {
      return std::nullopt;
    }
    sealed.sections.push_back(rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return rest.empty() ? std::optional(std::move(sealed)) : std::nullopt;
}

std::optional<SealedFront> read_front(const std::string& path,
                                      FileKind kind,
                                      std::size_t sections,
                                      std::uint64_t text_bytes_max) {
  std::optional<std::ifstream> file = open_real_file(path);
  if (!file) {
    return std::nullopt;
  }
  std::optional<SealedFront> front;
  const std::optional<Head> head = read_head(*file, kind, sections);
  if (head && head->sections[0].bytes <= text_bytes_max) {
    std::string text(head->sections[0].bytes, '\0');
    if (file->read(text.data(), std::ssize(text)) && checksum(text) == head->sections[0].sum) {
      front = SealedFront{head->commit, std::move(text)};
    }
  }
  if (file->bad()) {
    throw unreadable(path, EIO);
  }
  return front;
}

bool has_whole_length(const std::string& path, FileKind kind, std::size_t sections) {
  if (!is_real_file(path)) {
    return false;
  }
  std::ifstream file(path, std::ios::binary);
  const std::optional<Head> head = read_head(file, kind, sections);
  if (!head) {
    return false;
  }
  std::uint64_t bytes = head_bytes(sections);
  for (const SectionSum& section : head->sections) {
    bytes += section.bytes;
  }
  return is_file_of(path, bytes);
}

}  // namespace gradmill::coordinator
