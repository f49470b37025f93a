#include "client/request/train_request.h"

#include <cstdint>

#include "base/error.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/schema_options.h"
#include "client/request/training_options.h"
#include "client/request/training_reader.h"
#include "client/request/verb.h"
#include "engine/data_set.h"

namespace gradmill::client {

std::optional<Request> parse_train(const std::vector<std::string>& words) {
  constexpr std::uint64_t kThreadsMax = 1024;
  program::CommandLine line(
      program_name() + " train",
      "Learns a model from any table: on this machine, or with the same bits by a coordinator.");
  line.positional("<file>", kTablesHelp)
      .option("--weight", "COLUMN", "", kRowWeightHelp)
      .option("--threads", "N", std::nullopt, "without a coordinator (default: all processors)");
  add_coordinator_option(line);
  add_training_options(line);
  line.epilogue(
      "It needs no option. The model is written to a file that is called as the table, unless\n"
      "--output says otherwise; to NAME.2.safetensors if another training has written that file\n"
      "meanwhile. Ctrl-C keeps the model that is there by then, or leaves the job to its "
      "coordinator.\n");
  std::vector<std::string> rest = words;
  const std::vector<std::string> further = take_further_words(rest, 1);
  const auto arguments = line.parse(rest);
  if (!arguments) {
    return std::nullopt;
  }
  TrainRequest request = read_training_options(*arguments);
  request.is_local = is_local(*arguments);
  request.coordinator = request.is_local ? Address() : coordinator_of(*arguments);
  for (const char* const option : {"--timing", "--quorum", "--id", "--priority"}) {
    if (request.is_local && arguments->given(option)) {
      throw invalid_input(std::string(option) + " needs a --coordinator");
    }
  }
  request.tables = further;
  request.tables.insert(request.tables.begin(), arguments->text("<file>"));
  request.columns.weight = arguments->text("--weight");
  request.output_is_guarded = true;
  request.output_is_default = request.output.empty();
  if (request.output_is_default) {
    request.output =
        (request.model.empty() ? engine::name_of_table(request.tables.front()) : request.model) +
        ".safetensors";
  }
  if (arguments->given("--threads")) {
    request.threads = static_cast<int>(arguments->integer("--threads", 1, kThreadsMax));
  }
  return request;
}

}  // namespace gradmill::client
