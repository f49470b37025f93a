#include "coordinator/service/blob_repository.h"

#include <memory>
#include <utility>

#include "base/blob_loader.h"
#include "base/event_log.h"

namespace gradmill::coordinator {

BlobPin BlobRepository::put(const Blob& content) {
  BlobPin stored = store_.put_blobs({&content, 1});
  try {
    cache_.put(content);
  } catch (const CacheError& error) {
    log_failure("blob_not_cached", error);
  }
  return stored;
}

std::optional<Blob> BlobRepository::find(const BlobRef& ref) {
  if (std::optional<Blob> cached = find_cached(ref)) {
    return cached;
  }
  const auto exclusive = reads_.lock(ref.digest);
  const std::optional<Blob> cached = find_cached(ref);
  return cached ? cached : read_through(ref);
}

Blob BlobRepository::get(const BlobRef& ref) {
  std::optional<Blob> found = find(ref);
  if (!found) {
    throw blob_not_found(ref);
  }
  return *std::move(found);
}

Blob BlobRepository::load_input(const BlobRef& ref) {
  std::optional<Blob> found;
  try {
    found = find(ref);
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnavailable, error.what());
  }
  if (!found) {
    throw InputLost();
  }
  return *std::move(found);
}

BlobPin BlobRepository::store_input(const Blob& content) try {
  return put(content);
} catch (const Error& error) {
  log_failure("blob_not_stored", error);
  throw Error(ErrorCode::kUnavailable, error.what());
}

std::optional<Blob> BlobRepository::find_cached(const BlobRef& ref) {
  std::optional<Blob> cached = cache_.find(ref.digest);
  if (!cached || cached->ref != ref) {
    return std::nullopt;
  }
  if (!cache_.verify(*cached)) {
    log_event(
        {.level = LogLevel::kWarning,
         .event = "cache_corrupt",
         .message = "a cached blob is corrupt and is read again; check the disk of --cache-dir"});
    return std::nullopt;
  }
  return cached;
}

std::optional<Blob> BlobRepository::read_through(const BlobRef& ref) {
  try {
    std::optional<Blob> found = store_.read_blob(ref, &cache_);
    if (found) {
      found = cache_.put(*found);
    }
    is_failing_ = false;
    return found;
  } catch (const CacheError& error) {
    log_failure("blob_not_cached", error);
    return store_.blob(ref);
  } catch (const Error& error) {
    log_failure("blob_not_loaded", error);
    throw;
  }
}

void BlobRepository::log_failure(const char* event, const Error& error) {
  if (!is_failing_.exchange(true)) {
    log_event({.level = LogLevel::kWarning, .event = event, .message = error.log_message()});
  }
}

}  // namespace gradmill::coordinator
