// Members as rows and files have them, and the file `members` of the state folder: what the rows
// say of nodes and scheduling, once more.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"
#include "coordinator/core/record.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/job_files.h"
#include "protocol/job_priority.h"

namespace gradmill::coordinator {

/// Members that are in no node list, or were taken out by hand, and how jobs share all nodes.
struct StoredMembers {
  std::map<Address, StoredNode> nodes;
  SchedulingMode scheduling = SchedulingMode::kGlobal;
};

/// What is stored of a member beside its address, as a text: its source, or that it was taken out
/// by hand, and its incarnation.
[[nodiscard]] std::string standing_of(const StoredNode& node);
/// The member whose standing that is. Throws Damage.
[[nodiscard]] StoredNode node_of(const Address& address, std::string_view standing);

/// JSON, pure ASCII; equal members have equal texts.
[[nodiscard]] std::string text_of(const StoredMembers& members);
[[nodiscard]] FileContent members_file(std::uint64_t commit, const StoredMembers& members);
/// What is in the bytes of the file, if every one is as it was written.
[[nodiscard]] std::optional<FromFile<StoredMembers>> parse_members(std::string_view bytes);
/// From the file, if it is there.
[[nodiscard]] std::optional<FromFile<StoredMembers>> read_members(const StatePaths& paths);

}  // namespace gradmill::coordinator
