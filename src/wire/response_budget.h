// Truncates lists to the size limit of a response.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TTransportUtils.h>

namespace gradmill::wire {

/// The total size of the lists in a response. It leaves ample space for the other fields.
inline constexpr std::uint32_t kListBytesMax = 7 << 20;
/// The maximum length of a list; peers reject longer lists.
inline constexpr std::size_t kListElementsMax = 60'000;

/// Tracks the remaining serialised size of one response.
class ResponseBudget {
 public:
  /// Reserves space for a generated struct. Returns false if it does not fit.
  template <class Part>
  [[nodiscard]] bool take(const Part& part) {
    return take_bytes(part.write(&nowhere_));
  }
  [[nodiscard]] bool take(const std::string& text) {
    return take_bytes(nowhere_.writeString(text));
  }

 private:
  [[nodiscard]] bool take_bytes(std::uint32_t bytes) {
    if (bytes > left_) {
      return false;
    }
    left_ -= bytes;
    return true;
  }

  apache::thrift::protocol::TBinaryProtocol nowhere_{
      std::make_shared<apache::thrift::transport::TNullTransport>()};
  std::uint32_t left_ = kListBytesMax;
};

/// Converts and appends `items`, starting at `first`, while they fit. Returns whether all did.
template <class Part, class Item, class Convert>
[[nodiscard]] bool fill(std::vector<Part>& to,
                        ResponseBudget& budget,
                        const std::vector<Item>& items,
                        std::size_t first,
                        const Convert& convert) {
  for (std::size_t n = first; n < items.size(); ++n) {
    Part part = convert(items[n]);
    if (to.size() == kListElementsMax || !budget.take(part)) {
      return false;
    }
    to.push_back(std::move(part));
  }
  return true;
}

/// Like fill() above, for items that need no conversion.
template <class Part>
[[nodiscard]] bool fill(std::vector<Part>& to,
                        ResponseBudget& budget,
                        const std::vector<Part>& items,
                        std::size_t first) {
  return fill(to, budget, items, first, [](const Part& part) { return part; });
}

/// Removes the trailing parts that do not fit, and returns their number.
template <class Part>
std::int64_t shorten(std::vector<Part>& parts, ResponseBudget& budget) {
  std::size_t kept = 0;
  while (kept < std::min(parts.size(), kListElementsMax) && budget.take(parts[kept])) {
    ++kept;
  }
  const std::size_t rest = parts.size() - kept;
  parts.resize(kept);
  return static_cast<std::int64_t>(rest);
}

}  // namespace gradmill::wire
