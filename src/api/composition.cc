#include "api/composition.h"

#include <mutex>

#include "job/execution/kinds.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "model/onnx/onnx_file.h"
#include "pipeline/preparer.h"

namespace gradmill::pipeline {

void register_engine() {
  static std::once_flag once;
  std::call_once(once, [] {
    ml::register_mlp_learner();
    ml::register_tree_learner();
    ml::register_cnn_learner();
    job::register_training_stages();
    register_data_stages();
    exchange::register_onnx_format();
  });
}

}  // namespace gradmill::pipeline
