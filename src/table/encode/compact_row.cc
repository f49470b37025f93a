#include "table/encode/compact_row.h"

#include <algorithm>
#include <cmath>

namespace gradmill::table {
namespace {

constexpr double kSecondsInDay = 86'400;

float compact_number(const NumericInput& input, double x) {
  return static_cast<float>(
      std::clamp((x - input.mean) / input.deviation, -kCompactNumberMax, kCompactNumberMax));
}

float code_id(const NumericInput& input, double x) {
  const double code = input.date_format.empty() ? x : day_number(x);
  const auto found = std::lower_bound(input.codes.begin(), input.codes.end(), code);
  return found != input.codes.end() && *found == code
             ? static_cast<float>(found - input.codes.begin() + 1)
             : 0.0F;
}

std::optional<std::size_t> index_of_id(float id, std::size_t vocabulary) {
  return id >= 1 && id <= static_cast<float>(vocabulary)
             ? std::optional(static_cast<std::size_t>(id) - 1)
             : std::nullopt;
}

std::vector<ml::InputField> compact_fields_of(const NumericInput& input) {
  std::vector<ml::InputField> fields;
  fields.push_back({.encoding = ml::InputEncoding::kNumber, .edges = compact_edges(input)});
  if (!input.codes.empty()) {
    fields.push_back({.encoding = input.date_format.empty() ? ml::InputEncoding::kCode
                                                            : ml::InputEncoding::kEmbedding,
                      .vocabulary = static_cast<std::uint32_t>(input.codes.size())});
  }
  if (input.has_missing_indicator) {
    fields.push_back({.encoding = ml::InputEncoding::kDense});
  }
  if (!input.periods.empty()) {
    fields.push_back({.encoding = ml::InputEncoding::kDense,
                      .width = static_cast<std::uint32_t>(2 * input.periods.size())});
  }
  return fields;
}

std::vector<ml::InputField> compact_fields_of(const CategoricalInput& input) {
  if (input.is_binary()) {
    return {{.encoding = ml::InputEncoding::kDense}};
  }
  const auto ids = static_cast<std::uint32_t>(input.values.size() + (input.has_others ? 1 : 0));
  return {{.encoding = ids <= kOneHotCategoriesMax ? ml::InputEncoding::kOneHot
                                                   : ml::InputEncoding::kEmbedding,
           .vocabulary = ids}};
}

std::vector<ml::InputField> compact_fields_of(const NgramInput& input) {
  return {{.encoding = ml::InputEncoding::kBag,
           .width = 2 * input.slots,
           .vocabulary = std::max(1U, static_cast<std::uint32_t>(input.terms.size()))}};
}

Cell read_compact_number(const NumericInput& input, const float* from) {
  if (input.has_missing_indicator && from[input.codes.empty() ? 1 : 2] != 0) {
    return {};
  }
  double x = from[0] * input.deviation + input.mean;
  if (!input.codes.empty()) {
    if (const std::optional<std::size_t> index = index_of_id(from[1], input.codes.size())) {
      const double code = input.codes[*index];
      // Rounding must not move midnight to the day before.
      x = input.date_format.empty()
              ? code
              : std::clamp(x, code * kSecondsInDay, code * kSecondsInDay + (kSecondsInDay - 1));
    }
  }
  // Another encoder may have this number among its codes, which only match exactly.
  const double whole = std::round(x);
  return std::isfinite(x) ? Cell::of_number(compact_number(input, whole) == from[0] ? whole : x)
                          : Cell();
}

}  // namespace

double day_number(double seconds) { return std::floor(seconds / kSecondsInDay); }

std::vector<float> compact_edges(const NumericInput& input) {
  constexpr float kNarrowestBin = 1e-30F;  // Dividing a value by a bin's width must not overflow.
  std::vector<float> edges;
  for (const double edge : input.edges) {
    const float z = compact_number(input, edge);
    if (edges.empty() || z - edges.back() >= kNarrowestBin) {
      edges.push_back(z);
    }
  }
  return edges.size() > 1 ? edges : std::vector<float>();
}

std::vector<ml::InputField> compact_fields(const EncodedColumn& column) {
  return std::visit([](const auto& input) { return compact_fields_of(input); }, column.input);
}

void write_periodic_features(const NumericInput& input, double seconds, float* to) {
  for (const double period : input.periods) {
    for (const double turns : {seconds / period, seconds / period + 0.25}) {
      *to++ = static_cast<float>(4 * std::abs(turns - std::floor(turns) - 0.5) - 1);
    }
  }
}

void write_compact(const NumericInput& input, std::optional<double> value, float* to) {
  const double x = value ? *value : *input.median;
  *to++ = compact_number(input, x);
  if (!input.codes.empty()) {
    *to++ = value ? code_id(input, x) : 0.0F;
  }
  if (input.has_missing_indicator) {
    *to++ = value ? 0.0F : 1.0F;
  }
  write_periodic_features(input, x, to);
}

void write_compact(const CategoricalInput& input, std::optional<std::size_t> index, float* to) {
  if (!index) {
    *to = input.has_others ? static_cast<float>(input.values.size() + 1) : 0.0F;
  } else if (input.is_binary()) {
    *to = *index == 0 ? -1.0F : 1.0F;
  } else {
    *to = static_cast<float>(*index + 1);
  }
}

Cell read_compact(const EncodedColumn& column, const float* from, TextPool& texts) {
  if (const auto* const number = std::get_if<NumericInput>(&column.input)) {
    return read_compact_number(*number, from);
  }
  const auto* const category = std::get_if<CategoricalInput>(&column.input);
  if (category == nullptr || *from == 0) {
    return {};
  }
  const float id = !category->is_binary() ? *from : *from < 0 ? 1.0F : 2.0F;
  const std::optional<std::size_t> index = index_of_id(id, category->values.size());
  return index ? Cell::of_text(texts.intern(category->values[*index])) : Cell();
}

}  // namespace gradmill::table
