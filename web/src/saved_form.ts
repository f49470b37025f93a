// The browser remembers the training form of each table under these keys.
import type { Api, Training } from "./api/client";
import { isInBucket } from "./api/files";
import { loadStored, saveStored } from "./api/storage";

export const columnsKey = (table: string) => `columns ${table}`;
export const optionsKey = (table: string) => `training options ${table}`;
export const backboneKey = (table: string) => `backbone ${table}`;

/** Returns the ID of the form that trains on a run's `data`: a table or a set of images. Not all data has one. */
export function formOf(data: string): string | undefined {
  if (data.startsWith("store:images/")) return data.replace(/(?<=^store:images\/[^/]+\/)train\/$/, "");
  return isInBucket(data) || (data.startsWith("store:") && !data.endsWith("/")) ? data : undefined;
}

/** The options besides `ignore` and `as` that affect how a table is read and described. */
// prettier-ignore
const COLUMN_OPTIONS = [
  "label", "task", "group", "time",
  "delimiter", "decimal", "header", "encoding", "na_values", "date_format", "sheet", "on_bad_rows",
];

/** Fills in the form of a job's table from the job, unless this browser has one already. */
export function adoptForm({ run: { data, options }, registered }: Api["JobStatus"]) {
  if (data.startsWith("store:images/") || loadStored(columnsKey(data)) || loadStored(optionsKey(data))) return;
  const { ignore, as, backbone, ...others } = options;
  const part = (isColumnOption: boolean): Training =>
    Object.fromEntries(Object.entries(others).filter(([name]) => COLUMN_OPTIONS.includes(name) === isColumnOption));
  saveStored(columnsKey(data), {
    ...part(true),
    ignore: ignore?.split(","),
    as: as && Object.fromEntries(as.split(",").map((entry) => entry.split(/=(?=[^=]*$)/))),
  });
  saveStored(optionsKey(data), { ...part(false), model: registered?.split("@")[0] });
  saveStored(backboneKey(data), backbone);
}
