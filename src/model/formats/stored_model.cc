#include "model/formats/stored_model.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "model/formats/backbone_file.h"
#include "model/formats/foreign_model.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

std::string settings_prefix(std::size_t index) { return fmt::format("settings.{}.", index); }

std::uint32_t bounded_integer(const json& object,
                              const char* key,
                              std::uint32_t low,
                              std::uint32_t high) {
  const json& value = object.at(key);
  if (!value.is_number_unsigned() || value.get<std::uint64_t>() < low ||
      value.get<std::uint64_t>() > high) {
    throw invalid_input(fmt::format("its {} must be an integer from {} to {}", key, low, high));
  }
  return value.get<std::uint32_t>();
}

/// Returns false for the file of another tool. Throws for a version that this release cannot read.
bool is_native_format(const std::string& format) {
  const bool is_native = format.starts_with("gradmill ");
  if (!is_native || has_checksum(format) || format == kFormatWithoutChecksum) {
    return is_native;
  }
  if (format.size() == kModelFormat.size() && format < kFormatWithoutChecksum) {
    throw invalid_input(Diagnostic{
        .code = kOutdatedModel,
        .message = "was written by gradmill 0.1 or 0.2; convert it with gradmill 0.3 (gradmill "
                   "model export OLD --output NEW.safetensors), or train it again if its inputs "
                   "include percentages or free text, which are now read differently"});
  }
  throw invalid_input("its format is " + in_quotes(format) +
                      ", which this release cannot read; use the release that wrote it");
}

Manifest read_manifest(StoredModel& stored) {
  Manifest manifest;
  if (!stored.metadata.contains("members")) {
    return manifest;
  }
  const json problem = parse_strict_json(stored.take("problem"), "its metadata 'problem'");
  manifest.problem = {.objective = parse_objective(problem.at("objective")),
                      .row_width = bounded_integer(problem, "row_width", 1, ml::kUnitsMax),
                      .outputs = bounded_integer(problem, "outputs", 1, ml::kUnitsMax),
                      .is_multi_label = problem.at("multi_label"),
                      .target_min = problem.at("target_min")};
  for (const json& member : parse_metadata_list(stored.take("members"), "its list of members")) {
    const std::string prefix =
        settings_prefix(bounded_integer(member, "settings", 0, kFileMembersMax));
    ml::MemberSettings settings;
    for (auto entry = stored.metadata.lower_bound(prefix);
         entry != stored.metadata.end() && entry->first.starts_with(prefix);
         ++entry) {
      settings[entry->first.substr(prefix.size())] = entry->second;
    }
    manifest.add({member.at("learner"), std::move(settings), member.at("weight")});
  }
  return manifest;
}

void check_standardization(const ml::Problem& problem) {
  const auto& [mean, deviation] = problem.standardization;
  const std::size_t columns = problem.row_width + problem.target_count();
  if (mean.size() != deviation.size() || (!mean.empty() && mean.size() != columns)) {
    throw invalid_input(
        fmt::format("its standardization needs {0} means and {0} standard deviations", columns));
  }
  if (!std::ranges::all_of(deviation, [](double value) { return value > 0; })) {
    throw invalid_input("its standard deviations must all be positive");
  }
}

/// Removes the crosses from `stored`, and returns them or null.
ml::CrossTablesPtr take_crosses(StoredModel& stored, std::uint32_t row_width) {
  if (!stored.metadata.contains("crosses")) {
    return nullptr;
  }
  std::vector<ml::Tensor>& all = stored.tensors;
  const auto first = std::stable_partition(all.begin(), all.end(), [](const ml::Tensor& tensor) {
    return !tensor.name.starts_with(ml::CrossTables::kTensorPrefix);
  });
  auto crosses = std::make_shared<const ml::CrossTables>(
      ml::CrossTables::load(stored.take("crosses"), std::span(first, all.end()), row_width));
  all.erase(first, all.end());
  return crosses;
}

