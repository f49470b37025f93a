#include "gradmill/evaluation.h"

#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/api_access.h"
#include "api/local/url_input.h"
#include "base/error.h"
#include "pipeline/evaluate/report.h"
#include "pipeline/read/idx_images.h"
#include "table/read/read_table.h"

namespace gradmill {
namespace {

pipeline::PredictionInput items_to_evaluate(const EvaluationInput& given,
                                            const model::Signature& signature) {
  require_input(signature.takes_items(), given.name + " takes a table, not images or texts");
  require_input(given.data.rows() == 0, given.name + " takes images or texts, not a table");
  pipeline::PredictionInput input;
  if (given.path.empty()) {
    input.items = pipeline::borrow_items(given.items);
  } else if (given.model.input() == ModelInput::kText) {
    input.items = pipeline::read_texts(given.path, signature, {}, input.warnings);
  } else if (pipeline::is_idx_image_file(given.path, table::local_files())) {
    input.items = pipeline::read_idx_images(given.path, table::local_files());
  } else {
    input.items = pipeline::list_images({given.path}, input.warnings);
  }
  return input;
}

}  // namespace

pipeline::PredictionInput pipeline::input_to_evaluate(EvaluationInput& given,
                                                      const model::Signature& signature,
                                                      const std::vector<std::string>& keep,
                                                      const std::stop_token& stop) {
  if (!given.items.empty() || (signature.backbone && signature.text_columns.empty())) {
    return items_to_evaluate(given, signature);
  }
  table::Table table =
      given.path.empty()
          ? std::move(pipeline::ApiAccess::contents(given.data).table)
          : table::read_tables({&given.path, 1},
                               pipeline::input_read_options(signature, {.stop = stop}, keep));
  require_input(table.rows() > 0, "the data has no rows");
  pipeline::PredictionInput input = pipeline::identified_table_input(
      signature, std::move(table), given.path.empty() ? "the data" : given.path, keep);
  if (given.targets.rows() > 0) {
    pipeline::set_targets(input.table, std::move(given.targets), given.model.target_names());
    input.items.clear();  // They have the table's former labels.
  }
  return input;
}

std::string evaluate(std::vector<EvaluationInput> inputs,
                     const EvaluationOptions& options,
                     const RunOptions& run) {
  require_input(!inputs.empty(), "there is no model to evaluate");
  const model::PredictOptions predicting = {pipeline::thread_count(run), run.stop};
  pipeline::ComparisonBuilder builder(options);
  const std::string& path = inputs.front().path;
  const std::string name = pipeline::is_url(path) ? pipeline::url_label(path) : path;
  std::map<std::string, pipeline::LocalInput> copies;
  for (EvaluationInput& input : inputs) {
    input.path = copies.try_emplace(input.path, input.path, run.stop).first->second.path();
    const model::Model& loaded = pipeline::ApiAccess::loaded(input.model);
    const auto read = [&](const std::vector<std::string>& keep) {
      return pipeline::input_to_evaluate(input, loaded.signature(), keep, run.stop);
    };
    builder.add(input.name, loaded, read, predicting);
    builder.describe_training(input.model.training_summary());
  }
  return pipeline::report_text(
      pipeline::evaluation_report(std::move(builder).finish(), name, options, predicting));
}

std::string report_html(std::string_view json) { return pipeline::report_html(json); }

}  // namespace gradmill
