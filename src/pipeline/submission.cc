#include "pipeline/submission.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "base/mapped_file.h"
#include "base/processors.h"
#include "base/spilled_bytes.h"
#include "model/exchange/model_format.h"
#include "model/exchange/model_lookup.h"
#include "pipeline/embed/head_training.h"
#include "pipeline/options/option_scope.h"
#include "pipeline/read/idx_images.h"
#include "pipeline/vision/cnn_job.h"
#include "pipeline/vision/cnn_recipe.h"
#include "pipeline/workflow/table_workflow.h"
#include "table/cell_text.h"
#include "table/profile/table_codec.h"
#include "table/read/array_table.h"
#include "table/read/formats/file_format.h"
#include "table/read/partitions.h"
#include "table/read/read_table.h"
#include "table/read/source/lakehouse.h"

namespace gradmill::pipeline {
namespace {

/// Passes each call to the file system of its path.
class AnyFiles final : public table::FileSystem {
 public:
  explicit AnyFiles(FileSystemOf files_of) : of_(std::move(files_of)) {}

  [[nodiscard]] bool is_directory(const std::string& path) const override {
    return of_(path).is_directory(path);
  }
  [[nodiscard]] bool is_regular_file(const std::string& path) const override {
    return of_(path).is_regular_file(path);
  }
  [[nodiscard]] std::vector<std::string> list(const std::string& path) const override {
    return of_(path).list(path);
  }
  [[nodiscard]] std::vector<std::string> list_recursively(const std::string& path) const override {
    return of_(path).list_recursively(path);
  }
  [[nodiscard]] table::ByteInput open(const std::string& path) const override {
    return of_(path).open(path);
  }

 private:
  FileSystemOf of_;
};

/// Holds the intermediate state of create_training_job().
class JobCreator {
 public:
  JobCreator(const TrainingOptions& options, const Resolvers& resolvers)
      : options_(options), resolvers_(resolvers) {
    manifest_.limits = resolvers.limits;
    manifest_.limits.feature_bytes =
        std::min(resolvers.limits.feature_bytes, options.feature_bytes_max);
    manifest_.limits.slots = options.slots;
    manifest_.partition_bytes = resolvers.partition_bytes;
  }

  std::optional<table::Schema> describe(DataPaths paths) {
    const FileSystemOf files_of = open_paths(paths);
    const std::optional<ImageSet> images = find_images(paths, files_of);
    if (!images) {
      return std::nullopt;
    }
    check_image_set(*images, options_);
    return describe_images(*images);
  }

  TrainingJob operator()(DataPaths paths) {
    const FileSystemOf files_of = open_paths(paths);
    if (std::optional<ImageSet> images = find_images(paths, files_of)) {
      return (*this)(*std::move(images));
    }
    manifest_.files = find_data_files(paths, files_of);
    require_table_options();
    resolvers_.check_files(manifest_.files);
    if (stored_.empty() && (objects_.empty() || !resolvers_.stored_file)) {
      // A job with a backbone encodes the rows itself, and embeds their texts.
      const AnyFiles files(files_of);
      table::ReadOptions reading = options_.reading;
      reading.stop = options_.stop;
      return options_.backbone.empty() ? make_job_here(files)
                                       : (*this)(read_data_set(manifest_.files, reading, files));
    }
    add_files(manifest_.files.training, files_of);
    add_files(manifest_.files.validation, files_of);
    if (!options_.backbone.empty()) {
      add_backbone(resolvers_.backbone(options_.backbone), InputKind::kText);
    }
    return source_job();
  }

  /// Applies the missing-value markers to a table that was built in memory.
  void apply_markers(table::Table& rows) const {
    const table::TextFormat& given = options_.reading.format;
    if (rows.format.na_values) {
      return;
    }
    rows.format.na_values = given.na_values;
    for (table::Column& column : rows.columns) {
      if (column.name != kAppendedWeightColumn) {
        table::apply_na_values(column, given);
      }
    }
  }

  TrainingJob operator()(DataSet data) {
    require_table_options();
    if (!data.training.format.decimal) {
      data.training.format.decimal = options_.reading.format.decimal;
    }
    apply_markers(data.training);
    if (data.validation) {
      apply_markers(*data.validation);
    }
    if (options_.backbone.empty()) {
      add_parsed_tables(std::move(data), std::bind_front(&StageRunner::keep, &runner_), manifest_);
      return make_table_job({manifest_, options_, table::local_files()}, runner_);
    }
    add_backbone(resolvers_.backbone(options_.backbone), InputKind::kText);
    if (resolvers_.stored_file && !options_.columns.ignored.empty()) {
      erase_ignored_columns(data);
    }
    const auto keep = [this](std::string bytes) {
      return add_blob(share_or_spill(std::move(bytes)));
    };
    add_parsed_tables(std::move(data), keep, manifest_);
    return source_job();
  }