std::vector<ml::WeightedMember> load_members(const ml::Problem& problem,
                                             std::span<const Manifest::Entry> entries,
                                             std::span<const ml::Tensor> tensors) {
  const auto by_member = tensors_by_member(tensors, entries.size());
  std::vector<ml::WeightedMember> members;
  ml::MemberLoader load;
  std::uint64_t unpacked = 0;  // A small file could otherwise take much memory.
  for (std::size_t n = 0; n < entries.size(); ++n) {
    const auto& [learner, settings, weight] = entries[n];
    if (n == 0 || learner != entries[n - 1].learner || settings != entries[n - 1].settings) {
      const ml::MemberKind kind = ml::find_member_kind(learner);
      if (kind == nullptr) {
        throw invalid_input("it has a member of the unknown learner " + in_quotes(learner) +
                            "; use the release of gradmill that wrote it");
      }
      load = kind(problem, settings);
    }
    members.push_back({load(by_member[n]), weight});
    unpacked += members.back().member->unpacked_values();
    require_input(unpacked <= ml::kParametersMax, "its members are too many or too large");
  }
  return members;
}

template <class T>
std::optional<std::size_t> first_non_finite(std::string_view data) {
  for (std::size_t n = 0; n < data.size() / sizeof(T); ++n) {
    T value = 0;
    std::memcpy(&value, data.data() + n * sizeof value, sizeof value);
    if (!std::isfinite(value)) {
      return n;
    }
  }
  return std::nullopt;
}

}  // namespace

std::string StoredModel::take(const std::string& key) {
  const auto entry = metadata.extract(key);
  return entry ? std::move(entry.mapped()) : "";
}

void Manifest::add(Entry member) {
  constexpr double kMemberWeightMax = 1e9;  // Keeps the sum of the weights finite.
  if (member.weight <= 0 || member.weight > kMemberWeightMax) {
    throw invalid_input("a member has an invalid weight");
  }
  // Each member has a copy of its settings, so a small file could otherwise take much memory.
  constexpr std::size_t kSettingsBytesMax = std::size_t{128} << 20U;
  for (const auto& setting : member.settings) {
    settings_bytes += sizeof setting + setting.first.size() + setting.second.size();
  }
  if (members.size() == kFileMembersMax || settings_bytes > kSettingsBytesMax) {
    throw invalid_input("its members are too many or too large");
  }
  members.push_back(std::move(member));
}

std::vector<ml::Tensor> stored_tensors(const ModelFile& model) {
  std::vector<ml::Tensor> all;
  for (std::size_t n = 0; n < model.members.size(); ++n) {
    for (ml::Tensor& tensor : model.members[n].member->tensors()) {
      tensor.name.insert(0, member_prefix(n, model.members.size()));
      all.push_back(std::move(tensor));
    }
  }
  if (model.crosses != nullptr) {
    std::ranges::move(model.crosses->tensors(), std::back_inserter(all));
  }
  if (model.backbone) {
    for (const auto& [name, bytes] : model.backbone->tensors) {
      all.push_back({name, ml::TensorType::kByte, {bytes.size()}, bytes});
    }
    if (const std::string_view bytes = model.backbone->weights; !bytes.empty()) {
      all.push_back({kBackboneWeightsTensor, ml::TensorType::kByte, {bytes.size()}, bytes});
    }
  }
  return all;
}

std::map<std::string, std::string> stored_metadata(const ModelFile& model) {
  std::map<std::string, std::string> metadata = model.metadata;
  metadata["format"] = kModelFormat;
  if (model.members.empty()) {
    return metadata;
  }
  metadata["problem"] = json{{"objective", name_of(model.problem.objective)},
                             {"row_width", model.problem.row_width},
                             {"outputs", model.problem.outputs},
                             {"multi_label", model.problem.is_multi_label},
                             {"target_min", model.problem.target_min}}
                            .dump();
  if (model.crosses != nullptr) {
    metadata["crosses"] = model.crosses->text();
  }
  std::map<ml::MemberSettings, std::size_t> indices;
  json list = json::array();
  for (const auto& [member, weight] : model.members) {
    const std::size_t index = indices.try_emplace(member->settings(), indices.size()).first->second;
    list.push_back({{"learner", member->learner()}, {"settings", index}, {"weight", weight}});
  }
  metadata["members"] = list.dump();
  for (const auto& [settings, index] : indices) {
    for (const auto& [name, value] : settings) {
      metadata[settings_prefix(index) + name] = value;
    }
  }
  return metadata;
}

