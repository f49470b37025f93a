#include "pipeline/vision/cnn_job.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/cnn/image_shard.h"
#include "pipeline/embed/head_training.h"
#include "pipeline/encode/stored_shards.h"
#include "pipeline/vision/cnn_recipe.h"
#include "pipeline/vision/image_decoding.h"
#include "protocol/row_warnings.h"

namespace gradmill::pipeline {
namespace {

struct ImageRow {
  std::uint8_t block = 1;  // 0 if it is held out.
  std::uint16_t label = 0;
  Digest key{};
  float weight = 1;
  std::string_view pixels{};

  [[nodiscard]] auto order() const { return std::tie(block, label, key); }
};

/// Reads back the shards of plan_labels(), and gives each row its pixels.
std::vector<ImageRow> labelled_images(const TrainingJob& job,
                                      const std::vector<DecodedImage>& images) {
  const std::size_t classes = job.specification.learner()->problem().outputs;
  std::vector<ImageRow> all;
  for (std::size_t n = 0; n < job.blobs.size(); ++n) {
    const ml::Shard shard = formats::decode_shard(*job.blobs[n].bytes);
    const bool is_held_out = n >= job.specification.shards.size();
    for (std::size_t row = 0; row < shard.rows; ++row) {
      const DecodedImage& image = images.at(static_cast<std::size_t>(shard.value(row, 0)));
      require_input(
          shard.labels[row] < classes,
          "the validation images have a class without readable training images; remove it");
      all.push_back({static_cast<std::uint8_t>(is_held_out ? 0 : 1),
                     shard.labels[row],
                     image.key,
                     shard.weights.empty() ? 1 : shard.weights[row],
                     image.pixels});
    }
  }
  return all;
}

/// Holds out a share of each class, together with any copies, and returns the identity of that set.
Digest hold_out_images(std::vector<ImageRow>& rows, const std::vector<std::string>& labels) {
  constexpr std::size_t kEnough = 5000;
  const std::size_t every =
      std::max<std::size_t>(rows.size() < 2000 ? 5 : 10, rows.size() / kEnough);
  std::vector<std::set<Digest>> keys(labels.size());
  for (const ImageRow& row : rows) {
    keys[row.label].insert(row.key);
  }
  std::set<Digest> held_out;
  Sha256 identity;
  for (std::size_t label = 0; label < labels.size(); ++label) {
    if (keys[label].size() < 2) {
      throw class_too_small(labels[label]);
    }
    auto key = keys[label].begin();
    for (std::size_t n = 0; n < keys[label].size(); n += every, ++key) {
      held_out.insert(*key);
      identity.add(key->hex() + labels[label]);
    }
  }
  for (ImageRow& row : rows) {
    row.block = held_out.contains(row.key) ? 0 : 1;
  }
  return identity.finish();
}

/// Stores every `count`-th row from `first` on.
Blob image_shard(const std::vector<ImageRow>& rows, std::size_t first, std::size_t count) {
  const auto bytes_of = [](const auto& value) {
    return std::string_view(reinterpret_cast<const char*>(&value), sizeof value);
  };
  std::vector<formats::ShardView> parts;
  for (std::size_t n = first; n < rows.size(); n += count) {
    parts.push_back({.rows = 1,
                     .features = static_cast<std::uint32_t>(rows[n].pixels.size()),
                     .classes = rows[n].label + 1U,
                     .values = rows[n].pixels,
                     .labels = bytes_of(rows[n].label),
                     .targets = {},
                     .weights = bytes_of(rows[n].weight),
                     .blocks = bytes_of(rows[n].block)});
  }
  return store_joined_shard(parts);
}

/// Plans the labels, weights and metric as for a head, whose only feature is the index of an image.
TrainingJob plan_labels(const Manifest& manifest,
                        TrainingOptions options,
                        const DecodedImages& decoded) {
  ItemEmbeddings items = {.width = 1};
  std::map<Digest, float> indices;
  RowWarnings changes;
  for (const DecodedImage& image : decoded.images) {
    indices.try_emplace(image.key, static_cast<float>(items.keys.size()));
    items.keys.push_back(image.key);
    changes.add(static_cast<float>(image.warning));
    if (image.error) {
      items.errors[image.key] = *image.error;
    }
  }
  options.values.erase("shards");
  options.values["strategy"] = "ensemble";
  EncodedTable encoded = encode_image_table(manifest, options, items);
  encoded.plan.join.reports_repeats = false;  // Copies are held out together.
  TrainingJob job = join_partitions(std::move(encoded), options, [&](std::string_view key) {
    return std::span<const float>(&indices.at(parse_digest(key).value()), 1);
  });
  job.schema.warnings = changes.appended_to(std::move(job.schema.warnings));
  return job;
}

Diagnostic cnn_recipe_note(const ml::CnnConfig& config,
                           std::size_t rows,
                           std::size_t held_out,
                           std::size_t shards) {
  Diagnostic note = {
      .code = "recipe",
      .message = fmt::format("{0} for {1} epoch{2} on {3} images of {4} x {4} pixels, with {5} "
                             "held out for validation",
                             config.is_pretrained()
                                 ? "fitting a head, then fine-tuning " + config.architecture
                                 : "training a small CNN",
                             config.epochs,
                             config.epochs == 1 ? "" : "s",
                             rows,
                             config.image_size,
                             held_out)};
  if (shards > 1) {
    note.message += fmt::format("; each round averages {} shards", shards);
    note.remedy = {.option = "shards", .advice = "with more slots than that, raise {}"};
  }
  return note;
}

}  // namespace

void check_class_sizes(const ImageSet& images) {
  std::map<std::string, std::size_t> counts;
  for (const Item& image : images.training) {
    ++counts[image.label];
  }
  for (const Item& image : images.validation) {
    require_input(image.label.empty() || counts.contains(image.label),
                  "the class " + formats::in_quotes(image.label) +
                      " has only validation images; add training images, or remove the class");
  }
  for (const auto& [label, count] : counts) {
    if (count == 1 && !label.empty() && images.validation.empty()) {
      throw class_too_small(label);
    }
  }
}

TrainingJob plan_cnn_job(const SourcePlan& source,
                         const Manifest& manifest,
                         const TrainingOptions& options,
                         StageRunner& runner) {
  std::optional<formats::ModelFile> backbone;
  if (source.backbone) {
    backbone = formats::decode_model(runner.load(*source.backbone).bytes, "the backbone");
  }
  ml::CnnConfig config = cnn_config(options, backbone ? &*backbone : nullptr);
  const std::uint64_t bytes = manifest.images.size() * ml::image_bytes(config.image_size);
  if (bytes > options.feature_bytes_max) {
    throw invalid_option("image_size",
                         fmt::format("the decoded images would exceed the limit of {} MiB; use a "
                                     "smaller size, or fewer images",
                                     options.feature_bytes_max >> 20U));
  }
  const DecodedImages decoded = decode_images(manifest.images, config.image_size, runner);
  TrainingJob job = plan_labels(manifest, options, decoded);
  std::vector<ImageRow> rows = labelled_images(job, decoded.images);
  std::vector<std::string> labels;
  std::ranges::transform(
      job.schema.classes, std::back_inserter(labels), &table::ValueFrequency::value);
  EnsemblePlan& plan = std::get<EnsemblePlan>(job.specification.plan);
  if (plan.validation.empty()) {
    plan.table.validation_rows = hold_out_images(rows, labels);
  }
  job.blobs.clear();
  job.specification.shards.clear();
  plan.validation.clear();
  const auto trained = static_cast<std::size_t>(std::ranges::count(rows, 1, &ImageRow::block));
  require_input(trained >= 2, "too few distinct images remain for training; add images");

  std::ranges::sort(rows, {}, &ImageRow::order);  // Dealing them out then stratifies the shards.
  const std::size_t shards = image_shard_count(options, trained, bytes);
  for (std::size_t n = 0; n < shards; ++n) {
    job.specification.shards.push_back(job.blobs.emplace_back(image_shard(rows, n, shards)).ref);
  }
  config.classes = static_cast<std::uint32_t>(labels.size());
  config.metric = plan.metric;
  config.positive_class = plan.positive_class;
  choose_cnn_schedule(config, options, trained, shards);
  plan.portfolio = {.candidates = {ml::make_cnn_learner(config)}, .goal = plan.portfolio.goal};
  plan.runtime = source.runtime;
  if (backbone) {
    plan.initial_weights =
        job.blobs.emplace_back(make_blob(std::string(backbone->backbone->weights))).ref;
  }
  if (const std::uint64_t scored = ml::scored_images_max(config.classes);
      rows.size() - trained > scored) {
    job.schema.notes.push_back(
        {.code = "validation_sampled",
         .message = fmt::format("only about {} of the held-out images are scored", scored)});
  }
  if (const std::uint32_t native = backbone ? cnn_config({}, &*backbone).image_size : 0;
      config.image_size < native) {
    job.schema.notes.push_back(
        {.code = "reduced_image_size",
         .message = fmt::format(
             "the frozen model also gets {} pixels; at its usual {}, it may be better than both",
             config.image_size,
             native)});
  }
  job.schema.notes.push_back(cnn_recipe_note(config, trained, rows.size() - trained, shards));
  finish_job(job, options);
  return job;
}

}  // namespace gradmill::pipeline
