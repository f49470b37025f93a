// The JSON of a request of the Open Inference Protocol, as plain types.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace gradmill::coordinator::web {

/// Has data, or the size of its part of Triton's binary tensors, which then counts.
struct InputTensor {
  std::string name;
  std::string datatype;
  nlohmann::json::array_t shape;
  nlohmann::json::array_t data;  ///< Flat, however they were nested.
  std::optional<std::uint64_t> binary_bytes;
};

struct RequestedOutput {
  std::string name;
  std::optional<bool> is_binary;
};

struct InferenceRequest {
  std::optional<std::string> id;
  std::vector<InputTensor> inputs;
  std::vector<RequestedOutput> outputs;  ///< None: all.
  bool outputs_are_binary = false;       ///< Those that do not say.
};

/// Passes over members that it does not know, as the protocol asks. It makes no tree, which took a
/// tenth of the coordinator's time for one row. Throws Error(kInvalidInput) that names the culprit.
[[nodiscard]] InferenceRequest parse_inference_request(std::string_view text);

}  // namespace gradmill::coordinator::web
