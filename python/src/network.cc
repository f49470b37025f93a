// Binds NeuralNetwork. gradmill/_mlp_network.py defines the Python records that are read here.
#include "gradmill/network.h"

#include <mutex>
#include <optional>
#include <utility>

#include <nanobind/nanobind.h>
#include <nanobind/ndarray.h>
#include <nanobind/stl/optional.h>
#include <nanobind/stl/vector.h>

#include "bindings.h"
#include "interruptible.h"

namespace gradmill::python {
namespace {

/// Views a contiguous array of exactly this type, which the caller keeps alive. None is empty.
template <class T>
std::span<T> array_span(nb::handle object) {
  if (object.is_none()) {
    return {};
  }
  const auto array = nb::cast<nb::ndarray<T, nb::c_contig, nb::device::cpu>>(object, false);
  return {array.data(), array.size()};
}

template <class T>
nb::object array_copy(std::vector<T> values) {
  if (values.empty()) {
    return nb::none();
  }
  return nb::ndarray<nb::numpy, T>(values.data(), {values.size()}).cast(nb::rv_policy::copy);
}

/// Assigns attributes of a Python object to C++ fields.
struct AttributeReader {
  nb::handle object;

  template <class T>
  void operator()(const char* name, T& field) const {
    field = nb::cast<T>(object.attr(name));
  }
  template <class T>
  void operator()(const char* name, std::span<const T>& field) const {
    field = array_span<const T>(object.attr(name));
  }
  template <class T>
  void operator()(const char* name, std::vector<T>& field) const {
    const std::span<const T> values = array_span<const T>(object.attr(name));
    field.assign(values.begin(), values.end());
  }
};

struct AttributeWriter {
  nb::handle object;

  template <class T>
  void operator()(const char* name, const T& field) const {
    object.attr(name) = field;
  }
  template <class T>
  void operator()(const char* name, const std::vector<T>& field) const {
    object.attr(name) = array_copy(field);
  }
};

template <class T>
NetworkData<T> read_network_data(nb::handle object) {
  const AttributeReader read = {object};
  NetworkData<T> data;
  read("rows", data.features.rows);
  read("columns", data.features.columns);
  read("values", data.features.values);
  read("row_starts", data.features.row_starts);
  read("column_indices", data.features.column_indices);
  read("labels", data.labels);
  read("targets", data.targets);
  read("weights", data.weights);
  return data;
}

NetworkFitOptions read_fit_options(nb::handle object) {
  const AttributeReader read = {object};
  NetworkFitOptions options;
  read("solver", options.solver);
  read("schedule", options.schedule);
  read("learning_rate", options.learning_rate);
  read("power_t", options.power_t);
  read("momentum", options.momentum);
  read("nesterov", options.nesterov);
  read("beta1", options.beta1);
  read("beta2", options.beta2);
  read("epsilon", options.epsilon);
  read("alpha", options.alpha);
  read("dropout", options.dropout);
  read("batch_size", options.batch_size);
  read("max_epochs", options.max_epochs);
  read("shuffle", options.shuffle);
  read("seed", options.seed);
  read("patience", options.patience);
  read("tolerance", options.tolerance);
  read("validation_rows", options.validation_rows);
  return options;
}

/// Lists the fields that carry over from one fit to the next.
template <class Transfer, class State>
void transfer_fit_state(const Transfer& transfer, State& state) {
  transfer("first", state.solver.first);
  transfer("second", state.solver.second);
  transfer("beta1_power", state.solver.beta1_power);
  transfer("beta2_power", state.solver.beta2_power);
  transfer("learning_rate", state.solver.learning_rate);
  transfer("samples_seen", state.samples_seen);
  transfer("stale_epochs", state.stale_epochs);
  transfer("best_loss", state.best_loss);
  transfer("best_score", state.best_score);
  transfer("best_parameters", state.best_parameters);
}

template <class T>
NetworkFitState<T> read_fit_state(nb::handle object) {
  NetworkFitState<T> state;
  transfer_fit_state(AttributeReader{object}, state);
  return state;
}

template <class T>
void write_fit_state(nb::handle object, const NetworkFitState<T>& state) {
  transfer_fit_state(AttributeWriter{object}, state);
  object.attr("losses") = nb::cast(state.history.losses);
  object.attr("validation_scores") = nb::cast(state.history.validation_scores);
  object.attr("converged") = state.history.converged;
}

double forward_multiply_adds(const NetworkSpec& spec, std::size_t rows) {
  double per_row = 0;
  for (std::size_t n = 1; n < spec.units.size(); ++n) {
    per_row += static_cast<double>(spec.units[n - 1]) * spec.units[n];
  }
  return per_row * static_cast<double>(rows);
}

/// Carries the epochs' metrics to Python, so that training never waits for the GIL.
class EpochQueue {
 public:
  void push(const FitHistory& history) {
    const std::lock_guard lock(mutex_);
    pending_.push_back({history.losses.size(), history.losses.back()});
    if (!history.validation_scores.empty()) {
      pending_.back().score = history.validation_scores.back();
    }
  }
  /// Calls on_epoch(number, loss, score or None) for each new epoch. Needs the GIL.
  void deliver(const nb::callable& on_epoch) {
    std::unique_lock lock(mutex_);
    const std::vector<Epoch> epochs = std::exchange(pending_, {});
    lock.unlock();
    for (const Epoch& epoch : epochs) {
      on_epoch(epoch.number, epoch.loss, epoch.score);
    }
  }

