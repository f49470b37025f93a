#include "base/formats/zip_archive.h"

#include <zip.h>

#include <algorithm>
#include <new>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::formats {
namespace {

constexpr std::uint64_t kDeflateRatioMax = 1032;  // DEFLATE encodes at most 258 bytes in two bits.

struct CloseFile {
  void operator()(zip_file_t* file) const noexcept { zip_fclose(file); }
};

}  // namespace

void ZipReader::Discard::operator()(struct zip* archive) const noexcept { zip_discard(archive); }

ZipReader::ZipReader(const Descriptor& archive, std::size_t entries_max, std::string what)
    : what_(std::move(what)) {
  const auto archive_bytes =
      static_cast<std::uint64_t>(std::max<off_t>(0, ::lseek(archive.get(), 0, SEEK_END)));
  int code = ZIP_ER_OK;
  if (archive_bytes > 0) {  // libzip would accept an empty file as an empty archive.
    Descriptor copy(::fcntl(archive.get(), F_DUPFD_CLOEXEC, 0));
    // Without ZIP_CHECKCONS, which rejects the incomplete local headers of streaming archivers.
    archive_.reset(zip_fdopen(copy.get(), 0, &code));
    if (archive_ != nullptr) {
      copy.release();  // libzip has closed it.
    }
  }
  if (code == ZIP_ER_MEMORY) {
    throw std::bad_alloc();
  }
  require_input(archive_ != nullptr, what_ + " it is not a complete zip archive");
  const auto count = static_cast<std::uint64_t>(zip_get_num_entries(archive_.get(), 0));
  if (count > entries_max) {
    throw invalid_input(
        fmt::format("{} it has {} arrays; at most {} are allowed", what_, count, entries_max));
  }
  std::set<std::string> names;
  std::uint64_t left = archive_bytes;
  for (std::uint64_t i = 0; i < count; ++i) {
    zip_stat_t stat{};
    constexpr zip_uint64_t kNeeded =
        ZIP_STAT_SIZE | ZIP_STAT_COMP_SIZE | ZIP_STAT_COMP_METHOD | ZIP_STAT_ENCRYPTION_METHOD;
    const char* const name = zip_get_name(archive_.get(), i, ZIP_FL_ENC_RAW);
    if (name == nullptr || zip_stat_index(archive_.get(), i, 0, &stat) != 0 ||
        (stat.valid & kNeeded) != kNeeded) {
      throw invalid_input(what_ + " its zip archive is damaged");
    }
    const std::string quoted = in_quotes(name);
    if (!names.insert(name).second) {
      throw invalid_input(what_ + " it has " + quoted + " twice");
    }
    const bool is_deflated = stat.comp_method == ZIP_CM_DEFLATE;
    if (stat.comp_method != ZIP_CM_STORE && !is_deflated) {
      throw invalid_input(what_ + ' ' + quoted +
                          " is compressed with a method other than Deflate; extract it first");
    }
    if (stat.encryption_method != ZIP_EM_NONE) {
      throw invalid_input(what_ + ' ' + quoted + " is encrypted");
    }
    // Reject zip bombs: overlapping entries and impossible compression ratios.
    if (stat.comp_size > left || (is_deflated ? stat.size > stat.comp_size * kDeflateRatioMax
                                              : stat.size != stat.comp_size)) {
      throw invalid_input(fmt::format(
          "{} {} declares {} bytes, more than the archive can contain", what_, quoted, stat.size));
    }
    left -= stat.comp_size;
    entries_.push_back({name, stat.size});
  }
}

std::function<bool(std::string&)> ZipReader::chunk_reader(std::size_t index) const {
  const Entry& entry = entries_.at(index);
  const std::shared_ptr<zip_file_t> file =
      std::unique_ptr<zip_file_t, CloseFile>(zip_fopen_index(archive_.get(), index, 0));
  return [this, &entry, file, left = entry.bytes](std::string& to) mutable {
    const std::size_t bytes = std::min<std::uint64_t>(left, 256U << 10U);
    left -= bytes;
    to.resize(to.size() + bytes);
    char more = 0;
    // The second read reaches the end of the entry, which makes libzip verify the checksum.
    if (file == nullptr ||
        !std::cmp_equal(zip_fread(file.get(), &to[to.size() - bytes], bytes), bytes) ||
        (left == 0 && zip_fread(file.get(), &more, 1) != 0)) {
      throw invalid_input(what_ + ' ' + in_quotes(entry.name) + " is damaged");
    }
    return bytes > 0;
  };
}

}  // namespace gradmill::formats
