#include "wire/wire_convert.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <map>
#include <string>

#include <fmt/format.h>
#include <wire/common_constants.h>

#include "base/plain_text.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/diagnostic_convert.h"

namespace gradmill::wire {
namespace {

constexpr EnumTable<ml::Activation, Activation::type, 4> kActivations = {{
    {ml::Activation::kRelu, Activation::RELU},
    {ml::Activation::kTanh, Activation::TANH},
    {ml::Activation::kSigmoid, Activation::SIGMOID},
    {ml::Activation::kMlPy, Activation::ML_PY},
}};

constexpr EnumTable<ml::Objective, Objective::type, 2> kObjectives = {{
    {ml::Objective::kCrossEntropy, Objective::CROSS_ENTROPY},
    {ml::Objective::kSquaredError, Objective::SQUARED_ERROR},
}};

constexpr EnumTable<ml::Precision, Precision::type, 2> kPrecisions = {{
    {ml::Precision::kFloat, Precision::FLOAT},
    {ml::Precision::kDouble, Precision::DOUBLE},
}};

constexpr EnumTable<ml::Optimizer, Optimizer::type, 4> kOptimizers = {{
    {ml::Optimizer::kGd, Optimizer::GD},
    {ml::Optimizer::kSgd, Optimizer::SGD},
    {ml::Optimizer::kMomentum, Optimizer::MOMENTUM},
    {ml::Optimizer::kAdam, Optimizer::ADAM},
}};

constexpr EnumTable<ml::Schedule, Schedule::type, 3> kSchedules = {{
    {ml::Schedule::kConstant, Schedule::CONSTANT},
    {ml::Schedule::kCosine, Schedule::COSINE},
    {ml::Schedule::kOneCycle, Schedule::ONE_CYCLE},
}};

/// Omits default values, so that a peer that lacks a hyperparameter can still run the jobs that do
/// not use it.
std::map<std::string, double> numbers_to_wire(const ml::TrainingConfig& rule) {
  static const ml::TrainingConfig untouched;
  std::map<std::string, double> to;
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (parameter.get(rule) != parameter.get(untouched)) {
      to.emplace(ml::api_name(parameter.name), parameter.get(rule));
    }
  }
  return to;
}

const ml::Hyperparameter& hyperparameter_from(const std::string& name) {
  static const auto by_name = [] {
    std::map<std::string, const ml::Hyperparameter*> all;
    for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
      all.emplace(ml::api_name(parameter.name), &parameter);
    }
    return all;
  }();
  const auto found = by_name.find(name);
  if (found == by_name.end()) {
    throw invalid_input(fmt::format("unknown hyperparameter {}; use the same release on both sides",
                                    quoted_name(name)));
  }
  return *found->second;
}

ml::OutputTransform output_transform_from(const TrainingConfig& rule) {
  ml::OutputTransform to;
  if (rule.__isset.link) {
    if (std::ranges::count(ml::kLinkNames, std::string_view(rule.link)) == 0) {
      throw invalid_input("unknown link function " + quoted_name(rule.link));
    }
    to.link = named<ml::Link>(rule.link, ml::kLinkNames);
  }
  to.lowest = rule.__isset.lowest ? rule.lowest : to.lowest;
  to.highest = rule.__isset.highest ? rule.highest : to.highest;
  return to;
}

}  // namespace

std::optional<double> error_from(bool given, double value) {
  if (given && !(value >= 0 && std::isfinite(value))) {
    throw invalid_input("a validation error is negative or not finite");
  }
  return given ? std::optional(value) : std::nullopt;
}

std::string to_wire(const gradmill::Digest& digest) {
  return {digest.bytes.begin(), digest.bytes.end()};
}

gradmill::Digest digest_from(const std::string& bytes, const char* field) {
  gradmill::Digest digest;
  if (bytes.size() != gradmill::Digest::kBytes) {
    throw invalid_input(std::string(field) + " is not a valid digest");
  }
  std::memcpy(digest.bytes.data(), bytes.data(), bytes.size());
  return digest;
}

gradmill::Digest digest_or_none(const std::string& bytes, const char* field) {
  return bytes.empty() ? gradmill::Digest{} : digest_from(bytes, field);
}

BlobRef to_wire(const gradmill::BlobRef& blob) {
  BlobRef to;
  to.digest = to_wire(blob.digest);
  to.bytes = static_cast<std::int64_t>(blob.bytes);
  return to;
}

gradmill::BlobRef blob_from(const BlobRef& blob, const char* field) {
  return {digest_from(blob.digest, field), unsigned_from<std::uint64_t>(blob.bytes, field)};
}

TrainingConfig to_wire(const ml::TrainingConfig& rule) {
  TrainingConfig to;
  to.units.assign(rule.topology.units.begin(), rule.topology.units.end());
  to.objective = to_wire(rule.objective, kObjectives);
  to.activation = to_wire(rule.activation, kActivations);
  to.precision = to_wire(rule.precision, kPrecisions);
  to.optimizer = to_wire(rule.optimizer, kOptimizers);
  to.seed = static_cast<std::int64_t>(rule.seed);
  to.schedule = to_wire(rule.schedule, kSchedules);
  to.mean = rule.standardization.mean;
  to.deviation = rule.standardization.deviation;
  to.numbers = numbers_to_wire(rule);
  if (!rule.inputs.empty()) {
    to.__set_inputs(rule.inputs.text());
  }
  if (rule.output != ml::OutputTransform{}) {
    to.__set_link(std::string(ml::kLinkNames.at(static_cast<std::size_t>(rule.output.link))));
    to.__set_lowest(rule.output.lowest);
    to.__set_highest(rule.output.highest);
  }
  return to;
}

