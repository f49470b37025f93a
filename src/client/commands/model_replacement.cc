#include "client/commands/model_replacement.h"

#include <filesystem>
#include <optional>

#include "base/durable_file.h"
#include "base/error.h"
#include "model/exchange/model_format.h"

namespace gradmill::client {
namespace {

/// Returns nullopt unless `path` is an intact model.
std::optional<model::ModelTarget> target_in_file(const std::string& path) try {
  if (!exchange::is_gradmill_model(path)) {
    return std::nullopt;
  }
  return model::ModelTarget::of(exchange::read_model_file(path));
} catch (const Error&) {
  return std::nullopt;
}

bool is_unused_path(const std::string& path) {
  std::error_code failure;
  return !std::filesystem::exists(std::filesystem::symlink_status(path, failure));
}

}  // namespace

std::string name_for_file(const std::string& name, const model::ModelTarget& target) {
  return target.choose_name(name, [&](const std::string& choice) {
    const std::string path = choice + ".safetensors";
    const std::optional<model::ModelTarget> present = target_in_file(path);
    return present ? present->matches(target) : choice == name || is_unused_path(path);
  });
}

void keep_other_model(const std::string& path,
                      const model::ModelTarget& target,
                      const Console& console) {
  const std::optional<model::ModelTarget> present = target_in_file(path);
  if (!present || present->matches(target)) {
    return;
  }
  const std::string name =
      path.ends_with(".safetensors") ? path.substr(0, path.rfind(".safetensors")) : path;
  const auto is_free = [&](const std::string& choice) {
    return choice != name && is_unused_path(choice + ".safetensors");
  };
  const std::string kept = present->choose_name(name, is_free) + ".safetensors";
  std::error_code failure;
  std::filesystem::create_hard_link(without_links(path), kept, failure);
  if (failure && !std::filesystem::copy_file(path, kept, failure)) {
    throw Error(ErrorCode::kFailed,
                path + ": cannot be kept as " + kept + ": " + failure.message());
  }
  console.print_line(
      "the former model in ", path, " predicts ", present->text(), ", and is kept as ", kept);
}

}  // namespace gradmill::client
