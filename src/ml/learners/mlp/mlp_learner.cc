#include "ml/learners/mlp/mlp_learner.h"

#include "base/json_codec.h"
#include "base/number_text.h"
#include "ml/config/config_check.h"
#include "ml/config/config_fields.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/learners/mlp/growth.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/learners/mlp/mlp_rounds.h"
#include "ml/parameter_bytes.h"
#include "ml/training/samples.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

template <class T>
std::string with_scaled_outputs(std::string_view bytes, const MemberSpec& spec, double factor) {
  const Topology& topology = spec.topology;
  std::vector<T> parameters = parameters_from<T>(bytes);
  const LayerView last = layer_views(topology).back();
  for (std::size_t n = last.weight; n < last.bias + last.out; ++n) {
    parameters[n] = static_cast<T>(parameters[n] * factor);
  }
  if (topology.layers() == 1) {  // The embeddings are then added to the outputs.
    for (T& value : std::span(parameters).subspan(spec.dense_size(), spec.embedding_size())) {
      value = static_cast<T>(value * factor);
    }
  }
  return bytes_from<T>(parameters);
}

}  // namespace

LearnerPtr MlpLearner::from_settings(const nlohmann::json& settings) {
  TrainingConfig config;
  JsonMapping::read(settings, config);
  check_config(config);
  return std::make_shared<const MlpLearner>(std::move(config));
}

nlohmann::json MlpLearner::settings() const { return JsonMapping::write(config_); }

HyperparameterValues MlpLearner::hyperparameters() const {
  HyperparameterValues all;
  all.emplace_back("optimizer", name_of(config_.optimizer));
  for (const Hyperparameter& parameter : ml::hyperparameters()) {
    const double value = parameter.get(config_);
    if (parameter.applies_to(config_.optimizer) && !(parameter.zero_disables && value == 0)) {
      all.emplace_back(parameter.name,
                       parameter.range.whole ? std::to_string(static_cast<std::uint64_t>(value))
                                             : number_text(value));
    }
  }
  if (config_.optimizer != Optimizer::kGd) {
    all.emplace_back("schedule", name_of(config_.schedule));
  }
  return all;
}

nlohmann::ordered_json MlpLearner::summary() const {
  const std::vector<std::uint32_t>& units = config_.topology.units;
  return {{"hidden", std::vector(units.begin() + 1, units.end() - 1)},
          {"epochs", config_.epochs},
          {"learning_rate", config_.learning_rate},
          {"dropout", config_.dropout},
          {"weight_decay", config_.weight_decay},
          {"frequency", config_.inputs.periodic_fields() > 0 ? config_.frequency_max : 0},
          {"link", kLinkNames.at(static_cast<std::size_t>(config_.output.link))}};
}

FitCost MlpLearner::cost(std::uint64_t rows) const {
  return {fit_work(config_, rows),
          member_spec(config_).parameter_size(),
          checkpoint_bytes_max(config_),
          network_latency(member_spec(config_))};
}

LearnerData MlpLearner::prepare(const BorrowedShard& shard) const {
  BorrowedShard rows = shard;
  if (config_.inputs.empty()) {  // Only compact rows are read in place.
    rows.owner = nullptr;
  }
  const auto samples = std::make_shared<const Samples>(prepare_samples(rows, config_));
  return {samples, samples->bytes(), rows.owner};
}

std::string MlpLearner::data_key() const { return samples_key(config_); }

FitResult MlpLearner::fit(const LearnerData& data,
                          const FitRequest& request,
                          std::string_view checkpoint,
                          const FitControl& control) const {
  return run_fit(config_,
                 *static_cast<const Samples*>(data.rows.get()),
                 encode_fit_request(request),
                 checkpoint,
                 control);
}

std::shared_ptr<const FitInRounds> MlpLearner::in_rounds() const { return mlp_in_rounds(config_); }

LearnerPtr MlpLearner::with_moments(const Standardization& moments) const {
  TrainingConfig config = config_;
  config.standardization = moments;
  return std::make_shared<const MlpLearner>(std::move(config));
}

bool MlpLearner::accepts(std::string_view parameters) const {
  return parameters.size() == network_bytes(config_) && all_finite(parameters, config_.precision);
}

MemberPtr MlpLearner::member(std::string_view parameters, double inverse_temperature) const {
  if (!parameters.empty() && parameters.size() != network_bytes(config_)) {
    throw Error(ErrorCode::kFailed, "the size of the weights does not match the job's topology");
  }
  if (parameters.empty() || inverse_temperature == 1) {
    return make_mlp_member(config_, std::string(parameters));
  }
  const auto scale = config_.precision == Precision::kFloat ? &with_scaled_outputs<float>
                                                            : &with_scaled_outputs<double>;
  return make_mlp_member(config_, scale(parameters, member_spec(config_), inverse_temperature));
}

bool MlpLearner::underfits(std::span<const FitRecord* const> fits, Growth growth) const {
  // A large table has only one fit per candidate, whose best epoch is partly chance.
  const double still_improving = growth == Growth::kGradual ? 0.75 : 0.9;
  double best_epochs = 0;
  for (const FitRecord* const record : fits) {
    best_epochs += record->best_epoch;
  }
  // If the candidate with sparse inputs wins, a small table is limited by noise, not by capacity.
  return (growth == Growth::kGradual || config_.input_l1 == 0) &&
         best_epochs >= still_improving * config_.epochs * static_cast<double>(fits.size());
}

LearnerPtr MlpLearner::larger(Growth growth) const {
  return std::make_shared<const MlpLearner>(growth == Growth::kAtOnce ? grown_config(config_)
                                                                      : widened_config(config_));
}

Portfolio mlp_portfolio(std::span<const TrainingConfig> configs) {
  Portfolio portfolio;
  for (TrainingConfig config : configs) {
    check_config(config);
    portfolio.candidates.push_back(std::make_shared<const MlpLearner>(std::move(config)));
  }
  return portfolio;
}

void register_mlp_learner() {
  register_learner(MlpMember::kLearner, &MlpLearner::from_settings);
  register_member_kind(MlpMember::kLearner, &MlpMember::loader);
}

}  // namespace gradmill::ml
