#include "ml/network/fit.h"

#include <algorithm>
#include <cmath>

#include "ml/gradient/batch_kernel.h"
#include "ml/network/array_source.h"
#include "ml/network/checks.h"
#include "ml/network/packed_network.h"
#include "ml/network/solver.h"
#include "ml/network/validation_score.h"
#include "ml/threads/parallel.h"
#include "ml/training/row_order.h"

namespace gradmill::ml {
namespace {

/// Returns the indices below `count` that are not in the ascending list `excluded`.
std::vector<std::uint32_t> rows_except(std::size_t count, std::span<const std::uint32_t> excluded) {
  std::vector<std::uint32_t> rows;
  rows.reserve(count - excluded.size());
  for (std::uint32_t row = 0; row < count; ++row) {
    if (!excluded.empty() && excluded.front() == row) {
      excluded = excluded.subspan(1);
    } else {
      rows.push_back(row);
    }
  }
  return rows;
}

std::span<const std::uint32_t> rows_from(std::span<const std::uint32_t> rows,
                                         std::size_t first,
                                         std::size_t most) {
  return rows.subspan(first, std::min(most, rows.size() - first));
}

template <class T>
class NetworkFitLoop {
 public:
  NetworkFitLoop(NetworkFit<T>& fit, const NetworkData<T>& data, int threads)
      : fit_(fit),
        data_(data),
        rows_(rows_except(data.features.rows, options_.validation_rows)),
        network_(fit.spec, fit.parameters),
        kernel_({fit.spec.units}, kernel_activation(fit.spec.hidden), threads),
        source_(fit.spec, data),
        solver_(fit.spec, options_, state_.solver, kernel_.chunk_count()) {
    if (options_.batch_size > BatchKernel<T>::kMaxRowsPerPass) {
      full_gradient_ = AlignedArray<T>(kernel_.size());
    }
    if (validates() && state_.best_parameters.empty()) {
      state_.best_parameters = fit.parameters;
    }
  }

  void run(const AfterNetworkStep& after_step) {
    const auto count = static_cast<std::uint32_t>(rows_.size());
    const std::uint32_t size = options_.batch_size;
    const std::uint64_t batches = RowOrder::steps_per_epoch(count, size);
    RowOrder order(options_.seed, 0, count, size, history_.steps, {.rows = rows_});
    while (!history_.finished) {
      const std::uint64_t batch = history_.steps % batches;
      step(options_.shuffle ? order.next() : rows_from(rows_, batch * size, size));
      ++history_.steps;
      const bool ends_epoch = batch + 1 == batches;
      if (ends_epoch) {
        end_epoch();
      }
      if (!after_step(history_, ends_epoch)) {
        break;
      }
    }
    solver_.save();
    fit_.parameters =
        history_.finished && validates() ? state_.best_parameters : network_.parameters();
  }

 private:
  [[nodiscard]] bool validates() const { return !options_.validation_rows.empty(); }

  void step(std::span<const std::uint32_t> batch) {
    const FlushSubnormals flush;
    const double weight = source_.total_weight(batch);
    if (weight == 0) {
      return;
    }
    solver_.begin_step(weight);
    const auto update = [this](const auto& chunk) { solver_.update(network_.data(), chunk); };
    const Dropout dropout(options_.dropout, options_.seed, 0, history_.steps);
    double loss =
        kernel_.batch(source_, batch, network_.data(), full_gradient_.data(), update, dropout);
    if (fit_.spec.output == OutputActivation::kIdentity) {
      loss /= fit_.spec.units.back();
    }
    history_.partial_loss +=
        (loss + solver_.penalty()) / weight * static_cast<double>(batch.size());
  }

  void end_epoch() {
    const FlushSubnormals flush;
    const double loss = history_.partial_loss / static_cast<double>(rows_.size());
    history_.partial_loss = 0;
    history_.losses.push_back(loss);
    state_.samples_seen += rows_.size();
    solver_.end_epoch(state_.samples_seen);

    const bool improved = validates() ? record_score(validation_score()) : record_loss(loss);
    state_.stale_epochs = improved ? 0 : state_.stale_epochs + 1;
    if (state_.stale_epochs > options_.patience) {
      if (solver_.reduce_rate()) {
        state_.stale_epochs = 0;
      } else {
        history_.converged = true;
      }
    }
    history_.finished =
        history_.converged || std::isnan(loss) || history_.losses.size() >= options_.max_epochs;
  }

  /// Returns whether the loss is a sufficient improvement.
  bool record_loss(double loss) {
    const bool improved = loss <= state_.best_loss - options_.tolerance;
    state_.best_loss = std::min(state_.best_loss, loss);
    return improved;
  }

  /// Returns whether the score is a sufficient improvement.
  bool record_score(double score) {
    const bool improved = score >= state_.best_score + options_.tolerance;
    history_.validation_scores.push_back(score);
    if (score > state_.best_score) {
      state_.best_score = score;
      state_.best_parameters = network_.parameters();
    }
    return improved;
  }

  double validation_score() {
    const std::vector<std::uint32_t>& all = options_.validation_rows;
    const std::size_t outputs = fit_.spec.units.back();
    std::vector<T> predictions(all.size() * outputs);
    for (std::size_t first = 0; first < all.size(); first += kNetworkPredictionRows) {
      const auto rows = rows_from(all, first, kNetworkPredictionRows);
      source_.write_outputs(kernel_.logits(source_, rows, network_.data()),
                            rows.size(),
                            &predictions[first * outputs]);
    }
    return network_score<T>(fit_.spec.output, data_, all, predictions);
  }

  NetworkFit<T>& fit_;
  const NetworkFitOptions& options_ = fit_.options;
  NetworkFitState<T>& state_ = fit_.state;
  FitHistory& history_ = state_.history;
  const NetworkData<T>& data_;
  std::vector<std::uint32_t> rows_;  // the training rows
  PackedNetwork<T> network_;
  BatchKernel<T> kernel_;
  ArraySource<T> source_;
  NetworkSolver<T> solver_;
  AlignedArray<T> full_gradient_;  // only for batches that take several passes
};

}  // namespace

template <class T>
void advance_network_fit(NetworkFit<T>& fit,
                         const NetworkData<T>& data,
                         int threads,
                         const AfterNetworkStep& after_step) {
  check_network_fit(fit, data);
  const int team = is_threaded({fit.spec.units}, fit.options.batch_size) ? threads : 1;
  with_team(team, [&] { NetworkFitLoop<T>(fit, data, team).run(after_step); });
}

template void advance_network_fit(NetworkFit<float>&,
                                  const NetworkData<float>&,
                                  int,
                                  const AfterNetworkStep&);
template void advance_network_fit(NetworkFit<double>&,
                                  const NetworkData<double>&,
                                  int,
                                  const AfterNetworkStep&);

}  // namespace gradmill::ml
