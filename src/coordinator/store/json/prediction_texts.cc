#include "coordinator/store/json/prediction_texts.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "coordinator/store/json/json_values.h"
#include "ml/topology.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

using nlohmann::json;

// Numbers of rows are signed in the database.
constexpr std::uint64_t kRowsMax = std::numeric_limits<std::int64_t>::max();

void require(bool kept, const char* what) {
  if (!kept) {
    throw Damage(what);
  }
}

}  // namespace

json json_of(const PredictionPlan& plan) {
  return {{"model", plan.model.model},
          {"version", plan.model.version},
          {"file", ref_json(plan.model.file)},
          {"features", plan.model.features},
          {"labels", plan.model.labels},
          {"amounts", plan.model.layout.amounts},
          {"probabilities", plan.model.layout.probabilities},
          {"batch_rows", plan.batch_rows},
          {"labelled", plan.labelled}};
}

PredictionPlan plan_of(const json& object) {
  PredictionPlan plan;
  ServedModel& model = plan.model;
  get(object, "model", model.model);
  check_model_name(model.model);
  get(object, "version", model.version);
  require(model.version > 0, "invalid model version");
  model.file = ref_of(object.at("file"));
  require(model.file.bytes > 0, "empty model file");
  get(object, "features", model.features);
  require(model.features >= 1 && model.features <= ml::kUnitsMax, "invalid number of features");
  get(object, "labels", model.labels);
  if (object.contains("amounts")) {  // Older folders know classes alone.
    get(object, "amounts", model.layout.amounts);
  }
  if (object.contains("probabilities")) {  // In older folders a row has one.
    get(object, "probabilities", model.layout.probabilities);
  }
  require(model.layout.probabilities == 0 || model.layout.probabilities == model.labels.size(),
          "the number of probabilities does not match the number of classes");
  require(model.layout.amounts <= ml::kUnitsMax && model.labels.size() <= ml::kUnitsMax &&
              model.labels.empty() == (model.layout.amounts > 0),
          "invalid class labels");
  get(object, "batch_rows", plan.batch_rows);
  require(plan.batch_rows >= 1 && plan.batch_rows <= kBatchRowsMax, "invalid batch size");
  get(object, "labelled", plan.labelled);
  return plan;
}

std::string text_of(const PredictedRange& range) {
  json list =
      json::array({range.first_row, range.rows, range.wrong, ref_json(range.predictions.ref)});
  if (range.unlabelled > 0) {
    list.push_back(range.unlabelled);
  }
  return dump(list);
}

PredictedRange range_of(std::string_view text) {
  return parsed(text, [](const json& list) {
    PredictedRange range;
    get_exactly(list.at(0), range.first_row);
    get_exactly(list.at(1), range.rows);
    get_exactly(list.at(2), range.wrong);
    range.predictions.ref = ref_of(list.at(3));
    if (list.size() > 4) {
      get_exactly(list.at(4), range.unlabelled);
    }
    require(range.rows >= 1 && range.rows <= kRowsMax && range.first_row <= kRowsMax - range.rows &&
                range.wrong <= range.rows && range.unlabelled <= range.rows - range.wrong,
            "invalid row range");
    const std::uint64_t bytes = range.predictions.ref.bytes;
    const std::uint64_t of_row = bytes / range.rows;  // What exactly, the job's model says.
    require(
        bytes % range.rows == 0 && of_row >= sizeof(float) && of_row % sizeof(std::uint16_t) == 0,
        "the number of predictions does not match the number of rows");
    return range;
  });
}

}  // namespace gradmill::coordinator
