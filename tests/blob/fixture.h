// The fixture and matchers that the tests of all blob stores share.
#pragma once

#include <memory>
#include <random>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "blob/blob_store.h"

namespace gradmill::blob {

/// Returns an unused location. Each test program defines it for its back end.
std::string make_test_location();
/// Releases the result of make_test_location().
void remove_test_location(const std::string& location);

/// Provides an empty store.
class BlobStoreTest : public testing::Test {
 protected:
  ~BlobStoreTest() override { remove_test_location(location); }

  void put(const std::string& key, const Blob& blob) {
    store->put(std::vector<Object>{{key, blob}});
  }

  bool holds(const std::string& key, const Blob& blob) {
    const std::optional<Blob> stored = store->open(key, blob.ref);
    return stored && stored->ref == blob.ref && *stored->bytes == *blob.bytes;
  }

  const std::string location = make_test_location();
  std::unique_ptr<BlobStore> store = open_blob_store(location);
  const Blob hello = make_blob("hello");
};

/// Returns pseudo-random bytes that depend on their count.
inline Blob random_blob(std::size_t bytes) {
  std::mt19937_64 generator(bytes);
  std::vector<std::uint64_t> words(bytes / sizeof(std::uint64_t) + 1);
  for (std::uint64_t& word : words) {
    word = generator();
  }
  return make_blob({reinterpret_cast<const char*>(words.data()), bytes});
}

/// Matches a function that throws an Error with `code` and `text`, and does not reveal "hunter2".
inline auto fails_with(ErrorCode code, const std::string& text) {
  const auto message =
      testing::AllOf(testing::HasSubstr(text), testing::Not(testing::HasSubstr("hunter2")));
  return testing::Throws<Error>(testing::AllOf(testing::Property(&Error::code, code),
                                               testing::Property(&Error::what, message),
                                               testing::Property(&Error::log_message, message)));
}

}  // namespace gradmill::blob
