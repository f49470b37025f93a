// Structured logging, as text or JSON.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace gradmill {

enum class LogLevel { kInfo, kWarning, kError };

enum class LogFormat {
  kText,       ///< `PROGRAM: LEVEL EVENT NAME=VALUE ...: MESSAGE`
  kTimedText,  ///< Like kText, with the local time (HH:MM:SS) after PROGRAM. For servers.
  kJson,       ///< One object per line: time (UTC), level, program, event, the fields, message.
};

/// A key-value pair. Names are in snake_case; common ones are job, round, shard, attempt, node and
/// reason. The names time, level, program, event and message are reserved.
struct LogField {
  LogField(std::string_view of, std::string text) : name(of), value(std::move(text)) {}
  LogField(std::string_view of, double number) : name(of), value(number) {}
  LogField(std::string_view of, bool flag) : name(of), value(flag) {}
  template <std::integral T>
  LogField(std::string_view of, T number) : name(of) {
    if constexpr (std::is_signed_v<T>) {
      value = std::int64_t{number};
    } else {
      value = std::uint64_t{number};
    }
  }
  LogField(std::string_view of, const char* text) : name(of), value(std::string(text)) {}

  std::string_view name;  ///< Not owned.
  std::variant<std::string, std::int64_t, std::uint64_t, double, bool> value;
};

/// A log record. If `event` is empty, it is only a human-readable message.
struct LogEvent {
  LogLevel level = LogLevel::kInfo;
  std::string event{};  ///< In snake_case, such as task_failed or node_up.
  std::vector<LogField> fields{};
  std::string message{};  ///< One human-readable line; may be empty.
  bool plain = false;     ///< Whether the text formats show only the message.
};

/// Writes one line to stderr, escaping unprintable characters. JSON output replaces invalid UTF-8.
/// Thread-safe. Direct spdlog calls go to the same log, as events named `log` in JSON.
void log_event(const LogEvent& event);

/// Starts logging as text, with `program` as the line prefix. Call it before other threads log.
void start_log(const std::string& program);
/// Sets the log format. Call it before other threads log.
void set_log_format(LogFormat format);

}  // namespace gradmill
