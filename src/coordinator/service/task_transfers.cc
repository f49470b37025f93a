#include "coordinator/service/task_transfers.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/concurrently.h"
#include "base/diagnostic.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

constexpr const char* kNotStored = "an object that it had uploaded was not found";

bool is_object_range(const Blob& blob) { return blob.origin != nullptr && blob.origin->object; }

/// Runs `call`, and throws its errors as an AttemptError that blames neither the node nor the job.
void use_store(const std::function<void()>& call) try { call(); } catch (const Error& error) {
  throw AttemptError(AttemptStatus::kUnavailable, error.what());
}

/// Like use_store(), but only an outage is temporary.
void use_buckets(const std::function<void()>& call) try { call(); } catch (const Error& error) {
  if (error.code() == ErrorCode::kUnavailable) {
    throw AttemptError(AttemptStatus::kUnavailable, error.what());
  }
  throw AttemptError(AttemptStatus::kBadObject, encode_diagnostic(error.diagnostic()));
}

}  // namespace

void read_input(const std::function<void()>& read) try { read(); } catch (const Error& error) {
  const bool is_transient = error.code() == ErrorCode::kUnavailable;
  throw AttemptError(is_transient ? AttemptStatus::kUnavailable : AttemptStatus::kInputLost,
                     error.what());
}

bool is_read_from_store(const Blob& input) {
  // Only one task reads a slice. To relay it from the store, the coordinator would read all slices.
  if (input.origin != nullptr) {
    return input.bytes == nullptr && input.ref.bytes > 0;
  }
  return input.ref.bytes > kDirectBytesMin;
}

TaskTransfers::TaskTransfers(NodeLink& link,
                             const StartAttempt& attempt,
                             UploadTracker& uploads,
                             const AttemptHooks& hooks)
    : link_(link),
      id_(attempt.request.id),
      destination_(attempt.task->destination),
      uploads_(uploads),
      hooks_(hooks) {
  if (hooks.access != nullptr) {
    const TimePoint now = TimePoint::clock::now();
    uses_store_ = hooks.stores.store != nullptr && hooks.access->store.admits(now);
    uses_buckets_ = hooks.stores.buckets != nullptr && hooks.stores.nodes_use_buckets &&
                    hooks.access->buckets.admits(now);
  }
}

bool TaskTransfers::is_direct(const Blob& input) const {
  return is_object_range(input) ? uses_buckets_ : uses_store_ && is_read_from_store(input);
}

bool TaskTransfers::stores_payloads() const {
  return destination_.empty() ? uses_store_ : uses_buckets_;
}

Blob TaskTransfers::with_bytes(Blob input) const {
  (is_object_range(input) ? use_buckets : read_input)(
      [&] { input = load_blob(input, hooks_.load, hooks_.stores.buckets); });
  return input;
}

void TaskTransfers::throw_if_cancelled() {
  if (hooks_.intent() == AttemptIntent::kCancel) {
    link_.cancel_task(id_);
    throw AttemptError(AttemptStatus::kCancelled, "");
  }
}

std::string TaskTransfers::transfer(bool is_upload, std::vector<PresignedBlob> blobs) try {
  constexpr std::chrono::milliseconds kPollInterval{1000};
  for (TransferRequest request = {id_, is_upload, std::move(blobs)};; request.blobs.clear()) {
    throw_if_cancelled();
    if (TransferResponse response = link_.transfer(request, kPollInterval); response.has_ended) {
      return std::move(response.failure);
    }
  }
} catch (const PeerOutOfMemory&) {  // May be permanent, so it must use up the retry budget.
  throw AttemptError(AttemptStatus::kNodeError, kOutOfMemoryAdvice);
}

void TaskTransfers::send(const std::vector<Blob>& inputs, std::uint64_t since) {
  for (const bool from_buckets : {false, true}) {
    std::map<Digest, Blob> batch;
    const auto flush = [&] {
      std::vector<Digest> digests;
      digests.reserve(batch.size());
      for (const auto& [digest, input] : batch) {
        digests.push_back(digest);
      }
      uploads_.upload(std::move(digests), since, [&](const std::vector<Digest>& claimed) {
        std::vector<Blob> blobs;
        blobs.reserve(claimed.size());
        for (const Digest& digest : claimed) {
          blobs.push_back(batch.at(digest));
        }
        send_directly(blobs, from_buckets ? hooks_.access->buckets : hooks_.access->store);
      });
      batch.clear();
    };
    for (const Blob& input : inputs) {
      if (is_object_range(input) != from_buckets) {
        continue;
      }
      if (is_direct(input)) {
        batch[input.ref.digest] = input;
      } else {
        uploads_.upload(
            {input.ref.digest}, since, [&](const auto& /*digests*/) { relay_to_node(input); });
      }
      if (batch.size() == kTransferBlobsMax) {
        flush();
      }
    }
    flush();
  }
}

std::optional<PresignedBlob> TaskTransfers::sign_read(const Blob& input) const {
  std::optional<SignedRequest> request;
  const BlobOrigin origin = input.origin != nullptr ? *input.origin : BlobOrigin{input.ref};
  if (origin.object) {
    use_buckets([&] {
      request = hooks_.stores.buckets->sign_read(*origin.object, origin.offset, input.ref.bytes);
    });
  } else {
    use_store([&] {
      if (input.bytes != nullptr) {
        hooks_.stores.store->lend(input);
      }
      request = hooks_.stores.store->sign_read(origin.whole, origin.offset, input.ref.bytes);
    });
  }
  return request ? std::optional(
                       PresignedBlob{input.ref, *std::move(request), origin.object.has_value()})
                 : std::nullopt;
}

