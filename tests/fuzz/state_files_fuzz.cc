// Decodes the input as each type of stored record. Whatever is accepted must survive a round trip.
#include <string>

#include "base/check.h"
#include "coordinator/store/codec.h"
#include "fuzz/target.h"

namespace gradmill::coordinator::storage {
namespace {

template <class T>
void check_round_trip(std::string_view text) {
  std::string encoded;
  try {
    encoded = serialize(deserialize<T>(text));
  } catch (const Error&) {
    return;
  }
  GRADMILL_CHECK(serialize(deserialize<T>(encoded)) == encoded);
}

void check_input(std::string_view text) {
  check_round_trip<job::Entry>(text);
  check_round_trip<JobAdded>(text);
  check_round_trip<JobEvent>(text);
  check_round_trip<JobProgress>(text);
  check_round_trip<ModelAliases>(text);
  check_round_trip<ModelVersion>(text);
  check_round_trip<BlobRef>(text);
  check_round_trip<RoundReport>(text);
  check_round_trip<StoredNode>(text);
  check_round_trip<FileVersion>(text);
  check_round_trip<std::vector<FileExtent>>(text);
  check_round_trip<std::vector<TaskReport>>(text);
}

}  // namespace
}  // namespace gradmill::coordinator::storage

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gradmill::coordinator::storage::check_input(gradmill::fuzz::text_of(data, size));
  return 0;
}
