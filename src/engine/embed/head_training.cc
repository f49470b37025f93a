#include "engine/embed/head_training.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "engine/embed/feature_extraction.h"
#include "engine/options/option_scope.h"

namespace gradmill::engine {
namespace {

constexpr const char* kHeadImageColumn = "image";
constexpr const char* kHeadLabelColumn = "label";

/// Notes and warnings about the feature extraction, collected before the job's schema exists.
struct ExtractionLog {
  Diagnostics notes;
  Diagnostics warnings;

  /// `failed` describes the items without an embedding and what happens to them.
  void record(const ItemSet& items, const ExtractedFeatures& features, const char* failed) {
    notes.push_back({.code = "embeddings",
                     .message = fmt::format("embeddings: {} computed, {} from the cache",
                                            features.embeddings.size() - features.cached,
                                            features.cached)});
    if (!features.cache_failure.empty()) {
      warnings.push_back({.code = "cache_failure",
                          .message = "the embeddings were not cached: " + features.cache_failure +
                                     "; set GRADMILL_CACHE to a writable directory"});
    }
    const auto has_error = [&](const Digest& key) { return features.errors.contains(key); };
    const auto first = std::ranges::find_if(features.keys, has_error);
    if (first == features.keys.end()) {
      return;
    }
    const std::string example =
        fmt::format("e.g. {}: {}",
                    items[static_cast<std::size_t>(first - features.keys.begin())].name,
                    row_error_text(features.errors.at(*first)));
    if (features.embeddings.empty()) {
      throw invalid_input("the backbone could not process any input, " + example);
    }
    warnings.push_back(
        {.code = "unreadable_items",
         .message = fmt::format(
             "{}: {}, {}", failed, std::ranges::count_if(features.keys, has_error), example)});
  }

