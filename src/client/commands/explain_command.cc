#include "client/commands/explain_command.h"

#include <algorithm>
#include <memory>
#include <ranges>

#include "base/error.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/commands/quick_exit.h"
#include "client/report/attribution_tables.h"
#include "model/explanation/dependence.h"
#include "model/explanation/importance.h"
#include "model/explanation/shapley.h"
#include "pipeline/predict/evaluation.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

std::optional<std::size_t> class_to_explain(const ExplainRequest& request,
                                            const model::Signature& signature) {
  if (request.label.empty()) {
    return std::nullopt;
  }
  if (signature.labels.empty()) {
    throw invalid_input(
        "--class requires a classifier, but this is a regression model or has several labels");
  }
  return model::find_class_index(signature.labels, request.label, "class");
}

/// Returns the `chosen` class, or else the positive one of two, or else all classes.
std::vector<std::size_t> dependent_classes(const model::Signature& signature,
                                           std::optional<std::size_t> chosen) {
  if (chosen || signature.labels.size() == 2) {
    return {chosen.value_or(signature.decision.positive_class)};
  }
  return std::views::iota(0UZ, signature.labels.size()) | std::ranges::to<std::vector>();
}

/// Selects the `classes` of a classifier, and all outputs of other models.
std::vector<NamedOutput> outputs_to_show(const model::Signature& signature,
                                         const std::vector<std::size_t>& classes) {
  std::vector<NamedOutput> outputs;
  if (!signature.labels.empty()) {
    for (const std::size_t index : classes) {
      outputs.push_back({index, "probability of " + signature.labels[index]});
    }
    return outputs;
  }
  const table::Header& header = signature.encoder.header();
  const std::vector<std::string> names = header.target_names("value");
  for (std::size_t k = 0; k < names.size(); ++k) {
    outputs.push_back({k,
                       header.target_classes.empty()
                           ? names[k]
                           : "probability of " + names[k] + "=" + header.target_classes[k][1]});
  }
  return outputs;
}

pipeline::GroundTruth truth_for_importance(const pipeline::PredictionInput& input,
                                           const model::Signature& signature,
                                           const std::string& name) try {
  return pipeline::ground_truth(input, signature, name);
} catch (const Error& error) {
  throw invalid_input(std::string(error.what()) +
                      "; add it, or use --row N to explain one prediction without labels");
}

}  // namespace

int run(const ExplainRequest& request, CoordinatorClient& link, const Console& console) {
  const QuickExit quick_exit(console);
  const std::shared_ptr<const model::Model> loaded =
      model::load_model(read_named_model(request.model, request.is_local, link, console).file,
                        request.model,
                        model::Probabilities::kAll);
  const model::Signature& signature = loaded->signature();
  if (signature.backbone && signature.text_columns.empty()) {
    throw invalid_input(request.model +
                        " takes images or texts; only models trained on tables can be explained");
  }
  const std::optional<std::size_t> chosen = class_to_explain(request, signature);
  const pipeline::PredictionInput input = pipeline::table_input(
      signature,
      table::read_tables(request.tables, pipeline::input_read_options(signature, request.reading)),
      request.tables.front() == "-" ? "stdin" : request.tables.front());
  console.warn(input.all_warnings());
  const model::PredictOptions options{request.threads.value_or(usable_processors()), console.stop};
  if (!request.column.empty()) {
    const DependenceResult result = model::partial_dependence(
        *loaded, input.table, input.incomplete, request.column, request.dependence, options);
    write_dependence(console.out,
                     result,
                     outputs_to_show(signature, dependent_classes(signature, chosen)),
                     request.format);
    return program::kSucceeded;
  }
  if (request.row) {
    const ShapleyResult result = model::shapley_values(
        *loaded, input.table, input.incomplete, *request.row, request.shapley, options);
    const std::size_t explained =
        signature.labels.empty() ? 0
                                 : chosen.value_or(signature.decision.choose(result.prediction));
    write_shapley_values(
        console.out, result, outputs_to_show(signature, {explained}), request.format);
    return program::kSucceeded;
  }
  console.warn(truth_for_importance(input, signature, request.model).warnings);
  const ImportanceResult result = model::permutation_importance(
      *loaded, input.table, input.incomplete, request.importance, options);
  write_importance(console.out, result, request.importance.repeats, request.format);
  return program::kSucceeded;
}

}  // namespace gradmill::client
