// Job progress, throughput and latency.
import type { Api } from "../api/client";
import { duration, number, percent } from "../text";
import { KeyValues, Table } from "./basics";

type Job = Pick<
  Api["JobSummary"],
  | "state"
  | "stage"
  | "progress"
  | "work_unit"
  | "work_done"
  | "work_total"
  | "work_per_second"
  | "seconds"
  | "seconds_left"
>;

const rateText = (job: Job) =>
  job.work_per_second == null ? "–" : `${number(job.work_per_second, 2)} ${job.work_unit}/s`;

const timeText = (job: Job) =>
  job.seconds != null
    ? `took ${duration(job.seconds)}`
    : job.seconds_left != null
      ? `${duration(Math.max(1, Math.round(job.seconds_left)))} left`
      : "–";

/** Returns a job's rate, and the time that it took or still needs, as far as they are known. */
export const paceText = (job: Job) => [rateText(job), timeText(job)].filter((text) => text !== "–").join(" · ");

/** Displays the progress that the job reports. */
export function Progress({ job }: { job: Job }) {
  const unit = job.work_total === 1 ? job.work_unit.replace(/s$/, "") : job.work_unit;
  const counts = unit && `${number(job.work_done)} of ${number(job.work_total)} ${unit}`;
  const isPreparing = job.stage === "reading" || job.stage === "encoding";
  return (
    <span class="progress">
      {isPreparing && job.state === "running" && job.progress === 0 ? (
        <progress key="unknown" aria-label="Progress" />
      ) : (
        <progress aria-label="Progress" value={job.progress} />
      )}
      {isPreparing ? `${job.stage} the data${counts && `, ${counts}`}` : counts || percent(job.progress)}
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
