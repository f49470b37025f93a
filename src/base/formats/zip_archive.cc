#include "base/formats/zip_archive.h"

#include <zip.h>

#include <algorithm>
#include <new>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/check.h"
#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::formats {
namespace {

// A fixed timestamp (1980-01-01, as in NumPy) keeps the output deterministic.
constexpr std::uint16_t kDosTime = 0;
constexpr std::uint16_t kDosDate = 33;

constexpr std::uint64_t kDeflateRatioMax = 1032;  // DEFLATE encodes at most 258 bytes in two bits.

/// Throws std::bad_alloc on failure, since in-memory libzip operations fail for no other reason.
void require(bool done) {
  if (!done) {
    throw std::bad_alloc();
  }
}

struct CloseFile {
  void operator()(zip_file_t* file) const noexcept { zip_fclose(file); }
};

struct FreeSource {
  void operator()(zip_source_t* source) const noexcept { zip_source_free(source); }
};
using Source = std::unique_ptr<zip_source_t, FreeSource>;

void add(zip_t* archive, const ZipContent& content) {
  std::vector<zip_buffer_fragment_t> parts;
  for (const std::string_view bytes : {std::string_view(content.head), content.body}) {
    if (!bytes.empty()) {  // libzip 1.7 miscounts the parts when one is empty.
      // The const_cast is safe: libzip never modifies a buffer that it does not own.
      auto* const data = reinterpret_cast<zip_uint8_t*>(const_cast<char*>(bytes.data()));
      parts.push_back({data, bytes.size()});
    }
  }
  Source source(zip_source_buffer_fragment(archive, parts.data(), parts.size(), 0));
  require(source != nullptr);
  const zip_int64_t index =
      zip_file_add(archive, content.name.c_str(), source.get(), ZIP_FL_ENC_UTF_8);
  require(index >= 0);
  static_cast<void>(source.release());  // The archive now owns the source.
  const auto at = static_cast<zip_uint64_t>(index);
  require(zip_set_file_compression(archive, at, ZIP_CM_STORE, 0) == 0);
  require(zip_file_set_dostime(archive, at, kDosTime, kDosDate, 0) == 0);
}

std::string content_of(zip_source_t* source) {
  zip_stat_t stat{};
  require(zip_source_stat(source, &stat) == 0 && (stat.valid & ZIP_STAT_SIZE) != 0);
  std::string bytes(stat.size, '\0');
  require(zip_source_open(source) == 0);
  const zip_int64_t count = zip_source_read(source, bytes.data(), bytes.size());
  zip_source_close(source);
  require(std::cmp_equal(count, bytes.size()));
  return bytes;
}

/// Opens an in-memory archive. On failure, returns null and stores the libzip error in `code`.
zip_t* open_bytes(std::string_view bytes, int flags, int& code) {
  Source source(zip_source_buffer_create(bytes.data(), bytes.size(), 0, nullptr));
  require(source != nullptr);
  zip_error_t error;
  zip_error_init(&error);
  zip_t* const archive = zip_open_from_source(source.get(), ZIP_RDONLY | flags, &error);
  code = zip_error_code_zip(&error);
  zip_error_fini(&error);
  if (archive != nullptr) {
    static_cast<void>(source.release());  // The archive now owns the source.
  }
  return archive;
}

}  // namespace

std::string write_zip(const std::vector<ZipContent>& contents) {
  GRADMILL_CHECK(!contents.empty());  // libzip does not write empty archives.
  const Source target(zip_source_buffer_create(nullptr, 0, 0, nullptr));
  require(target != nullptr);
  zip_source_keep(target.get());  // Closing the archive releases one reference.
  zip_t* const archive = zip_open_from_source(target.get(), ZIP_CREATE | ZIP_TRUNCATE, nullptr);
  if (archive == nullptr) {
    zip_source_free(target.get());
  }
  require(archive != nullptr);
  try {
    for (const ZipContent& content : contents) {
      add(archive, content);
    }
    require(zip_close(archive) == 0);
  } catch (...) {
    zip_discard(archive);
    throw;
  }
  return content_of(target.get());
}

void ZipReader::Discard::operator()(struct zip* archive) const noexcept { zip_discard(archive); }

ZipReader::ZipReader(std::string_view archive, std::size_t entries_max, std::string what)
    : what_(std::move(what)) {
  read_directory([&](int flags, int& code) { return open_bytes(archive, flags, code); },
                 archive.size(),
                 entries_max,
                 Methods::kStored);
}

ZipReader::ZipReader(const Descriptor& archive, std::size_t entries_max, std::string what)
    : what_(std::move(what)) {
  const auto open = [&](int flags, int& code) {
    Descriptor copy(::fcntl(archive.get(), F_DUPFD_CLOEXEC, 0));
    zip_t* const opened = zip_fdopen(copy.get(), flags, &code);
    if (opened != nullptr) {
      copy.release();  // libzip has closed it.
    }
    return opened;
  };
  const off_t bytes = std::max<off_t>(0, ::lseek(archive.get(), 0, SEEK_END));
  read_directory(open, static_cast<std::uint64_t>(bytes), entries_max, Methods::kAlsoDeflated);
}

void ZipReader::read_directory(const std::function<zip_t*(int, int&)>& open,
                               std::uint64_t archive_bytes,
                               std::size_t entries_max,
                               Methods methods) {
  int code = ZIP_ER_OK;
  if (archive_bytes > 0) {  // libzip would accept an empty file as an empty archive.
    // The strict check rejects the incomplete local headers that streaming archivers write.
    archive_.reset(open(methods == Methods::kStored ? ZIP_CHECKCONS : 0, code));
  }
  if (code == ZIP_ER_EXISTS) {  // Reopen, so that the loop below can name the duplicate entry.
    archive_.reset(open(0, code));
  }
  if (archive_ == nullptr) {
    require(code != ZIP_ER_MEMORY);
    throw invalid_input(what_ + " it is not a complete zip archive");
  }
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
    const bool is_deflated =
        methods == Methods::kAlsoDeflated && stat.comp_method == ZIP_CM_DEFLATE;
    if (stat.comp_method != ZIP_CM_STORE && !is_deflated) {
      throw invalid_input(
          what_ + ' ' + quoted +
          (methods == Methods::kStored
               ? " is compressed; save it uncompressed with numpy.savez"
               : " is compressed with a method other than Deflate; extract it first"));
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

std::string ZipReader::read(std::size_t index) const {
  std::string bytes;
  bytes.reserve(entries_.at(index).bytes);
  for (const auto next = chunk_reader(index); next(bytes);) {
  }
  return bytes;
}

}  // namespace gradmill::formats
