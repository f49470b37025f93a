#include "ml/inference/member_settings.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/number.h"
#include "base/number_text.h"

namespace gradmill::ml {

MemberSettings member_settings(const InputLayout& inputs, const OutputTransform& output) {
  MemberSettings all;
  if (!inputs.empty()) {
    all["inputs"] = inputs.text();
  }
  if (output != OutputTransform()) {
    all["link"] = kLinkNames.at(static_cast<std::size_t>(output.link));
    all["lowest"] = number_text(output.lowest);
    all["highest"] = number_text(output.highest);
  }
  return all;
}

void read_member_settings(const MemberSettings& settings,
                          InputLayout& inputs,
                          OutputTransform& output) {
  for (const auto& [name, value] : settings) {
    const auto link = std::ranges::find(kLinkNames, value);
    const std::optional<double> number = parse_real<double>(value);
    if (name == "link" && link != kLinkNames.end()) {
      output.link = static_cast<Link>(link - kLinkNames.begin());
    } else if (name == "lowest" && number) {
      output.lowest = *number;
    } else if (name == "highest" && number) {
      output.highest = *number;
    } else if (name == "inputs") {
      inputs = InputLayout::from_text(value);
    } else {
      throw invalid_input(fmt::format("its {:.40} '{:.40}' is not supported", name, value));
    }
  }
  require_input(output.lowest <= output.highest, "a member has an empty output range");
}

}  // namespace gradmill::ml
