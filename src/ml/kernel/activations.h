// Vectorised activation functions. Each derivative is computed from the function's output.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lane_math.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// The ReLU activation. Negative inputs give -0, so the output's sign bit shows where the
/// derivative is 0. NaN propagates.
struct Relu {
  template <class T>
  [[gnu::always_inline]] static Lanes<T> forward(Lanes<T> sum) {
    return max(Lanes<T>::splat(T(-0.0)), sum);
  }
  template <class T>
  [[gnu::always_inline]] static Lanes<T> backward(Lanes<T> output, Lanes<T> delta) {
    return where_sign_clear(output, delta);
  }
};

/// The derivative of the identity. The forward pass shares the code of MlPy.
struct Linear {
  template <class T>
  [[gnu::always_inline]] static Lanes<T> backward(Lanes<T> /*output*/, Lanes<T> delta) {
    return delta;
  }
};

struct Tanh {
  template <class T>
  [[gnu::always_inline]] static Lanes<T> forward(Lanes<T> sum) {
    return tanh_of(sum);
  }
  template <class T>
  [[gnu::always_inline]] static Lanes<T> backward(Lanes<T> output, Lanes<T> delta) {
    return delta * fma(Lanes<T>::zero() - output, output, Lanes<T>::splat(1));
  }
};

struct Sigmoid {
  template <class T>
  [[gnu::always_inline]] static Lanes<T> forward(Lanes<T> sum) {
    return sigmoid_of(sum);
  }
  template <class T>
  [[gnu::always_inline]] static Lanes<T> backward(Lanes<T> output, Lanes<T> delta) {
    return delta * fma(Lanes<T>::zero() - output, output, output);
  }
};

/// An activation function that is the identity in the forward pass but uses ReLU's derivative in
/// the backward pass, as the original Python implementation did. Output layers also use it, as a
/// plain identity.
struct MlPy {
  template <class T>
  [[gnu::always_inline]] static Lanes<T> forward(Lanes<T> sum) {
    return sum;
  }
  template <class T>
  [[gnu::always_inline]] static Lanes<T> backward(Lanes<T> output, Lanes<T> delta) {
    return where_not_negative(output, delta);
  }
};

/// Calls f with an instance of the activation class that corresponds to `function`.
template <class F>
[[gnu::always_inline]] inline void with_activation(KernelActivation function, const F& f) {
  switch (function) {
    case KernelActivation::kRelu:
      return f(Relu{});
    case KernelActivation::kTanh:
      return f(Tanh{});
    case KernelActivation::kSigmoid:
      return f(Sigmoid{});
    case KernelActivation::kMlPy:
    case KernelActivation::kIdentity:
      return f(MlPy{});
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
