// The canonical form of a job specification: the JSON that is sent, stored and hashed.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "base/fields.h"
#include "protocol/job_specification.h"

namespace gradmill {

/// Returns an object with `shards` and one of `source`, `rounds`, `ensemble`, `prediction` and
/// `network`. Its keys are sorted, and its numbers round-trip exactly.
[[nodiscard]] std::string encode_specification(const JobSpecification& specification);

/// Parses untrusted text. Throws Error(kInvalidInput) unless it passes check_specification().
[[nodiscard]] JobSpecification decode_specification(std::string_view text);
/// Like decode_specification(), for a job that has no shards yet; see check_plan().
[[nodiscard]] JobSpecification decode_plan(std::string_view text);

/// Embed a specification in a larger document; see base/json_codec.h.
[[nodiscard]] nlohmann::json write_json(
    const std::shared_ptr<const JobSpecification>& specification);
void read_json(const nlohmann::json& source,
               std::shared_ptr<const JobSpecification>& specification);

constexpr std::array<std::string_view, 3> enum_names(InputKind /*tag*/) {
  return {"image", "text", "text_table"};
}

void visit_fields(MaybeConst<BackboneInfo> auto& backbone, const auto& field) {
  field("input", backbone.input);
  field("source", backbone.source);
  field("revision", backbone.revision);
  field("embedding", backbone.embedding);
}

}  // namespace gradmill
