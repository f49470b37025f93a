// The captions and hints of the training options in forms.
import type { Training } from "./api/client";
import { capitalized, words } from "./text";

/** The fields of a training request that are not training options. */
type Submission =
  | "job_id"
  | "call_id"
  | "data_id"
  | "validation_id"
  | "model"
  | "priority"
  | "weight"
  | "nodes"
  | "name"
  | "tags"
  | "note";

/** The type check fails if an option has no text. One without a hint has a control of its own. */
export const FORM_TEXT: Record<Exclude<keyof Training, Submission>, [caption: string, hint?: string]> = {
  delimiter: ["Delimiter", "The character between fields, or “tab” or “space”."],
  decimal: ["Decimal separator", "A point or a comma."],
  header: ["First row has names", "Choose “no” if the table starts with data."],
  encoding: ["Character encoding", "UTF-8 by default. For example, cp1252 or shift_jis."],
  na_values: ["Missing-value markers", "Separated by commas. They replace the usual ones, such as NA and NULL."],
  date_format: ["Date format", "For example, %d/%m/%Y for 31/12/2025."],
  sheet: ["Worksheet", "The sheet to read from an Excel workbook."],
  on_bad_rows: ["Malformed rows", "Whether a row with the wrong number of fields is an error, or is skipped."],
  label: ["Column to predict"],
  ignore: ["Ignored columns"],
  as: ["Column types"],
  task: ["Task"],
  group: ["Group column"],
  time: ["Time column"],
  backbone: ["Backbone"],
  architecture: ["Architecture"],
  fine_tune: ["Fine-tune"],
  sample_weight: ["Weight column", "A column that says how much each row counts."],
  preset: [
    "Preset",
    "“fast” trains one small ensemble. “accurate” and “best” compare more candidates, and take longer.",
  ],
  strategy: ["Strategy", "An ensemble of separate models, or one network that all nodes train together in rounds."],
  learners: ["Kinds of model", "“mlp” for neural networks, “trees” for boosted trees, or both with a comma."],
  metric: ["Metric", "The score by which candidates are chosen. By default, log loss or RMSE."],
  positive_class: ["Positive class", "The class that F1, precision and thresholds refer to."],
  class_weight: ["Class weights", "“balanced” gives rare classes more weight. You can also write yes=5,no=1."],
  budget: ["Time budget", "Tries as many candidates as fit into this time, such as 10min."],
  search: ["Further candidates", "How many candidates to try in addition to those of the preset."],
  recipe_from: [
    "Repeat a model's recipe",
    "The name of a model whose columns, options and candidates are reused without a search.",
  ],
  max_latency: [
    "Time limit per prediction",
    "Keeps the model fast enough to predict one row in this time, such as 20us.",
  ],
  monotone: ["Monotonic columns", "For example, area=increasing,age=decreasing. Only trees are then trained."],
  members: ["Members per candidate", "Each member holds out one fold for cross-validation."],
  epochs: ["Epochs", "Passes over the training data."],
  learning_rate: ["Learning rate", "Lower it if training diverges."],
  batch_size: ["Batch size", "Rows per step of the optimiser."],
  seed: ["Random seed", "The same seed gives exactly the same model."],
  hidden: ["Hidden layers", "The size of each layer, such as 256,128."],
  activation: ["Activation function", "Applied after each hidden layer."],
  precision: ["Floating-point precision", "Double precision is slower, and rarely more accurate."],
  objective: ["Loss function", "Usually follows from the task."],
  targets: ["Number of targets", "Predicts this many of the last columns."],
  classes: ["Number of classes", "Only for labels that count from 0."],
  image_size: ["Image size", "The width and height, in pixels, to which images are resized."],
  augmentation: ["Augmentation", "Random crops and flips of the training images."],
  shards: ["Shards", "How many parts of the images train at once."],
  rounds: ["Rounds", "Trains one network, and averages the nodes' updates this many times."],
  steps_per_round: ["Steps per round", "How long each shard trains between two averages."],
  standardize: ["Standardise features", "Scales each feature to mean 0 and variance 1 when training in rounds."],
  server_optimizer: ["Optimiser between rounds", "How the averaged update of a round is applied."],
  server_learning_rate: ["Step size between rounds", "Multiplies the averaged update of a round."],
  server_momentum: ["Momentum between rounds", "The share of the previous round's update that carries over."],
  validate_every: ["Rounds per validation", "Validating less often saves time."],
  early_stop: ["Patience in rounds", "Stops after this many rounds without improvement, and keeps the best round."],
  optimizer: ["Optimiser", "Adam suits most data. “gd” is plain gradient descent in rounds."],
  schedule: ["Schedule", "How the learning rate changes during training."],
  weight_decay: ["Weight decay", "Shrinks the weights at every step, against overfitting."],
  label_smoothing: ["Label smoothing", "The share of probability that is spread over all classes, such as 0.1."],
  dropout: ["Dropout", "The share of hidden units that each step ignores."],
  dropout_anneal: ["Fade out dropout", "The last part of training, from 0 to 1, in which dropout falls to zero."],
  smooth_start: ["Initial weight of raw inputs", "Scales the first weights of the inputs that are not bins."],
  output_init_scale: ["Initial weight of the output layer", "Small values start with nearly constant predictions."],
  embedding_rate: ["Embedding step size", "The learning rate of category and text embeddings."],
  category_dropout: ["Category dropout", "How often a category is treated as unknown during training."],
  text_dropout: ["Word dropout", "How often a term of a text is left out during training."],
  input_scale_rate: ["Input scale step size", "How fast the network learns a scale for each input. 0 turns that off."],
  input_l1: ["Input shrinkage", "An L1 penalty on the first layer, which removes useless inputs."],
  relevance_power: [
    "Relevance weighting",
    "How strongly inputs are scaled by their relevance to the target. 0 turns that off.",
  ],
  min_loss_change: ["Minimum loss change", "Plain gradient descent stops a task when its loss changes by less."],
  momentum: ["Momentum", "The share of the previous step that carries over."],
  lr_fan_in: ["Reference layer width", "Layers with more inputs than this learn more slowly. 0 turns that off."],
};

const textOf = (option: string) =>
  Object.hasOwn(FORM_TEXT, option) ? FORM_TEXT[option as keyof typeof FORM_TEXT] : [];

export const optionCaption = (option: string) => textOf(option)[0] ?? capitalized(words(option));
export const optionHint = (option: string) => textOf(option)[1];
