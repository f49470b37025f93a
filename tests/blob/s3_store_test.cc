// Needs a real service: GRADMILL_TEST_S3 names a disposable bucket, and AWS_* give access to it.
#include "blob/s3_store.h"

#include <cstdlib>
#include <filesystem>
#include <set>

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/descriptor.h"
#include "base/random_id.h"
#include "blob/fixture.h"
#include "blob/s3_client.h"
#include "blob/s3_signature.h"
#include "blob/url_transfers.h"

namespace gradmill::blob {

std::string make_test_location() {
  const char* bucket = std::getenv("GRADMILL_TEST_S3");
  if (bucket == nullptr) {
    throw std::runtime_error("run this program with scripts/support/with-servers --s3");
  }
  return bucket + ("/" + random_id(16));
}

void remove_test_location(const std::string& /*location*/) {}

namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class BlobS3 : public BlobStoreTest {
 protected:
  /// Points the configuration at a socket that refuses connections until it listens.
  Descriptor redirect_to_socket() {
    Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    config.aws.endpoint = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    return socket;
  }

  auto opening() {
    return [this] { return open_s3_store(config); };
  }

  S3Config config = make_s3_config(location, std::getenv);
};

/// Returns what this process has open; sockets are identified by their inodes.
std::set<std::string> open_files() {
  std::set<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    files.insert(std::filesystem::read_symlink(entry));
  }
  return files;
}

TEST_F(BlobS3, UploadsLargeObjectsInParts) {
  config.part_bytes = 5U << 20U;
  store = open_s3_store(config);
  for (const std::size_t excess : {0U, 1U}) {
    const Blob blob = random_blob(4 * config.part_bytes + excess);
    const std::string key = "a/" + blob.ref.digest.hex();
    put(key, blob);
    EXPECT_TRUE(holds(key, blob));
    // The ETag of a multipart object ends with the number of parts.
    EXPECT_THAT(S3Client(config).call({"HEAD", key}).etag,
                HasSubstr("-" + std::to_string(4 + excess)));
  }
}

TEST_F(BlobS3, ListsAcrossPages) {
  config.page_size = 3;
  store = open_s3_store(config);
  std::vector<std::string> keys;
  while (keys.size() < 10) {
    put(keys.emplace_back("a/" + random_id(16)), hello);
    std::vector<std::string> listed;
    for (const ObjectInfo& object : store->list("a")) {
      listed.push_back(object.key);
    }
    EXPECT_THAT(listed, testing::UnorderedElementsAreArray(keys));
  }
}

TEST_F(BlobS3, ReusesItsConnection) {
  const std::set<std::string> before = open_files();
  put("a/x", hello);
  EXPECT_TRUE(holds("a/x", hello));
  store->remove("a/x");
  EXPECT_FALSE(store->has("a/x"));
  EXPECT_EQ(open_files(), before);
}

TEST_F(BlobS3, ReportsWrongCredentialsWithoutRevealingThem) {
  const AwsCredentials valid = config.aws.credentials(false).value();
  for (const auto field : {&AwsCredentials::access_key_id,
                           &AwsCredentials::secret_access_key,
                           &AwsCredentials::session_token}) {
    AwsCredentials wrong = valid;
    wrong.*field = "hunter2";
    config.aws.credentials = [wrong](bool /*were_rejected*/) { return wrong; };
    EXPECT_THAT(opening(), fails_with(ErrorCode::kInvalidInput, "denied access"));
  }
}

TEST_F(BlobS3, APresignedUploadAllowsOnlyItsOwnKeyAndContent) {
  PresignedTransfers node;
  const SignedRequest request =
      store->presigner()->sign_write("a/x", hello.ref, content_md5("hello"));
  SignedRequest other_key = request;
  other_key.url.replace(other_key.url.find("a/x"), 3, "a/y");
  const auto is_refused = fails_with(ErrorCode::kUnreachable, config.aws.endpoint);
  EXPECT_THAT([&] { node.upload(other_key, "hello", {}); }, is_refused);
  EXPECT_THAT([&] { node.upload(request, "jello", {}); }, is_refused);
  EXPECT_THAT([&] { node.upload({request.url}, "jello", {}); }, is_refused);
  EXPECT_FALSE(store->has("a/x") || store->has("a/y"));
  node.upload(request, "hello", {});
  EXPECT_TRUE(holds("a/x", hello));
  EXPECT_EQ(*node.download(store->presigner()->sign_read("a/x", 1, 3), 3, {}, {}), "ell");
}

