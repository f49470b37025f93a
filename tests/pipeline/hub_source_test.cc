#include <gmock/gmock.h>

#include "base/error.h"
#include "protocol/backbone_name.h"

namespace gradmill::pipeline {
namespace {

TEST(HubSource, MatchesTheRepositoryAndAnOptionalCommit) {
  for (const char* const wanted : {"hf:a/b", "hf:a/b@0123456", "hf:a/b@0123456789abcdef"}) {
    EXPECT_TRUE(matches_hub_source(wanted, "hf:a/b", "0123456789abcdef")) << wanted;
  }
  for (const char* const wanted :
       {"hf:a/", "hf:a/bc", "hf:a/b@01", "hf:a/b@main", "hf:a/b@1234567"}) {
    EXPECT_FALSE(matches_hub_source(wanted, "hf:a/b", "0123456789abcdef")) << wanted;
  }
}

TEST(HubSource, RefusesToFineTuneOnlyKnownUnsuitableBackbones) {
  for (const char* const name : {"resnet18", "resnet50", "mobilenet", "efficientnet", "mine"}) {
    EXPECT_NO_THROW(check_fine_tunable(name));
  }
  for (const char* const name : {"inception", "dinov2", "minilm", "hf:facebook/dinov2-small"}) {
    EXPECT_THAT([&] { check_fine_tunable(name); },
                testing::ThrowsMessage<Error>(
                    testing::EndsWith("resnet18, resnet50, mobilenet, efficientnet")));
  }
}

}  // namespace
}  // namespace gradmill::pipeline
