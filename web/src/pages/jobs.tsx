// The job list page.
import { useMemo } from "preact/hooks";
import { api, unwrap, jobParams, type Api } from "../api/client";
import { useQuery } from "../api/hooks";
import { presetOf, useJobs } from "../api/runs";
import { Card, Table, Title, ErrorMessage } from "../parts/basics";
import { paceText, Progress } from "../parts/progress";
import { RateChart } from "../parts/rate_chart";
import { RunList, type RunSummary } from "../parts/run_list";
import { counted, dataName, duration, link, number } from "../text";

function RunningJobs({ running }: { running: Api["JobSummary"][] }) {
  const jobs = running.map((job) => job.job_id);
  // Names need not be unique, but each line of the chart needs a name of its own.
  const nameOf = (id: string) => {
    const name = running.find((job) => job.job_id === id)?.run.name ?? id;
    return running.filter(({ run }) => run.name === name).length > 1 ? `${name} (${id})` : name;
  };
  const { data } = useQuery(
    () => Promise.all(jobs.map((job) => unwrap(api.GET("/api/v1/jobs/{job_id}/statistics", jobParams(job))))),
    jobs,
    { always: true, pause: 2000 },
  );
  const all = (data ?? []).flatMap(({ job_id, tasks }) => (tasks ? [{ job_id, ...tasks }] : []));
  // Fair sharing evens out rows, whereas the number of tasks also depends on each job's batch size.
  const rates = useMemo(() => Object.fromEntries(all.map((job) => [nameOf(job.job_id), job.rows_per_second])), [data]);
  return (
    <Card title="Running jobs" hint="Query rates in rows per second over the last ten seconds, and task latency.">
      <RateChart unit="rows/s" rates={rates} />
      <Table
        name="Throughput"
        rows={all}
        columns={{
          Job: (job) => nameOf(job.job_id),
          "#Rows/s": (job) => number(job.rows_per_second, 3),
          "#Median": (job) => duration(job.total_seconds.p50),
          "#p95": (job) => duration(job.total_seconds.p95),
          "#p99": (job) => duration(job.total_seconds.p99),
        }}
      />
    </Card>
  );
}

type Job = Api["JobSummary"];

export const summarizeJob = (job: Job): RunSummary => ({
  id: job.job_id,
  name: job.run.name,
  href: link("jobs", job.job_id),
  created: job.submitted,
  creator: job.created_by,
  badges: [job.state],
  tags: job.run.tags,
  keywords: [job.job_id, job.created_by, job.prediction?.model ?? job.registered, job.run.data, job.run.note],
  facets: {
    State: [job.state ?? ""],
    Type: [job.kind],
    Data: job.run.data ? [dataName(job.run.data)] : [],
    Preset: job.prediction ? [] : [presetOf(job.run)].filter(Boolean),
    Tag: job.run.tags,
  },
  metric: job.prediction?.accuracy != null ? { accuracy: job.prediction.accuracy } : job.metric,
  metrics: job.metrics,
});

export function dataCell({ run, training_rows, prediction }: Job) {
  const rows = prediction?.rows ?? training_rows;
  return (
    <>
      <span class="cut short">{dataName(run.data)}</span>
      {rows > 0 && <small>{counted(rows, "row")}</small>}
    </>
  );
}

export const timeCell = (job: Job) => (job.ended ? duration(job.seconds) : <Progress job={job} />);

export function JobsPage() {
  const { data, error } = useJobs();
  const running = data?.filter((job) => job.state === "running") ?? [];
  return (
    <>
      <Title text="Jobs" />
      <ErrorMessage error={error} />
      <div class="card">
        <RunList
          noun="Job"
          part="jobs"
          rows={data}
          summarize={summarizeJob}
          empty={
            <>
              No jobs yet. <a href={link("train")}>Train a model.</a>
            </>
          }
          columns={{
            Data: dataCell,
            Preset: (job) => (job.prediction ? "" : presetOf(job.run)),
            Time: (job) => (
              <>
                {timeCell(job)}
                {!job.ended && <small>{paceText(job)}</small>}
              </>
            ),
            Model: ({ prediction, registered }) => {
              const version = prediction ? `${prediction.model}@${prediction.version}` : registered;
              return version ? <a href={link("models", version)}>{version}</a> : "–";
            },
          }}
        />
      </div>
      {running.length > 0 && <RunningJobs running={running.slice(0, 20)} />}
    </>
  );
}
