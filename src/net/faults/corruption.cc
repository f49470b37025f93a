#include "net/faults/corruption.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace gradmill::faults {
namespace {

// Setting all bits of this many bytes makes an element NaN in either precision.
constexpr std::size_t kElementBytesMax = 8;

/// Returns the index at a relative position among `count` elements, of which there is at least one.
std::size_t index_at(double position, std::size_t count) {
  return std::min(static_cast<std::size_t>(position * static_cast<double>(count)), count - 1);
}

void damage_blob(Blob& blob, const Corruption& corruption) {
  std::string bytes(*blob.bytes);
  corrupt(bytes, corruption);
  if (corruption.kind == CorruptionKind::kNotFinite ||
      corruption.kind == CorruptionKind::kWrongSize) {
    blob = make_blob(std::move(bytes));
  } else {
    blob.bytes = share_bytes(std::move(bytes));
  }
}

void damage_payload(Payload& payload, const Corruption& corruption) {
  const BlobRef before = payload.blob.ref;
  damage_blob(payload.blob, corruption);
  if (payload.blob.ref == before) {
    return;
  }
  for (std::uint64_t rest = payload.blob.ref.bytes; BlobRef& slice : payload.slices) {
    slice = {{}, std::min(slice.bytes, rest)};
    rest -= slice.bytes;
  }
  hash_payload(payload);
}

/// Divides the positions equally among the output and the payloads, unless they are empty.
void damage_bytes(TaskResult& result, const Corruption& corruption) {
  std::vector<Payload*> payloads;
  for (Payload& payload : result.payloads) {
    if (payload.blob.ref.bytes > 0) {
      payloads.push_back(&payload);
    }
  }
  const bool has_output = result.output.ref.bytes > 0 || payloads.empty();
  const std::size_t count = payloads.size() + (has_output ? 1 : 0);
  const std::size_t index = index_at(corruption.position, count);
  const Corruption within = {
      corruption.kind,
      std::max(0.0, corruption.position * static_cast<double>(count) - static_cast<double>(index))};
  if (index < payloads.size()) {
    damage_payload(*payloads[index], within);
  } else {
    damage_blob(result.output, within);
  }
}

}  // namespace

void corrupt(std::string& bytes, const Corruption& corruption) {
  if (bytes.empty()) {
    bytes = "?";
    return;
  }
  if (corruption.kind == CorruptionKind::kWrongSize) {
    bytes.pop_back();
    return;
  }
  if (corruption.kind == CorruptionKind::kNotFinite) {
    const std::string nan(std::min(bytes.size(), kElementBytesMax), '\xff');
    const std::size_t elements = (bytes.size() + nan.size() - 1) / nan.size();
    const std::size_t offset =
        std::min(index_at(corruption.position, elements) * nan.size(), bytes.size() - nan.size());
    if (bytes.compare(offset, nan.size(), nan) != 0) {
      bytes.replace(offset, nan.size(), nan);
      return;
    }
  }
  const std::size_t bit = index_at(corruption.position, 8 * bytes.size());
  bytes[bit / 8] = static_cast<char>(static_cast<unsigned char>(bytes[bit / 8]) ^ (1U << bit % 8));
}

void corrupt(TaskResponse& response, const Corruption& corruption) {
  std::vector<Payload>& payloads = response.result.payloads;
  const auto sliced =
      std::ranges::find_if(payloads, [](const Payload& each) { return !each.slices.empty(); });
  if (corruption.kind == CorruptionKind::kStale) {
    --response.task.step;
  } else if (corruption.kind == CorruptionKind::kWrongLoss) {
    response.result.loss += 1;
  } else if (corruption.kind == CorruptionKind::kLostPayload && !payloads.empty()) {
    const std::size_t index = index_at(corruption.position, payloads.size());
    payloads.erase(payloads.begin() + static_cast<std::ptrdiff_t>(index));
  } else if (corruption.kind == CorruptionKind::kWrongSlice && sliced != payloads.end()) {
    Digest& digest = sliced->slices[index_at(corruption.position, sliced->slices.size())].digest;
    digest = sha256(digest.hex());
  } else {
    damage_bytes(response.result, corruption);
  }
}

}  // namespace gradmill::faults
