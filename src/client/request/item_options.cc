#include "client/request/item_options.h"

#include <cstdint>

namespace gradmill::client {

void add_item_options(program::CommandLine& line) {
  line.option("--limit", "N", std::nullopt, "use only the first N images or texts")
      .option(
          "--text-column", "NAME", std::nullopt, "column that holds the texts (default: detected)");
}

void add_text_label_option(program::CommandLine& line) {
  line.option("--label", "NAME", std::nullopt, "column that holds the true class of each text");
}

void add_top_option(program::CommandLine& line) {
  line.option("--top",
              "K",
              std::nullopt,
              "list K classes: the predicted one, then the most probable others");
}

ItemOptions read_item_options(const program::Arguments& arguments) {
  const auto text = [&](const char* name) {
    return arguments.given(name) ? arguments.text(name) : "";
  };
  const auto count = [&](const char* name) {
    return arguments.given(name) ? arguments.integer(name, 1, INT32_MAX) : 0;
  };
  return {text("--text"), text("--text-column"), text("--label"), count("--limit"), count("--top")};
}

}  // namespace gradmill::client
