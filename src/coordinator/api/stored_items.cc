#include "coordinator/api/stored_items.h"

#include <algorithm>
#include <memory>

#include "base/lru_cache.h"
#include "base/plain_text.h"
#include "coordinator/api/job_submission.h"
#include "pipeline/read/blob_files.h"
#include "pipeline/read/idx_images.h"
#include "pipeline/split/stage_runner.h"
#include "table/read/array_table.h"
#include "table/read/read_table.h"
#include "table/read/source/lakehouse.h"
#include "table/text_input.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::uint64_t kSignatureBytes = 16;

/// Small files share chunks, and the store verifies a whole chunk on every read.
using ChunkCache = LruCache<Digest, std::string_view>;

/// Stops after the chunk that exceeds `bytes_max`.
std::string read_stored_image(FileStore& store,
                              const FileRef& ref,
                              ChunkCache& chunks,
                              std::uint64_t bytes_max) {
  const FileManifest file = store.open(ref);
  std::string bytes;
  for (const FileExtent& extent : file.extents) {
    SharedBytes chunk = chunks.find(extent.chunk.digest);
    if (chunk == nullptr) {
      chunk = store.read_chunk(extent.chunk).bytes;
      chunks.put(extent.chunk.digest, chunk, chunk->size());
    }
    bytes += chunk->substr(extent.offset, extent.bytes);
    if (bytes.size() > bytes_max) {
      break;
    }
  }
  return bytes;
}

std::size_t count_lines(table::ByteInput input) {
  std::size_t lines = 0;
  for (std::string chunk; input.read(chunk); chunk.clear()) {
    lines += static_cast<std::size_t>(std::ranges::count(chunk, '\n'));
  }
  return lines;
}

/// Reads the images of a stored IDX file, with the labels of its newest label file, if any.
pipeline::ItemSet stored_idx_images(FileStore& store,
                                    const std::string& reference,
                                    std::vector<FileRef>* versions) {
  pipeline::FileContents contents;
  const auto add = [&](const FileRef& ref) {
    const FileManifest file = store.open(ref);
    contents[file.info.name] = file.extents;
    if (versions != nullptr) {
      versions->push_back(file.info.ref());
    }
  };
  const FileRef images = parse_file_ref(reference);
  add(images);
  const pipeline::BlobFiles files(contents,
                                  [&](const BlobRef& chunk) { return store.read_chunk(chunk); });
  require_input(pipeline::is_idx_image_file(images.name, files),
                quoted_value(reference, 200) +
                    " is neither an IDX file nor a folder of images; expected store:PREFIX/");
  for (const std::string& labels : table::label_file_paths(images.name)) {
    if (const auto first = store.list(labels, "", 1); !first.empty() && first[0].name == labels) {
      add(first[0].ref());
      break;
    }
  }
  return pipeline::read_idx_images(images.name, files);
}

pipeline::PredictionInput table_rows(table::Table table,
                                     const std::string& name,
                                     const model::Signature& signature,
                                     const std::vector<std::string>& keep) {
  signature.check_encoded_size(table.rows(), kEncodedBytesMax);
  if (signature.takes_items()) {
    check_item_count(table.rows());
  }
  return pipeline::identified_table_input(signature, std::move(table), name, keep);
}

}  // namespace

void check_item_count(std::size_t items) {
  constexpr std::size_t kStoredItemsMax = 1'000'000;
  if (items > kStoredItemsMax) {
    throw invalid_input(
        "the data has more than a million items; submit the job from the command line");
  }
}

pipeline::PredictionInput stored_images(FileStore& store,
                                        const std::string& data_id,
                                        std::size_t limit,
                                        std::vector<FileRef>* versions) {
  if (!data_id.ends_with('/')) {
    pipeline::ItemSet items = stored_idx_images(store, data_id, versions);
    items.resize(limit > 0 ? std::min(limit, items.size()) : items.size());
    return {.items = std::move(items)};
  }
  const std::string prefix =
      data_id.substr(data_id.starts_with(kStoreScheme) ? kStoreScheme.size() : 0);
  check_file_name(prefix.substr(0, prefix.size() - 1));
  const auto chunks = std::make_shared<ChunkCache>(4 * kFileChunkBytesMax);
  pipeline::ItemSet items;
  pipeline::ImageFilter filter;
  const auto is_full = [&] { return limit > 0 && items.size() == limit; };
  for (auto page = store.list(prefix, "", kFilesPerCallMax); !page.empty() && !is_full();
       page = store.list(prefix, page.back().name, kFilesPerCallMax)) {
    for (const FileVersion& file : page) {
      const std::string relative = file.name.substr(prefix.size());
      const auto read_start = [&] {
        return read_stored_image(store, file.ref(), *chunks, kSignatureBytes);
      };
      if (is_full() || !filter.accepts(relative, read_start)) {
        continue;
      }
      const auto read = [&store, chunks, ref = file.ref()] {
        return read_stored_image(store, ref, *chunks, kItemBytesMax);
      };
      items.push_back({file.name, pipeline::class_folder(relative), read});
      check_item_count(items.size());
      if (versions != nullptr) {
        versions->push_back(file.ref());
      }
    }
  }
  if (items.empty()) {
    throw Error(ErrorCode::kNotFound, "no images are stored below " + quoted_value(prefix, 200));
  }
  pipeline::PredictionInput input = {.items = std::move(items)};
  filter.report(input.warnings);
  return input;
}

