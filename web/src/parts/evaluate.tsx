// Evaluates a model version on labelled data, optionally beside other versions.
import { useState } from "preact/hooks";
import { api, modelParams, unwrap, type Api } from "../api/client";
import { isInBucket, listFiles, putFile, saveAs, storeReference } from "../api/files";
import { useAction, useQuery } from "../api/hooks";
import { uploadImagesToPredict, type ChosenFile } from "../api/image_sets";
import { Card, ErrorMessage, FileButton, FilesButton, Form } from "./basics";
import { EvaluationResults } from "./evaluation_results";

type Request = { models: string[]; data_id: string; by?: string };

const Suggestions = ({ id, of = [] }: { id: string; of?: string[] }) => (
  <datalist id={id}>
    {of.map((value) => (
      <option value={value} />
    ))}
  </datalist>
);

export function Evaluate({ model }: { model: Api["ModelDetails"] }) {
  const version = `${model.model}@${model.version}`;
  const takesImages = model.backbone?.input === "image";
  const { act, busy, error } = useAction();
  const [data, setData] = useState("");
  const [done, setDone] = useState<{ body: Request; result: Api["Evaluation"] }>();
  const prefix = isInBucket(data) ? "" : data.replace(/^store:/, "").replace(/[^/]*$/, "");
  const { data: stored } = useQuery(() => listFiles({ prefix, folders: true, cursor: "", limit: 100 }), [prefix]);
  const { data: versions } = useQuery(
    () => unwrap(api.GET("/api/v1/models/{model}/versions", modelParams(model.model))),
    [],
  );
  if (model.members === 0 && !model.labels.length) return null; // It only computes embeddings.

  const storeFile = async (file: File) => setData(storeReference(await putFile(`to-evaluate/${file.name}`, file)));
  const storeFolder = async (files: ChosenFile[]) => setData((await uploadImagesToPredict(files, () => {})).prefix);
  const evaluate = async ({ others, by }: Record<string, string>) => {
    setDone(undefined);
    const models = [...others.split(",").map((name) => name.trim()), version].filter(Boolean);
    const body = { models, data_id: data, by };
    setDone({ body, result: await unwrap(api.POST("/api/v1/evaluations", { body })) });
  };
  const download = async (body: Request) =>
    saveAs(await unwrap(api.POST("/api/v1/evaluations:report", { body, parseAs: "blob" })), `${version}-report.html`);
  return (
    <>
      <Card
        title="Test on new data"
        hint={`Use ${takesImages ? "a folder of images per class" : "labelled rows"} that no compared model was trained on.`}
      >
        <Form onSubmit={(values) => act(() => evaluate(values))}>
          {takesImages ? (
            <FilesButton folder text="Upload a folder…" onFiles={(files) => act(() => storeFolder(files))} />
          ) : (
            <FileButton text="Upload a table…" onFile={(file) => act(() => storeFile(file))} />
          )}
          <label>
            Stored data
            <input
              required
              placeholder="a stored file, or s3://…"
              list="stored-data"
              value={data}
              onInput={(event) => setData(event.currentTarget.value)}
            />
          </label>
          <label>
            Compare with
            <input name="others" list="other-versions" placeholder="NAME@VERSION, …" />
          </label>
          {!takesImages && (
            <label>
              Group by
              <input name="by" placeholder="a column" />
            </label>
          )}
          <button class="main" disabled={busy}>
            Evaluate
          </button>
          {done && (
            <button type="button" disabled={busy} onClick={() => act(() => download(done.body))}>
              Download report
            </button>
          )}
          {busy && <progress aria-label="Working" />}
        </Form>
        <Suggestions id="stored-data" of={stored?.files.map(({ name }) => name).concat(stored.folders)} />
        <Suggestions
          id="other-versions"
          of={versions?.models.map((own) => `${own.model}@${own.version}`).filter((name) => name !== version)}
        />
        <ErrorMessage error={error} />
      </Card>
      {done && <EvaluationResults of={done.result} />}
    </>
  );
}
