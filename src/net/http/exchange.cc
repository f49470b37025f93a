#include "net/http/exchange.h"

#include <optional>
#include <span>

#include "base/spill_file.h"
#include "net/rpc/framed_transport.h"

namespace gradmill::http {

std::string Exchange::read_all(std::uint64_t bytes_max, std::uint64_t factor) {
  if (const std::string_view coding = request().header("content-encoding");
      !coding.empty() && coding != "identity") {
    throw HttpError(415,
                    "this endpoint does not support Content-Encoding; send the body uncompressed");
  }
  std::string body;  // The tail of the body that has not been spilled to disk.
  std::optional<SpillFile> file;
  std::size_t on_disk = 0;
  bool can_spill = true;
  read(bytes_max, [&](std::string_view chunk) {
    body += chunk;
    if (!can_spill) {
      reserve_memory(2 * chunk.size());
    } else if (body.size() > rpc::kRetainedBufferBytesMax) {
      can_spill =
          disk().try_take(body.size()) && (file ? *file : file.emplace()).append(body).has_value();
      if (can_spill) {
        on_disk += body.size();
        body.clear();
      }
    }
  });
  reserve_memory(factor * (on_disk + body.size()));
  if (on_disk > 0) {
    body.insert(0, on_disk, '\0');
    file->read(0, std::span(body).first(on_disk));
  }
  disk().release();
  return body;
}

}  // namespace gradmill::http
