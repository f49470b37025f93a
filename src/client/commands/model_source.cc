#include "client/commands/model_source.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/error.h"
#include "base/plain_text.h"
#include "client/link/lookups.h"
#include "client/request/program_name.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/exchange/model_format.h"
#include "protocol/model_name.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

void report_missing_champion(const std::string& model,
                             std::int64_t version,
                             const Console& console) {
  const std::string newest = as_argument(version_reference(model, version));
  console.notify(model,
                 " has no champion, so its newest version is used; see why with: ",
                 program_name(),
                 " model show ",
                 newest);
}

}  // namespace

wire::ModelDetails resolve_model(CoordinatorClient& link,
                                 const std::string& reference,
                                 const Console& console) {
  static_cast<void>(parse_model_reference(reference));
  wire::ModelDetails model = find_model(link, reference);
  if (reference == model.model &&
      std::count(model.aliases.begin(), model.aliases.end(), kChampion) == 0) {
    report_missing_champion(model.model, model.version, console);
  }
  return model;
}

ServedModel resolve_served_model(CoordinatorClient& link,
                                 const std::string& reference,
                                 const Console& console) {
  ServedModel model = find_served_model(link, reference);
  if (model.is_fallback) {
    report_missing_champion(model.model, model.version, console);
  }
  return model;
}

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
  const ServedModel version = resolve_served_model(link, name, console);
  report(reference_of(version));
  return {reference_of(version), fetch_model(link, version.file)};
}

BlobRef file_of(const wire::ModelDetails& model) {
  return {wire::digest_from(model.file_sha256, "the model file's digest"),
          static_cast<std::uint64_t>(model.file_bytes)};
}

}  // namespace gradmill::client
