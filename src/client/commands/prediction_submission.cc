#include "client/commands/prediction_submission.h"

#include <utility>

#include "client/commands/model_source.h"
#include "engine/prediction_job.h"

namespace gradmill::client {

Submission prepare(const PredictFileRequest& request,
                   const ServedModel& model,
                   const model::Signature& signature) {
  model::Rows incomplete;
  const table::Table table = read_rows_for(signature, {request.file}, &incomplete);
  engine::PredictionJob job = engine::make_prediction_job(
      table, incomplete, signature, {model, request.batch_rows.value_or(0), request.labelled});
  Submission submission = {
      std::move(job.specification),
      std::move(job.blobs),
      {.model = request.model, .priority = request.priority, .nodes = request.nodes}};
  submission.notice = request.labelled ? "" : label_notice(signature, table);
  for (const std::string& note : job.notes) {
    submission.notice += (submission.notice.empty() ? "" : "; ") + note;
  }
  return submission;
}

}  // namespace gradmill::client
