// What a training came to: its model file, and whether that is to be trusted.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "evaluation/scores.h"
#include "formats/model_file.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// The round whose weights are the result of a job.
struct Outcome {
  std::string job;  ///< Empty: it ran without a coordinator.
  std::uint32_t round = 0;
  std::optional<double> validation_error{};
  Metrics metrics{};
};

/// Of the classes; none for amounts.
[[nodiscard]] std::vector<std::string> labels_of(const TrainingPlan& plan);

/// What is trained of a job's weights after a round: all, or the members of an ensemble so far.
[[nodiscard]] std::string_view trained_part(const TrainingPlan& plan,
                                            std::uint32_t round,
                                            std::string_view weights);

/// The model without its parameters. Whoever writes the file, it has the same bytes. Throws
/// Error(kNotFound) for a search that has no member yet.
[[nodiscard]] formats::ModelFile model_frame(const JobSpecification& specification,
                                             const Outcome& outcome);

/// Throws Error(kInvalidInput) if the model of a job that check_specification() has seen could not
/// be written. Labels and encoder have bounds of their own, but a file has both, and escapes them.
void check_model_fits_file(const JobSpecification& specification);

/// Those that a model's file has; none if it has none that can be read.
[[nodiscard]] Metrics metrics_in(const formats::ModelFile& model);

/// Name and value of each hyper-parameter that a model's file has.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> rule_in(
    const formats::ModelFile& model);

/// The metric that the training of the model was told to judge by; empty if its file names none
/// that `objective` has.
[[nodiscard]] std::string metric_in(const formats::ModelFile& model, ml::Objective objective);

/// A sentence for people if the result is no better than guessing, or the training ended far worse
/// than it once was; else empty. `errors` are those of the validated rounds, in order.
[[nodiscard]] std::string doubt_about(const TrainingPlan& plan,
                                      const Scores& scores,
                                      const Metrics& metrics,
                                      std::span<const double> errors);

}  // namespace gradmill::evaluation
