#include "pipeline/split/text_scan.h"

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "base/stop.h"
#include "pipeline/split/text_records.h"

namespace gradmill::pipeline {

/// Consecutive bytes of a file, or a whole file that has to be converted.
struct TextBlock {
  std::string path{};
  table::TextLayout layout{};
  FileContent content{};
  bool is_in_place = true;
  bool is_last = false;
  /// The start of the record that is unfinished where the block begins, if that is known.
  std::optional<std::string> carry{};
};

struct ScanRequest {
  table::ReadOptions options{};
  std::uint64_t bytes_max = 0;  ///< See DataLimits::table_bytes.
  std::uint64_t range_bytes = 0;
  std::vector<TextBlock> blocks{};
};

/// A block consists of its head, whole records, and its tail.
struct BlockScan {
  struct Copy {
    std::uint64_t first_line = 0;
    std::uint64_t rows = 0;
  };

  bool is_usable = false;    ///< False if the assumption has led to an implausibly long record.
  bool is_open = false;      ///< No record ends in the block, which is all head.
  std::string head{};        ///< Up to the end of a record.
  std::string after_head{};  ///< The next byte, which tells a carriage return from half of a CRLF.
  std::uint64_t rows = 0;
  std::uint64_t lines = 0;
  std::string tail{};
  std::vector<Copy> copies{};  ///< The ranges of a converted file, each of which is a payload.
};

auto as_tuple(MaybeConst<TextBlock> auto& block) {
  return std::tie(
      block.path, block.layout, block.content, block.is_in_place, block.is_last, block.carry);
}
auto as_tuple(MaybeConst<ScanRequest> auto& request) {
  return std::tie(request.options, request.bytes_max, request.range_bytes, request.blocks);
}
auto as_tuple(MaybeConst<BlockScan> auto& scan) {
  return std::tie(scan.is_usable,
                  scan.is_open,
                  scan.head,
                  scan.after_head,
                  scan.rows,
                  scan.lines,
                  scan.tail,
                  scan.copies);
}

namespace {

/// Returns the end of the record that is unfinished at the start of a block, or nullopt.
std::optional<std::size_t> end_of_head(std::string_view text, const TextBlock& block) {
  if (block.carry) {
    const std::size_t bytes = block.carry->empty() ? 0 : measure_record(text, block.layout).bytes;
    return bytes >= block.carry->size() ? std::optional(bytes) : std::nullopt;
  }
  const std::size_t at = text.find_first_of("\r\n");
  if (at == std::string_view::npos || text.substr(at) == "\r") {
    return std::nullopt;
  }
  return at + (text.substr(at).starts_with("\r\n") ? 2 : 1);
}

BlockScan scan_block(const TextBlock& block, const BlobLoader& load) {
  constexpr std::size_t kAssumedRecordBytesMax = std::size_t{1} << 20U;
  std::string bytes = block.carry.value_or("");
  const std::size_t begin = bytes.size();
  ExtentReader reader(load);
  for (const FileExtent& extent : block.content) {
    bytes += reader.view(extent);
  }
  if (block.is_last && !bytes.ends_with('\n')) {
    bytes += '\n';
  }
  const std::optional<std::size_t> head_end = end_of_head(bytes, block);
  std::string_view rest = std::string_view(bytes).substr(head_end.value_or(bytes.size()));
  BlockScan scan = {true,
                    !head_end,
                    bytes.substr(begin, bytes.size() - rest.size() - begin),
                    std::string(rest.substr(0, 1))};
  for (RecordSize size; (size = measure_record(rest, block.layout)).bytes > 0;
       rest.remove_prefix(size.bytes)) {
    ++scan.rows;
    scan.lines += size.lines;
  }
  if (!block.carry && std::max(scan.head.size(), rest.size()) > kAssumedRecordBytesMax) {
    return {};
  }
  scan.tail = rest;
  return scan;
}

BlockScan convert_file(const TextBlock& block,
                       const ScanRequest& request,
                       const BlobLoader& load,
                       const job::StageInput& task) {
  const FileContents contents = {{block.path, block.content}};
  table::ByteInput input = BlobFiles(contents, load, request.bytes_max).open(block.path);
  RecordScanner scanner(input, request.options, block.layout);
  BlockScan scan = {.is_usable = true};
  for (;;) {
    throw_if_stopped(task.stop);
    const std::uint64_t limit = (scanner.offset() / request.range_bytes + 1) * request.range_bytes;
    BlockScan::Copy copy = {scanner.line()};
    std::string text;
    for (std::string_view record; scanner.offset() < limit && !(record = scanner.next()).empty();
         ++copy.rows) {
      text += record;
    }
    if (copy.rows == 0) {
      return scan;
    }
    scan.copies.push_back(copy);
    emit_part(task, std::move(text));
  }
}

class TextScanner {
 public:
  TextScanner(std::span<const std::string> paths,
              std::span<const TextStart> starts,
              const Manifest& manifest,
              const table::ReadOptions& options,
              StageRunner& runner)
      : paths_(paths),
        starts_(starts),
        manifest_(manifest),
        options_(options),
        runner_(runner),
        files_(paths.size()) {
    const std::uint64_t step = manifest.partition_bytes;
    for (std::size_t file = 0; file < paths.size(); ++file) {
      const std::uint64_t size = content_size(content_of(file));
      if (!starts[file].is_in_place) {
        files_[file].push_back({file, 0, size, ""});
        continue;
      }
      // Multiples of the partition size are also the boundaries of chunks.
      for (std::uint64_t begin = starts[file].offset; begin < size;
           begin = files_[file].back().end) {
        files_[file].push_back(
            {file,
             begin,
             std::min(size, (begin / step + 1) * step),
             files_[file].empty() ? std::optional<std::string>("") : std::nullopt});
      }
    }
  }

