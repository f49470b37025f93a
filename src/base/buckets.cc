#include "base/buckets.h"

#include <algorithm>
#include <cctype>

#include <fmt/core.h>

#include "base/check.h"
#include "base/plain_text.h"
#include "base/stop.h"

namespace gradmill {
namespace {

bool is_directory_marker(const ObjectVersion& object) {
  return object.bytes == 0 && object.url.ends_with('/');
}

}  // namespace

S3Url S3Url::parse(std::string_view url) {
  const std::string_view path = url.substr(is_s3_url(url) ? kS3Scheme.size() : url.size());
  const std::size_t slash = std::min(path.find('/'), path.size());
  S3Url parts = {std::string(path.substr(0, slash)),
                 std::string(path.substr(std::min(slash + 1, path.size())))};
  const auto is_name_character = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  // The URL is not quoted here, because it may contain a misplaced secret.
  require_input(parts.bucket.find_first_not_of('.') != std::string::npos &&
                    std::ranges::all_of(parts.bucket, is_name_character),
                "invalid S3 URL: expected s3://BUCKET[/PREFIX]; the endpoint and credentials "
                "belong in the AWS_* variables");
  const std::string segments = '/' + parts.key;
  const std::string closed = segments + '/';
  require_input(!segments.contains("//") && !closed.contains("/./") && !closed.contains("/../") &&
                    !has_controls(parts.key),
                plain_line(url) +
                    ": expected s3://BUCKET[/PREFIX] without '//', '.', '..' or control "
                    "characters");
  return parts;
}

std::string without_final_slash(std::string_view url) {
  return std::string(url.substr(0, url.find_last_not_of('/') + 1));
}

bool is_within(std::string_view url, std::string_view prefix) {
  return (std::string(url) + '/').starts_with(without_final_slash(prefix) + '/');
}

SharedBytes CachingBuckets::read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) {
  Blob range = {object_range(object, offset, bytes).ref, nullptr};
  if (const std::optional<Blob> cached = cache_.find(range.ref.digest);
      cached && cache_.verify(*cached)) {
    return cached->bytes;
  }
  range.bytes = source_.read(object, offset, bytes);
  try {
    return cache_.put(range).bytes;
  } catch (const CacheError&) {
    return range.bytes;
  }
}

std::vector<ObjectVersion> list_objects(Buckets& buckets,
                                        const std::string& url,
                                        const std::stop_token& stop) {
  constexpr std::size_t kObjectsMax = 1'000'000;
  std::vector<ObjectVersion> objects;
  ObjectPage page;
  do {
    throw_if_stopped(stop);
    page = buckets.list(url, page.next);
    std::erase_if(page.objects, is_directory_marker);
    std::ranges::move(page.objects, std::back_inserter(objects));
    require_input(
        objects.size() <= kObjectsMax,
        plain_line(url) + ": has over a million objects; name a longer prefix, or merge them");
  } while (!page.next.empty());
  if (objects.empty()) {
    throw Error(ErrorCode::kNotFound,
                plain_line(url) + ": no such object, and no objects below it; " +
                    (!url.contains('*') ? "check the name"
                                        : "wildcards are not supported, so name the prefix"));
  }
  return objects;
}

void check_empty_prefix(Buckets& buckets, const std::string& url) {
  const std::vector<ObjectVersion> objects = buckets.list(without_final_slash(url), "").objects;
  if (const auto found = std::ranges::find_if_not(objects, is_directory_marker);
      found != objects.end()) {
    throw invalid_input(fmt::format("{} already exists; choose another output, or delete {}",
                                    plain_line(found->url),
                                    found->url == url ? "it" : "all objects of this one"));
  }
}

Blob object_range(const ObjectVersion& object, std::uint64_t offset, std::uint64_t bytes) {
  const std::string name = fmt::format(
      "range\n{}\n{}\n{}\n{}\n{}", object.url, object.etag, object.bytes, offset, bytes);
  // Reversing keeps the result from being the digest of a blob with that text as content.
  Digest digest = sha256(name);
  std::ranges::reverse(digest.bytes);
  return {
      {digest, bytes}, nullptr, std::make_shared<const BlobOrigin>(BlobOrigin{{}, object, offset})};
}

Blob slice_of(const Blob& whole, std::uint64_t offset, const BlobRef& ref) {
  require_input(offset <= whole.ref.bytes && ref.bytes <= whole.ref.bytes - offset,
                "a slice lies outside its blob");
  Blob slice = {ref,
                nullptr,
                std::make_shared<const BlobOrigin>(BlobOrigin{whole.ref, std::nullopt, offset}),
                whole.pin};
  if (whole.bytes != nullptr) {
    const auto view = std::make_shared<std::pair<SharedBytes, std::string_view>>(
        whole.bytes, whole.bytes->substr(offset, ref.bytes));
    slice.bytes = {view, &view->second};
  }
  return slice;
}

Blob load_blob(Blob blob, const BlobLoader& load, Buckets* buckets) {
  if (blob.bytes != nullptr) {
    return blob;
  }
  if (const BlobOrigin* const origin = blob.origin.get(); origin == nullptr) {
    blob.bytes = load(blob.ref).bytes;
  } else if (origin->object) {
    GRADMILL_CHECK(buckets != nullptr);
    blob.bytes = buckets->read(*origin->object, origin->offset, blob.ref.bytes);
  } else {
    blob.bytes = slice_of(load(origin->whole), origin->offset, blob.ref).bytes;
  }
  return blob;
}

}  // namespace gradmill
