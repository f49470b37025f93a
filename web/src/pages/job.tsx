// The job details page: progress, result, timeline and log.
import { useEffect, useState } from "preact/hooks";
import { api, unwrap, jobParams, modelParams, type Api } from "../api/client";
import { isInBucket } from "../api/files";
import { useAction, useQuery, useMayOperate } from "../api/hooks";
import { useNodeNames } from "../api/nodes";
import { followJob, hasFits } from "../api/runs";
import { loadSpecification } from "../api/specification";
import { loadStored } from "../api/storage";
import { curveMetric, scoreByRound } from "../curves";
import { metricName, metricValue } from "../metrics";
import { Badge, Card, KeyValues, Collapsible, Pager, Table, Title, ErrorMessage, Warning } from "../parts/basics";
import { Chart } from "../parts/chart";
import { JobItems, MisclassifiedImages } from "../parts/job_items";
import { Leaderboard } from "../parts/leaderboard";
import { LearningCurves, TrainingLog } from "../parts/learning_curves";
import { paceText, Percentiles, Progress } from "../parts/progress";
import { PROMOTION_RULE, usePromotion } from "../parts/promotion";
import { Quality } from "../parts/quality";
import { Headline, ModelHeadline, ofBoard } from "../parts/result";
import { RoundsAndTasks } from "../parts/rounds";
import { RunDetails } from "../parts/run_details";
import { Timeline } from "../parts/timeline";
import { predictionText, TryIt } from "../parts/try_it";
import { adoptForm, formOf } from "../saved_form";
import { duration, link, number, percent, timeOfDay, words } from "../text";

type Job = Api["JobStatus"];
type Props = { job: Job };

const slowRefetch = (job: Job) => ({ topic: "jobs", key: job.job_id, pause: 1000 }) as const;

const jobUrl = (job: Job, part: string) => `/api/v1/jobs/${encodeURIComponent(job.job_id)}/${part}`;

const CANCEL_QUESTION =
  "Cancel this job? It cannot be resumed, but you can download any model that it has trained so far.";

function Controls({ job }: Props) {
  const { act, error } = useAction();
  const command = (verb: "pause" | "resume" | "cancel") =>
    act(() => unwrap(api.POST(`/api/v1/jobs/{job_id}:${verb}`, jobParams(job.job_id))));
  const remove = () =>
    act(() =>
      unwrap(api.DELETE("/api/v1/jobs/{job_id}", jobParams(job.job_id))).then(() => (location.hash = link("jobs"))),
    );
  const isPaused = job.state === "paused";
  const hasModel = job.ended && job.finished.some((round) => round.validation_error != null);
  const form = job.ended && !job.prediction && formOf(job.run.data);
  return (
    <>
      {hasModel && (
        <a class="button" download href={jobUrl(job, "output")}>
          {job.state === "succeeded" ? "Download model" : "Download partial model"}
        </a>
      )}
      {form && (
        <a class="button" href={link("train", form)} onClick={() => adoptForm(job)}>
          Edit and retrain
        </a>
      )}
      {job.resumable && <button onClick={() => command("resume")}>Resume</button>}
      {job.ended ? (
        <button onClick={() => confirm("Delete this job? Its model will be kept.") && remove()}>Delete</button>
      ) : (
        <>
          <button onClick={() => command(isPaused ? "resume" : "pause")}>{isPaused ? "Resume" : "Pause"}</button>
          <button onClick={() => confirm(CANCEL_QUESTION) && command("cancel")}>Cancel</button>
        </>
      )}
      <ErrorMessage error={error} />
    </>
  );
}

/** Offers to promote a new version while another version is the champion. */
function Promotion({ model, champion }: { model: Api["ModelDetails"]; champion: number }) {
  const { promote, field, outcome } = usePromotion(model.backbone?.input === "image");
  const mayOperate = useMayOperate();
  return (
    <>
      {champion > 0 && champion !== model.version && (
        <Card title={`Version ${champion} is still the champion`} hint={PROMOTION_RULE}>
          {mayOperate && (
            <div class="row fields">
              {field}
              <button onClick={() => promote(`${model.model}@${model.version}`)}>Promote this version</button>
            </div>
          )}
        </Card>
      )}
      {outcome}
    </>
  );
}

const useSpecification = (job: Job) => useQuery(() => loadSpecification(job.job_id), [job.job_digest, job.stage]).data;

/** Returns the warnings about the data that the job has read, for those who may see that data. */
function useDataWarnings(job: Job): Api["Diagnostic"][] {
  const mayOperate = useMayOperate();
  const { data } = useQuery(async () => {
    if (!mayOperate || job.stage !== "fitting" || !(await loadSpecification(job.job_id)).training?.schema) return [];
    return (await unwrap(api.GET("/api/v1/jobs/{job_id}/schema", jobParams(job.job_id)))).warnings;
  }, [mayOperate, job.job_digest, job.stage]);
  return data ?? [];
}

