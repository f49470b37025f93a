// How far a job is, and how fast it goes.
import type { Api } from "../api/client";
import { duration, number } from "../text";
import { Figures, Table } from "./basics";

type Job = Pick<Api["JobSummary"], "job_id" | "kind" | "state" | "prediction" | "round" | "rounds" | "seconds">;

export const stepOf = (job: Job) => ({ prediction: "row", ensemble: "network", search: "fit" })[job.kind] ?? "round";
const countsOf = (job: Job) =>
  job.prediction ? [job.prediction.rows_done, job.prediction.rows] : [job.round, job.rounds];

// When running jobs were seen to get on. The time since a submission would count pauses and the wait in line.
const seen = new Map<string, { at: number; done: number }[]>();

function rateOf(job: Job): number | undefined {
  const [done] = countsOf(job);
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
  return rate ? `${number(rate, 2)} ${stepOf(job)}s/s` : "–";
}

export function timeText(job: Job) {
  const [done, all] = countsOf(job);
  const rate = rateOf(job);
  return job.seconds != null
    ? `took ${duration(job.seconds)}`
    : rate
      ? `${duration(Math.max(1, Math.round((all - done) / rate)))} left`
      : "–";
}

export function Progress({ job }: { job: Job }) {
  const [done, all] = countsOf(job);
  return (
    <span class="progress">
      <progress aria-label="Progress" value={done} max={all} />
      {number(done)} of {number(all)} {stepOf(job)}s
    </span>
  );
}

/** Of tasks, or of requests for predictions. */
export function Percentiles({ of, what }: { of: Api["QueryStatistics"]; what: string }) {
  const rows = [
    { name: "In line", ...of.queue_seconds },
    { name: "Compute", ...of.compute_seconds },
    { name: "In all", ...of.total_seconds },
  ];
  return (
    <>
      <Figures
        of={{
          [what]: number(of.queries),
          Rows: number(of.rows),
          "Rows a second, lately": number(of.rows_per_second, 3),
        }}
      />
      <Table
        name="Percentiles"
        rows={rows}
        columns={{
          Time: (one) => one.name,
          "#Mean": (one) => duration(one.mean),
          "#Median": (one) => duration(one.p50),
          "#90%": (one) => duration(one.p90),
          "#95%": (one) => duration(one.p95),
          "#99%": (one) => duration(one.p99),
        }}
      />
    </>
  );
}
