// Model evaluation: metrics, confusion matrix and residuals.
import { api, unwrap, modelParams, type Api } from "../api/client";
import { useQuery } from "../api/hooks";
import { baseMetric, higherIsBetter, metricName, metricText, metricValue } from "../metrics";
import { capitalized, number, percent, sentence } from "../text";
import { Card, KeyValues, Warning } from "./basics";
import { ConfusionMatrix, ResidualPlot } from "./plots";

type Props = { model: Api["ModelDetails"] };

function Residuals({ model }: Props) {
  const { data, error } = useQuery(
    () => unwrap(api.GET("/api/v1/models/{model}/residuals", modelParams(`${model.model}@${model.version}`))),
    [model.file_sha256],
  );
  return data ? <ResidualPlot of={data} /> : error ? <p class="hint">{sentence(error.message)}</p> : null;
}

/** Shows the accuracy of the majority-class baseline, for comparison with the model. */
function Baseline({ model: { labels, confusion } }: Props) {
  const rows = labels.map(() => 0);
  for (const cell of confusion!.counts) if (cell.label < rows.length) rows[cell.label] += cell.rows;
  const most = rows.reduce((a, b) => Math.max(a, b));
  return (
    <p class="hint">
      Baseline: always predicting “{labels[rows.indexOf(most)]}” gives an accuracy of{" "}
      {percent(most / rows.reduce((a, b) => a + b))}.
    </p>
  );
}

/** Compares the scores before and after fine-tuning, if the model has them. */
function FineTuning({ model: { metrics } }: Props) {
  const keys = Object.keys(metrics).filter((name) => name.startsWith("frozen_"));
  // After a tie, there is another metric, which has decided.
  const key = keys.find((name) => metrics[name] !== metrics[`fine_tuned_${baseMetric(name)}`]) ?? keys[0];
  if (!key) return null;
  const metric = baseMetric(key);
  const [frozen, tuned] = [metrics[key], metrics[`fine_tuned_${metric}`]];
  const gain = higherIsBetter(metric) ? tuned - frozen : frozen - tuned;
  return (
    <p>
      The {metricName(metric)} is <b>{metricValue(metric, frozen)}</b> with the frozen backbone and{" "}
      <b>{metricValue(metric, tuned)}</b> after fine-tuning.
      {gain !== 0 && ` The ${gain > 0 ? "fine-tuned" : "frozen"} model was kept.`}
    </p>
  );
}

/** Shows the scores on the rows whose features occur only once, if many others repeat. */
function Unrepeated({ model: { metrics } }: Props) {
  const keys = Object.keys(metrics).filter((name) => name.startsWith("unrepeated_") && name !== "unrepeated_rows");
  if (keys.length === 0) return null;
  return (
    <p>
      Many rows repeat. On {number(metrics.unrepeated_rows)} rows that do not:{" "}
      {keys.map((key) => metricText({ [baseMetric(key)]: metrics[key] })).join(", ")}.
    </p>
  );
}

/** Describes a model's `split`, which is "group NAME", "time NAME" or empty. */
const splitText = (split: string) =>
  `Estimated on ${split.replace(/^group/, "held-out values of").replace(/^time/, "the latest rows by") || "held-out rows"}.`;

export function Quality({ model }: Props) {
  const { accuracy, balanced_accuracy, auc, log_loss, mae, rmse, r2, hamming_loss, subset_accuracy } = model.metrics;
  const measured = (...names: string[]) =>
    Object.fromEntries(
      names
        .filter((name) => name in model.metrics)
        .map((name) => [capitalized(metricName(name)), metricValue(name, model.metrics[name])]),
    );
  const isWeighted = model.hyperparameters.some(({ name }) => name === "weighted");
  if (model.backbone && model.members === 0) {
    const { source, revision, input, embedding } = model.backbone;
    return (
      <Card title="Pretrained model">
        <KeyValues
          of={{
            Source: source,
            Revision: revision.slice(0, 12) || "–",
            Input: input,
            Classes: number(model.labels.length || null),
            "Embedding size": number(embedding || null),
          }}
        />
      </Card>
    );
  }
  return (
    <Card
      title="Evaluation"
      hint={accuracy == null && mae == null ? "This model has no evaluation metrics." : splitText(model.split)}
    >
      {[model.quality_warning, ...model.warnings].map((text) => (
        <Warning text={text} />
      ))}
      {accuracy != null && (
        <>
          <p>
            Accuracy: <b>{percent(accuracy)}</b>
          </p>
          <FineTuning model={model} />
          {!model.leaderboard && !isWeighted && !!model.confusion?.counts.length && model.labels.length > 0 && (
            <Baseline model={model} />
          )}
          <KeyValues
            of={{
              "Balanced accuracy": percent(balanced_accuracy),
              "AUC (1 is best)": number(auc),
              "Log loss (0 is best)": number(log_loss),
              ...(model.positive_class != null && { "Positive class": model.positive_class }),
              ...measured("threshold", "f1", "mcc", "average_precision"),
            }}
          />
        </>
      )}
      {hamming_loss != null && (
        <>
          <p>
            Accuracy per label: <b>{percent(1 - hamming_loss)}</b>
          </p>
          <KeyValues
            of={{ "All labels correct": percent(subset_accuracy), "Log loss (0 is best)": number(log_loss) }}
          />
        </>
      )}
      {mae != null && hamming_loss == null && (
        <>
          <p>
            Mean absolute error: <b>{number(mae)}</b>
          </p>
          <KeyValues of={{ "Variance explained (R²)": number(r2), RMSE: number(rmse), ...measured("rmsle", "mape") }} />
          <Residuals model={model} />
        </>
      )}
      <Unrepeated model={model} />
      {model.confusion && model.labels.length > 0 && (
        <ConfusionMatrix labels={model.labels} counts={model.confusion.counts} />
      )}
      {model.confusion && isWeighted && <p class="hint">These counts are rows. The metrics use sample weights.</p>}
    </Card>
  );
}
