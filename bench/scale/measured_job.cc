#include "measured_job.h"

#include <ctime>
#include <filesystem>
#include <fstream>

#include <nlohmann/json.hpp>

#include "base/buckets.h"
#include "base/error.h"
#include "base/spilled_bytes.h"
#include "blob/s3_signature.h"
#include "job/ensemble/round_merge.h"
#include "pipeline/submission.h"

namespace gradmill::bench {

double cpu_seconds(const std::function<void()>& work) {
  const std::clock_t start = std::clock();
  work();
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

std::vector<Blob> blobs_of(const TaskInput& input) {
  std::vector<Blob> blobs = input.attachments;
  blobs.push_back(input.weights);
  if (input.has_shard()) {
    blobs.push_back({input.shard, nullptr});
  }
  return blobs;
}

MeasuredJob::MeasuredJob(const std::string& path,
                         const std::map<std::string, std::string>& options,
                         std::size_t replays)
    : replays_(replays) {
  const std::string name = std::filesystem::path(path).filename().string();
  pipeline::StoredFile file = {{name, 1}, {}};
  std::ifstream stream(path, std::ios::binary);
  require_input(stream.is_open(), "cannot open " + path);
  while (stream.peek() != EOF) {
    std::string chunk(kFileChunkBytesMax, '\0');
    chunk.resize(static_cast<std::size_t>(stream.read(chunk.data(), std::ssize(chunk)).gcount()));
    const BlobRef ref = {sha256(chunk), chunk.size()};
    store({ref, share_or_spill(std::move(chunk))});
    file.content.push_back({ref, 0, ref.bytes});
  }
  const pipeline::TrainingOptions parsed = pipeline::parse_training_options(options);
  require_input(parsed.uses_default_recipe(), "only the default recipe can be replayed");
  const pipeline::TrainingJob training =
      pipeline::create_training_job(pipeline::DataPaths{{"store:" + name}},
                                    parsed,
                                    {.stored_file = [&](const FileRef&) { return file; },
                                     .stored_blob = std::bind_front(&MeasuredJob::load, this)});
  for (const Blob& blob : training.blobs) {
    store(blob);
  }
  definition_.specification = std::make_shared<const JobSpecification>(training.specification);
}

Blob MeasuredJob::load(const BlobRef& ref) const {
  return blobs_.contains(ref) ? blobs_.at(ref) : Blob{ref, *std::shared_ptr(lent_.at(ref))};
}

Blob MeasuredJob::lend(const Blob& blob) {
  std::shared_ptr<SharedBytes> pin = lent_[blob.ref].lock();
  if (pin == nullptr) {
    lent_[blob.ref] = pin = std::make_shared<SharedBytes>(blob.bytes);
  }
  return {.ref = blob.ref, .bytes = nullptr, .pin = pin};
}

MeasuredTask MeasuredJob::measure(TaskKey key, TaskInput input, bool stores_payloads) {
  MeasuredTask task = {input.learner != nullptr ? input.learner->settings().dump() : input.stage};
  task.identity += std::to_string(input.shard_index);
  for (const Blob& blob : blobs_of(input)) {
    task.identity += blob.ref.digest.hex();
  }
  if (const auto known = tasks_.find(task.identity); known != tasks_.end()) {
    return known->second;
  }
  const BlobLoader loader = std::bind_front(&MeasuredJob::load, this);
  input.weights = load_blob(input.weights, loader);
  for (Blob& attachment : input.attachments) {
    attachment = load_blob(attachment, loader);
  }
  std::shared_ptr<const job::PreparedShard> shard;
  if (input.has_shard()) {
    // Like one machine, this job keeps what its shards remember between rounds.
    const Digest prepared = sha256(input.shard.digest.hex() + job::prepared_shard_key(input));
    auto& [rows, seconds] = shards_[prepared];
    if (rows == nullptr) {
      seconds = cpu_seconds([&] { shard = job::prepare_shard(load(input.shard), input); });
      rows = shard;
    }
    shard = rows;
    task.decoding_seconds = seconds;
    task.decoded_shard = {prepared, shard->bytes};
  }
  task.seconds = cpu_seconds([&] {
    task.run = runner_.run(key, input, {[&] { return shard; }, {}}, {});
    if (Blob& output = task.run.result.output; output.ref.bytes > kInlineBytesMax) {
      output.ref.digest = sha256(*output.bytes);
    }
    for (Payload& payload : task.run.result.payloads) {
      hash_payload(payload);
      payload.md5 = stores_payloads ? blob::content_md5(*payload.blob.bytes) : "";
    }
  });
  task.run.result.compute_seconds = task.seconds;
  if (input.stage == job::kMergeStage) {  // Its request has the time of the round, which differs.
    task.identity.clear();
    return task;
  }
  return tasks_[task.identity] = task;
}

void MeasuredJob::release(const MeasuredTask& task, const void* replay) {
  released_by_[task.identity].insert(replay);
  if (released_by_[task.identity].size() == replays_) {
    released_by_.erase(task.identity);
    tasks_.erase(task.identity);
  }
}

}  // namespace gradmill::bench
