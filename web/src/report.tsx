// The entry point of the self-contained report, which notebooks also embed; see vite.config.js.
import { render } from "preact";
import type { Api } from "./api/client";
import { Card, Warning } from "./parts/basics";
import { EvaluationResults } from "./parts/evaluation_results";
import { Leaderboard } from "./parts/leaderboard";
import { ImportancePlot } from "./parts/plots";
import { Headline, ofBoard } from "./parts/result";
import { counted, date } from "./text";
import "./style.css";

type Training = Api["TrainingSummary"];

/** `suffix` tells the cards of several models apart. */
function TrainingDetails({ of, suffix = "" }: { of: Training; suffix?: string }) {
  return (
    <>
      {of.warnings.length > 0 && (
        <Card title={`Warnings from training${suffix}`}>
          {of.warnings.map((warning) => (
            <Warning text={warning} />
          ))}
        </Card>
      )}
      {of.importance && <ImportancePlot of={of.importance} title={`Feature importance${suffix}`} />}
      <Leaderboard of={of.leaderboard} title={`Leaderboard${suffix}`} />
    </>
  );
}

function EvaluationReport({ of, created }: { of: Api["Evaluation"]; created: string }) {
  const [{ metrics, training }] = of.models;
  const targets = training?.targets.join(", ");
  const values = Object.fromEntries(Object.entries(metrics).map(([name, { value }]) => [name, value]));
  const metric = training?.leaderboard?.metric ?? (of.task === "classification" ? "log_loss" : "rmse");
  document.title = `Evaluation of ${of.models.map(({ model }) => model).join(", ")}`;
  return (
    <>
      <h1>{document.title}</h1>
      <p class="hint">
        {targets && `Predicting ${targets}. `}Tested on {counted(of.rows, "row")}
        {of.data && ` of ${of.data}`}. Report made by gradmill on {date(created)}.
      </p>
      {of.models.length === 1 && (
        <Headline metrics={values} metric={metric} baseline={of.baseline[metric]} rows={training?.rows ?? 0} />
      )}
      <EvaluationResults of={of} />
      {of.models.map(
        ({ model, training }) =>
          training && <TrainingDetails of={training} suffix={of.models.length > 1 ? ` of ${model}` : ""} />,
      )}
    </>
  );
}

function ModelReport({ of }: { of: Training & { title?: string } }) {
  return (
    <>
      <h1>
        {of.title ?? "Model"}
        {of.targets.length > 0 && ` for ${of.targets.join(", ")}`}
      </h1>
      <Headline {...ofBoard(of.leaderboard)} metrics={of.metrics} rows={of.rows} />
      <TrainingDetails of={of} />
    </>
  );
}

const source = document.getElementById("content")!;
const content: Api["Evaluation"] | Api["Leaderboard"] | Training = JSON.parse(source.textContent!);
const created = new Date(1000 * +source.dataset.created!).toISOString();
const main = document.querySelector("main")!;
render(
  "models" in content ? (
    <EvaluationReport of={content} created={created} />
  ) : "candidates" in content ? (
    <Leaderboard of={content} />
  ) : (
    <ModelReport of={content} />
  ),
  main,
);
// In a notebook, the frame is as high as its content.
const frame = window.frameElement as HTMLElement | null;
if (frame) {
  main.className = "framed";
  new ResizeObserver(() => (frame.style.height = `${Math.ceil(main.getBoundingClientRect().height)}px`)).observe(main);
}
