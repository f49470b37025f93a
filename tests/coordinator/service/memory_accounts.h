// Users and an audit log that end with the process.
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
  void append(std::string_view line) override { log.append("\n").append(line); }
  std::string lines() override { return log; }

  bool is_full = false;
  bool loses_acknowledgements = false;
  std::string saved;
  std::string log;
  Accounts accounts{*this};
  AuditLog audit{*this};
};

}  // namespace gradmill::coordinator
