#include "coordinator/store/codec.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_codec.h"
#include "base/json_text.h"
#include "coordinator/store/codec_fields.h"

namespace gradmill::coordinator::storage {

template <class T>
std::string Codec<T>::encode(const T& value) {
  return JsonMapping::write(value).dump(
      -1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

template <class T>
T Codec<T>::decode(std::string_view text) try {
  auto value = decode_json<T>(text);
  if constexpr (std::same_as<T, JobAdded>) {
    JsonMapping::require_valid(value.definition.specification != nullptr, "job");
  }
  return value;
} catch (const Error& error) {
  throw Error(ErrorCode::kFailed,
              std::string("a stored record is corrupt (") + error.what() + "); restore a backup");
}

template struct Codec<BlobRef>;
template struct Codec<FileVersion>;
template struct Codec<job::Entry>;
template struct Codec<JobAdded>;
template struct Codec<JobEvent>;
template struct Codec<JobProgress>;
template struct Codec<ModelAliases>;
template struct Codec<ModelVersion>;
template struct Codec<RoundReport>;
template struct Codec<StoredNode>;
template struct Codec<std::vector<FileExtent>>;
template struct Codec<std::vector<FileVersion>>;
template struct Codec<std::vector<TaskReport>>;

}  // namespace gradmill::coordinator::storage
