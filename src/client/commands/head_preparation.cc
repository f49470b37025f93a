#include "client/commands/head_preparation.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <set>
#include <utility>

#include "base/durable_file.h"
#include "base/mapped_file.h"
#include "client/files/cluster_extractor.h"
#include "engine/embed/backbone_source.h"
#include "engine/embed/feature_cache.h"
#include "model/exchange/model_format.h"

namespace gradmill::client {
namespace {

/// Returns no images unless `path` is a directory.
engine::ItemSet images_below(const std::filesystem::path& path) {
  std::error_code failure;
  return std::filesystem::is_directory(path, failure) ? engine::list_images({path.string()})
                                                      : engine::ItemSet();
}

bool has_class_folders(const engine::ItemSet& images) {
  std::set<std::string> classes;
  for (const engine::Item& image : images) {
    classes.insert(image.label);
  }
  classes.erase("");
  return classes.size() > 1;
}

/// Returns whether a directory directly contains a visible file that is not an image.
bool may_hold_tables(const std::string& directory) {
  std::error_code failure;
  const std::filesystem::directory_iterator entries(directory, failure);
  return std::any_of(begin(entries), end(entries), [&](const auto& entry) {
    const std::string name = entry.path().filename();
    return entry.is_regular_file(failure) && !name.starts_with('.') && !engine::is_image_name(name);
  });
}

TrainingImages images_of_directory(const std::filesystem::path& directory) {
  TrainingImages images = {images_below(directory / "train")};
  if (!has_class_folders(images.training)) {
    return {images_below(directory)};
  }
  for (const char* const name : {"validation", "valid", "val"}) {
    std::ranges::move(images_below(directory / name), std::back_inserter(images.validation));
  }
  return images;
}

/// Calls a local `extractor` on `step` items at a time, in order to print its progress.
Predictions embed_with_progress(const engine::FeatureExtractor& extractor,
                                std::span<const engine::Item> items,
                                std::size_t step,
                                const Console& console) {
  constexpr std::chrono::seconds kReportInterval{5};
  auto next_report = std::chrono::steady_clock::now() + kReportInterval;
  console.print_line("computing ", items.size(), " embeddings with ", extractor.backbone.source);
  Predictions all;
  for (std::size_t done = 0; done < items.size(); done += step) {
    if (const auto now = std::chrono::steady_clock::now(); now >= next_report) {
      console.print_line("embedded ", done, " of ", items.size());
      next_report = now + kReportInterval;
    }
    all.values += extractor.embed(items.subspan(done, std::min(step, items.size() - done))).values;
  }
  return all;
}

/// Returns where a downloaded backbone is cached, or an empty path if the user has no cache.
std::filesystem::path backbone_cache_path(const BlobRef& file) {
  const std::filesystem::path features = engine::default_feature_cache();
  return features.empty() ? features : features.parent_path() / "backbones" / file.digest.hex();
}

void cache_backbone(const Blob& file) try {
  if (const std::filesystem::path path = backbone_cache_path(file.ref); !path.empty()) {
    std::error_code failure;
    std::filesystem::create_directories(path.parent_path(), failure);
    write_file_durably(path, {file.bytes.get(), 1});
  }
} catch (const Error&) {  // An unwritable cache only costs another download.
}

}  // namespace

std::optional<TrainingImages> find_training_images(const TrainRequest& request) {
  TrainingImages all;
  for (const std::string& path : request.tables) {
    TrainingImages images = images_of_directory(path);
    // Image collections often include a licence file, and tables a folder of plots.
    const bool is_collection = has_class_folders(images.training) && request.columns.label.empty();
    if (images.training.empty() || (!is_collection && may_hold_tables(path))) {
      return std::nullopt;
    }
    std::ranges::move(images.training, std::back_inserter(all.training));
    std::ranges::move(images.validation, std::back_inserter(all.validation));
  }
  if (!request.validation.empty()) {
    all.validation = images_below(request.validation);
    if (all.validation.empty()) {
      throw invalid_input("--validation: " + request.validation +
                          " must be a directory with a folder of images per class");
    }
  }
  return all;
}

OpenedBackbone open_backbone(const TrainRequest& request,
                             int threads,
                             CoordinatorClient& link,
                             const Console& console) {
  if (exchange::model_format_of(request.output) != exchange::ModelFormat::kSafetensors) {
    throw invalid_input("--output: a model with a backbone can only be saved as .safetensors");
  }
  const std::string source =
      request.backbone.empty() ? engine::default_image_backbone() : request.backbone;
  const model::ImportOptions options = {
      .stop = console.stop,
      .on_message = [&console](const std::string& line) { console.print_line(line); }};
  if (!request.is_local) {
    return {cluster_extractor(link, source, request.nodes, options)};
  }
  const Blob file = engine::local_backbone(source, options);
  const engine::FeatureExtractor silent = engine::local_extractor(file, {threads, console.stop});
  // Several batches per thread, so that threads seldom wait for each other.
  const std::size_t step =
      static_cast<std::size_t>(threads) * 4 * item_batch_rows(silent.backbone.input);
  OpenedBackbone opened = {silent, file.bytes};
  opened.extractor.embed = [silent, step, &console](std::span<const engine::Item> items) {
    return embed_with_progress(silent, items, step, console);
  };
  return opened;
}

SharedBytes find_cached_backbone(const JobSpecification& specification) try {
  const std::optional<BlobRef>& backbone = specification.training().table.backbone;
  if (!backbone) {
    return nullptr;
  }
  const SharedBytes bytes = map_file(backbone_cache_path(*backbone));
  return sha256(*bytes) == backbone->digest ? bytes : nullptr;
} catch (const Error&) {
  return nullptr;
}

SharedBytes fetch_backbone(CoordinatorClient& link, const JobSpecification& specification) {
  const std::optional<BlobRef>& backbone = specification.training().table.backbone;
  if (SharedBytes cached = find_cached_backbone(specification); cached || !backbone) {
    return cached;
  }
  const Blob file = link.get_blob(*backbone);
  cache_backbone(file);
  return file.bytes;
}

}  // namespace gradmill::client
