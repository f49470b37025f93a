// Users that end with the process, and an audit log that discards its entries.
#pragma once

#include "base/error.h"
#include "coordinator/access/accounts.h"
#include "coordinator/access/audit_log.h"

namespace gradmill::coordinator {

struct MemoryAccounts final : AccountStore, AuditStore {
  std::string load() override { return saved; }
  void save(std::string_view text) override {
    if (is_full) {
      throw Error(ErrorCode::kFailed, "the disk is full");
    }
    saved = text;
    if (loses_acknowledgements) {
      throw Error(ErrorCode::kUnavailable, "the connection broke");
    }
  }
  void append(const std::string& /*partition*/, std::string_view /*line*/) override {}
  void trim(const std::string& /*partition*/, std::int64_t /*kept*/) override {}
  std::vector<AuditLine> lines(std::int64_t /*before*/, std::int64_t /*limit*/) override {
    return {};
  }

  bool is_full = false;
  bool loses_acknowledgements = false;
  std::string saved;
  Accounts accounts{*this};
  AuditLog audit{*this};
};

}  // namespace gradmill::coordinator