  TrainingJob operator()(ImageSet images) {
    check_image_set(images, options_);
    if (options_.trains_image_network()) {
      add_network(images);
    } else {
      add_backbone(resolvers_.backbone(options_.backbone.empty() ? default_image_backbone()
                                                                 : options_.backbone),
                   InputKind::kImage);
    }
    for (ItemSet* const part : {&images.training, &images.validation}) {
      manifest_.unlabelled_images +=
          std::erase_if(*part, [](const Item& image) { return image.label.empty(); });
    }
    std::ranges::transform(
        images.warnings, std::back_inserter(manifest_.warnings), encode_diagnostic);
    manifest_.files.ignored = std::move(images.ignored_files);
    manifest_.training_images = images.training.size();
    ItemSet all = std::move(images.training);
    std::ranges::move(images.validation, std::back_inserter(all));

    ItemSet local = all;
    std::erase_if(local, [&](const Item& image) { return stored_.contains(image.name); });
    const PackedItems packed = pack_items(local);
    job_.deferred_blobs = packed.load;
    if (!objects_.empty()) {  // They can be read only while this object exists.
      for (const BlobRef& chunk : packed.chunks) {
        add_blob(share_or_spill(std::string(*packed.load(chunk).bytes)));
      }
      job_.deferred_blobs = loader_of({});
    }
    auto next_local = packed.contents.begin();
    for (const Item& image : all) {
      manifest_.images.push_back(
          {image.name,
           image.label,
           stored_.contains(image.name) ? stored_.at(image.name) : *next_local++});
    }
    return source_job();
  }

 private:
  [[nodiscard]] std::optional<ImageSet> find_images(const DataPaths& paths,
                                                    const FileSystemOf& files_of) const {
    std::optional<ImageSet> images =
        find_image_set(paths, !options_.columns.label.empty(), files_of);
    // Without these options, an IDX file is a table of pixels.
    if (!images && (options_.trains_image_network() || !options_.backbone.empty())) {
      return find_idx_images(paths, files_of);
    }
    return images;
  }

  [[nodiscard]] bool is_stored(const std::string& path) const {
    return resolvers_.stored_file && path.starts_with(kStoreScheme);
  }

  /// Opens each path that is not local. This object must outlive the result.
  FileSystemOf open_paths(DataPaths& paths) {
    for (std::string& path : paths.training) {
      is_s3_url(path) ? open_objects(path) : open_if_stored(path);
    }
    is_s3_url(paths.validation) ? open_objects(paths.validation) : open_if_stored(paths.validation);
    const auto load = [this](const BlobRef& ref) {
      if (last_chunk_.ref != ref) {
        last_chunk_ = resolvers_.stored_blob(ref);
      }
      return last_chunk_;
    };
    const auto stored = std::make_shared<BlobFiles>(stored_, load, resolvers_.limits.table_bytes);
    const auto objects = std::make_shared<BlobFiles>(
        object_contents_, runner_.loader(), resolvers_.limits.table_bytes);
    return [this, stored, objects](const std::string& path) -> const table::FileSystem& {
      const table::FileSystem* const files = is_s3_url(path)   ? objects.get()
                                             : is_stored(path) ? stored.get()
                                                               : &table::local_files();
      return *files;
    };
  }

  /// Pins the versions of the objects at a URL, and makes it canonical.
  void open_objects(std::string& path) {
    for (ObjectVersion& object : open_bucket_path(path, resolvers_, options_.stop)) {
      object_contents_[object.url] = runner_.add_object(object);
      objects_[object.url] = std::move(object);
    }
    manifest_.sources.push_back(path);
  }

  /// Pins the versions of the files at a stored path, and makes the path canonical.
  void open_if_stored(std::string& path) {
    if (!is_stored(path)) {
      return;
    }
    for (auto& [name, file] : open_stored_path(path, resolvers_)) {
      versions_[name] = file.version;
      stored_[name] = std::move(file.content);
    }
    if (stored_.contains(path) && path.contains("idx3") && !table::label_file_paths(path).empty()) {
      open_label_file(path);
    }
  }

  /// Pins the newest label file of a stored IDX file, at the path where the readers look for it.
  void open_label_file(const std::string& path) {
    for (const std::string& name : table::label_file_paths(versions_.at(path).name)) {
      try {
        StoredFile file = resolvers_.stored_file({name, 0});
        const std::string expected = table::label_file_paths(path).at(0);
        versions_[expected] = file.version;
        stored_[expected] = std::move(file.content);
        return;
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kNotFound) {
          throw;
        }
      }
    }
  }