ml::TrainingConfig rule_from(const TrainingConfig& rule) {
  ml::TrainingConfig to;
  if (rule.units.size() > ml::kLayersMax + 1) {
    throw invalid_input("the topology has too many layers");
  }
  for (const std::int32_t units : rule.units) {
    to.topology.units.push_back(unsigned_from<std::uint32_t>(units, "a layer's number of units"));
  }
  to.objective = enum_from(rule.objective, kObjectives, "the objective");
  to.activation = enum_from(rule.activation, kActivations, "the activation");
  to.precision = enum_from(rule.precision, kPrecisions, "the precision");
  to.optimizer = enum_from(rule.optimizer, kOptimizers, "the optimizer");
  to.seed = unsigned_from<std::uint64_t>(rule.seed, "the seed");
  to.schedule = enum_from(rule.schedule, kSchedules, "the schedule");
  to.standardization = {rule.mean, rule.deviation};
  for (const auto& [name, value] : rule.numbers) {
    hyperparameter_from(name).set(to, value);
  }
  to.inputs = ml::InputLayout::from_text(rule.inputs);
  to.output = output_transform_from(rule);
  check_config(to);
  return to;
}

Fence to_wire(const gradmill::Fence& fence) {
  Fence to;
  to.coordinator_id = fence.coordinator;
  to.epoch = static_cast<std::int64_t>(fence.epoch);
  return to;
}

gradmill::Fence fence_from(const Fence& fence) {
  if (fence.coordinator_id.empty() || fence.coordinator_id.size() > 64) {
    throw invalid_input("the coordinator's id is missing or too long");
  }
  return {fence.coordinator_id,
          unsigned_from<std::uint64_t>(fence.epoch, "the coordinator's epoch")};
}

std::chrono::milliseconds milliseconds_from(std::int64_t value, const char* field) {
  return std::chrono::milliseconds(time_from(value, field));
}

std::int64_t time_from(std::int64_t value, const char* field) {
  if (value < 0 || value > kMillisecondsMax) {
    throw invalid_input(std::string(field) + " is out of range");
  }
  return value;
}

Address address_from(const std::string& host, std::int32_t port) {
  constexpr std::size_t kHostMax = 253;  // The limit of a DNS name.
  const bool printable = std::all_of(host.begin(), host.end(), [](char c) {
    return static_cast<unsigned char>(c) > 0x20 && static_cast<unsigned char>(c) < 0x7F;
  });
  if (host.empty() || host.size() > kHostMax || !printable) {
    throw invalid_input("the node's host is missing, too long or invalid");
  }
  const auto number = unsigned_from<std::uint16_t>(port, "the node's port");
  if (number == 0) {
    throw invalid_input("the node's port is out of range");
  }
  return {host, number};
}

std::string call_from(const std::string& call_id) {
  constexpr std::size_t kBytesMax = 64;
  const bool is_plain = std::all_of(call_id.begin(), call_id.end(), [](char character) {
    return character > ' ' && character < '\x7f';
  });
  if (call_id.size() > kBytesMax || !is_plain) {
    throw invalid_input("the call id must be at most 64 ASCII characters, without spaces");
  }
  return call_id;
}

InvalidRequest invalid_request(const Error& error) {
  auto exception = with_message<InvalidRequest>(error.what());
  if (const gradmill::Diagnostic cause = error.diagnostic(); !cause.code.empty()) {
    exception.__set_diagnostic(to_wire(cause));
  }
  return exception;
}

Error error_from(const std::string& peer, const InvalidRequest& invalid) {
  if (!invalid.__isset.diagnostic) {
    return invalid_input(peer + message_from(invalid.message));
  }
  // The round trip truncates and escapes what the peer sent.
  gradmill::Diagnostic cause = decode_diagnostic(encode_diagnostic(from_wire(invalid.diagnostic)));
  cause.message.insert(0, peer);
  return invalid_input(cause);
}

std::string message_from(const std::string& message) {
  constexpr std::size_t kBytesMax = 2'000;
  return plain_line(std::string_view(message).substr(0, kBytesMax));
}

void fill_chunk(GetBlobResponse& response, const GetBlobRequest& request, const Blob& blob) {
  constexpr std::int32_t kChunkMax = 4 << 20;
  const auto offset = unsigned_from<std::uint64_t>(request.offset, "the offset");
  if (offset > blob.ref.bytes || request.bytes_max < 1) {
    throw invalid_input("the requested chunk is outside the blob");
  }
  response.digest = request.blob.digest;
  response.offset = request.offset;
  response.data =
      blob.bytes->substr(offset, static_cast<std::size_t>(std::min(request.bytes_max, kChunkMax)));
}

void check_version(std::int32_t theirs, const std::string& peer) {
  const std::int32_t ours = g_common_constants.PROTOCOL_VERSION;
  if (theirs != ours) {
    throw invalid_input(
        fmt::format("{} uses protocol version {}, but this program uses version {}; use the same "
                    "release on both sides",
                    peer,
                    theirs,
                    ours));
  }
}

}  // namespace gradmill::wire
