// The job list page.
import { useMemo } from "preact/hooks";
import { api, unwrap, jobParams, type Api } from "../api/client";
import { useQuery, useWholeList } from "../api/hooks";
import { Card, Table, Title, ErrorMessage } from "../parts/basics";
import { Progress, rateText, timeText } from "../parts/progress";
import { RateChart } from "../parts/rate_chart";
import { RunList, type RunSummary } from "../parts/run_list";
import { duration, link, number } from "../text";

function RunningJobs({ jobs }: { jobs: string[] }) {
  const { data } = useQuery(
    () => Promise.all(jobs.map((job) => unwrap(api.GET("/api/v1/jobs/{job_id}/statistics", jobParams(job))))),
    jobs,
    { always: true, pause: 2000 },
  );
  const all = (data ?? []).flatMap(({ job_id, tasks }) => (tasks ? [{ job_id, ...tasks }] : []));
  // Fair sharing evens out rows, whereas the number of tasks also depends on each job's batch size.
  const rates = useMemo(() => Object.fromEntries(all.map((job) => [job.job_id, job.rows_per_second])), [data]);
  return (
    <Card title="Running jobs" hint="Query rates in rows per second over the last ten seconds, and task latency.">
      <RateChart unit="rows/s" rates={rates} />
      <Table
        name="Throughput"
        rows={all}
        columns={{
          Job: (job) => job.job_id,
          "#Rows/s": (job) => number(job.rows_per_second, 3),
          "#Median": (job) => duration(job.total_seconds.p50),
          "#p95": (job) => duration(job.total_seconds.p95),
          "#p99": (job) => duration(job.total_seconds.p99),
        }}
      />
    </Card>
  );
}

const summarize = (job: Api["JobSummary"]): RunSummary => ({
  id: job.job_id,
  name: job.job_id,
  created: job.submitted,
  creator: job.created_by,
  badges: [job.state],
  keywords: [job.created_by, job.prediction?.model ?? job.registered],
  facets: { State: job.state ?? "", Type: job.kind },
  metric: job.prediction?.accuracy != null ? { accuracy: job.prediction.accuracy } : job.metric,
  metrics: job.metrics,
});

export function JobsPage() {
  const { data, error } = useWholeList(
    (query) => unwrap(api.GET("/api/v1/jobs", { params: { query } })),
    (page) => page.jobs,
    { topic: "jobs" },
  );
  const running = data?.filter((job) => job.state === "running").map((job) => job.job_id) ?? [];
  return (
    <>
      <Title text="Jobs" />
      <ErrorMessage error={error} />
      <div class="card">
        <RunList
          noun="Job"
          part="jobs"
          rows={data}
          summarize={summarize}
          empty={
            <>
              No jobs yet. <a href={link("train")}>Train a model.</a>
            </>
          }
          columns={{
            Progress: (job) => <Progress job={job} />,
            "#Rate": rateText,
            "#Time": timeText,
            Model: ({ prediction, registered }) => {
              const version = prediction ? `${prediction.model}@${prediction.version}` : registered;
              return version ? <a href={link("models", version)}>{version}</a> : "–";
            },
          }}
        />
      </div>
      {running.length > 0 && <RunningJobs jobs={running.slice(0, 20)} />}
    </>
  );
}