ModelFile load_stored_model(StoredModel stored, const ImportOptions& options) try {
  ModelFile model;
  model.backbone = take_backbone(stored.tensors);
  std::ranges::for_each(stored.tensors, check_finite);
  const std::string format = stored.take("format");
  const Manifest manifest =
      is_native_format(format) ? read_manifest(stored) : import_foreign_model(stored, options);
  model.problem = manifest.problem;
  model.problem.standardization = std::move(stored.standardization);
  check_standardization(model.problem);
  model.crosses = take_crosses(stored, model.problem.row_width);
  model.members = load_members(model.problem, manifest.members, stored.tensors);
  require_input(ml::cross_inputs_of(model.members) <= (model.crosses ? model.crosses->inputs() : 0),
                "it lacks the crosses that its members need");
  model.metadata = std::move(stored.metadata);
  std::erase_if(model.metadata, [](const auto& entry) {
    return entry.first == "checksum" || entry.first == "problem" || entry.first == "members" ||
           entry.first.starts_with("settings.");
  });
  if (const std::string digest = model.metadata_value("parameters_sha256");
      !has_checksum(format) && !digest.empty() && digest != parameters_digest(model).hex()) {
    throw damaged_model("its weights do not match its parameters_sha256");
  }
  if (model.members.empty() && (!model.backbone || model.problem != ml::Problem())) {
    throw invalid_input("it has no layers or other members");
  }
  if (model.backbone) {
    describe_backbone(model);
  }
  return model;
} catch (const json::exception&) {
  throw invalid_input("the metadata of its members is malformed");
}

Error damaged_model(const std::string& evidence) {
  return invalid_input(Diagnostic{
      .code = kDamagedModel,
      .message = "is damaged or truncated: " + evidence + "; replace it with an intact copy"});
}

std::string member_prefix(std::size_t index, std::size_t count) {
  return count == 1 ? "" : fmt::format("members.{}.", index);
}

std::vector<std::vector<ml::Tensor>> tensors_by_member(std::span<const ml::Tensor> tensors,
                                                       std::size_t count) {
  std::vector<std::vector<ml::Tensor>> members(count);
  for (const ml::Tensor& tensor : tensors) {
    const std::string rest = tensor.name.substr(tensor.name.find('.') + 1);
    const std::size_t index =
        count == 1 ? 0 : parse_integer<std::size_t>(rest.substr(0, rest.find('.'))).value_or(count);
    const std::string prefix = member_prefix(index, count);
    if (index >= count || !tensor.name.starts_with(prefix)) {
      throw invalid_input(fmt::format("{} belongs to none of its {} members", tensor.name, count));
    }
    members[index].emplace_back(tensor).name.erase(0, prefix.size());
  }
  return members;
}

json parse_metadata_list(const std::string& text, const std::string& what) {
  return std::move(parse_strict_json("{\"all\":" + text + '}', what).at("all"));
}

ml::Objective parse_objective(const std::string& name) {
  const auto found = std::ranges::find(ml::kObjectiveNames, name);
  if (found == ml::kObjectiveNames.end()) {
    throw invalid_input("its objective " + in_quotes(name) + " is not supported");
  }
  return static_cast<ml::Objective>(found - ml::kObjectiveNames.begin());
}

void check_tensor_name(std::string_view name) {
  constexpr std::size_t kTensorNameBytesMax = 100;
  const auto is_visible = [](char byte) { return byte > ' ' && byte <= '~'; };
  if (name.size() > kTensorNameBytesMax || !std::ranges::all_of(name, is_visible)) {
    throw invalid_input(in_quotes(name) + " is not a valid tensor name");
  }
}

void check_finite(const ml::Tensor& tensor) {
  if (const auto index = find_non_finite(tensor.data, tensor.type)) {
    throw invalid_input(fmt::format("{} has a non-finite value at index {}", tensor.name, *index));
  }
}

std::optional<std::size_t> find_non_finite(std::string_view data, ml::TensorType type) {
  return type == ml::TensorType::kFloat    ? first_non_finite<float>(data)
         : type == ml::TensorType::kDouble ? first_non_finite<double>(data)
                                           : std::nullopt;
}

}  // namespace gradmill::formats
