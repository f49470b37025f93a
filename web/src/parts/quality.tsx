// Model evaluation: metrics, confusion matrix and residuals.
import { api, unwrap, jobParams, type Api } from "../api/client";
import { useQuery, useMayOperate } from "../api/hooks";
import { baseMetric, higherIsBetter, metricName, metricValue } from "../metrics";
import { number, percent } from "../text";
import { Card, KeyValues, Table, Warning } from "./basics";
import { Chart } from "./chart";

type Props = { model: Api["ModelDetails"] };

function ConfusionMatrix({ model: { labels, confusion } }: Props) {
  const counts = confusion!.counts;
  if (labels.length > 10) {
    const worst = counts
      .filter((cell) => cell.label !== cell.predicted)
      .sort((a, b) => b.rows - a.rows)
      .slice(0, 8);
    return (
      <>
        <h3>Most frequent misclassifications</h3>
        <Table
          name="Misclassifications"
          rows={worst}
          empty="None."
          columns={{
            Actual: (cell) => labels[cell.label],
            Predicted: (cell) => labels[cell.predicted],
            "#Rows": (cell) => cell.rows,
          }}
        />
      </>
    );
  }
  const cell = (label: number, predicted: number) => {
    const line = counts.filter((cell) => cell.label === label);
    const rows = line.find((cell) => cell.predicted === predicted)?.rows ?? 0;
    const share = rows && rows / line.reduce((sum, cell) => sum + cell.rows, 0);
    return (
      <td
        style={{
          background: `color-mix(in srgb, var(${label === predicted ? "--accent" : "--bad"}) ${35 * Math.sqrt(share)}%, transparent)`,
        }}
      >
        {number(rows)}
      </td>
    );
  };
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label="Confusion matrix">
      <table class="matrix">
        <thead>
          <tr>
            <th>Actual&nbsp;↓ / Predicted&nbsp;→</th>
            {labels.map((label) => (
              <th>{label}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {labels.map((label, n) => (
            <tr>
              <th scope="row">{label}</th>
              {labels.map((_, k) => cell(n, k))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Residuals({ model }: Props) {
  const { data, error } = useQuery(async () => {
    const job = await unwrap(api.GET("/api/v1/jobs/{job_id}/specification", jobParams(model.job_id)));
    if (job.status.job_digest !== model.job_digest)
      throw new Error("the training job was deleted and its ID has been reused");
    return unwrap(api.GET("/api/v1/jobs/{job_id}/residuals", jobParams(model.job_id)));
  }, [model.job_digest]);
  if (!data) return error ? <p class="hint">Residuals are unavailable: {error.message}.</p> : null;
  const points = data.predicted
    .map((prediction, n): [number, number] => [prediction, data.actual[n] - prediction])
    .sort((a, b) => a[0] - b[0]);
  return (
    <>
      <h3>Residuals (one point per row; closer to 0 is better)</h3>
      <Chart kind="scatter" x="predicted" y="actual minus predicted" series={[{ name: "residuals", points }]} />
    </>
  );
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
  const key = Object.keys(metrics).find((name) => name.startsWith("frozen_"));
  if (!key) return null;
  const metric = baseMetric(key);
  const [frozen, tuned] = [metrics[key], metrics[`fine_tuned_${metric}`]];
  const gain = higherIsBetter(metric) ? tuned - frozen : frozen - tuned;
  const kept = gain > 0 ? "fine-tuned model" : gain < 0 ? "frozen model" : "model with the lower log loss";
  return (
    <p>
      The {metricName(metric)} is <b>{metricValue(metric, frozen)}</b> with the frozen backbone and{" "}
      <b>{metricValue(metric, tuned)}</b> after fine-tuning. The {kept} was kept.
    </p>
  );
}

/** Describes a model's `split`, which is "group NAME", "time NAME" or empty. */
const splitText = (split: string) =>
  `Estimated on ${split.replace(/^group/, "held-out values of").replace(/^time/, "the latest rows by") || "held-out rows"}.`;

export function Quality({ model }: Props) {
  const mayOperate = useMayOperate();
  const { accuracy, balanced_accuracy, auc, log_loss, mae, rmse, r2, hamming_loss, subset_accuracy } = model.metrics;
  const measured = (...names: string[]) =>
    Object.fromEntries(
      names
        .filter((name) => name in model.metrics)
        .map((name) => [
          metricName(name).replace(/^./, (first) => first.toUpperCase()),
          metricValue(name, model.metrics[name]),
        ]),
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
          <p class="verdict">
            Accuracy: <b>{percent(accuracy)}</b>
          </p>
          <FineTuning model={model} />
          {!isWeighted && !!model.confusion?.counts.length && model.labels.length > 0 && <Baseline model={model} />}
          <KeyValues
            of={{
              "Balanced accuracy": percent(balanced_accuracy),
              "AUC (1 is best)": number(auc, 3),
              "Log loss (0 is best)": number(log_loss, 3),
              ...(model.positive_class != null && { "Positive class": model.positive_class }),
              ...measured("threshold", "f1", "mcc", "average_precision"),
            }}
          />
        </>
      )}
      {hamming_loss != null && (
        <>
          <p class="verdict">
            Accuracy per label: <b>{percent(1 - hamming_loss)}</b>
          </p>
          <KeyValues
            of={{ "All labels correct": percent(subset_accuracy), "Log loss (0 is best)": number(log_loss, 3) }}
          />
        </>
      )}
      {mae != null && hamming_loss == null && (
        <>
          <p class="verdict">
            Mean absolute error: <b>{number(mae, 3)}</b>
          </p>
          <KeyValues
            of={{ "Variance explained (R²)": percent(r2), RMSE: number(rmse), ...measured("rmsle", "mape") }}
          />
          {mayOperate && model.job_id && <Residuals model={model} />}
        </>
      )}
      {model.confusion && model.labels.length > 0 && <ConfusionMatrix model={model} />}
      {model.confusion && isWeighted && <p class="hint">These counts are rows. The metrics use sample weights.</p>}
    </Card>
  );
}
