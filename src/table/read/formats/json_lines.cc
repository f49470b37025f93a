#include "table/read/formats/json_lines.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/json_text.h"
#include "table/read/source/names.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kJsonLineBytesMax = std::size_t{16} << 20U;

/// Collects the members of a flat object as CSV fields. Unlike a parsed document, the parser's
/// events preserve the order of the keys and the digits of long numbers.
class FlatObject final : public nlohmann::json::json_sax_t {
 public:
  std::vector<std::pair<std::string, std::string>> members;
  std::string problem = "is not a valid JSON object";  ///< Applies if parsing has failed.

  bool null() override { return set(""); }
  bool boolean(bool value) override { return set(value ? "True" : "False"); }
  bool number_integer(number_integer_t value) override { return set(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return set(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const string_t& text) override {
    std::string field = text;
    std::ranges::replace(field, ',', '.');  // The parser inserts the locale's decimal separator.
    return set(std::move(field));
  }
  bool string(string_t& value) override { return set(value); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override { return members.empty() || reject_nesting(); }
  bool key(string_t& name) override {
    members.emplace_back(name, "");
    return true;
  }
  bool end_object() override { return true; }
  bool start_array(std::size_t /*size*/) override { return !members.empty() && reject_nesting(); }
  bool end_array() override { return false; }
  bool parse_error(std::size_t /*position*/,
                   const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  bool set(std::string field) {
    if (!members.empty()) {
      members.back().second = std::move(field);
    }
    return !members.empty();
  }

  bool reject_nesting() {
    problem = "has a nested value in column " + formats::in_quotes(members.back().first);
    return false;
  }
};

class JsonLinesReader {
 public:
  JsonLinesReader(ByteInput& input, const ReadOptions& options)
      : input_(input), options_(options) {}

  Table read() {
    std::string buffer;
    while (input_.read(buffer)) {
      const std::size_t complete = buffer.rfind('\n') + 1;  // 0 without a line break.
      add_lines(std::string_view(buffer).substr(0, complete));
      buffer.erase(0, complete);
      if (buffer.size() > kJsonLineBytesMax) {
        throw error(fmt::format("line {} is longer than 16 MiB", line_ + 1));
      }
    }
    add_lines(buffer);
    if (names_.empty()) {
      throw error(first_problem_);
    }
    for (const auto& key : options_.record_keys) {
      if (std::ranges::none_of(
              names_, [&](std::string_view name) { return formats::trimmed(name) == key.first; })) {
        add_column(key.first);
      }
    }
    if (bad_rows_ > 0 && options_.on_bad_rows == OnBadRows::kSkip) {
      table_.notes.push_back({.code = "bad_rows",
                              .message = fmt::format("{}: skipped {} bad {}; {}",
                                                     input_.name(),
                                                     bad_rows_,
                                                     bad_rows_ == 1 ? "row" : "rows",
                                                     first_problem_)});
    }
    set_names(table_, names_);
    return std::move(table_);
  }

 private:
  [[nodiscard]] Error error(const std::string& problem, const Remedy& remedy = {}) const {
    return invalid_input(Diagnostic{
        .code = "bad_rows",
        .message = fmt::format("{}: {}; write one flat object per line", input_.name(), problem),
        .remedy = remedy});
  }

  void add_lines(std::string_view text) {
    formats::LineReader lines(text);
    while (const std::optional<std::string_view> line = lines.next()) {
      ++line_;
      if (formats::trimmed(*line).empty()) {
        continue;
      }
      if (FlatObject object; !parse_json_events(*line, object)) {
        add_bad_row(fmt::format("line {} {}", line_, object.problem));
      } else if (const std::string problem = absent_key_problem(object); !problem.empty()) {
        add_bad_row(fmt::format("line {} {}", line_, problem), object);
      } else {
        add_row(object);
      }
    }
  }

  /// Returns why `object` does not suit ReadOptions::record_keys, or "" if it does.
  [[nodiscard]] std::string absent_key_problem(const FlatObject& object) const {
    if (options_.record_keys.empty()) {
      return "";
    }
    std::set<std::string_view> keys;
    for (const auto& member : object.members) {
      keys.insert(formats::trimmed(member.first));
    }
    const auto is_unknown = [&](std::string_view key) {
      return !std::ranges::contains(options_.expected, key) &&
             !(options_.needed && options_.needed->contains(std::string(key)));
    };
    std::optional<decltype(keys)::iterator> unknown;
    for (const auto& [name, is_optional] : options_.record_keys) {
      if (keys.contains(name)) {
        continue;
      }
      if (!unknown) {
        unknown = std::ranges::find_if(keys, is_unknown);
      }
      if (!is_optional || *unknown != keys.end()) {
        return fmt::format(
            "has no key {}{}; use null for a missing value",
            formats::in_quotes(name),
            *unknown == keys.end() ? "" : ", but the unknown key " + formats::in_quotes(**unknown));
      }
    }
    return "";
  }

  /// `object` has the values to pass through, such as an identifier.
  void add_bad_row(const std::string& problem, const FlatObject& object = {}) {
    if (options_.on_bad_rows == OnBadRows::kError) {
      throw error(problem, {"on_bad_rows", "skip", "or train with {}"});
    }
    if (bad_rows_++ == 0) {
      first_problem_ = problem;
    }
    if (options_.on_bad_rows == OnBadRows::kKeep) {
      input_.check_size(stored_bytes_ += problem.size());
      table_.bad_rows.push_back({static_cast<std::uint32_t>(rows_), problem});
      add_row(object);
    }
  }

  void add_row(const FlatObject& object) {
    std::vector<std::string_view> fields(names_.size());
    for (const auto& [name, field] : object.members) {
      const auto [entry, is_new] = positions_.try_emplace(name, names_.size());
      if (is_new) {
        add_column(name);
        fields.emplace_back();
      }
      fields[entry->second] = field;
    }
    for (std::size_t n = 0; n < fields.size(); ++n) {
      add_cell(n, fields[n]);
    }
    ++rows_;
  }

  void add_column(const std::string& name) {
    if (names_.size() == kColumnsMax) {
      throw invalid_input(fmt::format("{}: has more than {} columns", input_.name(), kColumnsMax));
    }
    names_.push_back(name);
    table_.columns.emplace_back();
    for (std::size_t row = 0; row < rows_; ++row) {
      add_cell(names_.size() - 1, "");
    }
  }

  void add_cell(std::size_t position, std::string_view field) {
    input_.check_size(++stored_bytes_);
    Column& column = table_.columns[position];
    column.cells.push_back(column.parse(column.cells.size(), field));
  }

  ByteInput& input_;
  const ReadOptions& options_;
  Table table_;
  Fields names_;
  std::map<std::string, std::size_t> positions_;
  std::size_t rows_ = 0;
  std::uint64_t line_ = 0;
  std::uint64_t stored_bytes_ = 0;  // Absent keys can make a table far larger than its file.
  std::uint64_t bad_rows_ = 0;
  std::string first_problem_;
};

}  // namespace

Table read_json_lines(ByteInput& input, const ReadOptions& options) {
  return JsonLinesReader(input, options).read();
}

}  // namespace gradmill::table
