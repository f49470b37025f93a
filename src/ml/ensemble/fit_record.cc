#include "ml/ensemble/fit_record.h"

#include <algorithm>
#include <cmath>
#include <span>

#include "ml/ensemble/byte_archive.h"
#include "ml/ensemble/learner.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

void archive_fit_spec(auto& archive, auto& spec) {
  archive.field(spec.candidate);
  archive.field(spec.fold);
  archive.field(spec.refit_epoch);
  bool unused = true;  // The stored results of release 0.3 have this field.
  archive.field(unused);
}

/// Lists all fields except the parameters, which are not copied when they are read.
void archive_fit_record(auto& archive, auto& record) {
  archive_fit_spec(archive, record.spec);
  archive.field(record.best_epoch);
  archive.field(record.held_out.rows);
  archive.field(record.held_out.truth);
  archive.field(record.held_out.weights);
  archive.field(record.held_out.outputs);
}

bool has_valid_shape(const HeldOut& held_out, const Problem& problem) {
  const auto& [rows, truth, weights, outputs] = held_out;
  const auto is_class = [&](double label) { return label >= 0 && label < problem.outputs; };
  return outputs.size() == rows.size() * problem.outputs &&
         (weights.empty() || weights.size() == rows.size()) &&
         (has_classes(problem.objective)
              ? truth.size() == rows.size() && std::ranges::all_of(truth, is_class)
              : truth.size() == outputs.size());
}

bool has_valid_numbers(const HeldOut& held_out) {
  const auto is_finite = [](double value) { return std::isfinite(value); };
  return std::ranges::all_of(held_out.truth, is_finite) &&
         std::ranges::all_of(held_out.outputs, is_finite) &&
         std::ranges::all_of(held_out.weights,
                             [](float weight) { return weight > 0 && std::isfinite(weight); });
}

}  // namespace

void HeldOut::append(const HeldOut& more) {
  rows.insert(rows.end(), more.rows.begin(), more.rows.end());
  truth.insert(truth.end(), more.truth.begin(), more.truth.end());
  weights.insert(weights.end(), more.weights.begin(), more.weights.end());
  outputs.insert(outputs.end(), more.outputs.begin(), more.outputs.end());
}

std::string encode_fit_request(const FitRequest& request) {
  ArchiveWriter writer;
  archive_fit_spec(writer, request.spec);
  writer.field(request.metric);
  return writer.bytes + request.start;
}

FitRequest decode_fit_request(std::string_view bytes) {
  ArchiveReader reader = {bytes, "the fit request is malformed"};
  FitRequest request;
  archive_fit_spec(reader, request.spec);
  reader.field(request.metric);
  request.start = reader.rest;
  return request;
}

std::string encode_fit_record(const FitRecord& record) {
  ArchiveWriter writer;
  archive_fit_record(writer, record);
  writer.field(std::span<const char>(record.parameters));
  return std::move(writer.bytes);
}

FitRecord decode_fit_record(std::string_view bytes) {
  constexpr const char* kMalformed = "the result of a fit is malformed";
  ArchiveReader reader = {bytes, kMalformed};
  FitRecord record;
  archive_fit_record(reader, record);
  record.parameters = reader.take(reader.read<std::uint64_t>(), 1);
  require_input(reader.rest.empty(), kMalformed);
  return record;
}

std::string fit_record_defect(std::string_view bytes,
                              const Learner& learner,
                              const FitSpec& spec) try {
  const FitRecord record = decode_fit_record(bytes);
  if (record.spec != spec) {
    return "it belongs to another fit";
  }
  if (record.best_epoch == 0 || !has_valid_shape(record.held_out, learner.problem()) ||
      !learner.accepts(record.parameters)) {
    return "it does not match the hyperparameters";
  }
  return has_valid_numbers(record.held_out) ? "" : "it is not finite";
} catch (const Error&) {
  return "it is malformed";
}

std::uint64_t fit_record_bytes_max(const Learner& learner) {
  constexpr std::uint64_t kBytesPerValue =
      sizeof(std::uint32_t) + sizeof(float) + 2 * sizeof(double);
  return encode_fit_record({}).size() + kHeldOutValuesMax * kBytesPerValue +
         learner.cost(1).bytes_max;
}

}  // namespace gradmill::ml
