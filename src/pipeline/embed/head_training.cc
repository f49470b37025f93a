#include "pipeline/embed/head_training.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/encode/partition_encoding.h"
#include "pipeline/options/option_scope.h"
#include "pipeline/workflow/table_workflow.h"
#include "protocol/row_warnings.h"
#include "protocol/worker_faults.h"

namespace gradmill::pipeline {
namespace {

constexpr const char* kHeadImageColumn = "image";
constexpr const char* kHeadLabelColumn = "label";

/// Returns the embedding with this key. Throws Error(kFailed) if there is none.
std::span<const float> embedding_at(const ItemEmbeddings& embeddings, const Digest& key) {
  for (const Embeddings* const part : {&embeddings.computed, &embeddings.cached}) {
    if (const auto found = part->find(key); found != part->end()) {
      return std::span(found->second).first(embeddings.width);
    }
  }
  throw Error(ErrorCode::kFailed, "the backbone could not embed an empty text");
}

/// Adds what the user should know about the embed stage to the notes and warnings.
void describe_embeddings(const ItemEmbeddings& embeddings, table::Schema& schema) {
  schema.notes.insert(schema.notes.begin(),
                      {.code = "embeddings",
                       .message = fmt::format("embeddings: {} computed, {} from the cache",
                                              embeddings.computed.size(),
                                              embeddings.cached.size())});
  RowWarnings changes;
  for (const Embeddings* const part : {&embeddings.computed, &embeddings.cached}) {
    for (const auto& [key, row] : *part) {
      changes.add(row.back());
    }
  }
  schema.warnings = changes.appended_to(std::move(schema.warnings));
  if (!embeddings.cache_failure.empty()) {
    schema.warnings.push_back(
        {.code = "cache_failure",
         .message = "the embeddings were not cached: " + embeddings.cache_failure +
                    "; set GRADMILL_CACHE to a writable directory"});
  }
}

/// Counts the items without an embedding.
struct FailedItems {
  struct Group {
    std::vector<std::string> names;
    std::string example;

    void warn(const char* code, const std::string& consequence, table::Schema& schema) const {
      if (!names.empty()) {
        schema.warnings.push_back(
            {.code = code,
             .message = fmt::format("{}: {}, {}", consequence, names.size(), example)});
      }
    }
  };
  Group unreadable;
  Group faulty;  // Reported separately, because another machine might have processed them.

