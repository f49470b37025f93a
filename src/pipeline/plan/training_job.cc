#include "pipeline/plan/training_job.h"

#include <utility>

#include "pipeline/encode/table_encoding.h"

namespace gradmill::pipeline {

TrainingJob plan_and_encode(DataSet data, TrainingOptions options, ColumnEmbeddings embeddings) {
  TablePlan plan = plan_table(std::move(data), std::move(options), std::move(embeddings));
  options = plan.options;
  TrainingJob job = encode_planned_table(std::move(plan));
  finish_job(job, options);
  return job;
}

JobPreview preview_training_job(DataSet data, TrainingOptions options, std::uint32_t width) {
  options.budget = {};  // Its estimate needs the embeddings.
  TablePlan plan = plan_table(std::move(data), std::move(options), {.width = width});
  std::set<std::string> all = cell_values(plan.data.training, plan.signature.text_columns);
  if (plan.data.validation) {
    all.merge(cell_values(*plan.data.validation, plan.signature.text_columns));
  }
  return {std::move(all), plan.job.specification.training().table, std::move(plan.job.schema)};
}

}  // namespace gradmill::pipeline
