// Refits a model's intercepts, so that its predictions add up to the totals of its training rows.
//
// A generalised linear model has this *balance property* by construction (Wüthrich, 2020). Early
// stopping, dropout, bounded Newton steps and temperature scaling all break it.
//
// An *offset* is added to the logit of a class or label, to the logarithm of a non-negative target,
// or to any other target. All functions are pure, and bit-identical on every machine.
#pragma once

#include <span>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/inference/member.h"
#include "ml/problem.h"

namespace gradmill::ml {

/// Returns the offsets, [outputs], that balance a model.
///
/// `sample` has the model's finite probabilities or predicted values for some or all training rows.
/// `means`, [outputs], are the weighted class shares or mean targets of all training rows.
[[nodiscard]] std::vector<double> balancing_offsets(const Problem& problem,
                                                    const HeldOut& sample,
                                                    std::span<const double> means);

/// Returns whether the offsets belong in the members, which are averaged after the link function.
/// Otherwise they belong in the targets' standardisation, which all members share.
[[nodiscard]] bool has_logit_offsets(const Problem& problem);

// These apply `offsets`, which are [outputs] or empty, to the parts of a model.

[[nodiscard]] Problem shifted_problem(Problem problem, std::span<const double> offsets);
void shift_members(const Problem& problem,
                   std::span<const double> offsets,
                   std::span<WeightedMember> members);
/// `outputs` are probabilities or predicted values, [rows, outputs].
void shift_outputs(const Problem& problem,
                   std::span<const double> offsets,
                   std::span<double> outputs);

}  // namespace gradmill::ml
