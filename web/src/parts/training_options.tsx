// The optional settings of a training job.
import type { Training } from "../api/client";
import { CLASSIFICATION_METRICS, metricName, REGRESSION_METRICS } from "../metrics";
import { Collapsible, Select } from "./basics";

const NUMBER_FIELDS = [
  ["epochs", "Epochs"],
  ["batch_size", "Batch size"],
  ["learning_rate", "Learning rate"],
  ["budget_seconds", "Time budget (s)"],
] as const;

const metricsOf = (hasClasses: boolean) => (hasClasses ? CLASSIFICATION_METRICS : REGRESSION_METRICS);

/** Drops the options that were chosen for another kind of target. */
export const applicableOptions = (options: Training, hasClasses: boolean): Training => ({
  ...options,
  balanced: hasClasses && options.balanced,
  metric: metricsOf(hasClasses).find((metric) => metric === options.metric),
});

export function TrainingOptions({
  options,
  hasClasses,
  onChange,
}: {
  options: Training;
  hasClasses: boolean;
  onChange: (options: Training) => void;
}) {
  // Options are remembered per table, so the closed section must reveal that some are set.
  const count = Object.values(options).filter((value) => value && value !== "auto").length;
  return (
    <Collapsible plain title={`More options${count > 0 ? ` (${count} set)` : ""}`}>
      <p class="hint">
        Empty fields are chosen automatically. A time budget sizes a hyperparameter search to that time on one core.
      </p>
      <div class="grid">
        <Select<"auto" | "fast" | "accurate">
          name="Preset"
          value={options.preset ?? "auto"}
          options={[
            ["fast", "fast"],
            ["auto", "auto (default)"],
            ["accurate", "accurate"],
          ]}
          onChange={(preset) => onChange({ ...options, preset })}
        />
        <label>
          Model name
          <input
            placeholder="table-column"
            value={options.model}
            onInput={(event) => onChange({ ...options, model: event.currentTarget.value })}
          />
        </label>
        <Select
          name="Metric"
          value={options.metric ?? ""}
          options={[
            ["", "auto"],
            ...metricsOf(hasClasses).map((metric): [string, string] => [metric, metricName(metric)]),
          ]}
          onChange={(metric) => onChange({ ...options, metric })}
        />
        {NUMBER_FIELDS.map(([field, caption]) => (
          <label>
            {caption}
            <input
              type="number"
              min={0}
              step={field === "learning_rate" ? "any" : 1}
              placeholder="auto"
              defaultValue={options[field]}
              onInput={(event) => onChange({ ...options, [field]: event.currentTarget.valueAsNumber || undefined })}
            />
          </label>
        ))}
        {hasClasses && (
          <label class="tick">
            <input
              type="checkbox"
              checked={options.balanced}
              onChange={() => onChange({ ...options, balanced: !options.balanced })}
            />
            Balance class weights
          </label>
        )}
      </div>
    </Collapsible>
  );
}
