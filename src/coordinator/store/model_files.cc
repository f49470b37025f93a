#include "coordinator/store/model_files.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/digest.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/sealed_file.h"

namespace gradmill::coordinator {
namespace {

constexpr std::uint64_t kModelBytesMax = std::uint64_t{4} << 30U;

/// By the front of the file: reading what can be gigabytes would keep others waiting.
std::optional<LeftoverModel> find_leftover_model(const StatePaths& paths, std::uint64_t number) {
  const auto front = read_front(model_path(paths, number), FileKind::kModel, 2, kTextBytesMax);
  try {
    const auto model = front ? std::optional(model_of(front->text)) : std::nullopt;
    return model && model->number == number
               ? std::optional(
                     LeftoverModel{front->commit, owner_in(front->text), model->version.model})
               : std::nullopt;
  } catch (const Damage&) {
    return std::nullopt;
  }
}

}  // namespace

FoundModels find_models(const StatePaths& paths) {
  FoundModels found;
  for (const std::string& name : names_below(paths.models())) {
    if (const auto number = number_in<std::uint64_t>(name)) {
      found.numbers.push_back(*number);
    } else if (name.starts_with(kAliasesPrefix) && !is_temporary_name(name)) {
      found.aliases.push_back(name);
    } else {
      found.others.push_back(name);
    }
  }
  std::sort(found.numbers.begin(), found.numbers.end());
  std::sort(found.aliases.begin(), found.aliases.end());
  return found;
}

std::optional<LeftoverModel> find_leftover(const StatePaths& paths, const std::string& name) {
  if (!is_own_file(paths.models() + "/" + name)) {
    return std::nullopt;
  }
  if (is_temporary_name(name)) {
    return LeftoverModel{};
  }
  if (const auto number = number_in<std::uint64_t>(name)) {
    return find_leftover_model(paths, *number);
  }
  auto aliases = read_aliases(paths, name);
  return aliases ? std::optional(LeftoverModel{aliases->commit, std::move(aliases->owner)})
                 : std::nullopt;
}

std::string model_path(const StatePaths& paths, std::uint64_t number) {
  return paths.models() + "/" + std::to_string(number);
}

std::string aliases_name(const std::string& model) {
  return std::string(kAliasesPrefix) + sha256(model).hex();
}

FileContent model_content(std::uint64_t commit,
                          const NumberedModel& model,
                          const Blob& file,
                          const AheadFiles* ahead,
                          std::string_view owner) {
  FileContent content;
  const std::array<std::string_view, 2> sections = {content.keep(owned_text(text_of(model), owner)),
                                                    *file.bytes};
  return ahead != nullptr ? ahead->seal(FileKind::kModel, commit, sections, std::move(content))
                          : seal(FileKind::kModel, commit, sections, std::move(content));
}

LargeSections large_sections(const ModelAdded& added) {
  return {.kind = FileKind::kModel, .sections = {*added.file.bytes}, .owners = {added.file.bytes}};
}

std::optional<FromFile<StoredModel>> parse_model(std::string_view bytes, std::uint64_t number) {
  const auto sealed = unseal(bytes, FileKind::kModel, 2);
  if (!sealed) {
    return std::nullopt;
  }
  try {
    FromFile<StoredModel> found{{model_of(sealed->sections[0]), sealed->sections[1]},
                                sealed->commit,
                                owner_in(sealed->sections[0])};
    const NumberedModel& model = found.value.model;
    const bool sound =
        model.number == number && model.version.file.bytes == found.value.file.size();
    return sound ? std::optional(std::move(found)) : std::nullopt;
  } catch (const Damage&) {
    return std::nullopt;
  }
}

std::optional<FromFile<NumberedModel>> read_model(const StatePaths& paths, std::uint64_t number) {
  const auto bytes = read_if_there(model_path(paths, number), kModelBytesMax);
  auto found = bytes ? parse_model(*bytes, number) : std::nullopt;
  return found ? std::optional(FromFile<NumberedModel>{
                     std::move(found->value.model), found->commit, std::move(found->owner)})
               : std::nullopt;
}

bool has_model_file(const StatePaths& paths, std::uint64_t number) {
  return has_whole_length(model_path(paths, number), FileKind::kModel, 2);
}

std::optional<Blob> read_model_file(const StatePaths& paths,
                                    std::uint64_t number,
                                    const BlobRef& ref) {
  const auto bytes = read_if_there(model_path(paths, number), ref.bytes + kTextBytesMax);
  const auto found = bytes ? parse_model(*bytes, number) : std::nullopt;
  if (!found) {
    return std::nullopt;
  }
  Blob file = make_blob(std::string(found->value.file));
  return file.ref == ref ? std::optional(std::move(file)) : std::nullopt;
}

FileContent aliases_content(std::uint64_t commit,
                            const ModelAliases& aliases,
                            std::string_view owner) {
  FileContent content;
  const std::array sections = {content.keep(owned_text(text_of(aliases), owner))};
  return seal(FileKind::kAliases, commit, sections, std::move(content));
}

std::optional<FromFile<ModelAliases>> parse_aliases(std::string_view bytes) {
  const auto sealed = unseal(bytes, FileKind::kAliases, 1);
  if (!sealed) {
    return std::nullopt;
  }
  try {
    return FromFile<ModelAliases>{
        aliases_of(sealed->sections[0]), sealed->commit, owner_in(sealed->sections[0])};
  } catch (const Damage&) {
    return std::nullopt;
  }
}

std::optional<FromFile<ModelAliases>> read_aliases(const StatePaths& paths,
                                                   const std::string& name) {
  const auto bytes = read_if_there(paths.models() + "/" + name, kTextBytesMax);
  auto found = bytes ? parse_aliases(*bytes) : std::nullopt;
  return found && aliases_name(found->value.model) == name ? std::move(found) : std::nullopt;
}

}  // namespace gradmill::coordinator
