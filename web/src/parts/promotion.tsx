// Promoting and rolling back a model's champion.
import { useState } from "preact/hooks";
import { api, modelParams, unwrap, type Api } from "../api/client";
import { putFile, storeReference } from "../api/files";
import { useAction } from "../api/hooks";
import { uploadImagesToPredict } from "../api/image_sets";
import { ErrorMessage, FileButton, FilesButton, Warning } from "./basics";

export const PROMOTION_RULE =
  "A promotion is refused if the version has another target, is worse on the same rows, or is no better than a constant.";

type Result = Pick<Api["PromotionResult"], "move"> & Partial<Api["PromotionResult"]>;

/** Returns the two actions, a `field` for the data to compare on, and the `outcome` of the last action. */
export function usePromotion(takesImages: boolean) {
  const { act, error, busy } = useAction();
  const [data, setData] = useState("");
  const [candidate, setCandidate] = useState("");
  const [result, setResult] = useState<Result>();
  const change = (reference: string, call: () => Promise<Result>) =>
    act(async () => {
      setCandidate(reference);
      setResult(undefined);
      setResult(await call());
    });
  const promote = (reference: string, force = false) =>
    change(reference, () =>
      unwrap(
        api.POST("/api/v1/models/{reference}:promote", {
          params: { path: { reference } },
          body: { force, validation_id: data && data.replace(/^(?!store:|s3:\/\/)/, "store:") },
        }),
      ),
    );
  const rollBack = (model: string, from_version: number) =>
    change("", () =>
      unwrap(api.POST("/api/v1/models/{model}:rollback", { ...modelParams(model), body: { from_version } })),
    );
  const store = (upload: () => Promise<string>) => act(async () => setData(await upload()));
  const field = (
    <>
      <label>
        Validation data (optional)
        <input
          placeholder={takesImages ? "a stored folder/" : "a stored table"}
          value={data}
          onInput={(event) => setData(event.currentTarget.value)}
        />
      </label>
      {takesImages ? (
        <FilesButton
          folder
          text="Upload validation images…"
          onFiles={(files) => store(async () => (await uploadImagesToPredict(files, () => {})).prefix)}
        />
      ) : (
        <FileButton
          text="Upload validation table…"
          onFile={(file) => store(async () => storeReference(await putFile(`to-evaluate/${file.name}`, file)))}
        />
      )}
    </>
  );
  const isRefused = error?.diagnostic?.code === "promotion_refused";
  const outcome = (
    <div role="status">
      {busy && <progress aria-label="Working" />}
      {result && (
        <p class="notice good">
          Version {result.move.to} is now the champion{result.notes?.length ? `: ${result.notes.join("; ")}` : ""}.
        </p>
      )}
      {result?.warnings?.map(({ message }) => (
        <Warning text={message} />
      ))}
      <ErrorMessage error={isRefused ? { message: error.diagnostic!.message } : error} />
      {isRefused && <button onClick={() => promote(candidate, true)}>Promote {candidate} anyway</button>}
    </div>
  );
  return { promote, rollBack, field, outcome };
}
