#include "table/column_names.h"

#include <algorithm>
#include <map>
#include <set>

#include "table/cell_text.h"
#include "table/unicode.h"

namespace gradmill::table {

std::string loose_name(std::string_view name) {
  std::string key = folded_case(unescape_formula(name));
  std::erase_if(key, [](char byte) { return std::string_view(" \t\r\n").contains(byte); });
  return key;
}

std::vector<std::string> match_names(std::vector<std::string> given,
                                     std::span<const std::string> known) {
  if (given.size() <= known.size() && std::ranges::equal(given, known.first(given.size()))) {
    return given;  // The usual input has the training columns, at most without the label.
  }
  std::set<std::string_view> absent(known.begin(), known.end());
  std::vector<std::string*> unknown;
  for (std::string& name : given) {
    if (absent.erase(name) == 0) {
      unknown.push_back(&name);
    }
  }
  if (unknown.empty()) {
    return given;
  }
  struct Candidates {
    std::vector<std::string_view> known;
    std::vector<std::string*> given;
  };
  std::map<std::string, Candidates> by_key;
  for (const std::string_view name : absent) {
    by_key[loose_name(name)].known.push_back(name);
  }
  for (std::string* const name : unknown) {
    by_key[loose_name(*name)].given.push_back(name);
  }
  for (const auto& [key, candidates] : by_key) {
    if (candidates.known.size() == 1 && candidates.given.size() == 1) {
      *candidates.given.front() = candidates.known.front();
    }
  }
  return given;
}

}  // namespace gradmill::table
