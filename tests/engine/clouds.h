// Small tables that a model can learn.
#pragma once

#include <cmath>
#include <deque>
#include <string>
#include <vector>

#include "engine/local_prediction.h"
#include "engine/local_training.h"
#include "table/table_file.h"

namespace gradmill::engine {

/// Rows of a table with a number, a word and a gap here and there, that say which kind a row is of:
/// `elm`, `ash` or `fir`.
inline std::vector<std::string> rows_of_kinds(int rows) {
  const std::vector<std::string> kinds = {"elm", "ash", "fir"};
  std::vector<std::string> all;
  for (int n = 0; n < rows; ++n) {
    const int kind = n % 3;
    const double size = 10 * kind + std::sin(n) * 3;
    all.push_back((n % 11 == 5 ? "" : std::to_string(size)) + "," + (n % 2 == 0 ? "red" : "blue") +
                  "," + std::to_string(kind * kind + std::cos(n) / 2) + "," + kinds[kind]);
  }
  return all;
}

inline std::string text_of(const std::vector<std::string>& rows) {
  std::string text = "size,colour,\"x, in m\",kind\n";
  for (const std::string& row : rows) {
    text += row + "\n";
  }
  return text;
}

/// The recipe, on networks that are small enough for a sanitizer.
inline TrainingWishes small_recipe() {
  TrainingWishes wishes;
  wishes.rule.optimizer = ml::Optimizer::kAdam;
  wishes.rule.schedule = ml::Schedule::kCosine;
  wishes.rule.members = 4;
  wishes.rule.epochs = 40;
  wishes.rule.eta = 0.005;
  wishes.hidden = {16, 16};
  wishes.given = {"members", "hidden", "epochs", "eta"};
  return wishes;
}

inline TrainingWishes small_rounds() {
  TrainingWishes wishes = small_recipe();
  wishes.rule.members = 0;
  wishes.rule.epochs = 10;
  wishes.rule.batch_size = 16;
  wishes.rounds = 6;
  wishes.standardize = Standardize::kAsked;
  return wishes;
}

/// Of files with these contents.
inline TrainingJob job_of(const std::vector<std::string>& texts,
                          const TrainingWishes& wishes = small_recipe(),
                          const std::string& validation = "") {
  std::deque<table::TableFile> kept;
  DataFiles files;
  for (const std::string& text : texts) {
    files.training.push_back(kept.emplace_back(text).path());
  }
  if (!validation.empty()) {
    files.validation.push_back(kept.emplace_back(validation).path());
  }
  return make_training_job(read_data_set(files), wishes);
}

inline formats::ModelFile model_of(const TrainingJob& job, const LocalOptions& options = {}) {
  const LocalResult result = train_locally(job, options);
  formats::ModelFile model = evaluation::model_frame(job.specification, result.outcome);
  model.parameters = evaluation::trained_part(
      job.specification.training(), result.outcome.round, *result.weights.bytes);
  return model;
}

inline Metrics metrics_on(const formats::ModelFile& file, const std::string& text) {
  const LocalModel model(file, "model");
  table::Table table = table::table_of(text);
  model.signature().adopt(table, "table");
  return model.measure(table, 1);
}

}  // namespace gradmill::engine
