// The short names and hub sources of pretrained networks.
#pragma once

#include <string>

namespace gradmill {

/// Returns whether `source` names a repository on the hub.
[[nodiscard]] inline bool is_hub_source(const std::string& source) {
  return source.starts_with("hf:");
}

/// Returns the hf: source that a short name such as resnet18 stands for, or else `name` itself.
[[nodiscard]] std::string expand_short_name(const std::string& name);
/// Returns whether `name` is a short name.
[[nodiscard]] bool is_short_name(const std::string& name);
/// Lists the short names for a message.
[[nodiscard]] std::string list_short_names(bool only_fine_tunable);

/// Throws Error(kInvalidInput) if the name alone shows that a backbone cannot be fine-tuned.
void check_fine_tunable(const std::string& backbone_name);

/// Returns the source of the frozen backbone that is used for images by default.
[[nodiscard]] std::string default_image_backbone();
/// Returns the model name under which the source hf:OWNER/NAME is registered by default.
[[nodiscard]] std::string backbone_model_name(const std::string& source);

/// Returns whether a backbone that was imported from `source` at `commit` satisfies `wanted`, which
/// is hf:OWNER/NAME[@REVISION]. Only the hub can resolve a branch or a tag, so these never match.
[[nodiscard]] bool matches_hub_source(const std::string& wanted,
                                      const std::string& source,
                                      const std::string& commit);

}  // namespace gradmill
