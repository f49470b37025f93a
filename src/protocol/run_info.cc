#include "protocol/run_info.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill {
namespace {

constexpr std::size_t kRunNameBytesMax = 100;
constexpr std::size_t kTagsMax = 20;
constexpr std::size_t kTagBytesMax = 50;
constexpr std::size_t kNoteBytesMax = 2000;
constexpr std::size_t kValueBytesMax = 200;
constexpr std::size_t kOptionsBytesMax = 2000;

std::string shortened(std::string_view text) {
  std::string line = plain_line(text);
  if (line.size() > kValueBytesMax) {
    constexpr std::string_view kEllipsis = "...";
    line.resize(kValueBytesMax - kEllipsis.size());
    while (!is_utf8(line)) {
      line.pop_back();
    }
    line += kEllipsis;
  }
  return line;
}

void check_text(std::string_view what, std::string_view text, std::size_t bytes_max) {
  require_input(text.size() <= bytes_max,
                fmt::format("{} has more than {} bytes; shorten it", what, bytes_max));
  require_input(is_utf8(text), fmt::format("{} is not valid UTF-8", what));
}

void check_line(std::string_view what, std::string_view text, std::size_t bytes_max) {
  check_text(what, text, bytes_max);
  require_input(plain_line(text) == text,
                fmt::format("{} must be one line without control characters", what));
}

}  // namespace

void RunInfo::record_training(std::string_view path, const RunOptionValues& values) {
  if (!path.starts_with("store:") && !path.starts_with("s3://")) {
    path = path.substr(0, path.contains("://") ? path.find_first_of("?#") : std::string_view::npos);
    path = path.substr(0, path.find_last_not_of('/') + 1);
    path.remove_prefix(path.find_last_of(path.contains("://") ? "/@" : "/") + 1);
  }
  data = shortened(path);
  options = shortened_options(values);
}

RunOptionValues shortened_options(const RunOptionValues& values) {
  RunOptionValues kept;
  std::size_t bytes = 0;
  for (const auto& [name, value] : values) {
    std::pair option(shortened(name), shortened(value));
    if (bytes += 1 + option.first.size() + option.second.size(); bytes <= kOptionsBytesMax) {
      kept.insert(std::move(option));
    }
  }
  return kept;
}

void check_run_info(const RunInfo& run) {
  check_line("the run's name", run.name, kRunNameBytesMax);
  require_input(run.tags.size() <= kTagsMax,
                fmt::format("a run can have at most {} tags", kTagsMax));
  for (const std::string& tag : run.tags) {
    check_line("a tag", tag, kTagBytesMax);
    require_input(!tag.empty() && !tag.contains(',') && std::ranges::count(run.tags, tag) == 1,
                  "tags must be distinct, not empty and without commas");
  }
  check_text("the note", run.note, kNoteBytesMax);
  check_line("the name of the data", run.data, kValueBytesMax);
  require_input(shortened_options(run.options) == run.options, "the run's options are too long");
}

}  // namespace gradmill
