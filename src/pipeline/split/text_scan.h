// The scan stage: cuts text files into ranges of whole records, in parallel.
//
// A task cannot know whether its block of a file begins inside quotes, so it assumes that its first
// line ending ends a record (speculative parsing, Ge et al. 2019). The workflow checks that against
// the end of the previous block, and repeats the few scans whose assumption was wrong.
#pragma once

#include <functional>
#include <span>

#include "pipeline/split/file_survey.h"

namespace gradmill::pipeline {

/// Receives a range and the size of its text.
using RangeSink = std::function<void(FileRange range, std::uint64_t bytes)>;

/// Passes the ranges of the files at `paths` to `add`, in order. A range has the records that begin
/// between two multiples of Manifest::partition_bytes. A file that is not TextStart::is_in_place is
/// converted by a single task, and its ranges are payloads. Throws Error(kInvalidInput) for an
/// unfinished row.
void scan_text_files(std::span<const std::string> paths,
                     std::span<const TextStart> starts,
                     const Manifest& manifest,
                     const table::ReadOptions& options,
                     StageRunner& runner,
                     const RangeSink& add);

/// The Stage of the tasks.
[[nodiscard]] std::string scan_stage(const job::StageInput& input);

}  // namespace gradmill::pipeline