function Result({ job, version }: Props & { version: string }) {
  const { data, error } = useQuery(() => unwrap(api.GET("/api/v1/models/{model}", modelParams(version))), [version]);
  const ofData = useDataWarnings(job);
  // A model's copies of these warnings omit the cells and file names that the user must correct.
  const ofModel = data?.warnings.filter(({ code }) => !ofData.some((warning) => warning.code === code)) ?? [];
  return (
    <>
      <p class="notice good">
        The model is ready and registered as <a href={link("models", version)}>{version}</a>. Its page explains, tests
        and serves it.
      </p>
      {data && <ModelHeadline model={data} />}
      {data && <Promotion model={data} champion={job.champion} />}
      <ErrorMessage error={error} />
      <div class="pair">
        {data && (
          <>
            <Quality model={{ ...data, warnings: [...ofData, ...ofModel] }} />
            <TryIt version={version} />
          </>
        )}
      </div>
      {useMayOperate() && data && <MisclassifiedImages model={data} />}
    </>
  );
}

function DataWarnings({ job }: Props) {
  return (
    <>
      {useDataWarnings(job).map((warning) => (
        <Warning text={warning} />
      ))}
    </>
  );
}

const hasStarted = (fit: Api["FitStatus"]) => fit.curve.length > 0 || !!fit.training_log;

function Curves({ job }: Props) {
  const metric = curveMetric(job);
  if (hasFits(job))
    return (
      <>
        {job.state === "running" && !job.finished.length && !job.fits.some(hasStarted) && (
          <p class="hint">Training is starting. The curves appear after its first batches.</p>
        )}
        <TrainingLog job={job} />
        <LearningCurves job={job} metric={metric} />
      </>
    );
  return (
    <div class="pair">
      <Card title={`Validation ${metricName(metric)}`} hint="Measured on the validation set.">
        <Chart
          kind="steps"
          x="round"
          y={metricName(metric)}
          series={[{ name: "validation", points: scoreByRound(job) }]}
          kept={job.best_round ?? (job.state === "succeeded" ? job.round : null)}
          format={(value) => metricValue(metric, value)}
        />
      </Card>
      <Card title="Time" hint="Duration of each round.">
        <Chart
          kind="steps"
          x="round"
          y="time"
          series={[{ name: "duration", points: job.finished.map((round) => [round.round, round.seconds]) }]}
          format={duration}
        />
      </Card>
    </div>
  );
}

function Rows({ job }: Props) {
  const SIZE = 10;
  const { rows_done } = job.prediction!;
  const [chosen, setChosen] = useState<number>();
  const first = chosen ?? (job.ended ? 0 : Math.max(0, rows_done - SIZE));
  const { data, error } = useQuery(
    async () => ({
      first,
      ...(await unwrap(
        api.GET("/api/v1/jobs/{job_id}/predictions", {
          params: { path: { job_id: job.job_id }, query: { first_row: first, rows_max: SIZE } },
        }),
      )),
    }),
    [first, Math.min(rows_done, first + SIZE)],
  );
  return (
    <>
      <ErrorMessage error={error} />
      <Table
        name="Predictions"
        rows={data?.predictions}
        columns={{
          Row: (_, n) => number(data!.first + n + 1),
          Input: !!data?.names && ((_, n) => <span class="cut">{data.names![n]}</span>),
          Prediction: predictionText,
          "#Probability":
            !!data?.predictions.some(({ probability }) => probability != null) &&
            ((prediction) => percent(prediction.probability)),
        }}
      />
      <Pager
        onPrevious={first > 0 ? () => setChosen(Math.max(0, first - SIZE)) : undefined}
        onNext={first + SIZE < rows_done ? () => setChosen(first + SIZE) : undefined}
      />
    </>
  );
}

function Output({ job }: Props) {
  const { rows_done, accuracy, model, version, output } = job.prediction!;
  const [misclassified, setMisclassified] = useState(false);
  const details = useSpecification(job);
  const plan = details?.prediction;
  // Only operators may see a job's input data.
  const mayOperate = useMayOperate();
  const hasTable =
    !plan?.source && details?.stored_files === 1 && (plan?.backbone?.input ?? "text_table") === "text_table";
  const showsItems = mayOperate && !!plan?.backbone && plan.backbone.input !== "text_table" && plan.labels.length > 0;
  return (
    <Card title="Output">
      <KeyValues
        of={{
          Model: (
            <a href={link("models", `${model}@${version}`)}>
              {model}@{version}
            </a>
          ),
          Rows: number(rows_done),
          ...(accuracy != null && { Accuracy: percent(accuracy) }),
          ...(output && { "Stored as": output }),
        }}
      />
      {job.warnings.map((text) => (
        <Warning text={text} />
      ))}
      {mayOperate && plan && job.state === "succeeded" && !isInBucket(output ?? "") && (
        <div class="row">
          <a class="button main" download href={jobUrl(job, hasTable ? "table" : "output")}>
            Download predictions
          </a>
          {hasTable && <span class="hint">A CSV copy of the input with a prediction added to each row.</span>}
          {hasTable && (
            <a download href={jobUrl(job, "output")}>
              Without the input
            </a>
          )}
        </div>
      )}
      {showsItems && plan.labelled && (
        <label class="tick">
          <input type="checkbox" checked={misclassified} onChange={() => setMisclassified(!misclassified)} />
          Only misclassified
        </label>
      )}
      {showsItems ? (
        <JobItems key={`${misclassified}`} job={job.job_id} misclassified={misclassified} />
      ) : (
        plan && !plan.source && <Rows job={job} />
      )}
    </Card>
  );
}

