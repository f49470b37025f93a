#include "model/model_target.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <ranges>
#include <set>
#include <span>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "table/encode/encoder.h"

namespace gradmill::model {
namespace {

table::Header header_of(const formats::ModelFile& model) {
  return model.metadata.contains("encoder")
             ? table::Encoder::from_text(model.metadata_value("encoder")).header()
             : table::Header();
}

/// Makes a text fit into the name of a file or a registered model, without the need for quotes.
std::string as_name_part(std::string_view text) {
  constexpr std::size_t kBytesMax = 40;
  std::string part;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool continues_character = (byte & 0xC0U) == 0x80U;
    if (part.size() >= kBytesMax && !continues_character) {
      break;
    }
    if (byte >= 0x80U || std::isalnum(byte) != 0 || c == '-') {
      part += c;
    } else if (!part.empty() && !part.ends_with('_')) {
      part += '_';
    }
  }
  if (part.ends_with('_')) {
    part.pop_back();
  }
  return is_utf8(part) && !has_controls(part) ? part : "";
}

std::string first_few(std::span<const std::string> names) {
  constexpr std::size_t kShownMax = 3;
  std::string text;
  for (const std::string& name : names | std::views::take(kShownMax)) {
    text += (text.empty() ? "" : ", ") + quoted_value(name, 64);
  }
  return names.size() > kShownMax ? text + ", ..." : text;
}

}  // namespace

ModelTarget ModelTarget::of(const formats::ModelFile& model) {
  ModelTarget target;
  target.takes_images = model.backbone && model.backbone->info.input == InputKind::kImage;
  target.classes = formats::labels_of(model);
  if (target.classes.empty()) {
    target.task = model.members.empty()          ? Task::kEmbedding
                  : model.problem.is_multi_label ? Task::kMultiLabel
                                                 : Task::kRegression;
    target.values = model.members.empty() ? 0 : model.problem.target_count();
  }
  // Without a header, a new feature column changes the position of the last columns.
  if (const table::Header header = header_of(model);
      header.has_header || !std::ranges::ends_with(header.names, header.targets)) {
    target.columns = header.targets;
  }
  return target;
}

bool ModelTarget::matches(const ModelTarget& other) const {
  if (task != other.task || columns != other.columns || values != other.values ||
      takes_images != other.takes_images) {
    return false;
  }
  const std::set<std::string_view> own(classes.begin(), classes.end());
  const auto shared = static_cast<std::size_t>(std::ranges::count_if(
      other.classes, [&](const std::string& label) { return own.contains(label); }));
  return 2 * shared >= std::min(classes.size(), other.classes.size());
}

std::string ModelTarget::text() const {
  const std::string subject = !columns.empty()           ? first_few(columns)
                              : takes_images             ? "an image"
                              : task == Task::kEmbedding ? "a text"
                              : values > 1               ? fmt::format("{} unnamed columns", values)
                                                         : "an unnamed column";
  switch (task) {
    case Task::kClassification:
      return fmt::format("the class of {} ({})", subject, first_few(classes));
    case Task::kMultiLabel:
      return "the classes of " + subject;
    case Task::kRegression:
      return (values > 1 ? "the values of " : "the value of ") + subject;
    case Task::kEmbedding:
      break;
  }
  return "the embedding of " + subject;
}

std::string ModelTarget::choose_name(
    const std::string& name, const std::function<bool(const std::string&)>& is_usable) const {
  constexpr std::array kTaskNames = {"classification", "multilabel", "regression", "embedding"};
  const std::string task_name = kTaskNames.at(static_cast<std::size_t>(task));
  const std::string column = as_name_part(fmt::format("{}", fmt::join(columns, ",")));
  const std::string stem = name + '-' + (column.empty() ? task_name : column);
  for (const std::string& choice : {name, stem}) {
    if (is_usable(choice)) {
      return choice;
    }
  }
  if (std::string choice = stem + '-' + task_name; !column.empty() && is_usable(choice)) {
    return choice;
  }
  for (int number = 2;; ++number) {
    if (std::string choice = fmt::format("{}-{}", stem, number); is_usable(choice)) {
      return choice;
    }
  }
}

std::vector<std::string> names_to_replace(const std::string& name, const std::string& label) {
  const std::string column = as_name_part(label);
  return column.empty() ? std::vector{name} : std::vector{name, name + '-' + column};
}

bool is_other_column(const formats::ModelFile& model, const std::string& label) {
  const table::Header header = header_of(model);
  return std::ranges::contains(header.names, label) &&
         !std::ranges::contains(header.targets, label);
}

void check_promoted_target(const std::string& candidate,
                           const ModelTarget& candidate_target,
                           const std::string& incumbent,
                           const ModelTarget& incumbent_target) {
  if (!candidate_target.matches(incumbent_target)) {
    throw invalid_input(Diagnostic{
        .code = "promotion_refused",
        .message = fmt::format("{} predicts {}, but {} predicts {}",
                               candidate,
                               candidate_target.text(),
                               incumbent,
                               incumbent_target.text()),
        .remedy = {.option = "force",
                   .advice = "register it under another name, or promote it anyway with {}"}});
  }
}

}  // namespace gradmill::model
