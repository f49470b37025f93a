// Loads training runs. A run is a job and the model version that it registered.
import { useMemo } from "preact/hooks";
import { api, modelParams, unwrap, type Api, type Problem } from "./client";
import { useWholeList } from "./hooks";
import { loadSpecification, type TrainingPlan } from "./specification";

type Job = Api["JobStatus"];

/** The job or the model is absent if it was deleted or never existed. */
export interface Run {
  name: string;
  job?: Job;
  plan?: TrainingPlan;
  model?: Api["ModelDetails"];
  columns?: Api["ModelColumns"];
}

/** What a job or a model has recorded about its training. */
type Origin = Pick<Api["RunInfo"], "data" | "options">;

/** Version 0.3 and other tools record neither the data nor the options. */
export const isRecorded = ({ data, options }: Origin) => data !== "" || Object.keys(options).length > 0;

/** Returns "" if the preset was not recorded. */
export const presetOf = (origin: Origin) =>
  isRecorded(origin) ? (origin.options.preset ?? "auto").replace("auto", "default") : "";

export const useJobs = () =>
  useWholeList(
    (query) => unwrap(api.GET("/api/v1/jobs", { params: { query } })),
    (page) => page.jobs,
    { topic: "jobs" },
  );

/** Returns a function that finds the job of a model version, unless the job has been deleted. */
export function useJobOfVersion() {
  const { data } = useJobs();
  const jobs = useMemo(() => new Map(data?.map((job) => [job.job_id, job])), [data]);
  return ({ model, version, job_id }: Pick<Api["ModelSummary"], "model" | "version" | "job_id">) =>
    jobs.get(job_id)?.registered === `${model}@${version}` ? jobs.get(job_id) : undefined;
}

export const hasFits = (job?: Job) => ["ensemble", "search", "cnn"].includes(job?.kind ?? "");

/** Fetches a job and appends its new rounds to `before`. Sets `round` to the last finished round. */
export async function followJob(job_id: string, before?: Job, with_tasks = hasFits(before)): Promise<Job> {
  const rounds_known = before?.finished.at(-1)?.round ?? 0;
  const now = await unwrap(
    api.GET("/api/v1/jobs/{job_id}", { params: { path: { job_id }, query: { rounds_known, with_tasks } } }),
  );
  if (before && before.submitted !== now.submitted) return followJob(job_id);
  // Learning curves are part of the task reports.
  if (hasFits(now) && !with_tasks) return followJob(job_id, undefined, true);
  const finished = (before?.finished ?? []).concat(now.finished);
  const job = { ...now, finished, round: finished.at(-1)?.round ?? 0 };
  // A response this long may have been truncated.
  return now.finished.length >= 5000 ? followJob(job_id, job) : job;
}

async function loadJob(id: string, before?: Run) {
  const job = await followJob(id, before?.job);
  if (job.job_digest === before?.job?.job_digest && job.stage === before.job.stage) return { job, plan: before.plan };
  return { job, plan: (await loadSpecification(id)).training };
}

async function loadModel(version: string) {
  const [model, columns] = await Promise.all([
    unwrap(api.GET("/api/v1/models/{model}", modelParams(version))),
    unwrap(api.GET("/api/v1/models/{model}/columns", modelParams(version))),
  ]);
  return { model, columns };
}

function ignoreNotFound(problem: Problem): undefined {
  if (problem.status !== 404) throw problem;
}

/** Loads the run of a job, or updates `before`. Throws Problem. */
export async function runOfJob(name: string, before?: Run): Promise<Run> {
  if (before?.job?.ended) return before;
  const { job, plan } = await loadJob(name, before);
  const result = job.registered ? await loadModel(job.registered).catch(ignoreNotFound) : undefined;
  // The digests differ if a name was reused after a deletion.
  return { name, job, plan, ...(result?.model.job_digest === job.job_digest && result) };
}

/** Loads the job that has trained a model, unless the job has been deleted. Throws Problem. */
export async function jobOfModel({ job_id, job_digest }: Api["ModelDetails"]) {
  const params = { path: { job_id }, query: { rounds_known: 2 ** 31 - 1 } };
  const job = job_id ? await unwrap(api.GET("/api/v1/jobs/{job_id}", { params })).catch(ignoreNotFound) : undefined;
  return job?.job_digest === job_digest ? job : undefined;
}

/** Loads the run of a model version. Throws Problem. */
export async function runOfModel(name: string): Promise<Run> {
  const { model, columns } = await loadModel(name);
  const origin = model.job_id ? await loadJob(model.job_id).catch(ignoreNotFound) : undefined;
  return { name, model, columns, ...(origin?.job.job_digest === model.job_digest && origin) };
}
