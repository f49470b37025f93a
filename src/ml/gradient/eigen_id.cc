#include <string>

#include <Eigen/Core>

#include "ml/gradient/eigen_gradient.h"

namespace gradmill::ml {

const char* eigen_id() {
  static const std::string id = "eigen-" + std::to_string(EIGEN_WORLD_VERSION) + '.' +
                                std::to_string(EIGEN_MAJOR_VERSION) + '.' +
                                std::to_string(EIGEN_MINOR_VERSION) +
#if defined(EIGEN_VECTORIZE_NEON)
                                "-neon";
#elif defined(EIGEN_VECTORIZE_AVX512)
                                "-avx512";
#elif defined(EIGEN_VECTORIZE_FMA)
                                "-avx2";
#elif defined(EIGEN_VECTORIZE_AVX)
                                "-avx";
#elif defined(EIGEN_VECTORIZE_SSE2)
                                "-sse2";
#else
                                "-other";
#endif
  return id.c_str();
}

}  // namespace gradmill::ml
