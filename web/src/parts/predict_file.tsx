// Predicts every row of a file, or every image of a folder.
import { useState } from "preact/hooks";
import { api, unwrap } from "../api/client";
import { putFile, saveAs, storeReference } from "../api/files";
import { useAction, useMayOperate } from "../api/hooks";
import { uploadImagesToPredict, type ChosenFile } from "../api/image_sets";
import { saveStored } from "../api/storage";
import { link } from "../text";
import { ErrorMessage, FileButton, FilesButton, Form, Warning } from "./basics";
import { diagnosticOf, EncodingChoice, inUtf8 } from "./format_choice";

type Props = { version: string };

/** Runs `send` on a chosen file. `choice` offers to send it again if it has another encoding. */
function useTableFile({ act, error }: ReturnType<typeof useAction>, send: (file: File) => Promise<void>) {
  const [last, setLast] = useState<File>();
  const onFile = (file: File) => {
    setLast(file);
    act(() => send(file));
  };
  const choice = last && (
    <EncodingChoice
      diagnostic={diagnosticOf(error)}
      onChoose={(encoding) => act(async () => send(await inUtf8(last, encoding)))}
    />
  );
  return { onFile, choice };
}

/** Uploads a table or, with `images`, a folder, and opens the job that predicts it. */
export function PredictAsJob({ version, images }: Props & { images?: boolean }) {
  const action = useAction();
  const { act, busy, error } = action;
  const [share, setShare] = useState(0);
  const submit = async (data_id: string, warnings: string[] = [], output?: string) => {
    const job = await unwrap(api.POST("/api/v1/jobs:predict", { body: { model: version, data_id, output } }));
    saveStored(`warnings of ${job.job_id}`, [...warnings, ...job.warnings, ...job.notes]);
    location.hash = link("jobs", job.job_id);
  };
  const submitFile = async (file: File) => {
    setShare(0);
    // The directory keeps the file from becoming a new version of a training table.
    await submit(storeReference(await putFile(`to-predict/${file.name}`, file, setShare)));
  };
  const chosen = useTableFile(action, submitFile);
  const submitFolder = async (files: ChosenFile[]) => {
    setShare(0);
    const { prefix, skipped } = await uploadImagesToPredict(files, setShare);
    const warning = `files not uploaded because they are not images: ${skipped.length}, e.g. ${skipped[0]?.file.name}`;
    await submit(`store:${prefix}`, skipped.length ? [warning] : []);
  };
  return (
    <>
      <div class="row">
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : images ? (
          <FilesButton folder text="Predict a folder…" onFiles={(files) => act(() => submitFolder(files))} />
        ) : (
          <FileButton text="Predict a whole file…" onFile={chosen.onFile} />
        )}
        <span class="hint">
          {!busy
            ? `Stores the ${images ? "images" : "file"} and starts a prediction job.`
            : share < 1
              ? "Uploading…"
              : "Starting the job…"}
        </span>
      </div>
      {!images && (
        <details>
          <summary>Predict a table in a bucket</summary>
          <Form onSubmit={({ table, output }) => act(() => submit(table, [], output))}>
            <label>
              Table in the bucket
              <input name="table" required pattern="s3://.+" placeholder="s3://BUCKET/PREFIX/" />
            </label>
            <label>
              Empty prefix for the output
              <input name="output" required pattern="s3://.+" placeholder="s3://BUCKET/PREFIX/" />
            </label>
            <button disabled={busy}>Start the job</button>
          </Form>
        </details>
      )}
      <ErrorMessage error={error} />
      {chosen.choice}
    </>
  );
}

function AsRequest({ version }: Props) {
  const action = useAction();
  const [result, setResult] = useState<{ name: string; warnings: string }>();
  const predict = async (file: File) => {
    setResult(undefined);
    const call = api.POST("/api/v1/predictions", {
      params: { query: { model: version } },
      headers: { "Content-Type": "text/csv", Accept: "text/csv" },
      body: "",
      bodySerializer: () => file,
      parseAs: "blob",
    });
    const table = await unwrap(call);
    // The header is in UTF-8, but fetch returns one character per byte.
    const header = (await call).response.headers.get("Gradmill-Warning") ?? "";
    const warnings = new TextDecoder().decode(Uint8Array.from(header, (byte) => byte.charCodeAt(0)));
    setResult({ name: file.name, warnings });
    saveAs(table, `${file.name.replace(/\.\w+$/, "")}-predictions.csv`);
  };
  const chosen = useTableFile(action, predict);
  return (
    <>
      <div class="row">
        <FileButton text="Predict a whole file…" onFile={chosen.onFile} />
        <span class="hint" aria-live="polite">
          {result
            ? `Downloaded predictions for ${result.name}.`
            : "Downloads a copy of a CSV file of up to 8 MB, with a prediction added to each row."}
        </span>
      </div>
      <ErrorMessage error={action.error} />
      {chosen.choice}
      <Warning text={result?.warnings ?? ""} />
    </>
  );
}

/** Viewers may neither store files nor start jobs, so their file is sent as a prediction request. */
export const PredictFile = (props: Props) => (useMayOperate() ? <PredictAsJob {...props} /> : <AsRequest {...props} />);
