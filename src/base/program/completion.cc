#include "base/program/completion.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <utility>

#include "base/plain_text.h"

namespace gradmill::program {
namespace {

/// Returns true if the word needs no shell quoting and has no invisible characters. Candidates are
/// untrusted, because other users choose job and model names.
bool is_plain(const std::string& word) {
  constexpr std::string_view kPlain = "%+,-./:=@_";
  return !word.empty() && is_plain_text(word) && std::all_of(word.begin(), word.end(), [&](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte >= 0x80 || std::isalnum(byte) != 0 || kPlain.contains(c);
  });
}

bool is_file_name(const std::string& placeholder) {
  return placeholder == "FILE" || placeholder == "DIR" || placeholder == "<file>" ||
         placeholder == "<dir>" || placeholder == "<local>";
}

}  // namespace

std::string candidates(const Completion& request, const std::vector<std::string>& values) {
  std::string lines;
  for (const std::string& value : values) {
    if (value.starts_with(request.typed) && is_plain(value)) {
      lines += request.prefix + value + '\n';
    }
  }
  return lines;
}

std::string completion_response(const Completion& request) {
  return (request.is_file ? "files\n" : "words\n") + candidates(request, request.values);
}

/// The parser state after reading the words before the cursor.
struct CommandLine::PartialParse {
  Arguments arguments;
  const Option* open = nullptr;  ///< The option whose value comes next.
  std::size_t positionals = 0;
};

const CommandLine::Option* CommandLine::find_option(const std::string& name) const {
  const auto aliased = aliases_.find(name);
  const std::string& primary = aliased == aliases_.end() ? name : aliased->second;
  const auto at = std::find_if(options_.begin(), options_.end(), [&](const Option& option) {
    return option.name == primary;
  });
  return at == options_.end() ? nullptr : &*at;
}

CommandLine::PartialParse CommandLine::read(const std::vector<std::string>& words) const {
  PartialParse before;
  for (const Option& option : options_) {
    if (!option.value.empty()) {
      before.arguments.values_[option.name] = option.default_value.value_or("");
    }
  }
  for (const std::string& word : words) {
    if (before.open != nullptr) {
      before.arguments.values_[before.open->name] = word;
      before.open = nullptr;
    } else if (word.starts_with("--")) {
      const std::size_t equals = word.find('=');
      const Option* const option = find_option(word.substr(0, equals));
      if (option == nullptr) {
        continue;
      }
      before.arguments.given_[option->name] = true;
      if (!option->value.empty() && equals != std::string::npos) {
        before.arguments.values_[option->name] = word.substr(equals + 1);
      } else if (!option->value.empty()) {
        before.open = option;
      }
    } else {
      if (before.positionals < positionals_.size()) {
        before.arguments.values_[positionals_[before.positionals].name] = word;
      }
      ++before.positionals;
    }
  }
  return before;
}

Completion CommandLine::completion(const std::vector<std::string>& words,
                                   const std::string& cursor) const {
  PartialParse before = read(words);
  const std::size_t equals = cursor.starts_with("--") ? cursor.find('=') : std::string::npos;
  Completion request;
  request.typed = cursor;
  const Option* argument = before.open;
  if (argument == nullptr && equals != std::string::npos) {
    request.prefix = cursor.substr(0, equals + 1);
    request.typed = cursor.substr(equals + 1);
    argument = find_option(cursor.substr(0, equals));
  } else if (argument == nullptr && !cursor.starts_with('-') &&
             before.positionals < positionals_.size()) {
    argument = &positionals_[before.positionals];
  } else if (argument == nullptr) {
    for (const Option& option : options_) {
      if (!before.arguments.given(option.name)) {
        request.values.push_back(option.name);
      }
    }
  }
  if (argument != nullptr) {
    request.argument = argument->name;
    request.values = argument->values;
    request.is_file = is_file_name(argument->value);
  }
  request.arguments = std::move(before.arguments);
  return request;
}

void CommandLine::throw_if_completing(const std::vector<std::string>& words) const {
  const auto asking = std::find_if(words.begin(), words.end(), [](const std::string& word) {
    return word.starts_with(kCompleteOption);
  });
  if (asking != words.end()) {
    std::vector<std::string> before(words.begin(), asking);
    before.insert(before.end(), asking + 1, words.end());
    throw completion(before, asking->substr(kCompleteOption.size()));
  }
}

}  // namespace gradmill::program
