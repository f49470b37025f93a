#include "protocol/payload.h"

#include <utility>

#include "base/buckets.h"
#include "base/spilled_bytes.h"

namespace gradmill {

std::vector<Blob> Payload::parts() const {
  if (slices.empty()) {
    return {blob};
  }
  std::vector<Blob> all;
  for (std::uint64_t offset = 0; const BlobRef& slice : slices) {
    all.push_back(slice_of(blob, offset, slice));
    offset += slice.bytes;
  }
  return all;
}

Payload pack_payload(std::vector<std::string> parts) {
  Payload payload;
  std::uint64_t size = 0;
  for (const std::string& part : parts) {
    payload.slices.push_back({{}, part.size()});
    size += part.size();
  }
  std::string bytes = std::move(parts.front());
  bytes.reserve(size);
  for (std::string& part : std::span(parts).subspan(1)) {
    bytes += std::exchange(part, {});
  }
  payload.blob = {{{}, size}, share_or_spill(std::move(bytes))};
  if (parts.size() == 1) {
    payload.slices.clear();
  }
  return payload;
}

void hash_payload(Payload& payload) {
  if (payload.blob.ref.digest == Digest{}) {
    payload.blob.ref.digest = sha256(*payload.blob.bytes);
  }
  for (std::uint64_t offset = 0; BlobRef& slice : payload.slices) {
    if (slice.digest == Digest{}) {
      slice.digest = sha256(payload.blob.bytes->substr(offset, slice.bytes));
    }
    offset += slice.bytes;
  }
}

bool are_inline(std::span<const Payload> payloads) {
  std::uint64_t bytes = 0;
  for (const Payload& payload : payloads) {
    bytes += payload.blob.ref.bytes;
  }
  return bytes <= kDirectBytesMin;
}

}  // namespace gradmill
