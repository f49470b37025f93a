#include "model/exchange/model_lookup.h"

#include <filesystem>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "model/exchange/model_format.h"
#include "table/encode/encoder.h"

namespace gradmill::exchange {

std::optional<std::string> find_model_file(const std::string& name) {
  const auto exists = [](const std::string& path) {
    std::error_code failure;
    return std::filesystem::is_regular_file(path, failure);
  };
  if (exists(name) && has_model_extension(name)) {
    return name;
  }
  std::string extended = name + ".safetensors";
  if (!exists(name) || !is_gradmill_model(name)) {
    return exists(extended) ? std::optional(extended) : std::nullopt;
  }
  if (name.contains('/') || !exists(extended)) {
    return name;
  }
  if (!is_same_model(read_model_file(name), read_model_file(extended))) {
    throw ambiguous_model(name, "two files hold different models", extended, exact_path(name));
  }
  return extended;
}

bool is_same_model(formats::ModelFile first, formats::ModelFile second) {
  for (formats::ModelFile* const model : {&first, &second}) {
    model->metadata.erase("job");
    // Saving a model of an older format rewrites its encoder.
    if (const auto encoder = model->metadata.find("encoder"); encoder != model->metadata.end()) {
      encoder->second = table::Encoder::from_text(encoder->second).text();
    }
  }
  return formats::data_section(first) == formats::data_section(second) &&
         formats::encode_model_header(first) == formats::encode_model_header(second);
}

std::string exact_path(const std::string& path) {
  return has_model_extension(path) || path.contains('/') ? path : "./" + path;
}

Error ambiguous_model(const std::string& name,
                      const std::string& reason,
                      const std::string& first,
                      const std::string& second) {
  return invalid_input(Diagnostic{.code = "ambiguous_model",
                                  .message = fmt::format("{} is ambiguous: {}; write {} or {}",
                                                         quoted_value(name, 200),
                                                         reason,
                                                         as_argument(first),
                                                         as_argument(second))});
}

}  // namespace gradmill::exchange
