// Predicts every row of a file.
import { useState } from "preact/hooks";
import { api, sendFile, unwrap, type Api } from "../api/client";
import { putFile, storeReference } from "../api/files";
import { useAction, useMayOperate } from "../api/hooks";
import { saveStored } from "../api/storage";
import { link, number } from "../text";
import { ErrorMessage, FileButton, Warning } from "./basics";

type Props = { version: string };

function AsJob({ version }: Props) {
  const { act, busy, error } = useAction();
  const [share, setShare] = useState(0);
  const submit = async (file: File) => {
    setShare(0);
    // The directory keeps the file from becoming a new version of a training table.
    const data_id = storeReference(await putFile(`to-predict/${file.name}`, file, setShare));
    const job = await unwrap(api.POST("/api/v1/jobs:predict", { body: { model: version, data_id } }));
    saveStored(`warnings of ${job.job_id}`, [...job.warnings, ...job.notes]);
    location.hash = link("jobs", job.job_id);
  };
  return (
    <>
      <div class="row">
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : (
          <FileButton text="Predict a whole file…" onFile={(file) => act(() => submit(file))} />
        )}
        <span class="hint">
          {!busy ? "Stores the file and starts a prediction job." : share < 1 ? "Uploading…" : "Starting the job…"}
        </span>
      </div>
      <ErrorMessage error={error} />
    </>
  );
}

function AsRequest({ version }: Props) {
  const { act, error } = useAction();
  const [response, setResponse] = useState<Api["Predictions"]>();
  const predict = async (file: File) => {
    setResponse(undefined);
    const prediction = await sendFile<Api["Predictions"]>(
      `/api/v1/predictions?model=${encodeURIComponent(version)}`,
      file,
    );
    const table = await unwrap(
      api.POST("/api/v1/predictions", {
        params: { query: { model: version } },
        headers: { "Content-Type": "text/csv", Accept: "text/csv" },
        body: "",
        bodySerializer: () => file,
        parseAs: "blob",
      }),
    );
    setResponse(prediction);
    const href = URL.createObjectURL(table);
    Object.assign(document.createElement("a"), {
      href,
      download: `${file.name.replace(/\.\w+$/, "")}-predictions.csv`,
    }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return (
    <>
      <div class="row">
        <FileButton text="Predict a whole file…" onFile={(file) => act(() => predict(file))} />
        <span class="hint" aria-live="polite">
          {response
            ? `Downloaded predictions for ${number(response.predictions.length)} rows.`
            : "Downloads a copy of a CSV file of up to 8 MB, with a prediction added to each row."}
        </span>
      </div>
      <ErrorMessage error={error} />
      {response?.warnings.map((warning) => (
        <Warning text={warning.message} />
      ))}
    </>
  );
}

/** Viewers may neither store files nor start jobs, so their file is sent as a prediction request. */
export const PredictFile = (props: Props) => (useMayOperate() ? <AsJob {...props} /> : <AsRequest {...props} />);
