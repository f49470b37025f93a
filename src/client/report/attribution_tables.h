// The output of `gradmill explain`.
#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <vector>

#include "client/request/request.h"
#include "gradmill/explanation.h"

namespace gradmill::client {

/// Prints the ranking of the columns.
void write_importance(std::ostream& to,
                      const ImportanceResult& result,
                      std::size_t repeats,
                      Format format);

/// One of a model's outputs, with its name for display.
struct NamedOutput {
  std::size_t index = 0;
  std::string name;
};

/// Prints the contributions to each of `outputs`, the largest magnitude first.
void write_shapley_values(std::ostream& to,
                          const ShapleyResult& result,
                          const std::vector<NamedOutput>& outputs,
                          Format format);

/// Prints the mean of each of `outputs` for each value of the column.
void write_dependence(std::ostream& to,
                      const DependenceResult& result,
                      const std::vector<NamedOutput>& outputs,
                      Format format);

}  // namespace gradmill::client