void TaskTransfers::send_directly(const std::vector<Blob>& inputs, DirectAccess& access) {
  std::vector<PresignedBlob> signed_blobs;
  std::vector<const Blob*> downloaded;
  for (const Blob& input : inputs) {
    if (std::optional<PresignedBlob> blob = sign_read(input)) {
      signed_blobs.push_back(*std::move(blob));
      downloaded.push_back(&input);
    } else {
      relay_to_node(input);
    }
  }
  if (downloaded.empty()) {
    return;
  }
  const std::string failure = transfer(false, std::move(signed_blobs));
  if (failure.empty()) {
    access.succeeded();
    return;
  }
  (is_object_range(inputs.front()) ? uses_buckets_ : uses_store_) = false;
  for (const Blob* const input : downloaded) {
    relay_to_node(*input);
  }
  access.failed(failure,
                TimePoint::clock::now());  // Only now is it clear that the node is at fault.
}

void TaskTransfers::relay_to_node(const Blob& input) {
  throw_if_cancelled();
  const Blob blob = with_bytes(input);
  try {
    link_.put_blob(blob);
  } catch (const BlobTooLarge& error) {
    throw AttemptError(AttemptStatus::kTooLarge, error.what());
  } catch (const PeerOutOfMemory&) {
    throw AttemptError(AttemptStatus::kNodeError, kOutOfMemoryAdvice);
  } catch (const Error& error) {
    // The coordinator has only the word of another node for the digest of a slice.
    if (error.code() == ErrorCode::kInvalidInput && !is_object_range(blob) &&
        blob.origin != nullptr && sha256(*blob.bytes) != blob.ref.digest) {
      throw AttemptError(AttemptStatus::kInputLost, "the result of an earlier task is corrupt");
    }
    throw;
  }
}

void TaskTransfers::relay_from_node(Payload& payload) try {
  if (payload.blob.bytes == nullptr) {
    throw_if_cancelled();
    payload.blob = link_.get_blob(payload.blob.ref);
  }
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  throw AttemptError(AttemptStatus::kInvalidResult,
                     "sent a payload that does not match its digest");
}

void TaskTransfers::collect(std::vector<Payload>& payloads) {
  if (!destination_.empty() && payloads.size() == 1) {
    write_to_destination(payloads.front());
    payloads.clear();
  }
  for (std::span<Payload> rest = payloads; !rest.empty();) {
    const std::span<Payload> batch = rest.first(std::min(rest.size(), kTransferBlobsMax));
    rest = rest.subspan(batch.size());
    store(batch);
  }
}

void TaskTransfers::store(std::span<Payload> payloads) {
  constexpr std::size_t kConcurrentChecks = 8;
  std::vector<PresignedBlob> signed_blobs;
  std::vector<std::pair<Blob*, DirectUpload>> uploads;
  for (Payload& payload : payloads) {
    if (Blob& blob = payload.blob; uses_store_ && blob.bytes == nullptr && !payload.md5.empty()) {
      use_store([&] {
        uploads.emplace_back(&blob, hooks_.stores.store->begin_upload(blob.ref, payload.md5));
      });
      signed_blobs.push_back({blob.ref, uploads.back().second.request});
    }
  }
  std::string failure = uploads.empty() ? "" : transfer(true, std::move(signed_blobs));
  if (!uploads.empty() && failure.empty()) {
    use_store([&] {
      call_concurrently(uploads.size(), kConcurrentChecks, [&](std::size_t n) {
        uploads[n].first->pin = uploads[n].second.finish();
      });
    });
    if (std::ranges::all_of(uploads,
                            [](const auto& upload) { return upload.first->pin != nullptr; })) {
      hooks_.access->store.succeeded();
    } else {
      failure = kNotStored;
    }
  }
  if (!failure.empty()) {
    uses_store_ = false;
    hooks_.access->store.failed(failure, TimePoint::clock::now());
  }
  for (Payload& payload : payloads) {
    if (payload.blob.pin == nullptr) {
      relay_from_node(payload);
    }
  }
}

void TaskTransfers::write_to_destination(Payload& payload) {
  SigningBuckets& buckets = *hooks_.stores.buckets;
  const BlobRef ref = payload.blob.ref;
  std::string failure;
  if (uses_buckets_ && payload.blob.bytes == nullptr && !payload.md5.empty()) {
    SignedRequest request;
    use_buckets([&] { request = buckets.sign_write(destination_, ref, payload.md5); });
    failure = transfer(true, {{ref, std::move(request)}});
    ObjectPage written;
    if (failure.empty()) {
      use_buckets([&] { written = buckets.list(destination_, ""); });
      failure = written.objects.size() == 1 && written.objects.front().bytes == ref.bytes
                    ? ""
                    : kNotStored;
    }
    if (failure.empty()) {
      hooks_.access->buckets.succeeded();
      return;
    }
  }
  relay_from_node(payload);
  use_buckets([&] { buckets.write(destination_, *payload.blob.bytes); });
  if (!failure.empty()) {
    hooks_.access->buckets.failed(failure, TimePoint::clock::now());
  }
}

}  // namespace gradmill::coordinator
