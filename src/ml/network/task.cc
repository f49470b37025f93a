#include "ml/network/task.h"

#include <algorithm>
#include <cmath>

#include "ml/network/checks.h"
#include "ml/network/codec.h"
#include "ml/network/fit.h"

namespace gradmill::ml {
namespace {

/// `epochs` counts the completed epochs, and may include a fraction of the current epoch.
FitProgress network_progress(const FitHistory& history, double epochs, std::uint32_t max_epochs) {
  FitProgress progress = {.fraction = std::min(1.0, epochs / max_epochs)};
  const std::size_t stride = history.losses.size() / kCurvePointsMax + 1;
  for (std::size_t epoch = stride; epoch <= history.losses.size(); epoch += stride) {
    const std::vector<double>& scores = history.validation_scores;
    const double loss = history.losses[epoch - 1];
    const double error = epoch <= scores.size() ? 1 - scores[epoch - 1] : 0;
    if (std::isfinite(loss) && std::isfinite(error)) {
      progress.curve.push_back({static_cast<std::uint32_t>(epoch), loss, error});
    }
  }
  return progress;
}

template <class T>
NetworkFitSummary summarize_network_fit_in(std::string_view bytes) {
  const NetworkFit<T> fit = NetworkCodec<T>::decode_fit(bytes);
  const FitHistory& history = fit.state.history;
  const std::uint32_t max_epochs = fit.options.max_epochs;
  // Training adds two moments, the best parameters, and a loss and a score per epoch.
  const std::uint64_t growth =
      3 * sizeof(T) * fit.parameters.size() + 2 * sizeof(double) * max_epochs;
  return {.topology = {fit.spec.units},
          .precision = sizeof(T) == sizeof(float) ? Precision::kFloat : Precision::kDouble,
          .finished = history.finished,
          .bytes_max = bytes.size() + growth,
          .progress =
              network_progress(history, static_cast<double>(history.losses.size()), max_epochs)};
}

template <class T>
std::uint64_t check_network_task_in(std::string_view data_bytes, std::string_view fit_bytes) {
  const NetworkData<T> data = NetworkCodec<T>::decode_data(data_bytes);
  check_network_fit(NetworkCodec<T>::decode_fit(fit_bytes), data);
  return data.features.rows;
}

template <class T>
NetworkTaskResult run_network_task_in(std::string_view data_bytes,
                                      std::string_view fit_bytes,
                                      const FitControl& control) {
  constexpr double kFlopPerNetworkReport = 2e9;
  NetworkFit<T> fit = NetworkCodec<T>::decode_fit(fit_bytes);
  const NetworkData<T> data = NetworkCodec<T>::decode_data(data_bytes);
  const NetworkFitOptions& options = fit.options;
  const FitHistory& history = fit.state.history;
  const auto progress = [&] {
    const auto rows = static_cast<double>(data.features.rows - options.validation_rows.size());
    const double epochs = static_cast<double>(history.steps) / std::ceil(rows / options.batch_size);
    return network_progress(history, epochs, options.max_epochs);
  };
  const double step_flop = pass_flop({fit.spec.units}) * options.batch_size;
  const auto steps_per_report = static_cast<std::uint64_t>(kFlopPerNetworkReport / step_flop) + 1;
  advance_network_fit(fit, data, control.threads, [&](const FitHistory&, bool ends_epoch) {
    if (control.on_progress && (ends_epoch || history.steps % steps_per_report == 0)) {
      control.on_progress(progress());
    }
    return !control.stop.stop_requested() && !control.yield.stop_requested();
  });
  return {NetworkCodec<T>::encode_fit(fit), history.finished, progress()};
}

}  // namespace

NetworkFitSummary summarize_network_fit(std::string_view fit) {
  return NetworkCodec<float>::is_fit(fit) ? summarize_network_fit_in<float>(fit)
                                          : summarize_network_fit_in<double>(fit);
}

std::uint64_t check_network_task(std::string_view data, std::string_view fit) {
  return NetworkCodec<float>::is_fit(fit) ? check_network_task_in<float>(data, fit)
                                          : check_network_task_in<double>(data, fit);
}

NetworkTaskResult run_network_task(std::string_view data,
                                   std::string_view fit,
                                   const FitControl& control) {
  return NetworkCodec<float>::is_fit(fit) ? run_network_task_in<float>(data, fit, control)
                                          : run_network_task_in<double>(data, fit, control);
}

}  // namespace gradmill::ml
