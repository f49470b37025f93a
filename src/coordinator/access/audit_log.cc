#include "coordinator/access/audit_log.h"

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/event_log.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "base/utc_time.h"
#include "wire/json.h"

namespace gradmill::coordinator {

void AuditLog::add(wire::AuditEntry entry) {
  for (std::string* const text : {&entry.user, &entry.subject, &entry.failure}) {
    *text = plain_line(plain_line(*text).substr(0, 200));
  }
  const std::lock_guard lock(mutex_);
  entry.time = last_ms_ = std::max(last_ms_ + 1, wall_now_ms());
  const std::string line = wire::to_json(entry).dump();
  try {
    store_.append(line);
  } catch (const Error& error) {
    log_event({.level = LogLevel::kWarning,
               .event = "audit_failed",
               .fields = {{"entry", line}},
               .message = error.what()});
  }
}

wire::AuditPage AuditLog::page(std::size_t limit, const std::string& cursor) const {
  const std::string all = store_.lines();
  const std::string start = "\n{\"time\":\"";
  wire::AuditPage page;
  std::size_t at = cursor.empty() ? all.size() : all.rfind(start + cursor);
  while (at != std::string::npos && at > 0 &&
         (at = all.rfind(start, at - 1)) != std::string::npos) {
    if (page.entries.size() == limit) {
      page.__set_next_cursor(utc_time_text(page.entries.back().time));
      break;
    }
    try {
      page.entries.push_back(wire::from_json<wire::AuditEntry>(
          parse_ordered_json(all.substr(at, all.find('\n', at + 1) - at), OnMalformed::kDiscard)));
    } catch (const Error&) {
      continue;  // The line was truncated.
    }
  }
  return page;
}

}  // namespace gradmill::coordinator
