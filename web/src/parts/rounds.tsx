// The latest rounds or fits of a training job, with the nodes that have run their tasks.
import { api, unwrap, type Api } from "../api/client";
import { useQuery } from "../api/hooks";
import { useNodeNames } from "../api/nodes";
import { hasFits } from "../api/runs";
import { metricValue, metricName } from "../metrics";
import { capitalized, counted, duration } from "../text";
import { Card, Pager, Table, useSlice } from "./basics";
import { candidateName } from "./leaderboard";

type Job = Api["JobStatus"];
const PAGE_SIZE = 8;

function Fits({ job }: { job: Job }) {
  const nameOf = useNodeNames();
  const entries = (job.leaderboard ?? job.provisional_leaderboard)?.candidates ?? [];
  const taskText = ({ candidate, fold }: Api["TaskReport"]) => {
    const entry = entries.find((own) => own.candidate === candidate);
    return `${entry ? candidateName(entry) : `candidate ${candidate}`}, fold ${fold}`;
  };
  const unscored = job.ended ? [] : job.fits;
  const running = unscored.filter(({ fraction }) => fraction < 1);
  const waiting = unscored.length - running.length;
  const rows = [
    ...running.map(({ fit, node, fraction }) => ({
      fit,
      node,
      task: node ? "training" : "in progress",
      time: <progress aria-label={`Fit ${fit}`} value={fraction} />,
      score: "",
    })),
    ...[...job.finished].reverse().flatMap(({ round, tasks, score }) =>
      tasks.map((task) => ({
        fit: round,
        node: task.node,
        task: taskText(task),
        time: duration(task.compute),
        score: metricValue(job.metric_name, score ?? undefined),
      })),
    ),
  ];
  const shown = useSlice(rows, PAGE_SIZE);
  return rows.length === 0 ? null : (
    <Card title="Tasks" hint="Each task fits one candidate on one fold. Running tasks come first, then the latest.">
      <Table
        name="Fits"
        rows={shown.some}
        id={(row) => row.fit}
        columns={{
          "#Fit": (row) => row.fit,
          Task: (row) => row.task,
          Node: (row) => nameOf(row.node),
          "#Time": (row) => row.time,
          [`#Ensemble's ${metricName(job.metric_name)}`]: (row) => row.score,
        }}
      />
      <Pager {...shown} of="tasks" />
      {waiting > 0 && <p class="hint">Not listed: {counted(waiting, "finished fit")} that cannot be scored yet.</p>}
    </Card>
  );
}

function Rounds({ job }: { job: Job }) {
  const nameOf = useNodeNames();
  const query = { rounds_known: Math.max(0, job.round - PAGE_SIZE), with_tasks: true };
  // The page follows a long job without its tasks, so only these rounds are fetched with them.
  const { data } = useQuery(async () => {
    const latest = await unwrap(api.GET("/api/v1/jobs/{job_id}", { params: { path: { job_id: job.job_id }, query } }));
    return latest.finished.slice(-PAGE_SIZE).reverse();
  }, [job.round]);
  const tasksByNode = (tasks: Api["TaskReport"][]) =>
    [...new Set(tasks.map(({ node }) => node))]
      .map((node) => `${tasks.filter((task) => task.node === node).length} on ${nameOf(node)}`)
      .join(", ");
  return !data?.length ? null : (
    <Card title="Rounds" hint="A round trains on every shard, and averages the updates. The latest come first.">
      <Table
        name="Latest rounds"
        rows={data}
        columns={{
          "#Round": (round) => round.round,
          Tasks: (round) => tasksByNode(round.tasks),
          "#Time": (round) => duration(round.seconds),
          [`#${capitalized(metricName(job.metric_name))}`]: (round) =>
            metricValue(job.metric_name, round.score ?? round.validation_error ?? undefined),
        }}
      />
    </Card>
  );
}

export const RoundsAndTasks = ({ job }: { job: Job }) => (hasFits(job) ? <Fits job={job} /> : <Rounds job={job} />);