 private:
  struct Epoch {
    std::size_t number = 0;
    double loss = 0;
    std::optional<double> score{};
  };
  std::mutex mutex_;
  std::vector<Epoch> pending_;
};

template <class T>
struct NetworkBinding {
  using Network = NeuralNetwork<T>;

  static void construct(Network* self,
                        std::vector<std::uint32_t> units,
                        HiddenActivation hidden,
                        OutputActivation output,
                        const nb::list& arrays) {
    std::vector<std::span<const T>> tensors;
    for (const nb::handle array : arrays) {
      tensors.push_back(array_span<const T>(array));
    }
    new (self) Network({std::move(units), hidden, output}, tensors);
  }

  static void predict(const Network& self, nb::handle data, nb::handle outputs, int threads) {
    const FeatureMatrix<T> features = read_network_data<T>(data).features;
    const std::span<T> target = array_span<T>(outputs);
    const double work = forward_multiply_adds(self.spec(), features.rows);
    run_computation(
        work, threads, [&](const RunOptions& run) { self.predict(features, target, run); });
  }

  static double loss_gradient(
      const Network& self, nb::handle data, double alpha, nb::handle gradient, int threads) {
    const NetworkData<T> samples = read_network_data<T>(data);
    const std::span<T> target = array_span<T>(gradient);
    const double work = 3 * forward_multiply_adds(self.spec(), samples.features.rows);
    return run_computation(work, threads, [&](const RunOptions& run) {
      return self.loss_gradient(samples, alpha, target, run);
    });
  }

  static void fit(Network& self,
                  nb::handle data,
                  nb::handle options,
                  nb::handle state,
                  int threads,
                  const nb::callable& on_epoch) {
    const NetworkData<T> samples = read_network_data<T>(data);
    const NetworkFitOptions settings = read_fit_options(options);
    NetworkFitState<T> current = read_fit_state<T>(state);
    EpochQueue epochs;
    const auto report = [&](const FitHistory& history) { epochs.push(history); };
    const auto work = [&](const std::stop_token& stop) {
      self.fit(samples, settings, current, {threads, stop}, report);
    };
    try {
      run_interruptible(work, [&] { epochs.deliver(on_epoch); });
    } catch (const nb::python_error&) {
      write_fit_state(state, current);  // An interrupted fit keeps its progress.
      throw;
    }
    write_fit_state(state, current);
  }

  static void bind(nb::module_& module, const char* name) {
    nb::class_<Network>(module, name)
        .def("__init__", &construct)
        .def("parameters", [](const Network& self) { return array_copy(self.parameters()); })
        .def("set_parameters",
             [](Network& self, nb::handle values) {
               self.set_parameters(array_span<const T>(values));
             })
        .def("predict", &predict)
        .def("loss_gradient", &loss_gradient)
        .def("fit", &fit);
  }
};

}  // namespace

void bind_network(nb::module_& module) {
  nb::enum_<HiddenActivation>(module, "HiddenActivation")
      .value("identity", HiddenActivation::kIdentity)
      .value("relu", HiddenActivation::kRelu)
      .value("tanh", HiddenActivation::kTanh)
      .value("logistic", HiddenActivation::kLogistic);
  nb::enum_<OutputActivation>(module, "OutputActivation")
      .value("identity", OutputActivation::kIdentity)
      .value("exp", OutputActivation::kExp)
      .value("logistic", OutputActivation::kLogistic)
      .value("softmax", OutputActivation::kSoftmax);
  nb::enum_<Solver>(module, "Solver").value("sgd", Solver::kSgd).value("adam", Solver::kAdam);
  nb::enum_<RateSchedule>(module, "RateSchedule")
      .value("constant", RateSchedule::kConstant)
      .value("invscaling", RateSchedule::kInverseScaling)
      .value("adaptive", RateSchedule::kAdaptive);
  NetworkBinding<float>::bind(module, "Network32");
  NetworkBinding<double>::bind(module, "Network64");
}

}  // namespace gradmill::python