TEST_F(BlobS3, AnExpiredUrlFailsWithoutRevealingItsSignature) {
  put("a/x", hello);
  const Signer signer = {
      config.aws.credentials(false), config.aws.region, std::chrono::system_clock::now() - 2min};
  const UnsignedRequest read = {"GET", config.bucket_url(signer.region), config.prefix + "a/x"};
  PresignedTransfers node;
  EXPECT_EQ(*node.download(signer.presign(read, 3min), 5, {}, {}), "hello");
  EXPECT_THAT([&] { return node.download(signer.presign(read, 1min), 5, {}, {}); },
              testing::ThrowsMessage<Error>(testing::Not(HasSubstr("X-Amz"))));
}

TEST_F(BlobS3, DistinguishesAMissingBucketFromAMissingObject) {
  config = make_s3_config("s3://missing", std::getenv);
  EXPECT_THAT(opening(), fails_with(ErrorCode::kInvalidInput, "does not exist; create it"));
  const S3Request request{"GET", "a/x"};
  EXPECT_THAT([&] { S3Client(config).call_if_exists(request); },
              fails_with(ErrorCode::kFailed, "bucket missing"));
}

TEST_F(BlobS3, RejectsAResponseThatIsNotAListing) {
  // The bucket's URL becomes the server's root, which lists buckets instead of objects.
  const std::size_t slash = config.aws.endpoint.rfind('/');
  config.bucket = config.aws.endpoint.substr(slash + 1);
  config.aws.endpoint.resize(slash);
  EXPECT_THAT(opening(), fails_with(ErrorCode::kInvalidInput, "malformed response"));
}

TEST_F(BlobS3, RetriesRefusedConnectionsForTheRetryPeriod) {
  const Descriptor socket = redirect_to_socket();
  config.retry_period = 300ms;
  const auto start = std::chrono::steady_clock::now();
  EXPECT_THAT(opening(),
              fails_with(ErrorCode::kUnavailable, config.bucket_url("") + " is unreachable"));
  EXPECT_TRUE(std::chrono::steady_clock::now() - start >= config.retry_period);
}

TEST_F(BlobS3, ReportsAnUnknownHostAlsoAfterARetry) {
  config.aws.endpoint = "http://s3.invalid";
  config.retry_period = 300ms;
  EXPECT_THAT(opening(), fails_with(ErrorCode::kUnavailable, "is unreachable"));
}

TEST_F(BlobS3, SignsChecksumAndTokenAndTimesOutOnASilentServer) {
  const Descriptor socket = redirect_to_socket();
  ASSERT_EQ(::listen(socket.get(), 1), 0);
  config.stall_timeout = 2s;
  config.retry_period = 0s;
  config.aws.region = "eu-north-1";
  config.aws.credentials = [](bool /*were_rejected*/) {
    return AwsCredentials{"id", "key", "hunter2"};
  };
  const S3Request request{.method = "PUT", .key = "a/x", .body = "hello"};
  EXPECT_THAT([&] { S3Client(config).call(request); },
              fails_with(ErrorCode::kUnavailable, "Timeout"));

  const Descriptor connection(::accept(socket.get(), nullptr, nullptr));
  std::string sent(4096, '\0');
  ASSERT_GT(::recv(connection.get(), sent.data(), sent.size(), MSG_WAITALL), 0);
  for (const char* text : {"content-md5: XUFAKrxLKna5cZ2REBfFkg==\r\n",
                           "/eu-north-1/s3/aws4_request",
                           "SignedHeaders=content-md5;",
                           ";x-amz-security-token,"}) {
    EXPECT_THAT(sent.c_str(), HasSubstr(text));
  }
}

}  // namespace
}  // namespace gradmill::blob