function Placement({ job }: Props) {
  const nameOf = useNodeNames();
  const { data } = useQuery(
    () => unwrap(api.GET("/api/v1/jobs/{job_id}/explanation", jobParams(job.job_id))),
    [],
    slowRefetch(job),
  );
  return (
    <Table
      name="Placement"
      rows={data?.nodes}
      empty="There are no nodes."
      columns={{
        Node: (node) => nameOf(node.node),
        "#Tasks done": (node) => number(node.tasks),
        "#Share of node time": (node) => percent(node.recent_share),
        Status: (node) => node.message,
      }}
    />
  );
}

function Statistics({ job }: Props) {
  const { data } = useQuery(
    () => unwrap(api.GET("/api/v1/jobs/{job_id}/statistics", jobParams(job.job_id))),
    [],
    slowRefetch(job),
  );
  return data?.tasks ? (
    <Percentiles of={data.tasks} what="Tasks" />
  ) : (
    <p class="hint">{data && "No statistics are available."}</p>
  );
}

/** Appends new log events to `before` and returns the last 200. */
async function tail(job_id: string, before: Api["JobEvent"][] = []): Promise<Api["JobEvent"][]> {
  const { events } = await unwrap(
    api.GET("/api/v1/jobs/{job_id}/logs", {
      params: { path: { job_id }, query: { after: before.at(-1)?.sequence, last: 200 } },
    }),
  );
  return before.concat(events).slice(-200);
}

function Log({ job }: Props) {
  const nameOf = useNodeNames();
  const { data = [] } = useQuery<Api["JobEvent"][]>((before) => tail(job.job_id, before), [], slowRefetch(job));
  return (
    <div class="tall">
      <Table
        name="Log"
        rows={[...data].reverse()}
        columns={{
          Time: (event) => timeOfDay(event.time),
          Event: (event) => <span class={event.level}>{words(event.event)}</span>,
          "#Round": (event) => event.round,
          Node: (event) => nameOf(event.node),
          Details: (event) => event.message ?? event.reason,
        }}
      />
    </div>
  );
}

export function JobPage({ id }: { id: string }) {
  // Rendering competes with local nodes for CPU, so refresh less often after the first ten seconds.
  const [pause, setPause] = useState(400);
  // Epochs cause no change events, so running fits are polled.
  const [always, setAlways] = useState(false);
  const { data: job, error } = useQuery<Job>((before) => followJob(id, before), [], {
    topic: "jobs",
    key: id,
    pause,
    always,
  });
  useEffect(() => setAlways(hasFits(job) && job?.state === "running"), [job]);
  useEffect(() => setPause(job && Date.now() - Date.parse(job.submitted!) > 10_000 ? 1500 : 400), [job]);
  const mayOperate = useMayOperate();
  if (!job)
    return (
      <>
        <Title text={id} />
        <ErrorMessage error={error} />
      </>
    );
  return (
    <>
      <Title text={job.run.name}>{mayOperate && <Controls job={job} />}</Title>
      <RunDetails job={job} />
      <div class="row">
        <span role="status">
          <Badge word={job.state} />
        </span>
        <Progress job={job} />
        <span class="hint">{paceText(job)}</span>
      </div>
      <Warning
        text={
          job.notice ||
          (job.state === "pending" && job.ahead > 0
            ? `queued behind ${job.ahead} ${job.ahead === 1 ? "job" : "jobs"}`
            : "")
        }
      />
      {loadStored<Api["Diagnostic"][]>(`warnings of ${id}`)?.map((text) => (
        <Warning text={text} />
      ))}
      {!job.registered && <DataWarnings job={job} />}
      {job.state === "failed" && <ErrorMessage error={{ message: job.message, diagnostic: job.cause }} />}
      {job.reason === "upgraded" && <Warning text={job.message} />}
      {job.registered && <Result job={job} version={job.registered} />}
      {!job.registered && !job.prediction && job.state === "succeeded" && (
        <Headline
          metric={job.metric_name}
          {...ofBoard(job.leaderboard)}
          metrics={job.metrics}
          rows={job.training_rows}
        />
      )}
      <Leaderboard of={job.leaderboard ?? job.provisional_leaderboard} />
      {job.prediction ? <Output job={job} /> : job.stage === "fitting" && <Curves job={job} />}
      {job.stage === "fitting" && <RoundsAndTasks job={job} />}
      <Timeline job={id} isLive={job.state === "running"} />
      <Collapsible title="Task placement">
        <Placement job={job} />
      </Collapsible>
      <Collapsible title="Statistics">
        <Statistics job={job} />
      </Collapsible>
      <Collapsible title="Log">
        <Log job={job} />
      </Collapsible>
    </>
  );
}
