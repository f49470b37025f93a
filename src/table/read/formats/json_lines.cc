#include "table/read/formats/json_lines.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/json_text.h"
#include "table/column_names.h"
#include "table/read/source/names.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kJsonLineBytesMax = std::size_t{16} << 20U;

/// Collects the members of a flat object as CSV fields. Unlike a parsed document, the parser's
/// events preserve the order of the keys and the digits of long numbers.
class FlatObject final : public nlohmann::json::json_sax_t {
 public:
  struct Member {
    std::string name;
    std::string field{};
    bool is_number = false;
  };

  std::vector<Member> members;
  std::string problem = "is not a valid JSON object";  ///< Applies if parsing has failed.

  bool null() override { return set(""); }
  bool boolean(bool value) override { return set(value ? "True" : "False"); }
  bool number_integer(number_integer_t value) override { return set(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return set(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const string_t& text) override {
    std::string field = text;
    std::ranges::replace(field, ',', '.');  // The parser inserts the locale's decimal separator.
    return set(std::move(field), /*is_number=*/true);
  }
  bool string(string_t& value) override { return set(value); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override { return members.empty() || reject_nesting(); }
  bool key(string_t& name) override {
    members.push_back({name});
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
  bool set(std::string field, bool is_number = false) {
    if (!members.empty()) {
      members.back().field = std::move(field);
      members.back().is_number = is_number;
    }
    return !members.empty();
  }

  bool reject_nesting() {
    problem = "has a nested value in column " + formats::in_quotes(members.back().name);
    return false;
  }
};

/// A column that most lines may lack. Its missing values are stored only once its values are dense
/// or the file has ended, so that a file with too many keys is refused before that work.
class SparseColumn {
 public:
  /// Rows must not descend. The last field of a row counts.
  void set(std::size_t row, const FlatObject::Member& member) {
    constexpr std::size_t kBatch = 64;
    if (!pending_.empty() && pending_.back().first == row) {
      pending_.pop_back();
    } else {
      skip_to(row);
      if (pending_.size() >= kBatch && row - column_.cells.size() <= kBatch * pending_.size()) {
        store(row);
      }
    }
    pending_.emplace_back(row, column_.parse(row, member.field, member.is_number));
    next_row_ = row + 1;
  }

  [[nodiscard]] Column finish(std::size_t rows) && {
    skip_to(rows);
    store(rows);
    return std::move(column_);
  }

 private:
  void skip_to(std::size_t row) {
    if (row > next_row_) {
      column_.spellings.record(next_row_, Cell(), "");
    }
  }

  void store(std::size_t rows) {
    const std::size_t first = column_.cells.size();
    std::vector<Cell> cells(rows - first);
    for (const auto& [row, cell] : std::exchange(pending_, {})) {
      cells[row - first] = cell;
    }
    column_.cells.append(cells);
  }

  Column column_;
  std::vector<std::pair<std::size_t, Cell>> pending_;
  std::size_t next_row_ = 0;
};

class JsonLinesReader {
 public:
  JsonLinesReader(ByteInput& input, const ReadOptions& options)
      : input_(input), options_(options), known_(options.expected.begin(), options.expected.end()) {
    if (options.needed) {
      known_.insert(options.needed->begin(), options.needed->end());
    }
  }

  Table read() {
    // A model's encoding is that of its CSV files, whereas JSON is UTF-8 by definition.
    const bool has_encoding = std::ranges::contains(options_.explicit_options, "encoding");
    TextInput text(input_, has_encoding ? options_ : ReadOptions());
    for (std::string buffer; text.read(buffer, line_ + 1);) {
      const std::size_t complete = buffer.rfind('\n') + 1;  // 0 without a line break.
      add_lines(std::string_view(buffer).substr(0, complete));
      buffer.erase(0, complete);
      if (buffer.size() > kJsonLineBytesMax) {
        throw error(fmt::format("line {} is longer than 16 MiB", line_ + 1));
      }
    }
    if (names_.empty()) {
      throw error(first_problem_);
    }
    std::set<std::string, std::less<>> present;
    for (const std::string& name : names_) {
      present.emplace(formats::trimmed(name));
    }
    for (const auto& key : options_.record_keys) {
      if (!present.contains(key.first)) {
        position_of(key.first);
      }
    }
    for (SparseColumn& column : columns_) {
      check_size();
      table_.columns.push_back(std::move(column).finish(rows_));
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
      } else if (const std::string problem = match_keys(object); !problem.empty()) {
        add_bad_row(fmt::format("line {} {}", line_, problem), object);
      } else {
        add_row(object);
      }
    }
  }

  /// Gives the keys of `object` the model's spelling. Returns why it does not suit
  /// ReadOptions::record_keys, or "" if it does.
  [[nodiscard]] std::string match_keys(FlatObject& object) const {
    if (options_.record_keys.empty()) {
      return "";
    }
    const auto is_unknown = [&](std::string_view key) { return !known_.contains(key); };
    if (const auto given = object.members | std::views::transform(&FlatObject::Member::name);
        std::ranges::any_of(given, is_unknown)) {
      Fields names = match_names({given.begin(), given.end()}, options_.expected);
      for (std::size_t n = 0; n < names.size(); ++n) {
        object.members[n].name = std::move(names[n]);
      }
    }
    std::set<std::string_view> keys;
    for (const auto& member : object.members) {
      keys.insert(formats::trimmed(member.name));
    }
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
      problem_bytes_ += problem.size();
      table_.bad_rows.push_back({static_cast<std::uint32_t>(rows_), problem});
      add_row(object);
    }
  }

  void add_row(const FlatObject& object) {
    for (const FlatObject::Member& member : object.members) {
      const std::size_t position = position_of(member.name);
      columns_[position].set(rows_, member);
    }
    ++rows_;
    check_size();
  }

  /// Absent keys can make a table far larger than its file.
  void check_size() const { input_.check_size(rows_ * names_.size() + problem_bytes_); }

  /// Adds the column if it is new.
  std::size_t position_of(const std::string& name) {
    const auto [entry, is_new] = positions_.try_emplace(name, names_.size());
    if (is_new) {
      if (names_.size() == kColumnsMax) {
        throw invalid_input(
            fmt::format("{}: has more than {} columns", input_.name(), kColumnsMax));
      }
      names_.push_back(name);
      columns_.emplace_back();
    }
    return entry->second;
  }

  ByteInput& input_;
  const ReadOptions& options_;
  std::set<std::string_view> known_;  // The keys that the model or the user has named.
  Table table_;
  Fields names_;
  std::deque<SparseColumn> columns_;
  std::map<std::string, std::size_t> positions_;
  std::size_t rows_ = 0;
  std::uint64_t line_ = 0;
  std::uint64_t problem_bytes_ = 0;
  std::uint64_t bad_rows_ = 0;
  std::string first_problem_;
};

}  // namespace

Table read_json_lines(ByteInput& input, const ReadOptions& options) {
  return JsonLinesReader(input, options).read();
}

}  // namespace gradmill::table
