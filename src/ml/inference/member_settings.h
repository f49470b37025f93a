// The settings that the members of all built-in learners store in a model file.
#pragma once

#include "ml/inference/member.h"
#include "ml/input_layout.h"
#include "ml/link.h"

namespace gradmill::ml {

/// Returns the settings that describe `inputs` and `output`. Defaults are omitted.
[[nodiscard]] MemberSettings member_settings(const InputLayout& inputs,
                                             const OutputTransform& output);

/// The inverse, for untrusted settings. Throws Error(kInvalidInput), also for any other name.
void read_member_settings(const MemberSettings& settings,
                          InputLayout& inputs,
                          OutputTransform& output);

}  // namespace gradmill::ml
