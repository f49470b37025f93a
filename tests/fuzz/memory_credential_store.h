// A CredentialStore for the fuzz targets, for which SQL would be too slow.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coordinator/ports/credential_store.h"

namespace gradmill::fuzz {

/// Keeps the records in a map. Not thread-safe.
class MemoryCredentialStore final : public coordinator::CredentialStore {
 public:
  std::vector<std::string> load() override {
    std::vector<std::string> texts;
    for (const auto& [name, text] : records_) {
      texts.push_back(text);
    }
    return texts;
  }
  void save(const std::string& name,
            const std::string& text,
            const std::vector<std::string>& obsolete) override {
    for (const std::string& old : obsolete) {
      records_.erase(old);
    }
    records_[name] = text;
  }

 private:
  std::map<std::string, std::string> records_;
};

}  // namespace gradmill::fuzz
