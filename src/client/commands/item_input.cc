#include "client/commands/item_input.h"

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "base/plain_text.h"
#include "client/link/cluster_model.h"
#include "client/report/output_file.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

engine::ItemSet read_image_items(const std::vector<std::string>& paths,
                                 const ItemOptions& options,
                                 const std::string& output,
                                 const Console& console) {
  if (!options.text.empty() || !options.text_column.empty() || !options.label.empty() ||
      paths.front() == "-" || std::ranges::any_of(paths, engine::is_text_table_name)) {
    throw invalid_input(
        "the model takes images, not texts or tables; give image files or directories");
  }
  engine::ItemSet items = engine::list_images(paths);
  std::error_code failure;
  const bool overwrites = std::filesystem::exists(output, failure);
  for (engine::Item& item : items) {
    if (overwrites && std::filesystem::equivalent(output, item.name, failure)) {
      throw invalid_input("--output: '" + output + "' is an input file; write to another file");
    }
    item.name = console.label_paths(item.name);
  }
  return items;
}

engine::ItemSet read_text_items(const model::Signature& signature,
                                const std::vector<std::string>& paths,
                                const ItemOptions& options,
                                const std::string& output) {
  if (!options.text.empty()) {
    return {engine::text_item(options.text)};
  }
  engine::ItemSet items;
  for (const std::string& path : paths) {
    if (engine::is_image_name(std::filesystem::path(path).filename().native())) {
      throw invalid_input("the model takes texts, not images; give a text file or a table");
    }
    if (std::error_code failure; path != "-" && !std::filesystem::exists(path, failure) &&
                                 failure != std::errc::permission_denied) {
      throw invalid_input(path +
                          ": no such file; to predict a text itself, use: predict MODEL --text " +
                          as_argument(path));
    }
    check_not_input_file("--output", output, path);
    for (const std::string& file : table::list_table_files(path)) {
      std::ranges::move(engine::read_texts(file, signature, {options.text_column, options.label}),
                        std::back_inserter(items));
    }
  }
  return items;
}

}  // namespace

bool takes_items(const ServedModel& model) {
  return model.backbone &&
         (model.backbone->input != InputKind::kTextTable || model.layout.embedding > 0);
}

void reject_item_options(const ItemOptions& options,
                         const std::string& output,
                         const ServedModel& model) {
  if (options != ItemOptions() || output.ends_with(".npy")) {
    throw invalid_input(reference_of(model) +
                        " takes table rows; --text, --text-column, --label, --limit, --top and "
                        ".npy output apply only to images and texts");
  }
}

model::Signature item_signature(CoordinatorClient& link,
                                const ServedModel& model,
                                const std::vector<std::string>& paths,
                                const ItemOptions& options) {
  const auto has_table = [](const std::string& path) {
    return std::ranges::any_of(table::list_table_files(path), engine::is_text_table_name);
  };
  return model.has_encoder && options.text.empty() && std::ranges::any_of(paths, has_table)
             ? signature_of(link, model)
             : model::Signature::plain(model);
}

engine::ItemSet read_items(const model::Signature& signature,
                           const std::vector<std::string>& paths,
                           const ItemOptions& options,
                           const std::string& output,
                           const Console& console) {
  const bool is_image = signature.backbone.value().input == InputKind::kImage;
  engine::ItemSet items = is_image ? read_image_items(paths, options, output, console)
                                   : read_text_items(signature, paths, options, output);
  if (items.empty()) {
    throw invalid_input(
        paths.front() + ": contains no " +
        (is_image ? "images; expected JPEG, PNG, WebP, GIF, BMP or TIFF files" : "texts"));
  }
  if (options.limit > 0 && options.limit < items.size()) {
    items.resize(options.limit);
  }
  return items;
}

bool should_score(const engine::ItemSet& items, const ServedModel& model, bool is_requested) {
  if (!is_requested) {
    return engine::has_known_labels(items, model.labels);
  }
  if (model.labels.empty()) {
    throw invalid_input(reference_of(model) + " is not a classifier; omit --labelled and --label");
  }
  if (std::ranges::none_of(items, [&](const engine::Item& item) {
        return engine::item_label(item, model.labels) < model.labels.size();
      })) {
    throw invalid_input("no input is labelled with a class of " + reference_of(model) +
                        "; put images in a folder per class, or choose a column with --label");
  }
  return true;
}

}  // namespace gradmill::client
