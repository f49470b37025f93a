#include "pipeline/split/file_survey.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "base/stop.h"
#include "pipeline/split/text_records.h"
#include "table/read/array_table.h"
#include "table/read/formats/file_format.h"
#include "table/read/formats/parquet_writer.h"
#include "table/read/join_files.h"

namespace gradmill::pipeline {

/// The start of a text file, or the end of a Parquet file.
struct FileWindow {
  std::string path{};
  FileContent content{};
  bool is_whole = false;
};

struct SurveyRequest {
  bool is_parquet = false;
  table::ReadOptions options{};
  std::uint64_t bytes_max = 0;  ///< See DataLimits::table_bytes.
  std::uint64_t rows_per_file = 0;
  /// For text, the table's first file comes first, because a header is recognised by comparison.
  std::vector<FileWindow> files{};
};

struct SurveyResult {
  enum Status : std::uint8_t { kComplete, kWindowTooSmall, kOtherFormat };

  Status status = kComplete;
  std::vector<TextStart> texts{};
  std::vector<ParquetIndex> parquet{};
  std::vector<Diagnostics> notes{};  ///< Of each text.
};

auto as_tuple(MaybeConst<FileWindow> auto& file) {
  return std::tie(file.path, file.content, file.is_whole);
}
auto as_tuple(MaybeConst<SurveyRequest> auto& request) {
  return std::tie(
      request.is_parquet, request.options, request.bytes_max, request.rows_per_file, request.files);
}
auto as_tuple(MaybeConst<TextStart> auto& text) {
  return std::tie(text.range, text.offset, text.is_in_place);
}
auto as_tuple(MaybeConst<ParquetIndex> auto& index) {
  return std::tie(index.footer_bytes, index.groups);
}
auto as_tuple(MaybeConst<SurveyResult> auto& result) {
  return std::tie(result.status, result.texts, result.parquet, result.notes);
}

namespace {

/// Ends a survey early. It is no Error, so that it passes through the readers.
struct UnfinishedSurvey : std::exception {
  explicit UnfinishedSurvey(SurveyResult::Status why) : status(why) {}
  SurveyResult::Status status;
};

std::string last_bytes(const FileContent& content, std::uint64_t count, const BlobLoader& load) {
  const std::uint64_t size = content_size(content);
  return ExtentReader(load).read(content_range(content, size - std::min(size, count), size), count);
}

std::optional<std::uint64_t> footer_bytes_of(const FileContent& content, const BlobLoader& load) {
  return table::parquet_footer_bytes(last_bytes(content, table::kParquetTrailerBytes, load));
}

ParquetIndex survey_parquet(const FileWindow& file, const BlobLoader& load) {
  const std::optional<std::uint64_t> footer = footer_bytes_of(file.content, load);
  if (!footer && !table::is_parquet_path(file.path)) {
    throw UnfinishedSurvey(SurveyResult::kOtherFormat);
  }
  if (footer > content_size(file.content) && !file.is_whole) {
    throw UnfinishedSurvey(SurveyResult::kWindowTooSmall);
  }
  return ParquetIndex::read(file.content, plain_line(file.path), load);
}

/// Detects the layouts and headers of text files, by reading their first rows as one table.
class TextSurvey {
 public:
  TextSurvey(const SurveyRequest& request, const BlobLoader& load)
      : request_(request),
        files_(
            contents_,
            [&load](const BlobRef& ref) {
              return ref == BlobRef{} ? throw UnfinishedSurvey(SurveyResult::kWindowTooSmall)
                                      : load(ref);
            },
            request.bytes_max) {
    for (const FileWindow& file : request.files) {
      contents_[file.path] = file.content;
      contents_[file.path].resize(file.content.size() + (file.is_whole ? 0 : 1));
    }
  }

  SurveyResult run(const std::stop_token& stop) {
    table::FileJoiner joiner(request_.options);
    for (const FileWindow& file : request_.files) {
      throw_if_stopped(stop);
      joiner.add(read_start(file.path));
    }
    const table::Table joined = std::move(joiner).finish();
    for (std::size_t n = 0, row = 0; n < starts_.size(); row = joined.file_ends[n++]) {
      result_.texts[n].range.columns = joined.columns.size();
      const bool starts_with_header = joined.file_ends[n] - row < starts_[n].rows;
      find_names(n, starts_with_header);
      find_first_row(n, starts_with_header);
    }
    return std::move(result_);
  }

 private:
  /// What remains of a file's first rows once they are joined.
  struct Start {
    std::size_t rows = 0;
    std::size_t empty_rows = 0;
    bool has_names = false;
    table::Fields names{};  // Of the reader, or else from a comment.
  };

