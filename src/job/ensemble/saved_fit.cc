#include "job/ensemble/saved_fit.h"

#include "base/json_codec.h"

namespace gradmill::job {

SavedFit SavedFit::restore(const Entry& entry) {
  return {entry.blobs.at(0), decode_json<std::optional<TaskReport>>(entry.document)};
}

Entry SavedFit::to_entry() const {
  return {.document = encode_json(report), .blobs = {data}, .recomputable = true};
}

}  // namespace gradmill::job
