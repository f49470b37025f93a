// The options of gradmill::evaluate().
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gradmill {

struct EvaluationOptions {
  std::string by{};  ///< A column with up to 100 values, each of which gets results of its own.
  std::vector<std::string> groups{};  ///< Instead of `by`: the group of each row.
  /// The column of sample weights. By default, it is the one that a model was trained with.
  std::string weight{};
  std::vector<double> weights{};  ///< Instead of `weight`: a non-negative weight for each row.
  /// The number of bootstrap resamples, up to 10,000; 0 omits the intervals. Large data gets fewer.
  std::size_t resamples = 1000;
  std::uint64_t seed = 1;
};

}  // namespace gradmill
