#include "gradmill/network.h"

#include <cmath>
#include <utility>

#include "api/api_access.h"
#include "ml/gradient/batch_threads.h"
#include "ml/network/checks.h"
#include "ml/network/fit.h"
#include "ml/network/packed_network.h"
#include "ml/numerics/split_mix.h"

namespace gradmill {
namespace {

/// Returns the number of threads for passes over `rows` rows.
int network_threads(const NetworkSpec& spec, std::size_t rows, const RunOptions& run) {
  const bool benefits = ml::is_threaded({spec.units}, rows);
  // Counting the usable cores takes longer than a small prediction.
  const int threads = benefits || run.threads != 0 ? pipeline::thread_count(run) : 1;
  return benefits ? threads : 1;
}

void throw_if_network_stopped(const RunOptions& run) {
  if (run.stop.stop_requested()) {
    throw Error(ErrorCode::kCancelled, "the computation was cancelled");
  }
}

}  // namespace

template <class T>
struct NeuralNetwork<T>::Packed : ml::PackedNetwork<T> {
  using ml::PackedNetwork<T>::PackedNetwork;
};

template <class T>
NeuralNetwork<T>::NeuralNetwork(const NetworkSpec& spec, std::uint64_t seed) {
  ml::check_network_spec(spec);
  std::vector<T> values(ml::parameter_count({spec.units}));
  ml::SplitMix64 random(seed);
  for (const ml::LayerView& layer : ml::layer_views({spec.units})) {
    const double bound = std::sqrt(6.0 / (layer.in + layer.out));
    for (std::size_t k = layer.weight; k < layer.bias; ++k) {
      values[k] = static_cast<T>(bound * (static_cast<double>(random.next()) * 0x1p-63 - 1));
    }
  }
  packed_ = std::make_shared<Packed>(spec, values);
}

template <class T>
NeuralNetwork<T>::NeuralNetwork(const NetworkSpec& spec,
                                const std::vector<std::span<const T>>& tensors) {
  ml::check_network_spec(spec);
  const std::vector<ml::LayerView> layers = ml::layer_views({spec.units});
  ml::check_array_size("the list of tensors", tensors.size(), 2 * layers.size());
  for (std::size_t n = 0; n < layers.size(); ++n) {
    const ml::LayerView& layer = layers[n];
    ml::check_array_size("a weight matrix", tensors[2 * n].size(), layer.bias - layer.weight);
    ml::check_array_size("a bias vector", tensors[2 * n + 1].size(), layer.out);
  }
  packed_ = std::make_shared<Packed>(spec, tensors);
}

template <class T>
NetworkSpec NeuralNetwork<T>::spec() const {
  return packed_->spec();
}

template <class T>
std::vector<T> NeuralNetwork<T>::parameters() const {
  return packed_->parameters();
}

template <class T>
void NeuralNetwork<T>::set_parameters(std::span<const T> parameters) {
  ml::check_array_size("parameters", parameters.size(), ml::parameter_count({spec().units}));
  packed_ = std::make_shared<Packed>(spec(), parameters);
}

template <class T>
void NeuralNetwork<T>::predict(const FeatureMatrix<T>& features,
                               std::span<T> outputs,
                               const RunOptions& run) const {
  ml::check_network_features(spec(), features);
  ml::check_array_size("outputs", outputs.size(), features.rows * spec().units.back());
  packed_->predict(features, outputs, network_threads(spec(), features.rows, run), run.stop);
  throw_if_network_stopped(run);
}

template <class T>
double NeuralNetwork<T>::loss_gradient(const NetworkData<T>& data,
                                       double alpha,
                                       std::span<T> gradient,
                                       const RunOptions& run) const {
  ml::check_network_data(spec(), data);
  ml::check_array_size("gradient", gradient.size(), ml::parameter_count({spec().units}));
  const int threads = network_threads(spec(), data.features.rows, run);
  const double loss = packed_->loss_gradient(data, alpha, gradient, threads, run.stop);
  throw_if_network_stopped(run);
  return loss;
}

template <class T>
void NeuralNetwork<T>::fit(const NetworkData<T>& data,
                           const NetworkFitOptions& options,
                           NetworkFitState<T>& state,
                           const RunOptions& run,
                           const std::function<void(const FitHistory&)>& on_epoch) {
  ml::NetworkFit<T> training = {spec(), parameters(), options, state};
  const int threads = network_threads(spec(), options.batch_size, run);
  ml::advance_network_fit(training, data, threads, [&](const FitHistory& history, bool ends_epoch) {
    if (ends_epoch && on_epoch) {
      on_epoch(history);
    }
    return !run.stop.stop_requested();
  });
  set_parameters(training.parameters);
  state = std::move(training.state);
}

template class NeuralNetwork<float>;
template class NeuralNetwork<double>;

}  // namespace gradmill
