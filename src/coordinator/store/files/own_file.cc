#include "coordinator/store/files/own_file.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/sealed_file.h"
#include "formats/shard_blob.h"

namespace gradmill::coordinator {
namespace {

// Of earlier programs.
constexpr std::string_view kPlainSuffix = ".new";
constexpr std::string_view kPlainAheadSuffix = ".ahead.new";

bool is_number(std::string_view text) { return number_in<std::uint64_t>(text).has_value(); }

bool is_numbered(std::string_view name, std::string_view prefix) {
  return name.starts_with(prefix) && is_number(name.substr(prefix.size()));
}

/// What a sealed file of this name holds; nothing if none is called so.
std::optional<FileKind> kind_named(std::string_view name) {
  if (name == "identity") {
    return FileKind::kIdentity;
  }
  if (name == "job") {
    return FileKind::kJob;
  }
  if (name == "state") {
    return FileKind::kState;
  }
  if (name == "accounts") {
    return FileKind::kAccounts;
  }
  if (name == "members") {
    return FileKind::kMembers;
  }
  if (is_numbered(name, kWeightsPrefix)) {
    return FileKind::kWeights;
  }
  if (is_numbered(name, kFitPrefix)) {
    return FileKind::kFit;
  }
  if (is_numbered(name, kPredictionsPrefix)) {
    return FileKind::kPredictions;
  }
  if (name.starts_with(kAliasesPrefix) && digest_in(name.substr(kAliasesPrefix.size()))) {
    return FileKind::kAliases;
  }
  return is_numbered(name, "") ? std::optional(FileKind::kModel) : std::nullopt;
}

/// The name that a temporary file is to have; any other name as it is.
std::string_view final_name(std::string_view name) {
  // With -1 behind it is what the store writes where the name without that is somebody's own.
  const std::size_t dash = std::min(name.rfind('-'), name.size());
  if (name.substr(0, dash).ends_with(kPlainSuffix) && is_numbered(name.substr(dash), "-")) {
    name = name.substr(0, dash);
  }
  for (const std::string_view suffix :
       {kAheadSuffix, kTemporarySuffix, kPlainAheadSuffix, kPlainSuffix}) {
    if (name.ends_with(suffix)) {
      return name.substr(0, name.size() - suffix.size());
    }
  }
  return name;
}

std::string read_some(std::ifstream& file, std::size_t bytes) {
  std::string some(bytes, '\0');
  file.read(some.data(), static_cast<std::streamsize>(bytes));
  some.resize(static_cast<std::size_t>(file.gcount()));
  return some;
}

}  // namespace

std::optional<Digest> digest_in(std::string_view name) {
  constexpr int kBase = 16;
  if (name.size() != 2 * Digest::kBytes ||
      name.find_first_not_of("0123456789abcdef") != std::string_view::npos) {
    return std::nullopt;
  }
  Digest digest;
  for (std::size_t i = 0; i < Digest::kBytes; ++i) {
    const char* const digits = name.data() + 2 * i;
    std::from_chars(digits, digits + 2, digest.bytes.at(i), kBase);
  }
  return digest;
}

bool is_temporary_name(std::string_view name) { return final_name(name).size() < name.size(); }

bool is_own_file(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename();
  const std::string_view whole = final_name(name);
  const bool is_marked = name.find(kTemporarySuffix) != std::string::npos;
  const std::optional<FileKind> kind = kind_named(whole);
  if (!kind && !digest_in(whole)) {
    return false;
  }
  std::optional<std::ifstream> file = open_real_file(path);
  if (!file || (!kind && is_marked)) {
    return file.has_value();
  }
  const std::string start = kind ? start_of(*kind) : std::string(formats::kShardMagic);
  const std::string found = read_some(*file, start.size());
  return is_marked ? start.starts_with(found) : start == found;
}

bool is_called_by_content(const std::string& path) {
  constexpr std::size_t kReadAtOnce = std::size_t{1} << 20U;
  const std::string name = std::filesystem::path(path).filename();
  const std::optional<Digest> digest = digest_in(final_name(name));
  std::optional<std::ifstream> file = digest ? open_real_file(path) : std::nullopt;
  if (!file) {
    return false;
  }
  Sha256 sum;
  for (std::string piece; !(piece = read_some(*file, kReadAtOnce)).empty();) {
    sum.add(piece);
  }
  return sum.finish() == *digest;
}

}  // namespace gradmill::coordinator
