#include "ml/ensemble/resumable_fit.h"

#include <variant>

#include "base/error.h"
#include "ml/ensemble/fit_record.h"
#include "ml/ensemble/member.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/threads/parallel.h"

namespace gradmill::ml {

FitResult run_fit(const TrainingConfig& rule,
                  const Samples& samples,
                  std::string_view request,
                  std::string_view checkpoint,
                  const FitControl& control) {
  if (rule.members < 2 || rule.epochs == 0 || rule.optimizer == Optimizer::kGd) {
    throw invalid_input(
        "invalid ensemble task: it needs members, epochs and a mini-batch optimizer");
  }
  const FitAttempt attempt = {decode_fit_request(request), checkpoint, control};
  const auto& spec = attempt.request.spec;
  if (spec.fold > rule.members || spec.refit_epoch > rule.epochs ||
      !attempt.request.start.empty()) {
    throw invalid_input("invalid ensemble task: its fold, epoch or weights are out of range");
  }
  const TrainingConfig own = member_rule(rule, spec.fold % rule.members);
  FitResult result;
  with_team(training_team_size(control.threads), [&] {
    result = rule.precision == Precision::kFloat
                 ? train_member(own, std::get<SampleRows<float>>(samples.layout), attempt)
                 : train_member(own, std::get<SampleRows<double>>(samples.layout), attempt);
  });
  return result;
}

}  // namespace gradmill::ml
