#include "protocol/backbone_name.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/error.h"
#include "protocol/model_name.h"

namespace gradmill {
namespace {

struct ShortName {
  std::string_view name;
  std::string_view source;
  bool is_fine_tunable;
};

constexpr auto kShortNames = std::to_array<ShortName>({
    {"resnet18", "hf:timm/resnet18.a1_in1k", true},
    {"resnet50", "hf:timm/resnet50.a1_in1k", true},
    {"mobilenet", "hf:timm/mobilenetv2_100.ra_in1k", true},
    {"efficientnet", "hf:timm/efficientnet_b0.ra_in1k", true},
    {"inception", "hf:timm/inception_v3.tv_in1k", false},
    {"dinov2", "hf:facebook/dinov2-small", false},
    {"minilm", "hf:Xenova/all-MiniLM-L6-v2", false},
});

}  // namespace

std::string expand_short_name(const std::string& name) {
  const auto* const known = std::ranges::find(kShortNames, name, &ShortName::name);
  return known == kShortNames.end() ? name : std::string(known->source);
}

bool is_short_name(const std::string& name) { return expand_short_name(name) != name; }

std::string list_short_names(bool only_fine_tunable) {
  std::string names;
  for (const ShortName& known : kShortNames) {
    if (known.is_fine_tunable || !only_fine_tunable) {
      names.append(names.empty() ? "" : ", ").append(known.name);
    }
  }
  return names;
}

void check_fine_tunable(const std::string& backbone_name) {
  const auto* const known =
      std::ranges::find(kShortNames, expand_short_name(backbone_name), &ShortName::source);
  if (known != kShortNames.end() && !known->is_fine_tunable) {
    throw invalid_input(Diagnostic{.code = "invalid_option",
                                   .option = "backbone",
                                   .message = quoted_name(backbone_name) +
                                              " cannot be fine-tuned; choose one of " +
                                              list_short_names(true)});
  }
}

std::string default_image_backbone() { return expand_short_name("dinov2"); }

std::string backbone_model_name(const std::string& source) {
  const std::string repository = source.substr(0, source.find('@'));
  return repository.substr(repository.find_last_of(":/") + 1);
}

bool matches_hub_source(const std::string& wanted,
                        const std::string& source,
                        const std::string& commit) {
  constexpr std::size_t kShortCommit = 7;
  return wanted == source || (wanted.size() > source.size() + kShortCommit &&
                              (source + '@' + commit).starts_with(wanted));
}

}  // namespace gradmill
