#include "client/sdk/files/model_download.h"

#include <filesystem>

#include "base/cache_directory.h"
#include "base/disk_space.h"
#include "base/durable_file.h"
#include "base/mapped_file.h"
#include "client/sdk/link/lookups.h"
#include "pipeline/embed/embedding_cache.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

constexpr std::uint64_t kBackboneCacheBytes = std::uint64_t{4} << 30U;

SharedBytes fetch_backbone(CoordinatorClient& link, const BlobRef& ref) {
  const std::filesystem::path embeddings = pipeline::default_embedding_cache();
  const std::filesystem::path path = embeddings.parent_path() / "backbones" / ref.digest.hex();
  try {
    if (SharedBytes cached = map_file(path); sha256(*cached) == ref.digest) {
      touch_cache_entry(path);
      return cached;
    }
  } catch (const Error&) {  // It is not cached yet.
  }
  SharedBytes file = link.get_blob(ref).bytes;
  try {
    if (!embeddings.empty()) {
      create_cache_directory(path.parent_path());
      if (has_space_for(path.parent_path().native(), ref.bytes)) {
        write_file_durably(path, {file.get(), 1});
      }
      evict_cache_entries({path.parent_path()}, kBackboneCacheBytes);
    }
  } catch (const Error&) {  // An unwritable cache only costs another download.
  }
  return file;
}

}  // namespace

void download_model(const std::string& job,
                    const wire::JobModelResponse& model,
                    CoordinatorClient& link,
                    const std::function<void(const formats::ModelFile&)>& save) {
  const BlobRef ref =
      wire::blob_from(model.__isset.backbone ? model.head : model.file, "the model");
  formats::ModelFile file = formats::decode_model(link.get_blob(ref).bytes, "the job's model");
  if (model.__isset.backbone) {
    const SharedBytes backbone =
        fetch_backbone(link, wire::blob_from(model.backbone, "the backbone"));
    formats::attach_backbone(
        file, formats::decode_model(backbone, "the backbone"), model.text_columns);
  }
  save(file);
  acknowledge_result(link, job, ref);
}

}  // namespace gradmill::client
