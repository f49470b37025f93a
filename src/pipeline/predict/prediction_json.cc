#include "pipeline/predict/prediction_json.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "pipeline/predict/class_decision.h"

namespace gradmill::pipeline {
namespace {

void append_class_members(std::string& to,
                          const RowPrediction& prediction,
                          const OutputNames& names,
                          const OutputOptions& options) {
  const auto add_class = [&](std::uint16_t index, float probability) {
    to.append("\"class\": ").append(std::to_string(index));
    to.append(", \"label\": ").append(names.labels_in_json.at(index));
    to.append(", \"probability\": ").append(number_text(probability));
  };
  add_class(prediction.index, prediction.probability);
  const std::vector<std::uint16_t> top = top_classes(prediction, options.top);
  for (const std::uint16_t index : top) {
    to += index == top.front() ? ", \"top\": [{" : ", {";
    add_class(index, prediction.probabilities[index]);
    to += index == top.back() ? "}]" : "}";
  }
  const std::size_t listed = options.listed_classes(names.layout);
  for (std::size_t k = 0; k < listed; ++k) {
    to.append(k == 0 ? ", \"probabilities\": {" : ", ").append(names.labels_in_json[k]);
    to.append(": ").append(number_text(prediction.probabilities[k]));
  }
  to += listed > 0 ? "}" : "";
}

}  // namespace

std::string json_string(const std::string& text) {
  return plain_line(
      nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

std::string diagnostic_json(const Diagnostic& warning) {
  const Remedy& remedy = warning.remedy;
  const std::string remedy_json = fmt::format(R"({{"option": {}, "value": {}, "advice": {}}})",
                                              json_string(remedy.option),
                                              remedy.value ? json_string(*remedy.value) : "null",
                                              json_string(remedy.advice));
  return fmt::format(R"({{"code": {}, "option": {}, "column": {}, "message": {}, "remedy": {}}})",
                     json_string(warning.code),
                     json_string(warning.option),
                     json_string(warning.column),
                     json_string(warning.message),
                     remedy.option.empty() ? "null" : remedy_json);
}

void append_json_members(std::string& to,
                         const RowPrediction& prediction,
                         const OutputNames& names,
                         const OutputOptions& options) {
  const std::vector<double>& values = prediction.values;
  const bool is_scalar = names.layout.target_count == 1;
  const auto add = [&](const char* key, const auto& element) {
    to.append(key).append(is_scalar ? ": " : ": [");
    for (std::size_t k = 0; k < values.size(); ++k) {
      to.append(k == 0 ? "" : ", ").append(element(k));
    }
    to += is_scalar ? "" : "]";
  };
  if (values.empty()) {
    append_class_members(to, prediction, names, options);
  } else if (names.layout.embedding > 0) {
    add("\"embedding\"", [&](std::size_t k) { return number_text(static_cast<float>(values[k])); });
  } else {
    add(is_scalar ? "\"value\"" : "\"values\"",
        [&](std::size_t k) { return number_text(values[k]); });
  }
  if (names.is_multi_label()) {
    add(", \"labels\"",
        [&](std::size_t k) { return names.labels_in_json.at(target_label_index(k, values[k])); });
  }
  if (options.intervals) {  // A bound that overflows becomes null.
    const auto around = [&](std::size_t k) {
      return options.intervals->around(k, values[k], prediction.scales);
    };
    add(", \"lower\"", [&](std::size_t k) { return nlohmann::json(around(k).lower).dump(); });
    add(", \"upper\"", [&](std::size_t k) { return nlohmann::json(around(k).upper).dump(); });
  }
}

}  // namespace gradmill::pipeline
