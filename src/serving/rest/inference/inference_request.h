// The JSON of a request of the Open Inference Protocol, as plain types.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace gradmill::rest {

/// An input with inline data or, taking precedence, the size of its binary data.
struct InputTensor {
  std::string name;
  std::string datatype;
  nlohmann::json::array_t shape;
  nlohmann::json::array_t data;  ///< Flattened.
  std::optional<std::uint64_t> binary_bytes;
};

struct RequestedOutput {
  std::string name;
  std::optional<bool> is_binary;
};

struct InferenceRequest {
  std::optional<std::string> id;
  std::vector<InputTensor> inputs;
  std::vector<RequestedOutput> outputs;  ///< Empty selects the default outputs.
  bool outputs_are_binary = false;       ///< The default for `is_binary`.
  std::string threshold{};               ///< "P", "LABEL=P" or empty.
};

/// Parses a request without building a tree, which would add a tenth to its cost. Ignores unknown
/// members, as the protocol requires. Throws Error(kInvalidInput).
[[nodiscard]] InferenceRequest parse_inference_request(std::string_view text);

}  // namespace gradmill::rest
