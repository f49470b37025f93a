// Where uploaded tables outlive the process.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"

namespace gradmill::coordinator {

struct StoredTable {
  std::string id;  ///< The SHA-256 of name and content, in hexadecimal digits.
  std::string name;
  std::uint64_t bytes = 0;
  std::int64_t uploaded_ms = 0;
};

struct OpenTable {
  StoredTable about;
  Descriptor content;  ///< At its first byte.
};

/// Thread-safe. Throws Error: kNotFound for an unknown id, kFailed if the disk does not obey.
class TableStore {
 public:
  using Write = std::function<void(std::string_view piece)>;

  virtual ~TableStore() = default;
  /// Keeps, durably, what `fill` writes, unless that or `check` throws. `name` is one line of at
  /// most 255 bytes. Throws Error(kInvalidInput) if too little room would be left for jobs.
  virtual StoredTable add(const std::string& name,
                          const std::function<void(const Write&)>& fill,
                          const std::function<void(OpenTable)>& check) = 0;
  /// In no order.
  [[nodiscard]] virtual std::vector<StoredTable> list() const = 0;
  /// Once every byte is found as it was uploaded.
  [[nodiscard]] virtual OpenTable open(const std::string& id) const = 0;
  virtual void remove(const std::string& id) = 0;
};

}  // namespace gradmill::coordinator
