#include "ml/gradient/gradient_kernel.h"

#include "ml/gradient/batch_kernel.h"
#include "ml/gradient/eigen_kernel.h"
#include "ml/kernel/kernels.h"

namespace gradmill::ml {

template <class T>
std::unique_ptr<GradientKernel<T>> make_gradient_kernel(const TrainingConfig& rule,
                                                        int threads,
                                                        CompactInputs<T>* compact) {
  if (chosen_kernel() == KernelChoice::kEigen && compact == nullptr &&
      rule.output.link == Link::kIdentity) {
    return std::make_unique<EigenKernel<T>>(
        rule.topology, rule.activation, rule.label_smoothing, threads, rule.objective);
  }
  return std::make_unique<BatchKernel<T>>(rule, threads, compact);
}

template std::unique_ptr<GradientKernel<float>> make_gradient_kernel(const TrainingConfig&,
                                                                     int,
                                                                     CompactInputs<float>*);
template std::unique_ptr<GradientKernel<double>> make_gradient_kernel(const TrainingConfig&,
                                                                      int,
                                                                      CompactInputs<double>*);

const char* kernel_id() {
  return chosen_kernel() == KernelChoice::kEigen ? kernels().eigen->id : "lanes64-3";
}

int training_team_size(int threads) {
  // The Eigen kernel opens its own parallel regions, which would be serial inside a team.
  return chosen_kernel() == KernelChoice::kEigen ? 1 : threads;
}

}  // namespace gradmill::ml