  void prepend_to(table::Schema& schema) const {
    schema.notes.insert(schema.notes.begin(), notes.begin(), notes.end());
    schema.warnings.insert(schema.warnings.begin(), warnings.begin(), warnings.end());
  }
};

void check_backbone_input(const BackboneInfo& backbone, InputKind data) {
  const bool takes_images = backbone.input == InputKind::kImage;
  if (takes_images != (data == InputKind::kImage)) {
    throw invalid_input(
        "the backbone " + backbone.source +
        (takes_images ? " takes images; train it on a directory with a folder of images per class"
                      : " takes text; for images, use one such as " + default_image_backbone()));
  }
}

/// Runs before the feature extraction, which can take a long time.
void check_image_classes(const ItemSet& images, const TrainingOptions& options) {
  check_scope(options.values, scope::kTables, false);
  if (options.columns.task == table::Task::kRegression) {
    throw invalid_option("task",
                         "images are classified by their folders; omit the options for regression");
  }
  std::set<std::string> classes;
  for (const Item& image : images) {
    classes.insert(image.label);
  }
  classes.erase("");
  if (classes.size() < 2) {
    throw invalid_input(
        fmt::format("training needs images of at least 2 classes, but found {}; use a folder per "
                    "class, such as pets/cat/1.jpg and pets/dog/1.jpg",
                    classes.size()));
  }
}

/// Lists the readable images in [first, end) by digest and class. As table rows, they are ordered
/// by content, stratified, weighted and checked for duplicates like any other data.
table::Table image_table(const ItemSet& images,
                         const ExtractedFeatures& features,
                         std::size_t first,
                         std::size_t end) {
  table::Table rows = {.columns = {{kHeadImageColumn, {}, {}}, {kHeadLabelColumn, {}, {}}},
                       .has_header = true};
  const auto append = [](table::Column& column, const std::string& text) {
    column.cells.push_back(table::Cell::of_text(column.texts.intern(text)));
  };
  for (std::size_t n = first; n < end; ++n) {
    if (features.embeddings.contains(features.keys[n])) {
      append(rows.columns.front(), features.keys[n].hex());
      append(rows.columns.back(), images[n].label);
    }
  }
  rows.file_ends = {rows.rows()};
  return rows;
}

/// Embeds `texts`. A text that fails gets the embedding of a missing value.
ColumnEmbeddings::ByValue embed_cell_texts(std::vector<std::string> texts,
                                           const FeatureExtractor& extractor,
                                           ExtractionLog& log) {
  ItemSet items;
  std::ranges::transform(texts, std::back_inserter(items), text_item);
  ExtractedFeatures features = extract_features(items, extractor);
  log.record(items, features, "texts treated as missing");
  std::vector<float> missing;
  if (!features.errors.empty()) {
    const ExtractedFeatures empty = extract_features(ItemSet{text_item("")}, extractor);
    if (empty.embeddings.empty()) {
      throw Error(ErrorCode::kFailed, "the backbone could not embed an empty text");
    }
    missing = empty.embeddings.begin()->second;
  }
  ColumnEmbeddings::ByValue embeddings;
  for (std::size_t n = 0; n < texts.size(); ++n) {
    const auto entry = features.embeddings.try_emplace(features.keys[n], missing).first;
    embeddings[std::move(texts[n])] = std::move(entry->second);
  }
  return embeddings;
}

}  // namespace

std::string default_image_backbone() { return "hf:facebook/dinov2-small"; }

std::string backbone_model_name(const std::string& source) {
  if (!source.starts_with("hf:")) {
    return default_model_name(source);
  }
  const std::string repository = source.substr(0, source.find('@'));
  return repository.substr(repository.find_last_of(":/") + 1);
}

bool matches_hub_source(const std::string& wanted,
                        const std::string& source,
                        const std::string& commit) {
  constexpr std::size_t kShortCommit = 7;
  return wanted == source || (wanted.size() > source.size() + kShortCommit &&
                              (source + '@' + commit).starts_with(wanted));
}

RuntimeGroup largest_runtime_group(const std::vector<RuntimeGroup>& nodes) {
  std::map<std::string, NodeFilter> groups;
  for (const RuntimeGroup& entry : nodes) {
    std::ranges::copy(entry.nodes, std::back_inserter(groups[entry.runtime]));
  }
  groups.erase("");
  if (groups.empty()) {
    throw Error(ErrorCode::kFailed,
                fmt::format("no node can run pretrained models; run {} on a node, then start it "
                            "(with autoscaling, set --min-nodes 1)",
                            kInstallPretrained));
  }
  const auto largest =
      std::ranges::max_element(groups, {}, [](const auto& group) { return group.second.size(); });
  return {largest->first, largest->second};
}

TrainingJob make_image_training_job(const ItemSet& training,
                                    const ItemSet& validation,
                                    TrainingOptions options,
                                    const FeatureExtractor& extractor) {
  check_backbone_input(extractor.backbone, InputKind::kImage);
  check_image_classes(training, options);
  const auto has_class = [](const Item& image) { return !image.label.empty(); };
  ItemSet images;
  std::ranges::copy_if(training, std::back_inserter(images), has_class);
  const std::size_t training_end = images.size();
  std::ranges::copy_if(validation, std::back_inserter(images), has_class);
  ExtractionLog log;
  if (const std::size_t loose = training.size() + validation.size() - images.size(); loose > 0) {
    log.warnings.push_back(
        {.code = "missing_labels",
         .message = fmt::format("images skipped for lack of a class folder: {}", loose)});
  }
  ExtractedFeatures features = extract_features(images, extractor);
  log.record(images, features, "unreadable images skipped");

  DataSet data;
  data.files.training = {"the training images"};
  data.training = image_table(images, features, 0, training_end);
  if (!validation.empty()) {
    data.files.validation = {"the validation images"};
    data.validation = image_table(images, features, training_end, images.size());
  }
  ColumnEmbeddings embeddings = {extractor.file, extractor.backbone.embedding};
  for (auto& [key, embedding] : features.embeddings) {
    embeddings.known[key.hex()] = std::move(embedding);
  }
  options.columns.label = kHeadLabelColumn;
  options.columns.task = table::Task::kClassification;
  options.columns.types = {{kHeadImageColumn, table::ColumnType::kImage},
                           {kHeadLabelColumn, table::ColumnType::kCategory}};
  TrainingJob job = make_training_job(std::move(data), std::move(options), std::move(embeddings));

  // The model takes images, so it does not describe the table that stood in for them.
  TableOrigin& origin = job.specification.training().table;
  origin.encoder.clear();
  origin.text_columns.clear();
  job.schema.columns.front().most_frequent.clear();
  log.prepend_to(job.schema);
  return job;
}

TrainingJob make_text_training_job(DataSet data,
                                   TrainingOptions options,
                                   const FeatureExtractor& extractor) {
  check_backbone_input(extractor.backbone, InputKind::kText);
  ExtractionLog log;
  const auto compute = [&](std::vector<std::string> texts) {
    return embed_cell_texts(std::move(texts), extractor, log);
  };
  TrainingJob job = make_training_job(
      std::move(data),
      std::move(options),
      {.backbone = extractor.file, .width = extractor.backbone.embedding, .compute = compute});
  log.prepend_to(job.schema);
  return job;
}

}  // namespace gradmill::engine