  void add(const std::string& name, RowError error) {
    Group& group = is_worker_fault(error) ? faulty : unreadable;
    group.names.push_back(name);
    if (group.names.size() == 1) {
      group.example = fmt::format("e.g. {}: {}", name, row_error_text(error));
    }
  }
  [[nodiscard]] const std::string& example() const {
    return (faulty.names.empty() ? unreadable : faulty).example;
  }
};

/// Lists the readable images in [first, end) by digest and class. As table rows, they are ordered
/// by content, stratified, weighted and checked for duplicates like any other data.
table::Table image_table(const std::vector<ManifestImage>& images,
                         const ItemEmbeddings& embeddings,
                         std::size_t first,
                         std::size_t end,
                         FailedItems& failed) {
  table::Table rows = {.columns = {{kHeadImageColumn, {}, {}}, {kHeadLabelColumn, {}, {}}},
                       .has_header = true};
  const auto append = [](table::Column& column, const std::string& text) {
    column.cells.push_back(table::Cell::of_text(column.texts.intern(text)));
  };
  for (std::size_t n = first; n < end; ++n) {
    if (const Digest& key = embeddings.keys.at(n); embeddings.errors.contains(key)) {
      failed.add(images[n].name, embeddings.errors.at(key));
    } else {
      append(rows.columns.front(), key.hex());
      append(rows.columns.back(), images[n].label);
    }
  }
  rows.file_ends = {rows.rows()};
  return rows;
}

void warn_of_lost_classes(const Manifest& manifest,
                          const ItemEmbeddings& embeddings,
                          table::Schema& schema) {
  std::map<std::string, bool> is_usable;
  for (std::size_t n = 0; n < manifest.training_images; ++n) {
    is_usable[manifest.images[n].label] |= !embeddings.errors.contains(embeddings.keys.at(n));
  }
  std::erase_if(is_usable, [](const auto& entry) { return entry.second; });
  if (!is_usable.empty()) {
    schema.warnings.push_back(
        {.code = "unreadable_items",
         .message =
             fmt::format("classes left out because none of their images is readable: {}, e.g. {}",
                         is_usable.size(),
                         formats::in_quotes(is_usable.begin()->first))});
  }
}

}  // namespace

void check_backbone_input(const BackboneInfo& backbone, InputKind data) {
  const bool takes_images = backbone.input == InputKind::kImage;
  if (takes_images != (data == InputKind::kImage)) {
    throw invalid_input(
        "the backbone " + backbone.source +
        (takes_images ? " takes images; train it on a directory with a folder of images per class"
                      : " takes text; for images, use one such as " + default_image_backbone()));
  }
}

void check_image_set(const ImageSet& images, const TrainingOptions& options) {
  check_scope(options.values, scope::kTables, false);
  if (options.columns.task == table::Task::kRegression) {
    throw invalid_option("task",
                         "images are classified by their folders; omit the options for regression");
  }
  const std::size_t classes = class_count(images.training);
  if (classes < 2) {
    throw invalid_input(
        fmt::format("training needs images of at least 2 classes, but found {}; use a folder per "
                    "class, such as pets/cat/1.jpg and pets/dog/1.jpg{}",
                    classes,
                    images.warnings.empty() ? "" : "; " + images.warnings.front().message));
  }
}

EncodedTable encode_image_table(const Manifest& manifest,
                                TrainingOptions options,
                                const ItemEmbeddings& embeddings) {
  const std::size_t split = manifest.training_images;
  FailedItems failed;
  DataSet data;
  data.files.training = {"the training images"};
  data.training = image_table(manifest.images, embeddings, 0, split, failed);
  require_input(data.training.rows() > 0,
                "the backbone could not process any input, " + failed.example());
  if (split < manifest.images.size()) {
    data.files.validation = {"the validation images"};
    data.validation =
        image_table(manifest.images, embeddings, split, manifest.images.size(), failed);
    require_input(data.validation->rows() > 0,
                  "no validation image is readable, " + failed.example());
  }
  options.columns.label = kHeadLabelColumn;
  options.columns.task = table::Task::kClassification;
  options.columns.types = {{kHeadImageColumn, table::ColumnType::kImage},
                           {kHeadLabelColumn, table::ColumnType::kCategory}};
  LocalStageRunner runner(1, options.stop);
  Manifest parsed = {.limits = manifest.limits};
  add_parsed_tables(std::move(data), std::bind_front(&StageRunner::keep, &runner), parsed);
  EncodedTable encoded = encode_table(
      {parsed, options, table::local_files(), embeddings.width, embeddings.backbone}, runner);
  TablePlan& plan = encoded.plan;

  // The model takes images, so it does not describe the table that stood in for them.
  TableOrigin& origin = plan.specification.training().table;
  origin.whole_images = true;
  origin.encoder.clear();
  origin.text_columns.clear();
  plan.schema.columns.front().most_frequent.clear();
  if (manifest.unlabelled_images > 0) {
    plan.schema.warnings.push_back(
        {.code = "missing_labels",
         .message = fmt::format("images skipped for lack of a class folder: {}",
                                manifest.unlabelled_images)});
  }
  failed.unreadable.warn(
      "unreadable_items",
      "unreadable images (" + count_by_extension(failed.unreadable.names) + ") skipped",
      plan.schema);
  failed.faulty.warn("worker_faults", "images skipped after every attempt failed", plan.schema);
  std::ranges::transform(
      manifest.warnings, std::back_inserter(plan.schema.warnings), decode_diagnostic);
  if (!manifest.files.ignored.empty()) {
    plan.schema.notes.push_back(ignored_files_note(manifest.files.ignored));
  }
  warn_of_lost_classes(manifest, embeddings, plan.schema);
  return encoded;
}

TrainingJob make_image_training_job(const Manifest& manifest,
                                    const TrainingOptions& options,
                                    const ItemEmbeddings& embeddings) {
  const auto embedding_of = [&](std::string_view key) {
    return embedding_at(embeddings, parse_digest(key).value_or(Digest()));
  };
  TrainingJob job =
      join_partitions(encode_image_table(manifest, options, embeddings), options, embedding_of);
  finish_job(job, options);
  describe_embeddings(embeddings, job.schema);
  return job;
}

std::vector<FileContent> table_texts(const EncodedTable& encoded) {
  std::vector<FileContent> texts;
  for (const auto* const outputs : {&encoded.training, &encoded.validation}) {
    for (const EncodedPart& part : *outputs) {
      const Blob& output = part.summary;
      const EncodedPartition partition(stage_result(output));
      for (const std::string_view text : partition.texts) {
        const auto offset = static_cast<std::uint64_t>(text.data() - output.bytes->data());
        texts.push_back({{output.ref, offset, text.size()}});
      }
    }
  }
  texts.emplace_back();
  return texts;
}

TrainingJob make_text_training_job(EncodedTable encoded,
                                   const TrainingOptions& options,
                                   ItemEmbeddings embeddings,
                                   const BlobLoader& load) {
  const Digest empty = sha256("");
  bool uses_empty = false;
  FailedItems failed;
  const auto embedding_of = [&](std::string_view value) {
    Digest key = sha256(value.substr(0, kItemBytesMax + 1));
    if (embeddings.errors.contains(key)) {
      failed.add(text_item(std::string(value)).name, embeddings.errors.at(key));
      key = empty;
    }
    uses_empty = uses_empty || key == empty;
    return embedding_at(embeddings, key);
  };
  TrainingJob job = join_partitions(std::move(encoded), options, embedding_of, load);
  finish_job(job, options);
  if (!uses_empty) {  // The note counts only the user's texts.
    embeddings.computed.erase(empty);
    embeddings.cached.erase(empty);
  }
  describe_embeddings(embeddings, job.schema);
  failed.unreadable.warn("unreadable_items", "texts treated as missing", job.schema);
  failed.faulty.warn(
      "worker_faults", "texts treated as missing after every attempt failed", job.schema);
  return job;
}

}  // namespace gradmill::pipeline
