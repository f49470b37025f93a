#include "client/commands/prediction_submission.h"

#include <utility>

#include "client/commands/item_input.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/report/output_file.h"
#include "engine/predict/prediction_job.h"

namespace gradmill::client {
namespace {

Submission prediction_submission(engine::PredictionJob job,
                                 const PredictFileRequest& request,
                                 std::string notice) {
  for (const std::string& note : job.notes) {
    notice += (notice.empty() ? "" : "; ") + note;
  }
  return {std::move(job.specification),
          std::move(job.blobs),
          {.model = request.model, .priority = request.priority, .nodes = request.nodes},
          std::move(notice)};
}

}  // namespace

Submission prepare(const PredictFileRequest& request,
                   const ServedModel& model,
                   const model::Signature& signature) {
  reject_item_options(request.items, request.output, model);
  check_not_input_file("--output", request.output, request.file);
  const auto [table, incomplete, details] =
      read_prediction_input(signature, {request.file}, request.rows);
  PredictionPlan plan = {model, request.batch_rows.value_or(0), request.labelled};
  if (const SharedBytes& bytes = details.bytes()) {
    plan.row_details = BlobRef{sha256(*bytes), bytes->size()};
  }
  engine::PredictionJob job = engine::make_prediction_job(table, incomplete, signature, plan);
  if (plan.row_details) {
    job.blobs.push_back({*plan.row_details, details.bytes()});
  }
  return prediction_submission(
      std::move(job), request, request.labelled ? "" : label_notice(signature, table));
}

Submission prepare_items(const PredictFileRequest& request,
                         const std::vector<std::string>& paths,
                         const ServedModel& model,
                         const model::Signature& signature,
                         const Console& console) {
  reject_row_options(request.rows, request.output);
  const engine::ItemSet items =
      read_items(signature, paths, request.items, request.output, console);
  const bool labelled =
      should_score(items, model, request.labelled || !request.items.label.empty());
  return prediction_submission(
      engine::make_item_job(items, {model, request.batch_rows.value_or(0), labelled}), request, "");
}

}  // namespace gradmill::client
