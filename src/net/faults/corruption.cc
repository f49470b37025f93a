#include "net/faults/corruption.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/checksum.h"

namespace gradmill::faults {
namespace {

// Setting all bits of the last element makes it NaN in either precision.
constexpr std::size_t kElementBytesMax = 8;

void replace_output(TaskResponse& response, std::string output) {
  response.result.output.ref.bytes = output.size();
  response.result.output.bytes = share_bytes(std::move(output));
}

}  // namespace

void flip_bit(std::string& bytes, double position) {
  if (bytes.empty()) {
    return;
  }
  const std::size_t bits = 8 * bytes.size();
  const auto bit =
      std::min(static_cast<std::size_t>(position * static_cast<double>(bits)), bits - 1);
  bytes[bit / 8] = static_cast<char>(static_cast<unsigned char>(bytes[bit / 8]) ^ (1U << bit % 8));
}

bool corrupt(TaskResponse& response, const Corruption& corruption) {
  if (corruption.kind == CorruptionKind::kStale) {
    --response.task.step;
    return true;
  }
  const bool is_inline = response.result.output.bytes != nullptr &&
                         response.result.output.bytes->size() <= kInlineBytesMax;
  if (!is_inline) {
    if (corruption.kind == CorruptionKind::kWrongSize) {
      --response.result.output.ref.bytes;
    }
    return corruption.kind == CorruptionKind::kWrongSize;
  }
  std::string output(*response.result.output.bytes);
  switch (corruption.kind) {
    case CorruptionKind::kNotFinite:
      std::fill(
          output.end() - static_cast<std::ptrdiff_t>(std::min(output.size(), kElementBytesMax)),
          output.end(),
          '\xff');
      response.output_checksum = checksum(output);
      break;
    case CorruptionKind::kWrongSize:
      if (!output.empty()) {
        output.pop_back();
      }
      response.output_checksum = checksum(output);
      break;
    default:
      flip_bit(output, corruption.position);
  }
  replace_output(response, std::move(output));
  return true;
}

}  // namespace gradmill::faults