pipeline::PredictionInput stored_texts(const Call& call,
                                       const FileManifest& file,
                                       const model::Signature& signature,
                                       std::size_t limit) {
  const Uploads& uploads = call.backend.uploads;
  pipeline::ItemSet items;
  Diagnostics warnings;
  if (pipeline::is_text_table_name(file.info.name)) {
    const table::Table texts = uploads.read(file,
                                            {.format = signature.encoder.header().format,
                                             .expected = signature.text_columns,
                                             .needed = signature.used_columns()},
                                            call.abandoned());
    check_item_count(texts.rows());
    items = pipeline::table_texts(texts, signature, {}, warnings);
    for (Diagnostic& warning : warnings) {
      warning.remedy = {};  // The request has no field that selects a column.
    }
  } else {
    check_item_count(count_lines(uploads.stream(file)));
    items = pipeline::line_texts(uploads.stream(file));
  }
  if (limit > 0 && items.size() > limit) {
    items.resize(limit);
  }
  return {.items = std::move(items), .warnings = std::move(warnings)};
}

pipeline::PredictionInput stored_input(const Call& call,
                                       const FileManifest& file,
                                       const ServedModel& version,
                                       const model::Signature& signature,
                                       const std::vector<std::string>& keep,
                                       std::size_t limit) try {
  if (limit > 0 || !pipeline::reads_table_rows(version, file.info.name)) {
    return stored_texts(call, file, signature, limit);
  }
  return table_rows(call.backend.uploads.read(
                        file, pipeline::input_read_options(signature, {}, keep), call.abandoned()),
                    file.info.name,
                    signature,
                    keep);
} catch (const Error& error) {
  table::replace_encoding_remedy(error);
  throw;
}

table::Table read_bucket_table(const Call& call,
                               const std::string& url,
                               const table::ReadOptions& options,
                               std::uint64_t enough_bytes) {
  Buckets& buckets = *call.backend.coordinator.buckets();
  pipeline::LocalStageRunner runner(1, {}, loader_of({}), &buckets);
  pipeline::FileContents contents;
  for (const ObjectVersion& object : table::list_input_objects(buckets, url)) {
    contents[object.url] = runner.add_object(object);
  }
  call.bucket_use = " reads " + url;
  const std::uint64_t bytes_max = call.backend.uploads.bytes_max();
  const pipeline::BlobFiles files(contents, runner.loader(), bytes_max);
  const auto [paths, ignored] = table::list_tables(without_final_slash(url), files);
  std::size_t count = 0;
  for (std::uint64_t bytes = 0; count < paths.size() && bytes < enough_bytes; ++count) {
    bytes += content_size(contents.at(paths[count]));
    require_input(bytes <= bytes_max,
                  plain_line(url) +
                      " exceeds the coordinator's --max-table-bytes; name a part of it, or use the "
                      "command line");
  }
  table::ReadOptions reading = options;
  reading.stop = call.abandoned();
  table::Table table = table::read_table(std::span(paths).first(count), reading, files);
  if (!ignored.empty()) {
    table.notes.push_back(table::ignored_files_note(ignored));
  }
  if (count < paths.size()) {
    table.notes.push_back(
        {.code = "sampled",
         .message = fmt::format("this describes the first {} of {} files; training reads them all",
                                count,
                                paths.size())});
  }
  return table;
}

pipeline::PredictionInput bucket_input(const Call& call,
                                       const std::string& url,
                                       const model::Signature& signature,
                                       const std::vector<std::string>& keep) {
  require_input(
      !signature.backbone || signature.backbone->input != InputKind::kImage,
      "the coordinator reads only tables from buckets; for images, use the command line or Python");
  return table_rows(read_bucket_table(call, url, pipeline::input_read_options(signature, {}, keep)),
                    url,
                    signature,
                    keep);
}

}  // namespace gradmill::coordinator::web
