#include "coordinator/store/files/ahead_files.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <iterator>
#include <numeric>
#include <system_error>
#include <utility>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/room_reserve.h"

namespace gradmill::coordinator {
namespace {

// What large files leave to all others.
constexpr std::uint64_t kLeftForOthers = std::uint64_t{1} << 20U;

bool is_same(std::string_view a, std::string_view b) {
  return a.size() == b.size() && (a.empty() || a.data() == b.data());
}

/// Of a file that is being written and is to have so many.
std::uint64_t bytes_missing(const std::string& path, std::uint64_t bytes) {
  std::error_code failure;
  const std::uintmax_t there = std::filesystem::file_size(path, failure);
  return failure ? bytes : bytes - std::min<std::uint64_t>(bytes, there);
}

}  // namespace

std::uint64_t LargeSections::bytes() const {
  return std::accumulate(
      sections.begin(), sections.end(), std::uint64_t{0}, [](std::uint64_t sum, const auto& one) {
        return sum + one.size();
      });
}

void AheadFiles::write(std::span<const LargeFile> files) {
  const Admitted admitted = admit(files);
  try {
    std::vector<std::vector<SectionSum>> sums;
    sums.reserve(admitted.size());
    for (const auto ahead : admitted) {
      sums.push_back(write_file(*ahead));
    }
    const std::lock_guard lock(mutex_);
    for (std::size_t n = 0; n < admitted.size(); ++n) {
      admitted[n]->sums = std::move(sums[n]);
      admitted[n]->is_durable = true;
    }
  } catch (...) {
    for (const auto ahead : admitted) {
      try_remove(files_, ahead->file->path);
      const std::lock_guard lock(mutex_);
      ahead_.erase(ahead);
    }
    throw;
  }
}

AheadFiles::Admitted AheadFiles::admit(std::span<const LargeFile> files) {
  const std::lock_guard lock(mutex_);
  std::list<Ahead> missing;
  std::map<std::string, std::uint64_t> to_come;
  for (const auto& [large, text_bytes] : files) {
    if (find(large.sections) == nullptr) {
      Ahead& ahead = missing.emplace_back();
      ahead.file = std::make_shared<RestOfFile>(RestOfFile{next_path(large.kind)});
      ahead.kind = large.kind;
      ahead.sections = large.sections;
      ahead.owners.assign(large.owners.begin(), large.owners.end());
      ahead.text_bytes = text_bytes;
      ahead.bytes = large.bytes() + text_bytes;
      to_come[folder_for(ahead.kind)] += ahead.bytes;
    }
  }
  if (missing.empty()) {
    return {};
  }
  for (const Ahead& ahead : ahead_) {
    if (!ahead.is_durable) {
      to_come[folder_for(ahead.kind)] += bytes_missing(ahead.file->path, ahead.bytes);
    }
  }
  if (find_shortage(to_come, kLeftForOthers)) {
    throw std::system_error(ENOSPC, std::generic_category());
  }
  Admitted admitted;
  for (auto ahead = missing.begin(); ahead != missing.end(); ++ahead) {
    admitted.push_back(ahead);
  }
  ahead_.splice(ahead_.end(), missing);
  return admitted;
}

std::vector<SectionSum> AheadFiles::write_file(const Ahead& ahead) {
  std::string gap = start_of(ahead.kind);  // By which the file is known as the store's.
  gap.resize(head_bytes(ahead.sections.size() + 1) + ahead.text_bytes);
  std::vector<std::string_view> parts = {gap};
  parts.insert(parts.end(), ahead.sections.begin(), ahead.sections.end());
  files_.write(ahead.file->path, parts);
  files_.sync(std::array{ahead.file->path});
  std::vector<SectionSum> sums;
  std::transform(ahead.sections.begin(), ahead.sections.end(), std::back_inserter(sums), sum_of);
  return sums;
}

std::string AheadFiles::next_path(FileKind kind) {
  const std::string start = folder_for(kind) + "/" +
                            std::string(kind == FileKind::kWeights ? kWeightsPrefix
                                        : kind == FileKind::kFit   ? kFitPrefix
                                                                   : "");
  std::string path;
  do {
    path = start + std::to_string(++last_) + std::string(kAheadSuffix);
  } while (is_there(path));
  return path;
}

bool AheadFiles::Ahead::is_needless() const {
  return std::any_of(
      owners.begin(), owners.end(), [](const auto& owner) { return owner.expired(); });
}

const AheadFiles::Ahead* AheadFiles::find(std::span<const std::string_view> sections) const {
  const auto found = std::find_if(ahead_.begin(), ahead_.end(), [&](const Ahead& ahead) {
    // As long as somebody holds the bytes, nothing else can be where they are.
    return ahead.is_durable && !ahead.is_needless() &&
           std::equal(sections.begin(),
                      sections.end(),
                      ahead.sections.begin(),
                      ahead.sections.end(),
                      is_same);
  });
  return found == ahead_.end() ? nullptr : &*found;
}

FileContent AheadFiles::seal(FileKind kind,
                             std::uint64_t commit,
                             std::span<const std::string_view> sections,
                             FileContent content) const {
  const std::lock_guard lock(mutex_);
  const Ahead* const ahead = find(sections.subspan(1));
  if (ahead == nullptr || sections[0].size() > ahead->text_bytes ||
      !is_real_file(ahead->file->path)) {
    return coordinator::seal(kind, commit, sections, std::move(content));
  }
  std::string text(sections[0]);
  text.resize(ahead->text_bytes, ' ');  // Which no reader minds.
  std::vector<SectionSum> sums = {sum_of(text)};
  sums.insert(sums.end(), ahead->sums.begin(), ahead->sums.end());
  content.parts = {content.keep(head_of(kind, commit, sums)), content.keep(std::move(text))};
  content.rest = ahead->file;
  return content;
}

void AheadFiles::forget(std::span<const std::shared_ptr<RestOfFile>> committed) {
  const std::lock_guard lock(mutex_);
  std::erase_if(ahead_, [&](const Ahead& ahead) {
    return std::find(committed.begin(), committed.end(), ahead.file) != committed.end();
  });
}

void AheadFiles::tidy() {
  const std::lock_guard lock(mutex_);
  std::erase_if(ahead_, [&](const Ahead& ahead) {
    if (ahead.is_needless() && !ahead.file->has_name) {
      try_remove(files_, ahead.file->path);
    }
    return ahead.is_needless();
  });
}

std::set<std::string> AheadFiles::paths() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> paths;
  for (const Ahead& ahead : ahead_) {
    if (!ahead.file->has_name) {
      paths.insert(ahead.file->path);
    }
  }
  return paths;
}

}  // namespace gradmill::coordinator