  table::FileTable read_start(const std::string& path) {
    table::ByteInput input = files_.open(path);
    if (!is_text_input(input)) {
      throw UnfinishedSurvey(SurveyResult::kOtherFormat);
    }
    table::TextLayout& layout = result_.texts.emplace_back().range.layout;
    table::FileTable file =
        table::read_text_start(input, request_.options, request_.rows_per_file, layout);
    std::ranges::copy_if(  // The partitions count the rows that they skip.
        file.table.notes,
        std::back_inserter(result_.notes.emplace_back()),
        [&](const Diagnostic& note) { return !file.table.skipped_rows.contains(note.code); });
    Start& start = starts_.emplace_back(file.table.rows(), file.empty_rows, file.table.has_header);
    if (start.has_names) {
      std::ranges::transform(
          file.table.columns, std::back_inserter(start.names), &table::Column::name);
    } else {
      start.names = file.comment_names;
    }
    return file;
  }

  void find_names(std::size_t n, bool starts_with_header) {
    const Start& start = starts_[n];
    TextRange& range = result_.texts[n].range;
    if (starts_with_header) {
      return;
    }
    range.names = start.names.empty() ? result_.texts.front().range.column_names() : start.names;
    range.layout.first_line -= start.has_names ? 0 : start.empty_rows;
  }

  void find_first_row(std::size_t n, bool starts_with_header) {
    TextStart& text = result_.texts[n];
    table::ByteInput input = files_.open(request_.files[n].path);
    RecordScanner scanner(input, request_.options, text.range.layout);
    text.is_in_place = !input.is_compressed() && !scanner.converts();
    text.range.header_row = starts_with_header ? scanner.next_row() : "";
    text.offset = scanner.offset();
    text.range.layout.first_line = scanner.line();
  }

  const SurveyRequest& request_;
  FileContents contents_;  // A window that is not whole ends with an empty reference.
  const BlobFiles files_;
  std::vector<Start> starts_;
  SurveyResult result_;
};

/// Divides the survey of a table into tasks.
class Surveyor {
 public:
  Surveyor(std::span<const std::string> paths,
           const Manifest& manifest,
           const table::ReadOptions& options,
           StageRunner& runner)
      : paths_(paths),
        manifest_(manifest),
        runner_(runner),
        largest_(largest_file(paths, manifest)) {
    constexpr std::size_t kRowsOfAllFiles = 4096;
    constexpr std::size_t kRowsPerFileMin = 32;
    request_ = {
        is_parquet_input(BlobFiles(manifest.contents, runner.loader()).open(paths[largest_])),
        options,
        manifest.limits.table_bytes,
        kRowsPerFileMin + kRowsOfAllFiles / paths.size()};
    window_bytes_ = request_.is_parquet
                        ? kFileChunkBytesMax / 16
                        : kFileChunkBytesMax / std::min<std::size_t>(4, paths.size());
  }

  std::optional<TableSurvey> run() {
    std::vector<Group> groups = make_groups();
    for (std::vector<Group*> open = unfinished(groups); !open.empty(); open = unfinished(groups)) {
      std::vector<StageCall> calls;
      std::ranges::transform(
          open, std::back_inserter(calls), [&](Group* group) { return call(*group); });
      const std::vector<StageOutput> outputs = runner_.run(std::move(calls));
      for (std::size_t n = 0; n < open.size(); ++n) {
        open[n]->result =
            decode_binary<SurveyResult>(stage_result(runner_.load(outputs[n].result)));
        if (open[n]->result.status == SurveyResult::kOtherFormat) {
          return std::nullopt;
        }
      }
      BinaryReader::require(window_bytes_ < UINT32_MAX);
      window_bytes_ *= 8;
    }
    TableSurvey survey;
    for (Group& group : groups) {
      collect(group, survey);
    }
    return survey;
  }

 private:
  /// The files [first, end), and the result for them and the files that they are compared with.
  struct Group {
    std::size_t first = 0;
    std::size_t end = 0;
    SurveyResult result = {SurveyResult::kWindowTooSmall};
  };

  static std::vector<Group*> unfinished(std::vector<Group>& groups) {
    std::vector<Group*> open;
    for (Group& group : groups) {
      if (group.result.status != SurveyResult::kComplete) {
        open.push_back(&group);
      }
    }
    return open;
  }

  [[nodiscard]] FileWindow window(std::size_t file) const {
    const FileContent& content = manifest_.contents.at(paths_[file]);
    const std::uint64_t size = content_size(content);
    if (size <= std::max(window_bytes_, kFileChunkBytesMax)) {
      return {paths_[file], content, true};  // Later stages find this chunk in a cache.
    }
    const std::uint64_t begin = request_.is_parquet ? size - window_bytes_ : 0;
    return {paths_[file], runner_.narrow(content_range(content, begin, begin + window_bytes_))};
  }

