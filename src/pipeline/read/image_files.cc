#include "pipeline/read/image_files.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "table/read/formats/file_format.h"
#include "table/text_input.h"

namespace gradmill::pipeline {
namespace {

bool has_image_signature(std::string_view start) {
  using std::string_view_literals::operator""sv;
  // A question mark matches any byte.
  constexpr std::array kSignatures = {"\xFF\xD8\xFF"sv,
                                      "\x89PNG"sv,
                                      "GIF8?a"sv,
                                      "BM????\0\0\0\0"sv,
                                      "RIFF????WEBP"sv,
                                      "II*\0"sv,
                                      "MM\0*"sv,
                                      "II+\0"sv,
                                      "MM\0+"sv,
                                      "????ftypavi"sv,
                                      "????ftyphe"sv,
                                      "????ftypm?f1"sv};
  return std::ranges::any_of(kSignatures, [&](std::string_view signature) {
    return std::ranges::equal(
        signature, start.substr(0, signature.size()), [](char wanted, char byte) {
          return wanted == '?' || wanted == byte;
        });
  });
}

std::string lower_case_extension(std::string_view path) {
  return table::to_lower_ascii(std::filesystem::path(path).extension().string());
}

}  // namespace

bool is_hidden_path(std::string_view relative) {
  return relative.starts_with('.') || relative.contains("/.");
}

bool is_image_name(std::string_view relative) {
  constexpr auto kImageExtensions = std::to_array<std::string_view>({".jpg",
                                                                     ".jpeg",
                                                                     ".jfif",
                                                                     ".png",
                                                                     ".webp",
                                                                     ".gif",
                                                                     ".bmp",
                                                                     ".tif",
                                                                     ".tiff",
                                                                     ".avif",
                                                                     ".heic",
                                                                     ".heif"});
  return !is_hidden_path(relative) &&
         std::ranges::count(kImageExtensions, lower_case_extension(relative)) > 0;
}

std::string count_by_extension(const std::vector<std::string>& paths) {
  constexpr std::size_t kExtensionsShown = 8;
  std::map<std::string, std::size_t> counts;
  for (const std::string& path : paths) {
    ++counts[lower_case_extension(path)];
  }
  std::vector<std::pair<std::string, std::size_t>> sorted(counts.begin(), counts.end());
  std::ranges::stable_sort(sorted, std::greater(), [](const auto& entry) { return entry.second; });
  sorted.resize(std::min(sorted.size(), kExtensionsShown));
  std::string text;
  for (const auto& [extension, count] : sorted) {
    text += fmt::format("{}{} {}",
                        text.empty() ? "" : ", ",
                        count,
                        extension.empty() ? "without extension" : plain_line(extension));
  }
  return counts.size() > sorted.size() ? text + " and others" : text;
}

bool ImageFilter::accepts(const std::string& relative,
                          const std::function<std::string()>& read_start) {
  if (is_hidden_path(relative)) {
    return false;
  }
  // Directories of tables are searched too, and reading a stored file costs a whole chunk.
  const bool is_table = table::has_table_extension(relative) || relative.ends_with(".txt");
  if (is_image_name(relative) || (!is_table && has_image_signature(read_start()))) {
    return true;
  }
  if (!table::is_auxiliary_file(table::to_lower_ascii(relative))) {
    skipped_.push_back(table::to_utf8(relative));
  }
  return false;
}

void ImageFilter::report(Diagnostics& warnings) const {
  if (!skipped_.empty()) {
    warnings.push_back(
        {.code = "files_skipped",
         .message = fmt::format(
             "files skipped because they are not in a supported image format: {}, e.g. {}",
             count_by_extension(skipped_),
             plain_line(skipped_.front()))});
  }
}

}  // namespace gradmill::pipeline
