#include "client/request/train_request.h"

#include <cstdint>

#include "base/error.h"
#include "base/program/thread_options.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "client/request/table_options.h"
#include "client/request/training_options.h"
#include "pipeline/read/data_set.h"

namespace gradmill::client {

std::optional<Request> parse_train(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " train",
      "Train a model on a table or on folders of images, locally or on a cluster.");
  line.positional("<file>", kTablesHelp);
  add_local_option(line);
  add_coordinator_option(line);
  add_training_options(line);
  line.option("--threads",
              "N",
              std::nullopt,
              "threads for local training (default: OMP_NUM_THREADS, or all cores)");
  line.epilogue(
      "No option is required. Options such as --epochs, --learning-rate and --hidden adjust the\n"
      "default recipe, which chooses the remaining values from the data.\n"
      "\n"
      "An ensemble consists of independently trained networks and boosted trees. Rounds train one\n"
      "network on all shards in parallel and average the updates. The strategy auto chooses an\n"
      "ensemble, unless the table is too large. An option that does not apply is an error.\n"
      "\n"
      "A directory with a folder of images per class trains a classifier on the embeddings of a\n"
      "frozen pretrained network. For a table, --backbone embeds its text columns.\n"
      "\n"
      "By default, the model is saved as NAME.safetensors, where NAME is the table's name, and a\n"
      "former model in that file is kept as NAME.previous.safetensors. If that model has another\n"
      "target, the new one is named NAME-TARGET instead. Ctrl-C saves the model trained so far;\n"
      "on a cluster, it detaches and the job keeps running.\n"
      "\n"
      "Examples:\n"
      "  gradmill train houses.csv --label price\n"
      "  gradmill train houses.csv --label price --epochs 50 --learning-rate 0.003\n"
      "  gradmill train flowers/train\n"
      "  gradmill train flowers/train --backbone resnet18 --fine-tune\n"
      "  gradmill train tickets.csv --label team --backbone hf:Xenova/all-MiniLM-L6-v2\n"
      "  gradmill train data/letters --preset accurate --coordinator 127.0.0.1:9000\n");
  std::vector<std::string> rest = words;
  const std::vector<std::string> extra_files = take_extra_positionals(rest, 1);
  const auto arguments = line.parse(rest);
  if (!arguments) {
    return std::nullopt;
  }
  TrainRequest request = read_training_options(*arguments);
  read_cluster(*arguments, request);
  // Starting a cluster must not turn a valid local command into an error.
  request.is_local |= request.choice == ClusterChoice::kUp && arguments->given("--threads");
  for (const char* const option :
       {"--timing", "--id", "--name", "--tags", "--note", "--priority", "--share", "--node"}) {
    if (request.is_local && arguments->given(option)) {
      throw invalid_input(std::string(option) + " requires --coordinator");
    }
  }
  if (!request.is_local && arguments->given("--threads")) {
    throw invalid_option("threads",
                         "applies only to local training; add --local, or set it on each node");
  }
  if (request.is_local && is_store_path(request.output)) {
    throw invalid_input("--output " + request.output + " requires --coordinator");
  }
  request.tables = extra_files;
  request.tables.insert(request.tables.begin(), arguments->text("<file>"));
  request.output_is_guarded = true;
  request.output_is_default = request.output.empty();
  if (request.output_is_default) {
    const std::string& table = request.tables.front();
    request.output = (request.model.empty() ? pipeline::default_model_name(table) : request.model) +
                     ".safetensors";
  }
  request.threads = program::read_threads_option(*arguments).value_or(0);
  return request;
}

}  // namespace gradmill::client
