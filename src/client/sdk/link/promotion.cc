#include "client/sdk/link/promotion.h"

#include "client/sdk/link/lookups.h"
#include "wire/diagnostic_convert.h"
#include "wire/promotion_convert.h"

namespace gradmill::client {

wire::PromotionResult promote(CoordinatorClient& link,
                              const pipeline::PromotionOptions& options,
                              const std::string& path) {
  return promote(
      link, options, [&](const VersionSummary& /*version*/, const model::Signature& signature) {
        return pipeline::read_validation_data(path, signature);
      });
}

wire::PromotionResult promote(CoordinatorClient& link,
                              const pipeline::PromotionOptions& options,
                              const decltype(pipeline::PromotionSource::read)& read) {
  const pipeline::PromotionSource source = {
      [&](const std::string& name) { return wire::version_summary_from(find_model(link, name)); },
      [&](const VersionSummary& version) {
        return wire::training_job_from(find_job(link, version.job), version);
      },
      [&](const BlobRef& blob) { return link.get_blob(blob); },
      [&](const VersionSummary& version) {
        const std::string name = version.reference();
        return model::load_model(formats::decode_model(link.get_blob(version.file).bytes, name),
                                 name,
                                 model::Probabilities::kAll);
      },
      read};
  const pipeline::Promotion promotion = pipeline::check_promotion(source, options);
  const auto response = link.call(&Service::promoteModel, [&](auto& request) {
    request.reference = promotion.reference;
    request.alias_name = options.alias;
    request.force = options.force;
    if (promotion.incumbent) {
      request.__set_from_version(*promotion.incumbent);
    }
  });
  wire::PromotionResult result;
  result.reference = options.reference;
  result.move = response.move;
  result.notes = promotion.notes;
  result.warnings = wire::to_wire(promotion.warnings);
  return result;
}

wire::AliasMove roll_back(CoordinatorClient& link,
                          const std::string& model,
                          const std::string& alias) {
  const std::int64_t from = find_model(link, model + '@' + alias).version;
  const auto response = link.call(&Service::rollbackModel, [&](auto& request) {
    request.model = model;
    request.alias_name = alias;
    request.from_version = from;
  });
  return response.move;
}

}  // namespace gradmill::client
