// The syntax of options whose value is a list.
#include "gradmill/options.h"

namespace gradmill {

std::string join_list(const std::vector<std::string>& elements) {
  std::string text;
  for (const std::string& element : elements) {
    text += &element == elements.data() ? "" : ",";
    for (const char byte : element) {
      text += byte == ',' || byte == '\\' ? "\\" : "";
      text += byte;
    }
  }
  return text;
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> elements(text.empty() ? 0 : 1);
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (const std::string_view pair = text.substr(at, 2); pair == "\\," || pair == "\\\\") {
      elements.back() += text[++at];
    } else if (text[at] == ',') {
      elements.emplace_back();
    } else {
      elements.back() += text[at];
    }
  }
  return elements;
}

}  // namespace gradmill
