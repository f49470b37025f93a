// The text output of `gradmill evaluate`.
#pragma once

#include <iosfwd>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace gradmill::client {

/// Prints the result of pipeline::evaluation_report() as tables. Groups show `group_metric`, or the
/// first metric if it is empty. Throws Error(kInvalidInput) if the report lacks it.
void write_evaluation(std::ostream& to,
                      const nlohmann::ordered_json& report,
                      const std::string& group_metric);

}  // namespace gradmill::client
