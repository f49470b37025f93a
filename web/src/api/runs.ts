// Loads training runs. A run is a job and the model version that it registered.
import { api, modelParams, unwrap, type Api, type Problem } from "./client";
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

export const presetOf = (options: { preset?: string }) => (options.preset ?? "auto").replace("auto", "default");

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

/** Loads the run of a model version. Throws Problem. */
export async function runOfModel(name: string): Promise<Run> {
  const { model, columns } = await loadModel(name);
  const origin = model.job_id ? await loadJob(model.job_id).catch(ignoreNotFound) : undefined;
  return { name, model, columns, ...(origin?.job.job_digest === model.job_digest && origin) };
}
