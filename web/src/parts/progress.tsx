// Job progress, throughput and latency.
import type { Api } from "../api/client";
import { duration, number, percent } from "../text";
import { KeyValues, Table } from "./basics";

type Job = Pick<
  Api["JobSummary"],
  | "job_id"
  | "kind"
  | "state"
  | "prediction"
  | "round"
  | "rounds"
  | "seconds"
  | "stage"
  | "items"
  | "items_done"
  | "progress"
  | "submitted"
>;

const isEmbedding = (job: Job) => job.stage === "embedding";
export const stepOf = (job: Job) =>
  isEmbedding(job) ? "embedding" : ({ prediction: "row", training: "round" }[job.kind] ?? "fit");
const countsOf = (job: Job) =>
  job.prediction
    ? [job.prediction.rows_done, job.prediction.rows]
    : isEmbedding(job)
      ? [job.items_done, job.items]
      : [job.round, job.rounds];

// By job. Progress can fall, because speculative or lost work is discarded, but the bar must not.
const furthest = new Map<string, number>();

/** Returns the finished work and its total. The number of fits is only a bound, so they count as a fraction. */
function workOf(job: Job) {
  if (stepOf(job) !== "fit") return countsOf(job);
  const key = `${job.job_id} ${job.submitted}`;
  furthest.set(key, Math.max(job.progress, furthest.get(key) ?? 0));
  return [furthest.get(key)!, 1];
}

// Progress samples by job ID. A rate based on submission time would include paused and queued time.
const seen = new Map<string, { at: number; done: number }[]>();

function rateOf(job: Job): number | undefined {
  const [done] = workOf(job);
  if (job.state !== "running") {
    seen.delete(job.job_id);
    return job.seconds ? done / job.seconds : undefined;
  }
  const marks = (seen.get(job.job_id) ?? []).filter((mark) => mark.done <= done).slice(-40);
  if (marks.at(-1)?.done !== done) marks.push({ at: performance.now() / 1000, done });
  seen.set(job.job_id, marks);
  return marks.length > 1 ? (done - marks[0].done) / (marks.at(-1)!.at - marks[0].at) : undefined;
}

export function rateText(job: Job) {
  const rate = rateOf(job);
  return rate && stepOf(job) !== "fit" ? `${number(rate, 2)} ${stepOf(job)}s/s` : "–";
}

export function timeText(job: Job) {
  const [done, all] = workOf(job);
  const rate = rateOf(job);
  return job.seconds != null
    ? `took ${duration(job.seconds)}`
    : rate
      ? `${duration(Math.max(1, Math.round((all - done) / rate)))} left`
      : "–";
}

export function Progress({ job }: { job: Job }) {
  if (job.stage === "reading" || job.stage === "encoding")
    return (
      <span class="progress">
        <progress key="unknown" aria-label="Progress" {...(job.state !== "running" && { value: 0 })} />
        {job.stage} the data
      </span>
    );
  const [done, all] = workOf(job);
  return (
    <span class="progress">
      <progress aria-label="Progress" value={done} max={all} />
      {stepOf(job) === "fit"
        ? percent(done)
        : `${number(done)} of ${number(all)} ${stepOf(job)}${all === 1 ? "" : "s"}`}
    </span>
  );
}

/** Shows throughput and latency percentiles of tasks or prediction requests. */
export function Percentiles({ of, what }: { of: Api["QueryStatistics"]; what: string }) {
  const rows = [
    { name: "Queued", ...of.queue_seconds },
    { name: "Compute", ...of.compute_seconds },
    { name: "Total", ...of.total_seconds },
  ];
  return (
    <>
      <KeyValues
        of={{
          [what]: number(of.queries),
          Rows: number(of.rows),
          "Rows/s (last 10 s)": number(of.rows_per_second, 3),
        }}
      />
      <Table
        name="Percentiles"
        rows={rows}
        columns={{
          Latency: (latency) => latency.name,
          "#Mean": (latency) => duration(latency.mean),
          "#Median": (latency) => duration(latency.p50),
          "#p90": (latency) => duration(latency.p90),
          "#p95": (latency) => duration(latency.p95),
          "#p99": (latency) => duration(latency.p99),
        }}
      />
    </>
  );
}
