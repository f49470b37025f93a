// Turns data and options into a training job. Every interface starts a training here.
#pragma once

#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "model/pretrained/runtime.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/plan/training_job.h"
#include "pipeline/read/image_set.h"
#include "pipeline/split/manifest.h"
#include "protocol/file_name.h"

namespace gradmill::pipeline {

/// Paths of files and directories, a parsed table, or images. The images must outlive the job.
using TrainingInput = std::variant<DataPaths, DataSet, ImageSet>;

/// A version of a file in the cluster's store.
struct StoredFile {
  FileRef version;
  FileContent content;
};

/// Reads the model file `name`, with or without .safetensors. Throws Error(kNotFound) if there is
/// none, and Error(kInvalidInput) if it is malformed.
[[nodiscard]] formats::ModelFile read_local_model(const std::string& name);

/// Returns the positive class of a model, or "" unless it has two classes.
[[nodiscard]] std::string positive_label(const formats::ModelFile& model);

/// Looks up the names that a user gives. The defaults know only this machine. The functions throw
/// Error(kNotFound), and the errors of the store or the network.
struct Resolvers {
  /// Opens a stored file. It is set exactly if the job will run on a cluster.
  std::function<StoredFile(const FileRef&)> stored_file{};
  /// Opens the newest version of each stored file whose name starts with `prefix`.
  std::function<std::vector<StoredFile>(const std::string& prefix)> stored_directory{};
  /// Reads a chunk of a stored file, or the file of a registered backbone.
  BlobLoader stored_blob{};
  /// Reads `s3://` URLs: with the credentials of the coordinator for a cluster job, and otherwise
  /// with those of this process. If null, such URLs are not supported.
  std::shared_ptr<Buckets> buckets{};
  std::function<Backbone(const std::string&)> backbone = [](const std::string& source) {
    return local_backbone(source, {});
  };
  /// Reads a model whose recipe is to be repeated.
  std::function<formats::ModelFile(const std::string&)> model = read_local_model;
  /// Called with the tables that will be read, so that an interface can reject them early.
  std::function<void(const DataFiles&)> check_files = [](const DataFiles&) {};
  /// Throws Error(kInvalidInput) with the install command if the job's executor cannot train image
  /// networks. Called before any import or upload.
  std::function<void()> check_finetune = model::check_finetune_runtime;
  DataLimits limits{};
  std::uint64_t partition_bytes = default_partition_bytes();
  int threads = 0;  ///< For reading a large local table; 0 uses all processors.
};

/// Creates a job that either executor takes to a model without further help from the caller.
///
/// A table on this machine is planned and encoded here, so only its features and labels leave it.
/// Stored data, and data that needs embeddings, give a job with a SourcePlan, which runs those
/// stages itself. Stored data is read only to identify its format, and the ignored columns of local
/// tables never reach a cluster. Throws Error(kInvalidInput), and the errors of `resolvers`.
[[nodiscard]] TrainingJob create_training_job(TrainingInput input,
                                              const TrainingOptions& options,
                                              const Resolvers& resolvers = {});

/// Describes the image folders at local or stored `paths` as training would find them, or returns
/// nullopt if they are tables. Throws like create_training_job().
[[nodiscard]] std::optional<table::Schema> describe_image_folders(DataPaths paths,
                                                                  const TrainingOptions& options,
                                                                  const Resolvers& resolvers = {});

/// Returns the objects at an `s3://` path, and removes its final slash. Throws like list_objects().
[[nodiscard]] std::vector<ObjectVersion> open_bucket_path(std::string& path,
                                                          const Resolvers& resolvers,
                                                          const std::stop_token& stop = {});

/// Returns the files at a `store:` path by their paths, and makes `path` canonical. Throws
/// Error(kNotFound) if there are none.
[[nodiscard]] std::map<std::string, StoredFile> open_stored_path(std::string& path,
                                                                 const Resolvers& resolvers);

}  // namespace gradmill::pipeline
