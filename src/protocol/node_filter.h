// Restricts a job or a prediction request to some nodes.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/address.h"

namespace gradmill {

/// Returns whether `name` consists of 1 to 63 ASCII letters, digits, dots, underscores or hyphens.
[[nodiscard]] inline bool is_valid_node_name(const std::string& name) {
  return !name.empty() && name.size() <= 63 && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
}

/// Node names or HOST:PORT addresses. An empty filter allows every node.
using NodeFilter = std::vector<std::string>;

[[nodiscard]] inline bool allows_node(const NodeFilter& filter,
                                      const std::string& name,
                                      const Address& address) {
  return filter.empty() || std::any_of(filter.begin(), filter.end(), [&](const std::string& entry) {
           return entry == name || entry == address.text();
         });
}

}  // namespace gradmill
