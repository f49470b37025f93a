#include "model/formats/model_members.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/formats/strict_json.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

constexpr const char* kSpecsKey = "member_specs";

std::string layout_key(std::size_t index) { return "input_layout." + std::to_string(index); }

std::vector<TensorInfo> member_tensors(const ml::MemberSpec& spec,
                                       ml::Precision precision,
                                       std::optional<std::uint32_t> member) {
  const std::vector<std::uint32_t>& units = spec.topology.units;
  std::vector<TensorInfo> all;
  for (std::size_t n = 0; n < spec.topology.layers(); ++n) {
    all.push_back({n, TensorKind::kWeight, precision, {units[n + 1], units[n]}, member});
    all.push_back({n, TensorKind::kBias, precision, {units[n + 1]}, member});
  }
  if (const std::uint32_t rows = spec.inputs.embedding_rows(); rows > 0) {
    all.push_back({0, TensorKind::kEmbedding, precision, {rows, units[1]}, member});
  }
  if (const std::size_t size = spec.inputs.statistics_size(); size > 0) {
    const std::uint32_t columns = spec.inputs.statistics;
    const auto rows = static_cast<std::uint32_t>(size / columns);
    all.push_back({0, TensorKind::kStatistics, precision, {rows, columns}, member});
  }
  return all;
}

/// Returns the topology of the first network in `tensors`, and removes that network's tensors.
ml::Topology take_topology(std::span<const TensorInfo>& tensors, const std::string& name) {
  const auto end = std::ranges::find_if(
      tensors, [&](const TensorInfo& tensor) { return tensor.member != tensors.front().member; });
  const auto tables = std::ranges::find_if(tensors.begin(), end, &TensorInfo::is_lookup_table);
  ml::Topology topology = topology_of({tensors.begin(), tables}, name);
  tensors = {end, tensors.end()};
  return topology;
}

std::vector<ml::InputLayout> take_layouts(ModelFile& model, const std::string& name) try {
  std::vector<ml::InputLayout> layouts;
  while (const auto entry = model.metadata.extract(layout_key(layouts.size()))) {
    layouts.push_back(entry.mapped().empty() ? ml::InputLayout()
                                             : ml::InputLayout::from_text(entry.mapped()));
  }
  return layouts;
} catch (const Error& error) {
  throw not_a_model(name, error.what());
}

ml::MemberSpec parse_spec(const json& entry,
                          std::span<const ml::InputLayout> layouts,
                          ml::Topology topology,
                          const std::string& name) {
  constexpr double kMemberWeightMax = 1e9;  // Keeps the sum of the weights finite.
  const json& layout = entry.at("layout");
  const auto link = std::ranges::find(ml::kLinkNames, entry.at("link").get<std::string>());
  const auto lowest = entry.at("lowest").get<double>();
  const auto highest = entry.at("highest").get<double>();
  const auto weight = entry.at("weight").get<double>();
  if (!layout.is_number_unsigned() || layout.get<std::size_t>() >= layouts.size() ||
      link == ml::kLinkNames.end() || lowest > highest || weight <= 0 ||
      weight > kMemberWeightMax) {
    throw not_a_model(name, "a member has an invalid layout, link, output range or weight");
  }
  return {std::move(topology),
          layouts[layout.get<std::size_t>()],
          {static_cast<ml::Link>(link - ml::kLinkNames.begin()), lowest, highest},
          weight};
}

void read_specs(ModelFile& model,
                std::span<const TensorInfo> tensors,
                const std::string& name) try {
  const std::vector<ml::InputLayout> layouts = take_layouts(model, name);
  const json list = parse_strict_json("{\"all\":" + model.metadata_value(kSpecsKey) + '}',
                                      name + ": is not a model: its list of members");
  model.metadata.erase(kSpecsKey);
  std::size_t fields = 0;
  for (const json& entry : list.at("all")) {
    const ml::MemberSpec& spec =
        model.specs.emplace_back(parse_spec(entry, layouts, take_topology(tensors, name), name));
    if ((!spec.inputs.empty() && spec.inputs.dense_inputs() != spec.topology.features()) ||
        spec.row_width() != model.row_width() ||
        spec.topology.outputs() != model.topology.outputs()) {
      throw not_a_model(name, "a member's layers do not match the model's inputs or outputs");
    }
    // Each member has a copy of its layout, so a small file could otherwise take much memory.
    constexpr std::size_t kFieldsMax = std::size_t{1} << 22U;
    fields += spec.inputs.fields.size();
    if (fields > kFieldsMax || spec.parameter_size() > ml::kParametersMax) {
      throw not_a_model(name, "its members are too large");
    }
  }
  if (model.specs.size() != model.members) {
    throw not_a_model(name, "its list of members does not match its tensors");
  }
} catch (const json::exception&) {
  throw not_a_model(name, "its list of members is malformed");
}

}  // namespace

std::vector<TensorInfo> tensors_of(const ModelFile& model) {
  std::vector<TensorInfo> all;
  for (std::uint32_t n = 0; n < model.members; ++n) {
    const std::optional<std::uint32_t> member = model.members > 1 ? std::optional(n) : std::nullopt;
    std::ranges::move(member_tensors(model.spec(n), model.precision, member),
                      std::back_inserter(all));
  }
  return all;
}

std::map<std::string, std::string> metadata_with_members(const ModelFile& model) {
  std::map<std::string, std::string> metadata = model.metadata;
  if (model.specs.empty()) {
    return metadata;
  }
  std::vector<ml::InputLayout> layouts;
  json list = json::array();
  for (const ml::MemberSpec& spec : model.specs) {
    const auto index =
        static_cast<std::size_t>(std::ranges::find(layouts, spec.inputs) - layouts.begin());
    if (index == layouts.size()) {
      metadata[layout_key(index)] = layouts.emplace_back(spec.inputs).text();
    }
    list.push_back({{"layout", index},
                    {"link", ml::kLinkNames.at(static_cast<std::size_t>(spec.output.link))},
                    {"lowest", spec.output.lowest},
                    {"highest", spec.output.highest},
                    {"weight", spec.weight}});
  }
  metadata[kSpecsKey] = list.dump();
  return metadata;
}

void read_members(ModelFile& model, std::span<const TensorInfo> tensors, const std::string& name) {
  std::span<const TensorInfo> rest = tensors;
  model.topology = take_topology(rest, name);
  model.precision = tensors.front().precision;
  model.members = tensors.back().member.value_or(0) + 1;
  if (model.metadata.contains(kSpecsKey) || model.metadata_value("format") == kMemberSpecFormat) {
    read_specs(model, tensors, name);
  }
  if (!std::ranges::equal(tensors_of(model), tensors)) {
    throw not_a_model(
        name,
        model.specs.empty()
            ? "an ensemble needs at least two members of the same shape, numbered from 0"
            : "its list of members does not match its tensors");
  }
}

std::size_t standardized_columns(const ModelFile& model, const std::string& name) {
  return std::size_t{model.row_width()} +
         ml::regression_target_count(objective_of(model.metadata, name), model.topology);
}

}  // namespace gradmill::formats
