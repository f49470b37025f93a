#include "ml/input_layout.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "ml/kernel/kernel_table.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

constexpr std::array<std::string_view, 9> kEncodingNames = {
    "ignored", "dense", "number", "one-hot", "embedding", "statistics", "code", "bag", "periodic"};
constexpr std::uint32_t kPeriodicWidthMax = 64;
constexpr std::uint32_t kVocabularyMax = 1U << 24U;  // Floats hold larger ids inexactly.

void require_of_layout(bool condition, const char* defect) {
  if (!condition) {
    throw invalid_input(std::string("invalid input layout: ") + defect);
  }
}

FieldOffsets offsets_after(const InputLayout& layout, const InputField& field, FieldOffsets at) {
  at.value += field.width;
  at.input += layout.inputs_of(field);
  at.embedding += field.has_embeddings() ? field.vocabulary : 0;
  at.table += field.has_statistics() ? (std::size_t{field.vocabulary} + 1) * layout.statistics : 0;
  return at;
}

FieldOffsets first_offsets(const InputLayout& layout) {
  return {.input = std::size_t{layout.periodic_fields()} * layout.periodic_width};
}

FieldOffsets layout_totals(const InputLayout& layout) {
  FieldOffsets totals = first_offsets(layout);
  for (const InputField& field : layout.fields) {
    totals = offsets_after(layout, field, totals);
  }
  return totals;
}

std::uint32_t parse_layout_size(const nlohmann::json& value, std::uint32_t most) {
  require_of_layout(value.is_number_unsigned() && value.get<std::uint64_t>() <= most,
                    "a size is out of range");
  return value.get<std::uint32_t>();
}

float parse_layout_float(const nlohmann::json& value) {
  require_of_layout(std::abs(value.get<double>()) <= std::numeric_limits<float>::max(),
                    "a number is out of range");
  return value.get<float>();
}

bool has_valid_width(const InputField& field) {
  if (field.encoding == InputEncoding::kIgnored || field.encoding == InputEncoding::kDense) {
    return field.width > 0;
  }
  return field.encoding == InputEncoding::kBag ? field.width > 0 && field.width % 2 == 0
                                               : field.width == 1;
}

InputField parse_input_field(const nlohmann::json& json) {
  const auto name = std::find(
      kEncodingNames.begin(), kEncodingNames.end(), json.at("encoding").get<std::string>());
  require_of_layout(name != kEncodingNames.end(), "unknown encoding");
  InputField field = {.encoding = static_cast<InputEncoding>(name - kEncodingNames.begin())};
  if (json.contains("width")) {
    field.width = parse_layout_size(json["width"], kUnitsMax);
  }
  if (json.contains("vocabulary")) {
    field.vocabulary = parse_layout_size(json["vocabulary"], kVocabularyMax);
  }
  std::vector<float>& edges = field.edges;
  if (json.contains("edges")) {
    for (const nlohmann::json& edge : json["edges"]) {
      edges.push_back(parse_layout_float(edge));
    }
  }
  require_of_layout(has_valid_width(field), "a field's width does not suit its encoding");
  // Only a number's edges count as inputs, so no size limit would bound those of other fields.
  require_of_layout(edges.empty() || field.encoding == InputEncoding::kNumber,
                    "only a number can have bin edges");
  require_of_layout(
      edges.size() != 1 &&
          std::adjacent_find(edges.begin(), edges.end(), std::greater_equal()) == edges.end(),
      "bin edges must be two or more ascending numbers");
  return field;
}

}  // namespace

std::uint32_t InputLayout::inputs_of(const InputField& field) const {
  switch (field.encoding) {
    case InputEncoding::kDense:
      return field.width;
    case InputEncoding::kNumber:
      return std::max(1U, static_cast<std::uint32_t>(field.edges.size()));
    case InputEncoding::kPeriodic:
      return 1;
    case InputEncoding::kOneHot:
      return field.vocabulary;
    default:
      return field.has_statistics() ? statistics : 0;
  }
}

std::vector<FieldOffsets> InputLayout::offsets() const {
  std::vector<FieldOffsets> all(fields.size() + 1, first_offsets(*this));
  for (std::size_t n = 0; n < fields.size(); ++n) {
    all[n + 1] = offsets_after(*this, fields[n], all[n]);
  }
  return all;
}

std::uint32_t InputLayout::row_width() const {
  return static_cast<std::uint32_t>(layout_totals(*this).value);
}

std::uint32_t InputLayout::dense_inputs() const {
  return static_cast<std::uint32_t>(layout_totals(*this).input + cross_inputs);
}

std::uint32_t InputLayout::embedding_rows() const {
  return static_cast<std::uint32_t>(layout_totals(*this).embedding);
}

std::uint32_t InputLayout::periodic_fields() const {
  return static_cast<std::uint32_t>(
      std::ranges::count(fields, InputEncoding::kPeriodic, &InputField::encoding));
}

std::size_t InputLayout::periodic_size() const {
  return kFrequencies * periodic_fields() * (2 + periodic_width);
}

std::size_t InputLayout::statistics_size() const { return layout_totals(*this).table; }

std::string InputLayout::text() const {
  if (empty()) {
    return {};
  }
  nlohmann::json json = {{"clip", clip}, {"statistics", statistics}};
  if (cross_inputs > 0) {
    json["cross_inputs"] = cross_inputs;
  }
  if (periodic_width > 0) {
    json["periodic_width"] = periodic_width;
  }
  for (const InputField& field : fields) {
    nlohmann::json entry;
    entry["encoding"] = kEncodingNames[static_cast<std::size_t>(field.encoding)];
    if (field.width != 1) {
      entry["width"] = field.width;
    }
    if (field.vocabulary != 0) {
      entry["vocabulary"] = field.vocabulary;
    }
    if (!field.edges.empty()) {
      entry["edges"] = field.edges;
    }
    json["fields"].push_back(std::move(entry));
  }
  return json.dump();
}

InputLayout InputLayout::from_text(std::string_view text) {
  InputLayout layout;
  if (text.empty()) {
    return layout;
  }
  try {
    const nlohmann::json json = parse_json(text);
    layout.clip = parse_layout_float(json.at("clip"));
    layout.statistics = parse_layout_size(json.at("statistics"), kUnitsMax);
    if (json.contains("cross_inputs")) {
      layout.cross_inputs = parse_layout_size(json["cross_inputs"], kUnitsMax);
    }
    if (json.contains("periodic_width")) {
      layout.periodic_width = parse_layout_size(json["periodic_width"], kPeriodicWidthMax);
    }
    for (const nlohmann::json& field : json.at("fields")) {
      layout.fields.push_back(parse_input_field(field));
    }
  } catch (const nlohmann::json::exception&) {
    throw invalid_input("invalid input layout: malformed JSON");
  }
  require_of_layout(!layout.empty(), "there are no fields");
  require_of_layout(layout.clip >= 1, "the clip must be at least 1");
  require_of_layout(layout.fields.front().encoding != InputEncoding::kCode,
                    "a code must follow its number");
  require_of_layout(layout.periodic_fields() == 0 || layout.periodic_width > 0,
                    "periodic embeddings need a width");
  const FieldOffsets totals = layout_totals(layout);
  require_of_layout(totals.value <= kUnitsMax && totals.input + layout.cross_inputs <= kUnitsMax &&
                        totals.embedding <= kVocabularyMax && totals.table <= kParametersMax,
                    "it is too large");
  return layout;
}

}  // namespace gradmill::ml