  [[nodiscard]] LocalStageRunner local_runner() const {
    return {resolvers_.threads > 0 ? resolvers_.threads : usable_processors(),
            options_.stop,
            loader_of({}),
            resolvers_.buckets.get()};
  }

  [[nodiscard]] TrainingJob make_job_here(const table::FileSystem& files) {
    for (const auto* const paths : {&manifest_.files.training, &manifest_.files.validation}) {
      for (const std::string& path : *paths) {
        if (objects_.contains(path)) {
          manifest_.contents[path] = object_contents_.at(path);
        } else if (path != "-" && table::local_files().is_regular_file(path)) {
          manifest_.contents[path] = runner_.add_file(path);
        }
      }
    }
    return make_table_job({manifest_, options_, files}, runner_);
  }

  BlobRef add_blob(const SharedBytes& bytes) {
    return job_.blobs.emplace_back(Blob{{sha256(*bytes), bytes->size()}, bytes}).ref;
  }

  void add_file(const std::string& path) {
    if (is_s3_url(path)) {
      if (auto object = objects_.extract(path)) {
        manifest_.objects.push_back(std::move(object.mapped()));
      }
      return;
    }
    if (manifest_.contents.contains(path)) {
      return;
    }
    FileContent& content = manifest_.contents[path];
    if (is_stored(path)) {
      content = stored_.at(path);
      job_.inputs.push_back(versions_.at(path));
      return;
    }
    // Only the header of the first training file says which columns an option means.
    require_input(options_.columns.ignored.empty(),
                  path + ": to ignore columns, the tables must be all stored or all local");
    table::ByteInput input(path);
    for (std::string chunk; input.read(chunk) || !chunk.empty();) {
      while (chunk.size() < kFileChunkBytesMax && input.read(chunk)) {
      }
      const BlobRef ref = add_blob(share_or_spill(std::exchange(chunk, {})));
      content.push_back({ref, 0, ref.bytes});
    }
  }

  void add_files(const std::vector<std::string>& paths, const FileSystemOf& files_of) {
    for (const std::string& path : paths) {
      add_file(path);
      if (const std::optional<std::string> labels = table::find_label_file(path, files_of(path));
          labels && !table::has_table_extension(path)) {
        add_file(*labels);
      }
    }
  }

  /// A path such as patient=Smith/1.csv may hold a value of an ignored column, so it is redacted.
  static void hide_directories(std::vector<std::string>& paths, Diagnostics& notes) {
    for (std::string& path : paths) {
      if (table::partition_directories(path).empty()) {
        continue;
      }
      const std::string name = std::filesystem::path(path).filename();
      for (Diagnostic& note : notes) {
        for (std::size_t at = 0; (at = note.message.find(path)) != std::string::npos;) {
          note.message.replace(at, path.size(), name);
        }
      }
      path = name;
    }
  }

  void erase_ignored_columns(DataSet& data) {
    LocalStageRunner runner = local_runner();
    Manifest complete = manifest_;
    add_parsed_tables(data, std::bind_front(&StageRunner::keep, &runner), complete);
    const TablePlan preview = preview_plan(
        {complete, options_, table::local_files(), plan_.backbone_info.embedding, plan_.backbone},
        runner);
    manifest_.validation_rows = preview.specification.training().table.validation_rows;
    if (data.validation) {
      table::erase_ignored_values(
          *data.validation, data.training, preview.schema, options_.columns);
      hide_directories(data.files.validation, data.validation->notes);
    }
    table::erase_ignored_values(data.training, data.training, preview.schema, options_.columns);
    hide_directories(data.files.training, data.training.notes);
    Diagnostics none;
    hide_directories(data.files.ignored, none);
  }

  void require_table_options() const {
    check_scope(options_.values, scope::kImages, !options_.trains_image_network());
  }

  /// Checks what can be checked before the images are read, cheapest first.
  void add_network(const ImageSet& images) {
    plan_.trains_network = true;
    check_class_sizes(images);
    check_fine_tunable(options_.backbone);
    resolvers_.check_finetune();
    if (!options_.fine_tune) {
      static_cast<void>(cnn_config(options_, nullptr));
      if (images.image_size > 0) {
        const std::uint32_t side =
            std::clamp(images.image_size, ml::kImageSizeMin, ml::kImageSizeMax);
        plan_.options.try_emplace("image_size", std::to_string(side));
      }
    } else {
      add_backbone(fine_tunable_backbone(), InputKind::kImage);
    }
  }

  [[nodiscard]] Backbone fine_tunable_backbone() const {
    Backbone backbone =
        resolvers_.backbone(options_.backbone.empty() ? "resnet18" : options_.backbone);
    const Blob& file = backbone.file;
    const formats::ModelFile model = formats::decode_model(
        (file.bytes != nullptr ? file : resolvers_.stored_blob(file.ref)).bytes, "the backbone");
    static_cast<void>(cnn_config(options_, &model));
    return backbone;
  }

