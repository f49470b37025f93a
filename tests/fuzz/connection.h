// Feeds an input to a server's real request processor through a socket pair.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <thrift/TProcessor.h>

namespace gradmill::fuzz {

/// Separates the messages of an input.
inline constexpr std::string_view kBetweenMessages = "\n--\n";

/// The outcome of a call.
struct DecodedReply {
  std::string method;
  bool is_success = false;  ///< As opposed to an exception.
};

/// Serves `input`: a byte of flags, followed by unframed messages or, if bit 1 is set, by the raw
/// stream. A hello is sent first unless bit 0 is set. Aborts on a malformed response. Calls wait
/// for at most 1 ms.
[[nodiscard]] std::vector<DecodedReply> serve(apache::thrift::TProcessorFactory& handlers,
                                              std::string_view input);

}  // namespace gradmill::fuzz
