#include "blob/s3_config.h"

#include <map>

#include "blob/fixture.h"

namespace gradmill::blob {
namespace {

class S3Configuration : public testing::Test {
 protected:
  S3Config parse(std::string_view location = "s3://data") {
    return make_s3_config(location, [&](const char* name) { return variables[name]; });
  }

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
  EXPECT_EQ(parse().bucket_url, "https://data.s3.us-east-1.amazonaws.com");
  variables["AWS_DEFAULT_REGION"] = "eu-west-1";
  EXPECT_EQ(parse("s3://my.data").bucket_url, "https://s3.eu-west-1.amazonaws.com/my.data");
  variables["AWS_REGION"] = "eu-north-1";
  EXPECT_EQ(parse().region, "eu-north-1");
  variables["AWS_ENDPOINT_URL"] = "http://general:8333/";
  variables["AWS_ENDPOINT_URL_S3"] = "";
  EXPECT_EQ(parse().bucket_url, "http://general:8333/data");
  variables["AWS_ENDPOINT_URL_S3"] = "https://specific";
  EXPECT_EQ(parse().bucket_url, "https://specific/data");
}

TEST_F(S3Configuration, RejectsMalformedLocations) {
  for (const char* location : {"s3://",
                               "s3:///a",
                               "s3://data/../a",
                               "s3://data//a",
                               "s3://data/a b",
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

}  // namespace
}  // namespace gradmill::blob
