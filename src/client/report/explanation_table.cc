#include "client/report/explanation_table.h"

#include <ostream>
#include <string>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/description.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

std::string queued_text(const wire::ExplainJobResponse& job) {
  const bool predicts = job.kind == "prediction";
  if (job.waiting == 1) {
    return predicts ? "1 batch queued" : "1 task queued";
  }
  return std::to_string(job.waiting) + (predicts ? " batches queued" : " tasks queued");
}

}  // namespace

void write_explanation(std::ostream& to, const wire::ExplainJobResponse& job, Format format) {
  if (format == Format::kJson) {
    write_json(to, wire::to_json(job));
    return;
  }
  to << "job " << plain_line(job.job_id) << ": " << wire::enum_name(job.state) << ", scheduling "
     << wire::enum_name(job.scheduling) << ", " << queued_text(job) << '\n';
  Table table = {{"NODE"},
                 {"ATTEMPTS", Table::Align::kRight},
                 {"QUEUED", Table::Align::kRight},
                 {"DONE", Table::Align::kRight},
                 {"TIME", Table::Align::kRight},
                 {"STATUS"}};
  for (const wire::NodeExplanation& node : job.nodes) {
    table.add({node.node,
               std::to_string(node.attempts),
               std::to_string(node.queued),
               std::to_string(node.tasks),
               node.__isset.recent_share ? fmt::format("{:.0f} %", 100 * node.recent_share) : "",
               node.reason.empty() ? node.message : node.reason + ": " + node.message});
  }
  table.write(to);
}

}  // namespace gradmill::client
