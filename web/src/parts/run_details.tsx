// Shows and edits the name, the tags and the note of a run.
import { useState } from "preact/hooks";
import { api, jobParams, unwrap, type Api, type Training } from "../api/client";
import { useAction, useMayOperate } from "../api/hooks";
import { presetOf } from "../api/runs";
import { counted, dataName, date } from "../text";
import { ErrorMessage, Tags } from "./basics";

/** The fields as typed. */
export type RunText = Record<"name" | "tags" | "note", string>;
export const NO_RUN_TEXT: RunText = { name: "", tags: "", note: "" };

/** Converts the fields to those of a request. */
export function runFields({ name, tags, note }: RunText): Required<Pick<Training, keyof RunText>> {
  const listed = tags.split(",").map((tag) => tag.trim());
  return { name: name.trim(), tags: [...new Set(listed)].filter(Boolean), note };
}

export function RunFields({ value, onChange }: { value: RunText; onChange: (value: RunText) => void }) {
  const field = (key: keyof RunText) => ({
    value: value[key],
    onInput: (event: { currentTarget: { value: string } }) => onChange({ ...value, [key]: event.currentTarget.value }),
  });
  return (
    <div class="grid options">
      <label>
        Run name
        <input placeholder="numbered" {...field("name")} />
      </label>
      <label>
        Tags
        <input placeholder="baseline, march" {...field("tags")} />
      </label>
      <label class="wide">
        Note
        <textarea rows={2} {...field("note")} />
      </label>
    </div>
  );
}

export function RunDetails({ job }: { job: Api["JobStatus"] }) {
  const { run } = job;
  const [draft, setDraft] = useState<RunText>();
  const { act, error } = useAction();
  const mayOperate = useMayOperate();
  const save = async () => {
    const fields = runFields(draft!);
    const body = { ...fields, name: fields.name || run.name };
    await unwrap(api.PATCH("/api/v1/jobs/{job_id}/run", { ...jobParams(job.job_id), body }));
    setDraft(undefined);
  };
  const facts = [
    dataName(run.data),
    job.training_rows > 0 && counted(job.training_rows, "row"),
    !job.prediction && presetOf(run) && `${presetOf(run)} preset`,
    `${date(job.submitted)}${job.created_by && ` by ${job.created_by}`}`,
    run.name !== job.job_id && job.job_id,
  ];
  return (
    <>
      <div class="row subtitle">
        <span class="hint">{facts.filter(Boolean).join(" · ")}</span>
        <Tags of={run.tags} />
        {mayOperate && (
          <button
            class="plain"
            aria-expanded={!!draft}
            onClick={() => setDraft(draft ? undefined : { ...run, tags: run.tags.join(", ") })}
          >
            Edit name, tags and note
          </button>
        )}
      </div>
      {draft ? (
        <form class="card" onSubmit={(event) => (event.preventDefault(), act(save))}>
          <RunFields value={draft} onChange={setDraft} />
          <button class="main">Save</button>
          <ErrorMessage error={error} />
        </form>
      ) : (
        run.note && <p class="note">{run.note}</p>
      )}
    </>
  );
}
