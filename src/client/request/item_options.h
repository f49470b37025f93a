// The options of the commands that read images or texts.
#pragma once

#include "base/program/arguments.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Adds --limit and --text-column.
void add_item_options(program::CommandLine& line);
/// Adds --label, the column with the true classes of texts.
void add_text_label_option(program::CommandLine& line);
void add_top_option(program::CommandLine& line);

/// Reads those of the options above, and --text, that were given. Throws Error(kInvalidInput).
[[nodiscard]] ItemOptions read_item_options(const program::Arguments& arguments);

}  // namespace gradmill::client
