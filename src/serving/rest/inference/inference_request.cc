#include "serving/rest/inference/inference_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "net/rpc/limits.h"
#include "serving/rest/json_body.h"

namespace gradmill::rest {
namespace {

using nlohmann::json;

/// The objects and arrays of a request.
enum class Place {
  kOutside,
  kRequest,
  kParameters,
  kInputs,
  kInput,
  kShape,
  kData,
  kInputParameters,
  kOutputs,
  kOutput,
  kOutputParameters,
  kUnknown
};

/// An expected container within another. An empty key matches any key.
struct Nesting {
  Place outer;
  std::string_view key;
  json::value_t type;
  Place inner;
};

constexpr auto kObject = json::value_t::object;
constexpr auto kArray = json::value_t::array;
constexpr std::array<Nesting, 11> kNestings = {{
    {Place::kOutside, "", kObject, Place::kRequest},
    {Place::kRequest, "inputs", kArray, Place::kInputs},
    {Place::kInputs, "", kObject, Place::kInput},
    {Place::kInput, "shape", kArray, Place::kShape},
    {Place::kInput, "data", kArray, Place::kData},
    {Place::kData, "", kArray, Place::kData},
    {Place::kInput, "parameters", kObject, Place::kInputParameters},
    {Place::kRequest, "parameters", kObject, Place::kParameters},
    {Place::kRequest, "outputs", kArray, Place::kOutputs},
    {Place::kOutputs, "", kObject, Place::kOutput},
    {Place::kOutput, "parameters", kObject, Place::kOutputParameters},
}};

std::string lacks(const std::string& member, const std::string& type) {
  return "'" + member + "' is missing or is not a JSON " + type;
}

class InferenceReader final : public JsonListener {
 public:
  [[nodiscard]] InferenceRequest take() {
    if (!has_inputs_) {
      throw invalid_input(lacks("inputs", "array"));
    }
    return std::move(request_);
  }

  void scalar(const std::string& name, json value) override {
    const std::string_view key = name;
    switch (places_[depth_]) {
      case Place::kData:
        return input().data.push_back(std::move(value));
      case Place::kShape:
        return input().shape.push_back(std::move(value));
      case Place::kInput:
        return member_of_input(key, value);
      case Place::kInputParameters:
        return parameter_of_input(key, value);
      case Place::kRequest:
        return member_of_request(key, value);
      case Place::kParameters:
        request_.outputs_are_binary |= key == "binary_data_output" && value == true;
        if (key == "threshold" && !value.is_null() && !take_text(value, request_.threshold)) {
          request_.threshold = value.dump();
        }
        return;
      case Place::kOutput:
        has_.name = (key == "name" && take_text(value, request_.outputs.back().name)) || has_.name;
        return;
      case Place::kOutputParameters:
        if (key == "binary_data" && !value.is_null()) {
          request_.outputs.back().is_binary = value == true;
        }
        return;
      case Place::kInputs:
      case Place::kOutputs:
        throw invalid_input(
            "each element of 'inputs' and 'outputs' must be an object with a 'name'");
      case Place::kOutside:
      case Place::kUnknown:
        return;
    }
  }

  void begin(const std::string& key, json::value_t type) override {
    const Place outer = places_[depth_];
    const auto* const found =
        std::find_if(kNestings.begin(), kNestings.end(), [&](const auto& entry) {
          return entry.outer == outer && entry.type == type &&
                 (entry.key.empty() || entry.key == key);
        });
    if (found == kNestings.end()) {
      scalar(key, json(type));  // Fails if a scalar is required here.
    } else if (found->inner != outer) {
      enter(found->inner);
    }
    places_.at(++depth_) = found == kNestings.end() ? Place::kUnknown : found->inner;
  }

  // Validate each element immediately: a body of empty objects would expand a hundredfold.
  void end() override {
    const Place place = places_[depth_--];
    if ((place == Place::kInput || place == Place::kOutput) && !has_.name) {
      throw invalid_input(lacks("name", "string"));
    }
    if (place == Place::kInput && !(has_.datatype && has_.shape && has_.data)) {
      throw invalid_input("input " + formats::in_quotes(input().name) + ": " +
                          (has_.datatype ? lacks(has_.data ? "shape" : "data", "array")
                                         : lacks("datatype", "string")));
    }
  }

 private:
  InputTensor& input() { return request_.inputs.back(); }

  /// Moves `value` into `to` if it is a string, and returns whether it was.
  static bool take_text(json& value, std::string& to) {
    if (value.is_string()) {
      to = std::move(value.get_ref<std::string&>());
    }
    return value.is_string();
  }

  /// If a key is repeated, its last value wins.
  void enter(Place place) {
    constexpr std::size_t kTypicalRowSize = 32;
    if (place == Place::kInputs) {
      has_inputs_ = true;
      request_.inputs.clear();
    } else if (place == Place::kOutputs) {
      request_.outputs.clear();
    } else if (place == Place::kInput) {
      has_ = {};
      request_.inputs.emplace_back();
    } else if (place == Place::kOutput) {
      has_ = {};
      request_.outputs.emplace_back();
    } else if (place == Place::kShape) {
      has_.shape = true;
      input().shape.clear();
      input().shape.reserve(2);
    } else if (place == Place::kData) {
      has_.data = true;
      input().data.clear();
      input().data.reserve(kTypicalRowSize);
    }
  }

  void member_of_request(std::string_view key, json& value) {
    if (key == "id" && value.is_string()) {
      take_text(value, request_.id.emplace());
    } else if (key == "outputs" && !value.is_null()) {
      throw invalid_input("'outputs' must be an array");
    }
  }

  void member_of_input(std::string_view key, json& value) {
    if (key == "name") {
      has_.name = take_text(value, input().name);
    } else if (key == "datatype") {
      has_.datatype = take_text(value, input().datatype);
    }
  }

  void parameter_of_input(std::string_view key, const json& value) {
    if (key == "binary_data_size") {
      if (!value.is_number_unsigned()) {
        throw invalid_input("'binary_data_size' must be a non-negative integer");
      }
      has_.data = true;
      input().binary_bytes = value.get<std::uint64_t>();
    }
  }

  InferenceRequest request_;
  std::array<Place, rpc::kRecursionMax + 1> places_{};
  std::size_t depth_ = 0;
  bool has_inputs_ = false;
  struct Members {
    bool name = false;
    bool datatype = false;
    bool shape = false;
    bool data = false;
  } has_;  // Of the input or output that is being read.
};

}  // namespace

InferenceRequest parse_inference_request(std::string_view text) {
  InferenceReader reader;
  read_object(text, reader);
  return reader.take();
}

}  // namespace gradmill::rest
