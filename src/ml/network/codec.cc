#include "ml/network/codec.h"

#include <utility>

#include "base/checksum.h"
#include "ml/ensemble/byte_archive.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/network/checks.h"

namespace gradmill::ml {
namespace {

/// Names the format's version and the element type. Its size preserves the alignment of arrays.
template <class T>
constexpr std::string_view kNetworkTag = sizeof(T) == sizeof(float) ? "NET1-F32" : "NET1-F64";

template <class T>
std::string network_fit_header() {
  return std::string(kCheckpointMagic).append(kNetworkTag<T>);
}

template <class Archive, class Fit>
void serialize_network_fit(Archive& archive, Fit& fit) {
  const auto fields = [&](auto&... values) { (archive.field(values), ...); };
  fields(fit.spec.units, fit.spec.hidden, fit.spec.output, fit.parameters);
  auto& options = fit.options;
  fields(options.solver, options.schedule, options.learning_rate, options.power_t);
  fields(options.momentum, options.nesterov, options.beta1, options.beta2, options.epsilon);
  fields(options.alpha, options.dropout, options.batch_size, options.max_epochs, options.shuffle);
  fields(options.seed, options.patience, options.tolerance, options.validation_rows);
  auto& state = fit.state;
  fields(state.samples_seen, state.stale_epochs);
  fields(state.best_loss, state.best_score, state.best_parameters);
  auto& solver = state.solver;
  fields(solver.first, solver.second, solver.beta1_power, solver.beta2_power, solver.learning_rate);
  auto& history = state.history;
  fields(history.steps, history.partial_loss, history.losses, history.validation_scores);
  fields(history.converged, history.finished);
}

/// The arrays are ordered by descending element size, so each is aligned without padding.
template <class Archive, class Data>
void serialize_network_data(Archive& archive, Data& data) {
  const auto fields = [&](auto&... values) { (archive.field(values), ...); };
  auto& features = data.features;
  fields(features.rows, features.columns, features.row_starts);
  fields(features.values, data.targets, data.weights);
  fields(features.column_indices, data.labels);
}

}  // namespace

template <class T>
std::string NetworkCodec<T>::encode_fit(const NetworkFit<T>& fit) {
  ArchiveWriter writer = {network_fit_header<T>()};
  serialize_network_fit(writer, fit);
  writer.field(checksum(writer.bytes));
  return std::move(writer.bytes);
}

template <class T>
bool NetworkCodec<T>::is_fit(std::string_view bytes) {
  return bytes.starts_with(network_fit_header<T>());
}

template <class T>
NetworkFit<T> NetworkCodec<T>::decode_fit(std::string_view bytes) {
  ArchiveReader reader = {bytes, "the network's fit is corrupt or has another format"};
  reader.require(is_fit(bytes) && is_intact_checkpoint(bytes));
  reader.take(1, network_fit_header<T>().size());
  NetworkFit<T> fit;
  serialize_network_fit(reader, fit);
  reader.require(reader.rest.size() == sizeof(std::uint64_t));  // The checksum.
  check_network_fit(fit);
  return fit;
}

template <class T>
std::string NetworkCodec<T>::encode_data(const NetworkData<T>& data) {
  ArchiveWriter writer = {std::string(kNetworkTag<T>)};
  serialize_network_data(writer, data);
  return std::move(writer.bytes);
}

template <class T>
NetworkData<T> NetworkCodec<T>::decode_data(std::string_view bytes) {
  ArchiveReader reader = {bytes, "the network's data is corrupt or has another format"};
  reader.require(reader.take(1, kNetworkTag<T>.size()) == kNetworkTag<T>);
  NetworkData<T> data;
  serialize_network_data(reader, data);
  reader.require(reader.rest.empty());
  return data;
}

template struct NetworkCodec<float>;
template struct NetworkCodec<double>;

}  // namespace gradmill::ml