  [[nodiscard]] std::vector<Group> make_groups() const {
    constexpr std::uint64_t kGroupBytes = 4 * kFileChunkBytesMax;
    std::vector<Group> groups;
    std::uint64_t bytes = 0;
    for (std::size_t file = 0; file < paths_.size(); ++file) {
      if (file == 0 || bytes >= kGroupBytes || file - groups.back().first == kFilesPerTaskMax) {
        groups.push_back({file});
        bytes = 0;
      }
      groups.back().end = file + 1;
      bytes += std::min(content_size(manifest_.contents.at(paths_[file])), kFileChunkBytesMax);
    }
    return groups;
  }

  /// Returns the position of a group's first file in its request.
  [[nodiscard]] std::size_t leading_files(const Group& group) const {
    return request_.is_parquet || group.first == 0 ? 0 : 1;
  }

  [[nodiscard]] StageCall call(const Group& group) const {
    SurveyRequest request = request_;
    request.files.assign(leading_files(group), window(0));
    for (std::size_t file = group.first; file < group.end; ++file) {
      request.files.push_back(window(file));
    }
    // The other files may have only a header.
    if (!request.is_parquet && largest_ > 0 && (largest_ < group.first || largest_ >= group.end)) {
      request.files.push_back(window(largest_));
    }
    std::vector<const FileContent*> contents;
    contents.reserve(request.files.size());
    for (const FileWindow& file : request.files) {
      contents.push_back(&file.content);
    }
    // The scheduler places a task by its first attachment.
    std::rotate(contents.begin(),
                contents.begin() + static_cast<std::ptrdiff_t>(leading_files(group)),
                contents.end());
    return {job::stage_input("survey", encode_binary(request), chunks_of(contents)),
            group.end - group.first};
  }

  void collect(Group& group, TableSurvey& survey) const {
    SurveyResult& result = group.result;
    const std::size_t first = leading_files(group);
    for (std::size_t n = first; n < first + group.end - group.first; ++n) {
      if (request_.is_parquet) {
        BinaryReader::require(n < result.parquet.size());
        survey.parquet.push_back(std::move(result.parquet[n]));
      } else {
        BinaryReader::require(n < std::min(result.texts.size(), result.notes.size()));
        survey.texts.push_back(std::move(result.texts[n]));
        std::ranges::move(result.notes[n], std::back_inserter(survey.notes));
      }
    }
  }

  const std::span<const std::string> paths_;
  const Manifest& manifest_;
  StageRunner& runner_;
  const std::size_t largest_;
  SurveyRequest request_;
  std::uint64_t window_bytes_ = 0;
};

}  // namespace

FileContent content_range(const FileContent& content, std::uint64_t begin, std::uint64_t end) {
  FileContent part;
  std::uint64_t at = 0;
  for (const FileExtent& extent : content) {
    const std::uint64_t first = std::max(at, begin);
    if (const std::uint64_t last = std::min(at + extent.bytes, end); first < last) {
      part.push_back({extent.chunk, extent.offset + (first - at), last - first});
    }
    at += extent.bytes;
  }
  return part;
}

bool is_parquet_input(const table::ByteInput& input) {
  return input.start().starts_with("PAR1\x15") && !input.is_compressed();
}

bool is_text_input(const table::ByteInput& input) {
  return !table::is_array_file(input.start()) &&
         table::detect_file_format(input.start()) == table::FileFormat::kText;
}

ParquetIndex ParquetIndex::read(const FileContent& content,
                                const std::string& name,
                                const BlobLoader& load) {
  const std::string footer = last_bytes(content, footer_bytes_of(content, load).value_or(0), load);
  try {
    return {footer.size(), table::parquet_row_groups(footer)};
  } catch (const Error& error) {
    throw with_context(name, error);
  }
}

std::size_t largest_file(std::span<const std::string> paths, const Manifest& manifest) {
  std::vector<std::uint64_t> sizes;
  for (const std::string& path : paths) {
    sizes.push_back(content_size(manifest.contents.at(path)));
  }
  return static_cast<std::size_t>(std::ranges::max_element(sizes) - sizes.begin());
}

std::optional<TableSurvey> survey_files(std::span<const std::string> paths,
                                        const Manifest& manifest,
                                        const table::ReadOptions& options,
                                        StageRunner& runner) {
  return Surveyor(paths, manifest, options, runner).run();
}

std::string survey_stage(const job::StageInput& input) try {
  const auto request = decode_binary<SurveyRequest>(input.request);
  BinaryReader::require(!request.files.empty());
  const BlobLoader load = loader_of({input.attachments.begin(), input.attachments.end()});
  if (!request.is_parquet) {
    return encode_binary(TextSurvey(request, load).run(input.stop));
  }
  SurveyResult result;
  for (const FileWindow& file : request.files) {
    result.parquet.push_back(survey_parquet(file, load));
  }
  return encode_binary(result);
} catch (const UnfinishedSurvey& unfinished) {
  return encode_binary(SurveyResult{unfinished.status});
}

}  // namespace gradmill::pipeline
