// Parser for compute_nodes.txt, which lists one `host,port` per line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"

namespace gradmill::formats {

/// The parsed contents of a file that lists compute node addresses.
struct NodeList {
  std::vector<Address> nodes;         ///< Node addresses in file order, without duplicates.
  std::vector<std::string> warnings;  ///< One warning for each line that repeats a node address.
};

/// Parses `text`, the contents of the node list file `name`.
///
/// Accepts blank lines, `#` comments, a leading `address,port` header, LF or CRLF, a byte-order
/// mark and whitespace around fields. Throws Error(kInvalidInput), prefixed with "name:line: ", for
/// a malformed line or a port outside 1..65535.
[[nodiscard]] NodeList parse_node_list(std::string_view text, const std::string& name);

}  // namespace gradmill::formats