  void add_backbone(const Backbone& backbone, InputKind input) {
    check_backbone_input(backbone.info, input);
    plan_.backbone = backbone.file.ref;
    plan_.backbone_info = backbone.info;
    if (backbone.file.bytes != nullptr) {
      job_.blobs.push_back(backbone.file);
    }
  }

  TrainingJob source_job() {
    plan_.manifest = add_blob(share_bytes(manifest_.encode()));
    job_.specification = {std::move(plan_), manifest_.blobs()};
    return std::move(job_);
  }

  const TrainingOptions& options_;
  const Resolvers& resolvers_;
  FileContents stored_;                      // All stored files at the input's paths.
  std::map<std::string, FileRef> versions_;  // Of these files.
  LocalStageRunner runner_ = local_runner();
  std::map<std::string, ObjectVersion> objects_;  // Those that are not in the manifest yet.
  FileContents object_contents_;                  // Of all objects at the input's URLs.
  Blob last_chunk_;                               // Consecutive small files share a chunk.
  SourcePlan plan_ = {.options = options_.values, .precedent = options_.precedent};
  Manifest manifest_;
  TrainingJob job_;
};

}  // namespace

formats::ModelFile read_local_model(const std::string& name) {
  const std::string path = exchange::find_model_file(name).value_or(name);
  if (std::error_code failure; std::filesystem::is_regular_file(path, failure)) {
    return exchange::read_model_snapshot(path);
  }
  throw Error(ErrorCode::kNotFound, "there is no model file " + quoted_value(name, 200));
}

std::string positive_label(const formats::ModelFile& model) {
  const std::vector<std::string> labels = formats::labels_of(model);
  return labels.size() == 2 ? labels.at(formats::decision_of(model).positive_class) : "";
}

TrainingJob create_training_job(TrainingInput input,
                                const TrainingOptions& options,
                                const Resolvers& resolvers) {
  if (options.recipe_from.empty()) {
    return std::visit(JobCreator(options, resolvers), std::move(input));
  }
  const formats::ModelFile earlier = resolvers.model(options.recipe_from);
  Precedent precedent = {ModelRecipe::of(earlier, options.recipe_from).text(),
                         options.precedent.positive_class};
  if (precedent.positive_class.empty()) {
    precedent.positive_class = positive_label(earlier);
  }
  TrainingOptions repeated = parse_training_options(options.values, precedent);
  repeated.feature_bytes_max = options.feature_bytes_max;
  repeated.stop = options.stop;
  return std::visit(JobCreator(repeated, resolvers), std::move(input));
}

std::optional<table::Schema> describe_image_folders(DataPaths paths,
                                                    const TrainingOptions& options,
                                                    const Resolvers& resolvers) {
  return JobCreator(options, resolvers).describe(std::move(paths));
}

std::vector<ObjectVersion> open_bucket_path(std::string& path,
                                            const Resolvers& resolvers,
                                            const std::stop_token& stop) {
  require_input(resolvers.buckets != nullptr, "s3:// URLs are not supported here");
  std::vector<ObjectVersion> objects = table::list_input_objects(*resolvers.buckets, path, stop);
  path = without_final_slash(path);
  return objects;
}

std::map<std::string, StoredFile> open_stored_path(std::string& path, const Resolvers& resolvers) {
  const std::string scheme(kStoreScheme);
  const FileRef wanted = parse_file_ref(path.substr(0, path.find_last_not_of('/') + 1));
  try {
    if (!path.ends_with('/') || wanted.version != 0) {
      const StoredFile file = resolvers.stored_file(wanted);
      path = scheme + file.version.text();
      return {{path, file}};
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound || wanted.version != 0) {
      throw;
    }
  }
  path = scheme + wanted.name;
  std::map<std::string, StoredFile> files;
  for (const StoredFile& file : resolvers.stored_directory(wanted.name + '/')) {
    files[scheme + file.version.name] = file;
  }
  if (files.empty()) {
    throw Error(
        ErrorCode::kNotFound,
        "no such stored file or directory " + quoted_value(path, 200) + "; see gradmill file ls");
  }
  table::refuse_lakehouse(
      path, std::views::keys(files) | std::ranges::to<std::vector>(), [&](const std::string& log) {
        std::vector<std::string> paths;
        for (const StoredFile& file : resolvers.stored_directory(log.substr(scheme.size()) + '/')) {
          paths.push_back(scheme + file.version.name);
        }
        return paths;
      });
  return files;
}

}  // namespace gradmill::pipeline
