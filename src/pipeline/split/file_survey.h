// The survey stage: reads the start of each text file, or the footer of each Parquet file.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"
#include "table/read/formats/parquet_footer.h"

namespace gradmill::pipeline {

/// The most files that one task reads. Each takes a request to the store.
inline constexpr std::size_t kFilesPerTaskMax = 256;

/// Returns the part of the range [begin, end) that lies within a file.
[[nodiscard]] FileContent content_range(const FileContent& content,
                                        std::uint64_t begin,
                                        std::uint64_t end);

[[nodiscard]] bool is_parquet_input(const table::ByteInput& input);
/// Returns whether `input` is delimited text, which may be gzipped.
[[nodiscard]] bool is_text_input(const table::ByteInput& input);

struct ParquetIndex {
  std::uint64_t footer_bytes = 0;
  std::vector<table::ParquetRowGroup> groups{};

  /// Reads the footer with which `content` ends. Throws Error(kInvalidInput) that starts with
  /// `name`.
  [[nodiscard]] static ParquetIndex read(const FileContent& content,
                                         const std::string& name,
                                         const BlobLoader& load);
};

/// Where the data rows of a text file begin, and how to read them.
struct TextStart {
  TextRange range{};
  std::uint64_t offset = 0;
  bool is_in_place = true;  ///< False if the file is compressed, or is not UTF-8.
};

/// Has one of the first two lists, with an element for each file.
struct TableSurvey {
  std::vector<TextStart> texts{};
  std::vector<ParquetIndex> parquet{};
  Diagnostics notes{};
};

/// Surveys the files of `manifest` at `paths`, whose format is that of the largest. Returns nullopt
/// if one has another format. Throws Error(kInvalidInput) like table::read_table().
[[nodiscard]] std::optional<TableSurvey> survey_files(std::span<const std::string> paths,
                                                      const Manifest& manifest,
                                                      const table::ReadOptions& options,
                                                      StageRunner& runner);

/// Returns the index of the largest of `paths`.
[[nodiscard]] std::size_t largest_file(std::span<const std::string> paths,
                                       const Manifest& manifest);

/// The Stage of the tasks.
[[nodiscard]] std::string survey_stage(const job::StageInput& input);

}  // namespace gradmill::pipeline
