#include "client/commands/model_source.h"

#include <cstdint>
#include <utility>

#include "base/error.h"
#include "client/sdk/link/lookups.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/exchange/model_format.h"
#include "wire/wire_convert.h"

namespace gradmill::client {

NamedModel read_named_model(const std::string& name,
                            bool is_local,
                            CoordinatorClient& link,
                            const Console& console) {
  const auto report = [&](const std::string& used) {
    if (used != name) {
      console.print_line("using ", used);
    }
  };
  if (const auto file = resolve_model_file(name, is_local, link)) {
    NamedModel model = {console.label_paths(name), exchange::read_model_file(*file)};
    report(*file);
    return model;
  }
  const ServedModel version = find_served_model(link, name);
  report(reference_of(version));
  return {reference_of(version), fetch_model(link, version.file)};
}

BlobRef file_of(const wire::ModelDetails& model) {
  return {wire::digest_from(model.file_sha256, "the model file's digest"),
          static_cast<std::uint64_t>(model.file_bytes)};
}

}  // namespace gradmill::client
