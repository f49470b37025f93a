// The formulas, for a block of samples. A row of X, Y, Z, A, P and D is a sample; A_0 = X.
//
//   forward    Z_n = A_{n-1} W_n' + b_n     A_n = f(Z_n)     P = softmax(Z_N), or Z_N (regression)
//   loss       the sum of -log(P + 1e-6) at the labels, or half the sum of (Y - P)^2 (regression)
//   backward   D_N = Y - P                  D_{n-1} = (D_n W_n) * f'(Z_{n-1})
//   -gradient  dW_n = D_n' A_{n-1}          db_n = the sum of D_n's rows
//
// With dropout, A_n and D_n of hidden layers are multiplied by a mask M_n, drawn for each step.
//
// This file is compiled once per instruction set. The build renames the namespace Eigen each time,
// so that the linker cannot merge inline functions of different sets.
#include "ml/gradient/eigen_gradient.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include <Eigen/Core>

#include "ml/numerics/aligned.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {
namespace {

template <class T>
using Matrix = Eigen::Matrix<T, Eigen::Dynamic, Eigen::Dynamic, Eigen::RowMajor>;
template <class T>
using Row = Eigen::Matrix<T, 1, Eigen::Dynamic>;
using Eigen::Index;

/// Returns X, padded with zero rows so that Eigen uses the same code path for every real row.
template <class T, class RowAt>
Matrix<T> padded_block(std::size_t rows, std::size_t features, const RowAt& row) {
  constexpr std::size_t kStep = 32;
  Matrix<T> x = Matrix<T>::Zero(rounded_up(rows, kStep), features);
  for (std::size_t r = 0; r < rows; ++r) {
    x.row(r) = Eigen::Map<const Row<T>>(row(r), features);
  }
  return x;
}

template <class T>
auto weights(const LayerView& layer, const T* parameters) {
  return Eigen::Map<const Matrix<T>>(parameters + layer.weight, layer.out, layer.in);
}

/// f(Z)
template <class T>
Matrix<T> activate(Activation activation, const Matrix<T>& z) {
  switch (activation) {
    case Activation::kRelu:
      return z.unaryExpr([](T sum) { return sum < 0 ? 0 : sum; });  // NaN stays NaN.
    case Activation::kTanh:
      return 2 / (1 + (-2 * z.array()).exp()) - 1;
    case Activation::kSigmoid:
      return 1 / (1 + (-z.array()).exp());
    case Activation::kMlPy:
      return z;
  }
  return z;
}

/// D * f'(Z)
template <class T>
Matrix<T> backpropagate_activation(Activation activation, const Matrix<T>& z, const Matrix<T>& d) {
  if (activation == Activation::kRelu || activation == Activation::kMlPy) {
    // Unlike select(), this is vectorised, and has no branch to mispredict.
    return z.binaryExpr(d, [](T sum, T delta) { return sum >= 0 ? delta : 0; });
  }
  const Matrix<T> a = activate(activation, z);
  if (activation == Activation::kTanh) {
    return d.array() * (1 - a.array().square());
  }
  return d.array() * (a.array() * (1 - a.array()));
}

template <class T>
Matrix<T> softmax(Matrix<T> z) {
  z.colwise() -= z.rowwise().maxCoeff().eval();
  z = z.array().exp();
  Row<T> row(z.cols());  // How Eigen adds up a row depends on where it begins in memory.
  for (Index r = 0; r < z.rows(); ++r) {
    row = z.row(r);
    z.row(r) /= row.sum();
  }
  return z;
}

/// A_n or D_n, multiplied by M_n.
template <class T>
void apply_dropout(const Dropout& dropout, std::size_t layer, Matrix<T>& units) {
  for (Index r = 0; r < units.rows() && !dropout.is_disabled(); ++r) {
    dropout.apply(std::span(&units(r, 0), units.cols()), 0, layer, r);
  }
}

/// A_0 to A_{N-1}, Z_1 to Z_N, and P.
template <class T>
struct Layers {
  std::vector<Matrix<T>> a;
  std::vector<Matrix<T>> z;
  Matrix<T> p;
};

template <class T>
Layers<T> forward(const NetworkLayout& net,
                  Matrix<T> x,
                  const T* parameters,
                  const Dropout& dropout = {}) {
  Layers<T> result;
  result.a.push_back(std::move(x));
  for (const LayerView& layer : net.layers) {
    if (!result.z.empty()) {
      result.a.push_back(activate(net.activation, result.z.back()));
      apply_dropout(dropout, result.z.size() - 1, result.a.back());
    }
    Matrix<T>& z = result.z.emplace_back(result.a.back() * weights(layer, parameters).transpose());
    z.rowwise() += Eigen::Map<const Row<T>>(parameters + layer.bias, layer.out);
  }
  result.p = has_classes(net.objective) ? softmax(result.z.back()) : result.z.back();
  return result;
}

/// Returns D_N and adds the batch's loss to `loss`.
template <class T>
Matrix<T> output_error(const NetworkLayout& net,
                       const RowBatch<T>& batch,
                       const Matrix<T>& p,
                       double& loss) {
  Matrix<T> d = Matrix<T>::Zero(p.rows(), p.cols());
  const double off = net.label_smoothing / static_cast<double>(p.cols());
  Row<T> y(p.cols());
  for (std::size_t r = 0; r < batch.rows.size(); ++r) {
    if (has_classes(net.objective)) {
      const std::int32_t label = batch.samples.labels()[batch.rows[r]];
      y.setConstant(static_cast<T>(off));
      y(label) = static_cast<T>(off + (1 - net.label_smoothing));
      d.row(r) = y - p.row(r);
      loss -= std::log(p(r, label) + 1e-6);
    } else {
      d.row(r) =
          Eigen::Map<const Row<T>>(batch.samples.targets(batch.rows[r]), p.cols()) - p.row(r);
      loss += d.row(r).template cast<double>().squaredNorm() / 2;
    }
  }
  return d;
}

template <class T>
double add_gradient(const NetworkLayout& net,
                    const RowBatch<T>& batch,
                    const T* parameters,
                    T* negative_gradient) {
  const auto row = [&](std::size_t r) { return batch.samples.row(batch.rows[r]); };
  const auto [a, z, p] = forward(net,
                                 padded_block<T>(batch.rows.size(), batch.samples.features(), row),
                                 parameters,
                                 batch.dropout);
  double loss = 0;
  Matrix<T> d = output_error(net, batch, p, loss);
  for (std::size_t n = net.layers.size(); n-- > 0;) {
    const LayerView& layer = net.layers[n];
    Eigen::Map<Matrix<T>>(negative_gradient + layer.weight, layer.out, layer.in).noalias() +=
        d.transpose() * a[n];
    Eigen::Map<Row<T>>(negative_gradient + layer.bias, layer.out) += d.colwise().sum();
    if (n > 0) {
      // Assigned first: as an argument, the product would be evaluated in another order.
      d = d * weights(layer, parameters);
      d = backpropagate_activation(net.activation, z[n - 1], d);
      apply_dropout(batch.dropout, n - 1, d);
    }
  }
  return loss;
}

template <class T>
void write_outputs(const NetworkLayout& net,
                   const FeatureRows<T>& samples,
                   const T* parameters,
                   OutputKind kind,
                   T* outputs) {
  const auto row = [&](std::size_t r) { return samples.features + r * samples.stride; };
  Matrix<T> x = padded_block<T>(samples.rows, net.layers.front().in, row);
  const Layers<T> layers = forward(net, std::move(x), parameters);
  const Matrix<T>& result = kind == OutputKind::kRaw ? layers.z.back() : layers.p;
  std::copy_n(result.data(), samples.rows * result.cols(), outputs);
}

#define GRADMILL_QUOTE(text) #text
#define GRADMILL_DOTTED(a, b, c) GRADMILL_QUOTE(a) "." GRADMILL_QUOTE(b) "." GRADMILL_QUOTE(c)

constexpr const char* kId =
    "eigen-" GRADMILL_DOTTED(EIGEN_WORLD_VERSION, EIGEN_MAJOR_VERSION, EIGEN_MINOR_VERSION)
#if defined(EIGEN_VECTORIZE_NEON)
        "-neon";
#elif defined(EIGEN_VECTORIZE_AVX512)
        "-avx512";
#elif defined(EIGEN_VECTORIZE_AVX2)
        "-avx2";
#elif defined(EIGEN_VECTORIZE_SSE2)
        "-sse2";
#else
        "-other";
#endif

}  // namespace

extern const EigenKernels kEigenKernels;
constinit const EigenKernels kEigenKernels = {
    kId,
    {{add_gradient<float>, write_outputs<float>}, {add_gradient<double>, write_outputs<double>}}};

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
