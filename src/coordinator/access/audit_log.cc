#include "coordinator/access/audit_log.h"

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/event_log.h"
#include "base/json_text.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "base/utc_time.h"
#include "wire/json.h"

namespace gradmill::coordinator {

void AuditLog::add(wire::AuditEntry entry, Right right) {
  if (entry.failure.empty() && role_with(right) > Role::VIEWER) {
    append("", std::move(entry));
  } else {
    const std::string partition =
        (entry.failure.empty() ? "account/" : "failed/") + plain_line(entry.user);
    append_limited(partition, std::move(entry));
  }
}

void AuditLog::add_wrong_password(wire::AuditEntry entry, const std::string& user) {
  append_limited("password/" + user, std::move(entry));
}

void AuditLog::append_limited(const std::string& partition, wire::AuditEntry entry) {
  std::unique_lock lock(rate_mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now >= hour_ends_) {
    hour_ends_ = now + std::chrono::hours(1);
    entries_this_hour_.clear();
  }
  const std::int64_t count =
      ++entries_this_hour_[{partition, entry.failure.empty() ? entry.action : ""}];
  lock.unlock();
  if (count == kEntriesPerHour) {
    entry.action += " (further ones of this hour are left out)";
  }
  if (count <= kEntriesPerHour) {
    append(partition, std::move(entry));
  }
}

void AuditLog::append(const std::string& partition, wire::AuditEntry entry) {
  for (std::string* const text : {&entry.user, &entry.subject, &entry.failure}) {
    *text = plain_line(plain_line(*text).substr(0, 200));
  }
  const std::lock_guard lock(mutex_);
  entry.time = last_ms_ = std::max(last_ms_ + 1, wall_now_ms());
  const std::string line = wire::to_json(entry).dump();
  try {
    store_.append(partition, line);
    if (appended_[partition]++ % kTrimInterval == 0) {
      store_.trim(partition, partition.empty() ? kChangesKept : kKeptPerUser);
    }
  } catch (const Error& error) {
    log_event({.level = LogLevel::kWarning,
               .event = "audit_failed",
               .fields = {{"entry", line}},
               .message = error.what()});
  }
}

wire::AuditPage AuditLog::page(std::size_t limit, const std::string& cursor) const {
  const std::int64_t before =
      cursor.empty() ? INT64_MAX : parse_integer<std::int64_t>(cursor).value_or(0);
  std::vector<AuditLine> lines = store_.lines(before, static_cast<std::int64_t>(limit) + 1);
  wire::AuditPage page;
  page.anonymous_refusals = anonymous_refusals();
  if (lines.size() > limit) {
    lines.pop_back();
    page.__set_next_cursor(std::to_string(lines.back().number));
  }
  for (const AuditLine& line : lines) {
    page.entries.push_back(wire::from_json<wire::AuditEntry>(parse_ordered_json(line.text)));
  }
  return page;
}

}  // namespace gradmill::coordinator
