#include "serving/rest/router.h"

#include <gmock/gmock.h>

namespace gradmill::rest {
namespace {

using testing::ElementsAre;
using testing::Pair;

class RouterTest : public testing::Test {
 protected:
  std::size_t find(const std::string& method, const std::string& path) {
    http::Request request;
    request.method = method;
    request.path = path;
    return Router(operations).find(request, values, "see the manual");
  }

  http::HttpError refusal(const std::string& method, const std::string& path) {
    try {
      find(method, path);
    } catch (const http::HttpError& error) {
      return error;
    }
    return {200, "accepted"};
  }

  const Operations operations = {{"GET /v1/models/{name}", "show", ""},
                                 {"DELETE /v1/models/{name}", "remove", ""},
                                 {"POST /v1/models/{name}:predict", "predict", ""}};
  http::Fields values;
};

TEST_F(RouterTest, ChoosesByMethodAndDecodesThePath) {
  EXPECT_EQ(find("HEAD", "/v1/models/loans"), 0U);
  EXPECT_EQ(find("DELETE", "/v1/models/loans"), 1U);
  EXPECT_EQ(find("POST", "/v1/models/a%2Fb:predict"), 2U);
  EXPECT_THAT(values, ElementsAre(Pair("name", "a/b")));
}

TEST_F(RouterTest, NamesTheAllowedMethodsOrTheRemedy) {
  const http::HttpError wrong_method = refusal("PUT", "/v1/models/loans");
  EXPECT_EQ(wrong_method.status, 405);
  EXPECT_THAT(wrong_method.headers, ElementsAre(Pair("Allow", "GET, DELETE")));
  const http::HttpError unknown = refusal("GET", "/v1/models/loans/versions");
  EXPECT_EQ(unknown.status, 404);
  EXPECT_THAT(unknown.what(), testing::EndsWith("see the manual"));
}

}  // namespace
}  // namespace gradmill::rest
