// Serialised prediction requests for a registered model named "letters".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <wire/common_constants.h>

#include "load_generator.h"

namespace gradmill::bench {

inline constexpr const char* kLettersRow = "2,8,3,5,1,8,13,0,6,6,10,8,0,8,0,8";

/// Returns the frame of a client's handshake.
[[nodiscard]] std::string hello_frame(
    std::int32_t protocol_version = wire::g_common_constants.PROTOCOL_VERSION);

/// Returns an RPC with `rows` rows, which cycle through the letters' validation rows.
[[nodiscard]] Call thrift_prediction(std::size_t rows);
/// Returns a request of the REST API with `rows` copies of kLettersRow.
[[nodiscard]] Call http_prediction(std::size_t rows = 1);
/// Returns a request of the Open Inference Protocol with kLettersRow.
[[nodiscard]] Call open_inference();

}  // namespace gradmill::bench