  void run(const RangeSink& add) {
    std::vector<Block*> open;
    for (std::vector<Block>& blocks : files_) {
      std::ranges::transform(blocks, std::back_inserter(open), [](Block& block) { return &block; });
    }
    while (!open.empty()) {
      scan(std::exchange(open, {}));
      for (std::vector<Block>& blocks : files_) {
        find_wrong_scans(blocks, open);
      }
    }
    for (std::size_t file = 0; file < files_.size(); ++file) {
      starts_[file].is_in_place ? cut_in_place(file, add) : add_copies(files_[file].front(), add);
    }
  }

 private:
  struct Block {
    std::size_t file = 0;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::optional<std::string> carry{};
    BlockScan scan{};
    std::vector<Blob> copies{};
  };

  [[nodiscard]] const FileContent& content_of(std::size_t file) const {
    return manifest_.contents.at(paths_[file]);
  }

  void scan(const std::vector<Block*>& blocks) {
    std::vector<ScanRequest> requests;
    std::uint64_t bytes = 0;
    for (const Block* const block : blocks) {
      bytes += block->end - block->begin;
      if (requests.empty() || bytes > manifest_.partition_bytes ||
          requests.back().blocks.size() == kFilesPerTaskMax) {
        requests.push_back({options_, manifest_.limits.table_bytes, manifest_.partition_bytes});
        bytes = block->end - block->begin;
      }
      const TextStart& start = starts_[block->file];
      requests.back().blocks.push_back(
          {paths_[block->file],
           start.range.layout,
           content_range(content_of(block->file), block->begin, block->end),
           start.is_in_place,
           block == &files_[block->file].back(),
           block->carry});
    }
    std::vector<StageCall> calls;
    for (const ScanRequest& request : requests) {
      std::vector<const FileContent*> contents;
      contents.reserve(request.blocks.size());
      for (const TextBlock& block : request.blocks) {
        contents.push_back(&block.content);
      }
      calls.push_back({job::stage_input("scan", encode_binary(request), chunks_of(contents))});
    }
    auto next = blocks.begin();
    for (std::size_t n = 0; const StageOutput& output : runner_.run(std::move(calls))) {
      auto scans = decode_binary<std::vector<BlockScan>>(stage_result(runner_.load(output.result)));
      BinaryReader::require(scans.size() == requests[n++].blocks.size());
      std::span<const Blob> parts = output.parts;
      for (BlockScan& scanned : scans) {
        BinaryReader::require(scanned.copies.size() <= parts.size() &&
                              (scanned.is_usable || !(*next)->carry));
        const std::span<const Blob> own = parts.first(scanned.copies.size());
        parts = parts.subspan(own.size());
        (*next)->copies.assign(own.begin(), own.end());
        (*next++)->scan = std::move(scanned);
      }
    }
  }

  /// Returns whether a block's scan is right if the record `carry` is unfinished where it begins.
  [[nodiscard]] bool continues(const Block& block, const std::string& carry) const {
    const BlockScan& scan = block.scan;
    const std::string joint = carry + scan.head;
    return block.carry == carry ||
           (scan.is_usable &&
            measure_record(joint + scan.after_head, starts_[block.file].range.layout).bytes ==
                (scan.is_open ? 0 : joint.size()));
  }

