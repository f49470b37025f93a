#include "client/link/promotion.h"

#include "client/link/lookups.h"
#include "wire/promotion_convert.h"

namespace gradmill::client {

wire::AliasMove promote(CoordinatorClient& link,
                        const engine::PromotionOptions& options,
                        const std::function<void(const engine::Promotion&)>& report) {
  const engine::PromotionSource source = {
      [&](const std::string& name) { return wire::version_summary_from(find_model(link, name)); },
      [&](const VersionSummary& version) {
        return wire::training_job_from(find_job(link, version.job), version);
      },
      [&](const BlobRef& blob) { return link.get_blob(blob); }};
  const engine::Promotion promotion = engine::prepare_promotion(source, options);
  report(promotion);
  const auto response = link.call(&Service::promoteModel, [&](auto& request) {
    request.reference = promotion.reference;
    request.alias_name = options.alias;
    request.force = options.force;
    if (promotion.measured) {
      request.__set_measured(wire::to_wire(*promotion.measured));
    }
  });
  return response.move;
}

}  // namespace gradmill::client
