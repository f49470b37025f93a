#include "job/model_evaluation.h"

#include "base/binary_codec.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::job {

auto as_tuple(MaybeConst<ModelEvaluation> auto& evaluated) {
  return std::tie(evaluated.candidates,
                  evaluated.metrics,
                  evaluated.confusions,
                  evaluated.quality_warning,
                  evaluated.residual_quantiles,
                  evaluated.rows_left_out);
}

ModelEvaluation evaluate_results(const JobSpecification& specification,
                                 std::span<const Blob> results,
                                 std::span<const double> errors,
                                 const BlobLoader& load,
                                 const std::stop_token& stop) {
  const evaluation::TrainedMembers trained = evaluation::trained_members(specification, results);
  const evaluation::Measurement measured = evaluation::measure(specification, trained, load, stop);
  const Metrics metrics = measured.scores.metrics();
  const ml::HeldOut& held_out =
      specification.ensemble() != nullptr ? trained.selection.out_of_fold : measured.sample;
  return {trained.selection.candidates,
          metrics,
          measured.scores.confusions(),
          evaluation::quality_warning(specification, measured.scores, metrics, errors),
          evaluation::residual_quantiles(specification.learner()->problem(), held_out),
          measured.rows_left_out};
}

std::string encode_evaluation(const ModelEvaluation& evaluated) { return encode_binary(evaluated); }

ModelEvaluation decode_evaluation(std::string_view bytes) {
  return decode_binary<ModelEvaluation>(bytes);
}

}  // namespace gradmill::job
