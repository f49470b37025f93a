#include "coordinator/service/note_log.h"

#include <chrono>
#include <utility>

#include "base/event_log.h"
#include "base/utc_time.h"

namespace gradmill::coordinator {
namespace {

// Rounds can take a millisecond, so the process log reports at most one per interval. The job's own
// log has them all.
constexpr std::chrono::seconds kRoundLogPause{10};

void write_log(const std::string& job, const JobEvent& event) {
  LogEvent line;
  line.level = event.warning ? LogLevel::kWarning : LogLevel::kInfo;
  line.event = event.event;
  const auto add = [&](const char* name, const auto& value) {
    if (value) {
      line.fields.emplace_back(name, *value);
    }
  };
  if (!job.empty()) {
    line.fields.emplace_back("job", job);
  }
  add("round", event.round);
  add("shard", event.shard ? std::optional(*event.shard + 1) : std::nullopt);
  add("attempt", event.attempt);
  if (!event.node.empty()) {
    line.fields.emplace_back("node", event.node);
  }
  if (!event.reason.empty()) {
    line.fields.emplace_back("reason", event.reason);
  }
  line.message = event.message;
  log_event(line);
}

}  // namespace

void NoteLog::add(Note note, TimePoint now) {
  const bool is_round = note.event.event == "round_finished" && !note.event.warning;
  if (!is_round || now >= next_round_logged_) {
    write_log(note.job, note.event);
    next_round_logged_ = is_round ? now + kRoundLogPause : TimePoint{};
  }
  if (note.job.empty() || !event_quota_.admit(note.job, note.event)) {
    return;
  }
  note.event.time_ms = wall_now_ms();
  note.event.sequence = ++last_event_;
  journal_.add(0, JobLogged{std::move(note.job), std::move(note.event)});
}

}  // namespace gradmill::coordinator
