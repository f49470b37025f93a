#include "compute_node/worker/staged_task.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/buckets.h"
#include "base/error.h"
#include "blob/s3_signature.h"

namespace gradmill::node {

StagedTask::StagedTask(const TaskRequest& request, NodeCaches& caches)
    : key_(request.id.key()),
      stores_payloads_(request.stores_payloads),
      input_(request.input),
      caches_(caches),
      shard_{input_.shard, nullptr} {
  if (input_.is_inference()) {
    model_ = caches_.models.find(input_.weights.ref.digest);
  } else if (input_.rule != nullptr || input_.learner != nullptr) {
    sample_key_ = {input_.shard.digest, job::prepared_shard_key(input_)};
    samples_ = caches_.samples.find(sample_key_);
    shard_.bytes = samples_ == nullptr ? nullptr : samples_->borrowed;
  }
}

std::vector<Blob*> StagedTask::needed_blobs() {
  std::vector<Blob*> blobs;
  if (input_.has_shard() && (samples_ == nullptr || shard_.bytes != nullptr)) {
    blobs.push_back(&shard_);
  }
  if (model_ == nullptr) {
    blobs.push_back(&input_.weights);
  }
  if (input_.checkpoint) {
    blobs.push_back(&*input_.checkpoint);
  }
  for (Blob& attachment : input_.attachments) {
    blobs.push_back(&attachment);
  }
  return blobs;
}

SharedBytes StagedTask::find_cached(const Blob& blob) {
  if (const std::optional<Blob> cached = caches_.blobs.find(blob.ref.digest)) {
    return cached->bytes;
  }
  const std::optional<Blob> whole =
      blob.origin != nullptr ? caches_.blobs.find(blob.origin->whole.digest) : std::nullopt;
  if (!whole || whole->ref != blob.origin->whole) {
    return nullptr;
  }
  return slice_of(wholes_.emplace_back(*whole), blob.origin->offset, blob.ref).bytes;
}

std::vector<Digest> StagedTask::gather() {
  std::vector<Digest> missing;
  std::set<Digest> seen;
  for (Blob* const blob : needed_blobs()) {
    if (blob->bytes == nullptr) {
      blob->bytes = find_cached(*blob);
    }
    if (blob->bytes == nullptr && seen.insert(blob->ref.digest).second) {
      missing.push_back(blob->ref.digest);
    }
  }
  return missing;
}

job::RunResult StagedTask::run(job::TaskRunner& runner, const job::TaskControl& control) {
  std::vector<Blob*> inputs = needed_blobs();
  for (Blob& whole : wholes_) {
    inputs.push_back(&whole);
  }
  for (const Blob* const blob : inputs) {
    if (!caches_.blobs.verify(*blob)) {  // That evicts the blob, so the next attempt uploads it.
      caches_.samples.erase(sample_key_);
      throw Error(ErrorCode::kFailed,
                  "a cached blob is corrupt; check the disk of the node's --cache-dir");
    }
  }
  const job::TaskResources resources = {
      .shard = [this] { return decoded_shard(); },
      .model = [this] { return model_ != nullptr ? model_ : caches_.models.put(input_.weights); }};
  job::RunResult outcome = runner.run(key_, input_, resources, control);
  if (outcome.state == TaskState::kCancelled) {
    outcome.result = {};
  }
  if (Blob& output = outcome.result.output; output.ref.bytes > kInlineBytesMax) {
    output.ref.digest = sha256(*output.bytes);
  }
  if (input_.is_resumable()) {
    update_fit_caches(outcome);
  }
  for (const Blob& attachment : input_.attachments) {
    if (attachment.origin != nullptr) {  // Only one task reads a slice.
      caches_.blobs.erase(attachment.ref.digest);
    }
  }
  finish_payloads(outcome.result.payloads);
  return outcome;
}

void StagedTask::finish_payloads(std::vector<Payload>& payloads) {
  for (Payload& payload : payloads) {
    hash_payload(payload);
    if (stores_payloads_) {
      payload.md5 = blob::content_md5(*payload.blob.bytes);
    }
    try {
      if (stores_payloads_ || input_.operation == Operation::kStage) {
        payload.blob = caches_.blobs.put(payload.blob);
      }
    } catch (const CacheError&) {  // A task that needs it downloads it again.
    }
  }
}

PreparedShardPtr StagedTask::decoded_shard() {
  if (samples_ == nullptr) {
    // Cached samples must not pin the small memory tier, which the weights of every round need.
    if (SharedBytes content = BlobCache::content_of(shard_.bytes); !is_file_backed(content)) {
      shard_.bytes = std::move(content);
    }
    samples_ = job::prepare_shard(shard_, input_);
    if (cache_cost() <= caches_.samples.capacity()) {
      caches_.samples.put(sample_key_, samples_, cache_cost());
    }
    shard_.bytes.reset();
  }
  return samples_;
}

std::uint64_t StagedTask::cache_cost() const {
  const SharedBytes& rows = samples_->borrowed;
  if (rows == nullptr) {
    return samples_->bytes;
  }
  if (!is_file_backed(BlobCache::content_of(rows))) {
    return samples_->bytes + rows->size();
  }
  // Charging a pinned file its share of the disk cache keeps both caches within their capacity.
  const double share =
      static_cast<double>(rows->size()) /
      static_cast<double>(std::max<std::uint64_t>(rows->size(), caches_.blobs.disk_capacity()));
  return std::max(
      samples_->bytes,
      static_cast<std::uint64_t>(share * static_cast<double>(caches_.samples.capacity())));
}

void StagedTask::update_fit_caches(job::RunResult& outcome) {
  if (input_.checkpoint) {
    caches_.blobs.erase(input_.checkpoint->ref.digest);
  }
  const bool has_yielded = outcome.state == TaskState::kYielded;
  // A shard that exceeds the cache takes all of it until the fit ends. Otherwise the fit would
  // decode the shard again after every checkpoint.
  if (samples_ != nullptr && cache_cost() > caches_.samples.capacity()) {
    if (has_yielded) {
      caches_.samples.put(sample_key_, samples_, cache_cost());
    } else {
      caches_.samples.erase(sample_key_);
    }
  }
  if (Blob& checkpoint = outcome.result.output;
      has_yielded && checkpoint.ref.bytes > kInlineBytesMax) {
    try {
      checkpoint = caches_.blobs.put(checkpoint);
    } catch (const CacheError&) {  // The coordinator can still fetch it and resume elsewhere.
    }
  }
}

}  // namespace gradmill::node
