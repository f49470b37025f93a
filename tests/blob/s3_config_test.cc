#include "blob/s3_config.h"

#include <deque>
#include <fstream>
#include <map>
#include <thread>

#include "base/staging_directory.h"
#include "blob/fixture.h"
#include "blob/s3_signature.h"

namespace gradmill::blob {
namespace {

class S3Configuration : public testing::Test {
 protected:
  S3Config parse(std::string_view location = "s3://data") {
    return make_s3_config(location, [&](const char* name) { return variables[name]; });
  }

  std::string url_of(std::string_view location = "s3://data") {
    const S3Config config = parse(location);
    return config.bucket_url(config.aws.region);
  }

  /// Writes a shared file of the AWS tools, and withdraws the credentials in the environment.
  void write_shared(const char* variable, const std::string& text) {
    variables["AWS_ACCESS_KEY_ID"] = variables["AWS_SECRET_ACCESS_KEY"] = nullptr;
    variables[variable] = paths.emplace_back(directory.path() / variable).c_str();
    std::ofstream(paths.back()) << text;
  }

  StagingDirectory directory;
  std::deque<std::string> paths;
  std::map<std::string, const char*> variables{{"AWS_ACCESS_KEY_ID", "id"},
                                               {"AWS_SECRET_ACCESS_KEY", "hunter2"}};
};

TEST_F(S3Configuration, SplitsBucketAndPrefix) {
  EXPECT_EQ(parse("s3://data/team").bucket, "data");
  EXPECT_EQ(parse("s3://data").prefix, "");
  EXPECT_EQ(parse("s3://data/").prefix, "");
  EXPECT_EQ(parse("s3://data/Team_1/v0.2").prefix, "Team_1/v0.2/");
}

TEST_F(S3Configuration, MoreSpecificVariablesTakePrecedence) {
  EXPECT_EQ(url_of(), "https://data.s3.us-east-1.amazonaws.com");
  variables["AWS_DEFAULT_REGION"] = "eu-west-1";
  EXPECT_EQ(url_of("s3://my.data"), "https://s3.eu-west-1.amazonaws.com/my.data");
  variables["AWS_REGION"] = "eu-north-1";
  EXPECT_EQ(parse().aws.region, "eu-north-1");
  variables["AWS_ENDPOINT_URL"] = "http://general:8333/";
  variables["AWS_ENDPOINT_URL_S3"] = "";
  EXPECT_EQ(url_of(), "http://general:8333/data");
  variables["AWS_ENDPOINT_URL_S3"] = "https://specific";
  EXPECT_EQ(url_of(), "https://specific/data");
}

TEST_F(S3Configuration, RejectsMalformedLocations) {
  for (const char* location : {"s3://",
                               "s3:///a",
                               "s3://data/../a",
                               "s3://data//a",
                               "s3://data?acl",
                               "s3://id:hunter2@data",
                               "s3://host:9000/data"}) {
    EXPECT_THAT([&] { parse(location); },
                fails_with(ErrorCode::kInvalidInput, "s3://BUCKET[/PREFIX]"))
        << location;
  }
}

TEST_F(S3Configuration, NamesAMissingOrMalformedVariable) {
  const std::vector<std::pair<const char*, const char*>> cases{
      {"AWS_ACCESS_KEY_ID", nullptr},
      {"AWS_SECRET_ACCESS_KEY", ""},
      {"AWS_SECRET_ACCESS_KEY", "hunter2\n"},
      {"AWS_SESSION_TOKEN", "hunter2\r\nHost: other"},
      {"AWS_REGION", "a:b"},
      {"AWS_ENDPOINT_URL", "host:8333"},
      {"AWS_ENDPOINT_URL", "http://"},
      {"AWS_ENDPOINT_URL", "file:///etc"},
      {"AWS_ENDPOINT_URL", "http://id:hunter2@host"}};
  for (const auto& [name, value] : cases) {
    const char* valid = std::exchange(variables[name], value);
    EXPECT_THAT([&] { parse(); }, fails_with(ErrorCode::kInvalidInput, name));
    variables[name] = valid;
  }
}

TEST_F(S3Configuration, ReadsAProfileOfTheSharedFiles) {
  write_shared("AWS_CONFIG_FILE",
               "[default]\nregion = a-1\n\n# Ours\n[profile lake]\nregion=b-2\nendpoint_url = "
               "http://lake\n");
  write_shared("AWS_SHARED_CREDENTIALS_FILE",
               "[lake]\naws_access_key_id = id\naws_secret_access_key = hunter2\n");
  variables["AWS_PROFILE"] = "lake";
  EXPECT_EQ(url_of(), "http://lake/data");
  EXPECT_EQ(parse().aws.region, "b-2");
  EXPECT_EQ(parse().aws.credentials(false)->secret_access_key, "hunter2");
  variables["AWS_PROFILE"] = "sea";
  EXPECT_THAT([&] { parse(); }, fails_with(ErrorCode::kInvalidInput, "sea"));
}

TEST_F(S3Configuration, RunsTheCredentialProcessAgainOnlyIfItsResultExpires) {
  const std::filesystem::path answer = directory.path() / "an answer";
  const auto issue = [&](const std::string& key, const std::string& expiry) {
    std::ofstream(answer)
        << R"({"Version": 1, "SecretAccessKey": "hunter2", "SessionToken": "t", "AccessKeyId": ")"
        << key << R"(", "Expiration": ")" << expiry << "\"}";
  };
  write_shared("AWS_CONFIG_FILE",
               "[default]\ncredential_process = cat \"" + answer.string() + "\"\n");
  issue("first", "2001-01-01T00:00:00Z");
  const CredentialSource credentials =
      load_aws_settings([&](const char* name) { return variables[name]; }).credentials;
  std::this_thread::sleep_for(std::chrono::milliseconds(1100));  // It runs at most once a second.
  issue("second", "2200-01-01T00:00:00+00:00");
  EXPECT_EQ(credentials(false)->access_key_id, "second");
  issue("third", "2200-01-01T00:00:00Z");
  EXPECT_EQ(credentials(false)->access_key_id, "second");
}

// The example in Amazon's "Authenticating Requests: Using Query Parameters".
TEST(S3Signature, MatchesTheExampleOfAmazon) {
  using namespace std::chrono;
  const Signer signer = {
      AwsCredentials{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
      "us-east-1",
      sys_days(2013y / May / 24)};
  EXPECT_THAT(
      signer.presign({"GET", "https://examplebucket.s3.amazonaws.com", "test.txt"}, 24h).url,
      testing::HasSubstr(
          "X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404"));
}

}  // namespace
}  // namespace gradmill::blob
