#include "coordinator/access/audit_log.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/event_log.h"
#include "base/json_text.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "base/utc_time.h"
#include "wire/json.h"

namespace gradmill::coordinator {
namespace {

constexpr std::int64_t kAuditChangesKept = 100'000;
constexpr std::int64_t kAuditBulkChangesKept = 10'000;  // Per user.
constexpr std::int64_t kAuditOthersKept = 1000;         // Per user and kind.
constexpr std::size_t kAuditTextBytesMax = 4096;        // Enough for the longest URLs of a job.
constexpr std::int64_t kAuditEntriesPerHour = 200;
// Admitted beyond that quota, so that repeating one action cannot hide another.
constexpr std::int64_t kAuditEntriesPerAction = 10;
constexpr std::int64_t kAuditTrimInterval = 100;

}  // namespace

void AuditLog::add(wire::AuditEntry entry, Right right) {
  const std::string user = plain_line(entry.user);
  if (!entry.failure.empty()) {
    append_limited("failed/" + user, std::move(entry));
  } else if (role_with(right) <= Role::VIEWER) {
    append_limited("account/" + user, std::move(entry));
  } else if (take_quota("changes/" + user, entry.action) < 0) {
    append("changes/" + user, kAuditBulkChangesKept, std::move(entry));
  } else {
    append("", kAuditChangesKept, std::move(entry));
  }
}

void AuditLog::add_wrong_password(wire::AuditEntry entry, const std::string& user) {
  append_limited("password/" + user, std::move(entry));
}

std::int64_t AuditLog::take_quota(const std::string& partition, const std::string& action) {
  const std::lock_guard lock(rate_mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now >= hour_ends_) {
    hour_ends_ = now + std::chrono::hours(1);
    entries_this_hour_.clear();
  }
  const std::int64_t total = ++entries_this_hour_[{partition, ""}];
  const std::int64_t of_action = ++entries_this_hour_[{partition, action}];
  return std::max(kAuditEntriesPerHour - total, kAuditEntriesPerAction - of_action);
}

void AuditLog::append_limited(const std::string& partition, wire::AuditEntry entry) {
  const std::int64_t remaining = take_quota(partition, entry.action);
  if (remaining == 0) {
    entry.action += " (further ones of this hour are left out)";
  }
  if (remaining >= 0) {
    append(partition, kAuditOthersKept, std::move(entry));
  }
}

void AuditLog::append(const std::string& partition, std::int64_t kept, wire::AuditEntry entry) {
  for (std::string* const text : {&entry.user, &entry.subject, &entry.failure}) {
    *text = plain_line(plain_line(*text).substr(0, kAuditTextBytesMax));
  }
  const std::lock_guard lock(mutex_);
  entry.time = last_ms_ = std::max(last_ms_ + 1, wall_now_ms());
  const std::string line = wire::to_json(entry).dump();
  try {
    store_.append(partition, line);
    if (appended_[partition]++ % kAuditTrimInterval == 0) {
      store_.trim(partition, kept);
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
