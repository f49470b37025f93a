// The job list page.
import { api, unwrap, jobParams, type Api } from "../api/client";
import { useQuery, usePages } from "../api/hooks";
import { Badge, Bars, Card, Pager, Table, Title, ErrorMessage } from "../parts/basics";
import { Progress, rateText, timeText } from "../parts/progress";
import { date, duration, link, metricText, number, percent } from "../text";

function RunningJobs({ jobs }: { jobs: string[] }) {
  const { data = [] } = useQuery(
    () => Promise.all(jobs.map((job) => unwrap(api.GET("/api/v1/jobs/{job_id}/statistics", jobParams(job))))),
    jobs,
    { always: true, pause: 2000 },
  );
  const all = data.flatMap(({ job_id, tasks }) => (tasks ? [{ job_id, ...tasks }] : []));
  const most = Math.max(1e-9, ...all.map((one) => one.queries_per_second));
  return (
    <Card title="Running jobs" hint="Throughput over the last ten seconds, and task latency.">
      <Bars
        rows={all.map((one) => ({
          name: one.job_id,
          share: one.queries_per_second / most,
          text: `${number(one.queries_per_second, 3)} tasks/s`,
        }))}
      />
      <Table
        name="Throughput"
        rows={all}
        columns={{
          Job: (one) => one.job_id,
          "#Rows/s": (one) => number(one.rows_per_second, 3),
          "#Median": (one) => duration(one.total_seconds.p50),
          "#p95": (one) => duration(one.total_seconds.p95),
          "#p99": (one) => duration(one.total_seconds.p99),
        }}
      />
    </Card>
  );
}

const metricOf = ({ prediction, metric }: Api["JobSummary"]) =>
  prediction?.accuracy != null ? `${percent(prediction.accuracy)} accuracy` : metricText(metric);

export function JobsPage() {
  const pages = usePages((query) => unwrap(api.GET("/api/v1/jobs", { params: { query } })), {
    topic: "jobs",
    pause: 500,
  });
  const running = pages.data?.jobs.filter((job) => job.state === "running").map((job) => job.job_id) ?? [];
  return (
    <>
      <Title text="Jobs" />
      <ErrorMessage error={pages.error} />
      <div class="card">
        <Table
          name="Jobs"
          rows={pages.data?.jobs}
          id={(job) => job.job_id}
          empty={
            <>
              No jobs yet. <a href={link("train")}>Train a model.</a>
            </>
          }
          columns={{
            Job: (job) => (
              <>
                <a href={link("jobs", job.job_id)}>{job.job_id}</a>
                <small>{date(job.submitted)}</small>
              </>
            ),
            State: (job) => <Badge word={job.state} />,
            Progress: (job) => <Progress job={job} />,
            "#Metric": metricOf,
            "#Rate": rateText,
            "#Time": timeText,
            Model: ({ registered }) => (registered ? <a href={link("models", registered)}>{registered}</a> : "–"),
          }}
        />
        <Pager {...pages} />
      </div>
      {running.length > 0 && <RunningJobs jobs={running} />}
    </>
  );
}
