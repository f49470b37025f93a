// The parts of a job's specification that the UI reads; see src/protocol/specification_codec.cc.
import { api, jobParams, unwrap } from "./client";

/** A learner's settings. The other numbers are its hyperparameters. */
interface Settings {
  objective?: string;
  units?: number[];
  activation?: string;
  optimizer?: string;
  schedule?: string;
  seed?: number;
}

export interface TrainingPlan {
  metric: string;
  split: string;
  /** The warnings that the model will keep, each as JSON text. */
  warnings: string[];
  /** Set if the coordinator has read the data. */
  schema: unknown;
  network?: Settings;
  candidates?: { learner: string; settings: Settings }[];
}

interface Specification {
  rounds?: TrainingPlan;
  ensemble?: TrainingPlan;
  prediction?: {
    backbone: { input: "image" | "text" | "text_table" } | null;
    labels: string[];
    labelled: boolean;
    source: unknown;
  };
}

/** A job has no `training` plan before its stage is "fitting", although its digest stays the same. Throws Problem. */
export async function loadSpecification(job: string) {
  const details = await unwrap(api.GET("/api/v1/jobs/{job_id}/specification", jobParams(job)));
  const { rounds, ensemble, prediction } = details.specification as Specification;
  return { training: rounds ?? ensemble, prediction, stored_files: details.stored_files };
}

/** Returns the settings of the network that is trained in rounds, or of an ensemble's first candidate. */
export const settingsOf = (plan?: TrainingPlan): Settings => plan?.network ?? plan?.candidates?.[0].settings ?? {};

/** Lists the hyperparameters that are in use. */
export function hyperparametersOf(settings: Settings) {
  const numbers = Object.entries(settings).filter(
    ([name, value]) => typeof value === "number" && value !== 0 && !["lowest", "highest"].includes(name),
  );
  return [...Object.entries({ optimizer: settings.optimizer, schedule: settings.schedule }), ...numbers];
}