  /// Gives the wrong blocks of a file their carry. After the first, that is only the best guess.
  void find_wrong_scans(std::vector<Block>& blocks, std::vector<Block*>& wrong) const {
    const std::size_t wrong_before = wrong.size();
    std::optional<std::string> carry = "";
    std::uint64_t lines = 0;
    for (Block& block : blocks) {
      const BlockScan& scan = block.scan;
      if (carry && !continues(block, *carry)) {
        block.carry = carry;
        wrong.push_back(&block);
      }
      if (!scan.is_usable || (scan.is_open && !carry)) {
        carry.reset();
        continue;
      }
      lines +=
          scan.is_open ? 0 : table::count_line_endings(carry.value_or("") + scan.head) + scan.lines;
      carry = scan.is_open ? *carry + scan.head : scan.tail;
      if (carry->size() > table::kRowBytesMax || (!carry->empty() && &block == &blocks.back())) {
        if (wrong.size() > wrong_before) {
          return;
        }
        throw table::unfinished_row(plain_line(paths_[block.file]),
                                    starts_[block.file].range.layout.first_line + lines,
                                    *carry);
      }
    }
  }

  [[nodiscard]] FileRange range_of(std::size_t file, std::uint64_t line, std::uint64_t rows) const {
    FileRange range = {
        .file = file, .path = paths_[file], .text = starts_[file].range, .rows = rows};
    range.text->layout.first_line = line;
    return range;
  }

  void cut_in_place(std::size_t file, const RangeSink& add) const {
    std::optional<FileRange> range;
    std::uint64_t begin = 0;
    const auto close = [&](std::uint64_t end, const std::string& ending) {
      range->contents[0] = content_range(content_of(file), begin, end);
      range->text->ending = ending;
      add(*std::exchange(range, std::nullopt), end - begin + ending.size());
    };
    std::uint64_t line = starts_[file].range.layout.first_line;
    std::string carry;
    for (const Block& block : files_[file]) {
      const BlockScan& scan = block.scan;
      const bool ends_earlier_record = !carry.empty() && !scan.is_open;
      if (ends_earlier_record) {
        line += table::count_line_endings(std::exchange(carry, {}) + scan.head);
        ++range->rows;
        close(block.begin, scan.head);
      }
      const std::string_view own_head = ends_earlier_record ? std::string_view() : scan.head;
      if (!range && (!own_head.empty() || scan.rows > 0 || !scan.tail.empty())) {
        range = range_of(file, line, scan.rows + (own_head.empty() || scan.is_open ? 0 : 1));
        begin = block.begin + scan.head.size() - own_head.size();
      }
      line += scan.is_open ? 0 : table::count_line_endings(own_head) + scan.lines;
      carry += scan.is_open ? scan.head : scan.tail;
      if (range && carry.empty()) {
        close(block.end, "");
      }
    }
  }

  void add_copies(const Block& block, const RangeSink& add) const {
    for (std::size_t n = 0; const BlockScan::Copy& copy : block.scan.copies) {
      const BlobRef& text = block.copies[n++].ref;
      FileRange range = range_of(block.file, copy.first_line, copy.rows);
      range.contents[0] = {{text, 0, text.bytes}};
      add(std::move(range), text.bytes);
    }
  }

  const std::span<const std::string> paths_;
  const std::span<const TextStart> starts_;
  const Manifest& manifest_;
  const table::ReadOptions& options_;
  StageRunner& runner_;
  std::vector<std::vector<Block>> files_;
};

}  // namespace

void scan_text_files(std::span<const std::string> paths,
                     std::span<const TextStart> starts,
                     const Manifest& manifest,
                     const table::ReadOptions& options,
                     StageRunner& runner,
                     const RangeSink& add) {
  TextScanner(paths, starts, manifest, options, runner).run(add);
}

std::string scan_stage(const job::StageInput& input) {
  const auto request = decode_binary<ScanRequest>(input.request);
  BinaryReader::require(request.range_bytes > 0);
  const BlobLoader load = loader_of({input.attachments.begin(), input.attachments.end()});
  std::vector<BlockScan> scans;
  scans.reserve(request.blocks.size());
  for (const TextBlock& block : request.blocks) {
    scans.push_back(block.is_in_place ? scan_block(block, load)
                                      : convert_file(block, request, load, input));
  }
  return encode_binary(scans);
}

}  // namespace gradmill::pipeline
