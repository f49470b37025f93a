#include "client/commands/prediction_input.h"

#include <algorithm>
#include <filesystem>
#include <iterator>

#include <fmt/core.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "client/commands/quick_exit.h"
#include "client/report/output_file.h"
#include "client/sdk/link/cluster_model.h"
#include "pipeline/read/idx_images.h"
#include "protocol/model_name.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

pipeline::ItemSet read_image_items(const std::vector<std::string>& paths,
                                   const ItemOptions& options,
                                   const std::string& output,
                                   const Console& console,
                                   Diagnostics& warnings) {
  if (!options.text.empty() || !options.text_column.empty() || !options.label.empty() ||
      paths.front() == "-" || std::ranges::any_of(paths, pipeline::is_text_table_name)) {
    throw invalid_input(
        "the model takes images, not texts or tables; give image files or directories");
  }
  pipeline::ItemSet items;
  for (const std::string& path : paths) {
    if (pipeline::is_idx_image_file(path, table::local_files())) {
      check_not_input_file("--output", output, path);
      std::ranges::move(pipeline::read_idx_images(path, table::local_files()),
                        std::back_inserter(items));
    } else {
      check_outside_directory(output, path);
      std::ranges::move(pipeline::list_images({path}, warnings), std::back_inserter(items));
    }
  }
  std::error_code failure;
  const bool overwrites = std::filesystem::exists(output, failure);
  for (pipeline::Item& item : items) {
    if (overwrites && std::filesystem::equivalent(output, item.name, failure)) {
      throw invalid_input("--output: '" + output + "' is an input file; write to another file");
    }
    item.name = console.label_paths(item.name);
  }
  return items;
}

pipeline::ItemSet read_text_items(const model::Signature& signature,
                                  const std::vector<std::string>& paths,
                                  const ItemOptions& options,
                                  const std::string& output,
                                  Diagnostics& warnings) {
  if (!options.text.empty()) {
    return {pipeline::text_item(options.text)};
  }
  pipeline::ItemSet items;
  for (const std::string& path : paths) {
    if (pipeline::is_image_name(std::filesystem::path(path).filename().native())) {
      throw invalid_input("the model takes texts, not images; give a text file or a table");
    }
    if (std::error_code failure; path != "-" && !std::filesystem::exists(path, failure) &&
                                 failure != std::errc::permission_denied) {
      throw invalid_input(path +
                          ": no such file; to predict a text itself, use: predict MODEL --text " +
                          as_argument(path));
    }
    check_not_input_file("--output", output, path);
    const auto [files, ignored] = table::list_tables(path);
    if (!ignored.empty()) {
      warnings.push_back(table::ignored_files_note(ignored));
    }
    for (const std::string& file : files) {
      std::ranges::move(
          pipeline::read_texts(file, signature, {options.text_column, options.label}, warnings),
          std::back_inserter(items));
    }
  }
  return items;
}

pipeline::PredictionInput read_items(const InputArguments& arguments,
                                     const model::Signature& signature,
                                     const Console& console) {
  const auto& [paths, options, rows, output, labelled, row] = arguments;
  if (row) {
    throw invalid_input("--row applies only to tables; give files or --text");
  }
  if (!rows.keep.empty() || rows.reading.format != table::TextFormat() ||
      !rows.reading.sheet.empty()) {
    throw invalid_input(
        "the input is read as images or texts; --keep and parsing options such as --delimiter "
        "apply only to table rows");
  }
  const bool is_image = signature.backbone.value().input == InputKind::kImage;
  Diagnostics warnings;
  pipeline::ItemSet items = is_image ? read_image_items(paths, options, output, console, warnings)
                                     : read_text_items(signature, paths, options, output, warnings);
  if (items.empty()) {
    console.warn(warnings);
    throw invalid_input(
        paths.front() + ": contains no " +
        (is_image ? "images; expected JPEG, PNG, WebP, AVIF, HEIC, GIF, BMP or TIFF files"
                  : "texts"));
  }
  if (options.limit > 0 && options.limit < items.size()) {
    items.resize(options.limit);
  }
  return {.items = std::move(items), .warnings = std::move(warnings)};
}

