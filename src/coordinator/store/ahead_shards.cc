#include "coordinator/store/ahead_shards.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/error.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/room_reserve.h"

namespace gradmill::coordinator {

std::shared_ptr<void> AheadShards::leave_to_commit(std::span<const Blob> blobs,
                                                   std::uint64_t bytes_max) {
  constexpr std::size_t kFewFiles = 16;
  Load own{.files = blobs.size()};
  for (const Blob& blob : blobs) {
    own.bytes += blob.ref.bytes;
  }
  Load all = own;
  const std::lock_guard lock(mutex_);
  std::erase_if(left_to_commits_, [](const auto& load) { return load.expired(); });
  for (const auto& other : left_to_commits_) {
    if (const auto load = other.lock()) {
      all.files += load->files;
      all.bytes += load->bytes;
    }
  }
  if (all.files > kFewFiles || all.bytes >= bytes_max) {
    return nullptr;
  }
  auto left = std::make_shared<Load>(own);
  left_to_commits_.emplace_back(left);
  return left;
}

std::shared_ptr<void> AheadShards::write(std::span<const Blob> blobs) {
  auto digests = std::make_shared<std::vector<Digest>>();
  for (const Blob& blob : blobs) {
    digests->push_back(blob.ref.digest);
  }
  {
    const std::lock_guard lock(mutex_);
    awaited_.emplace_back(digests);
  }
  constexpr std::size_t kAtOnce = 16;
  for (; !blobs.empty(); blobs = blobs.subspan(std::min(kAtOnce, blobs.size()))) {
    const std::span<const Blob> some = blobs.first(std::min(kAtOnce, blobs.size()));
    const std::shared_ptr<void> claimed = claim(some);
    try {
      if (!write_missing(some)) {
        static_cast<void>(write_missing(some));
      }
    } catch (const std::system_error& error) {
      if (is_no_room(error.code())) {
        throw;
      }
    } catch (const Error&) {
      continue;  // A blob that is there cannot be read.
    }
  }
  return digests;
}

std::set<Digest> AheadShards::awaited() const {
  std::set<Digest> all;
  const std::lock_guard lock(mutex_);
  for (const auto& some : awaited_) {
    if (const auto digests = some.lock()) {
      all.insert(digests->begin(), digests->end());
    }
  }
  return all;
}

bool AheadShards::has_let_go() {
  const std::lock_guard lock(mutex_);
  return std::erase_if(awaited_, [](const auto& some) { return some.expired(); }) > 0;
}

std::shared_ptr<void> AheadShards::claim(std::span<const Blob> blobs) {
  std::set<Digest> own;
  for (const Blob& blob : blobs) {
    own.insert(blob.ref.digest);
  }
  {
    std::unique_lock lock(mutex_);
    released_.wait(lock, [&] {
      return std::none_of(
          own.begin(), own.end(), [&](const Digest& one) { return claimed_.contains(one); });
    });
    claimed_.merge(own);
  }
  return {nullptr, [this, blobs](void*) {
            const std::lock_guard lock(mutex_);
            for (const Blob& blob : blobs) {
              claimed_.erase(blob.ref.digest);
            }
            released_.notify_all();
          }};
}

bool AheadShards::write_missing(std::span<const Blob> blobs) {
  std::vector<std::string> temporary;
  std::vector<std::string> shards;
  std::vector<std::optional<FileIdentity>> found;  // In their place.
  std::vector<BlobRef> fresh;
  try {
    for (const Blob& blob : blobs) {
      const std::string shard = paths_.shard(blob.ref.digest);
      const bool is_new = std::find(shards.begin(), shards.end(), shard) == shards.end();
      const std::optional<FileIdentity> there = identity_of(shard);
      if (is_new && !is_stored(paths_, blob)) {
        shards.push_back(shard);
        found.push_back(there);
        if (!there) {
          fresh.push_back(blob.ref);
        }
        temporary.push_back(shard + std::string(kAheadSuffix));
        const std::string_view content = *blob.bytes;
        files_.write(temporary.back(), {&content, 1});
      }
    }
    files_.sync(temporary);
    const std::lock_guard writing(writing_);  // Nobody collects garbage meanwhile.
    for (std::size_t i = 0; i < shards.size(); ++i) {
      if (identity_of(shards[i]) == found[i]) {
        put_in_place(files_, temporary[i], shards[i]);
      } else {  // A commit has put the same there meanwhile.
        files_.rename(temporary[i], shards[i]);
      }
    }
    const bool are_there = std::all_of(blobs.begin(), blobs.end(), [&](const Blob& blob) {
      return is_real_file(paths_.shard(blob.ref.digest));
    });
    note_(are_there ? blobs : std::span<const Blob>(), fresh);
    return are_there;
  } catch (...) {
    for (const std::string& path : temporary) {
      try_remove(files_, path);
    }
    throw;
  }
}

}  // namespace gradmill::coordinator