pipeline::PredictionInput read_table_rows(const InputArguments& arguments,
                                          const model::Signature& signature,
                                          const Console& console) {
  const auto& [paths, options, rows, output, labelled, row] = arguments;
  for (const std::string& path : paths) {
    check_not_input_file("--output", output, path);
  }
  table::ReadOptions reading = pipeline::input_read_options(signature, rows.reading, rows.keep);
  if (row) {  // A typed row does not have the layout of the training file.
    reading.format = rows.reading.format.with_defaults(
        {.has_header = false, .na_values = reading.format.na_values});
  }
  const std::string name = row ? "--row" : paths.front() == "-" ? "stdin" : paths.front();
  pipeline::PredictionInput input = pipeline::identified_table_input(
      signature,
      row ? table::parse_table(*row, name, reading) : table::read_tables(paths, reading),
      name,
      rows.keep);

  const table::Header& header = signature.encoder.header();
  const bool is_by_position = !input.table.has_header || !header.has_header;
  if (!labelled && is_by_position && input.table.columns.size() == header.names.size()) {
    if (row) {
      throw invalid_input(fmt::format(
          "--row: has {} columns; the model takes {}; use --labelled if the row includes the label",
          header.names.size(),
          header.names.size() - header.targets.size()));
    }
    console.notify("column ",
                   quoted_name(header.targets.front()),
                   " is assumed to be the label and ignored; use --labelled to score against it");
  }
  return input;
}

/// Makes the value of --text the only row of a table.
pipeline::PredictionInput read_text_row(const InputArguments& arguments,
                                        const model::Signature& signature) {
  table::Table table;
  table.has_header = signature.encoder.header().has_header;
  table::Column& column = table.columns.emplace_back();
  column.name = signature.sole_text_column();
  require_input(
      !column.name.empty(),
      "--text requires a model whose only feature is a text column; give a table or --row");
  require_input(arguments.rows.reading.explicit_options.empty(),
                "parsing options such as --delimiter do not apply to --text");
  column.cells.append(std::vector{table::Cell::of_text(column.texts.intern(arguments.items.text))});
  return pipeline::identified_table_input(
      signature, std::move(table), "--text", arguments.rows.keep);
}

bool has_item_options(const ItemOptions& options, const std::string& output) {
  return !options.text_column.empty() || !options.label.empty() || options.limit > 0 ||
         output.ends_with(".npy");
}

}  // namespace

model::Signature fetch_signature(CoordinatorClient& link,
                                 const ServedModel& model,
                                 const InputArguments& arguments) {
  const auto has_table = [](const std::string& path) {
    return path == "-" ||
           std::ranges::any_of(table::list_table_files(path), pipeline::is_text_table_name);
  };
  const bool names_targets = model.layout.target_count > 1 ||
                             (!arguments.output.empty() && !arguments.output.ends_with(".npy"));
  const bool needs_file =
      !pipeline::takes_items(model) ||
      (model.has_encoder && (names_targets || (arguments.items.text.empty() &&
                                               std::ranges::any_of(arguments.paths, has_table))));
  return needs_file ? signature_of(link, model) : model::Signature::plain(model);
}

pipeline::PredictionInput read_input(const InputArguments& arguments,
                                     const ServedModel& model,
                                     const model::Signature& signature,
                                     const Console& console) {
  const QuickExit quick_exit(console);
  for (const std::string& path : arguments.paths) {
    if (!pipeline::takes_items(model)) {
      check_not_input_file("--output", arguments.output, path);
    }
  }
  reject_item_options(arguments.items, arguments.output, model);
  const bool has_text = !arguments.items.text.empty();
  if (has_text && !pipeline::takes_items(model)) {
    return read_text_row(arguments, signature);
  }
  const bool takes_images = model.backbone && model.backbone->input == InputKind::kImage;
  if (takes_images || has_text || has_item_options(arguments.items, arguments.output) ||
      !pipeline::reads_table_rows(model,
                                  table::list_table_files(arguments.paths.front()).front())) {
    return read_items(arguments, signature, console);
  }
  return read_table_rows(arguments, signature, console);
}

bool should_score(const InputArguments& arguments,
                  const pipeline::PredictionInput& input,
                  const ServedModel& model) {
  return arguments.labelled || !arguments.items.label.empty() ||
         pipeline::has_known_labels(input.items, model.labels);
}

void reject_item_options(const ItemOptions& options,
                         const std::string& output,
                         const ServedModel& model) {
  if (!pipeline::takes_items(model) && has_item_options(options, output)) {
    throw invalid_input(reference_of(model) +
                        " takes table rows; --text-column, --label, --limit and "
                        ".npy output apply only to images and texts");
  }
  if (options.top > 0 && model.layout.probabilities == 0) {
    throw invalid_input(model.labels.empty()
                            ? "--top requires a classifier with one label column"
                            : "--top: jobs keep only the most probable class of " +
                                  reference_of(model) + "; use the predict command");
  }
}

}  // namespace gradmill::client
