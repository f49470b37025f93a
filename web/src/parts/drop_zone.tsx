// Takes a table, images or the sample, stores them, and opens the form for training.
import { useEffect, useState } from "preact/hooks";
import { api, sendFile, unwrap, type Api } from "../api/client";
import { useAction } from "../api/hooks";
import { filesBelow, isIdxName, isImageName, uploadImageSet, type ChosenFile } from "../api/image_sets";
import { checkExtras } from "../api/preparations";
import { loadStored, saveStored } from "../api/storage";
import { link } from "../text";
import { Card, ErrorMessage, FileButton, FilesButton, Warning } from "./basics";

const ACCEPTED_LIMITS = "accepted limits of image training";

/** A `compact` zone is one line without buttons. */
export function DropZone({ compact = false }) {
  const { act, busy, error } = useAction();
  const [share, setShare] = useState(0);
  const [isOver, setOver] = useState(false);
  // Images wait here until the user accepts what the cluster cannot do with them.
  const [held, setHeld] = useState<{ files: ChosenFile[]; limits: string[] }>();
  const uploadTable = (file: File) =>
    act(async () => {
      const stored = await sendFile<Api["DataFile"]>(`/api/v1/data?name=${encodeURIComponent(file.name)}`, file, {
        onProgress: setShare,
      });
      location.hash = link("train", stored.data_id);
    });
  const openSample = () =>
    act(async () => {
      location.hash = link("train", (await unwrap(api.POST("/api/v1/data:sample"))).data_id);
    });
  const uploadImages = (
    files: ChosenFile[] | Promise<ChosenFile[]>,
    accepted = loadStored<string[]>(ACCEPTED_LIMITS) ?? [],
  ) =>
    act(async () => {
      setShare(0);
      setHeld(undefined);
      const { error_message, finetune_message, import_message } = await checkExtras();
      if (error_message) throw new Error(`no images were uploaded, because ${error_message}`);
      const limits = [
        finetune_message && `Fine-tuning and the small CNN are unavailable, because ${finetune_message}.`,
        import_message &&
          `ResNet, MobileNet, EfficientNet and Inception cannot be imported, because ${import_message}.`,
      ].filter(Boolean);
      if (limits.some((limit) => !accepted.includes(limit))) return setHeld({ files: await files, limits });
      saveStored(ACCEPTED_LIMITS, limits);
      location.hash = link("train", `store:${await uploadImageSet(await files, setShare)}`);
    });
  const upload = (file: File) =>
    isIdxName(file.name) ? uploadImages([{ path: [file.name], file }]) : uploadTable(file);
  const accept = ({ items, files }: DataTransfer) => {
    const entries = Array.from(items).flatMap((item) => item.webkitGetAsEntry() ?? []);
    if (entries.some((entry) => entry.isDirectory || isImageName(entry.name) || isIdxName(entry.name)))
      uploadImages(filesBelow(entries));
    else if (files.length > 1)
      act(async () => {
        throw new Error(
          `nothing was uploaded, because ${files[0].name} and ${files[1].name} are separate files; drop one table, ` +
            "or train on their directory from the command line",
        );
      });
    else if (files[0]) upload(files[0]);
  };
  // Accept drops anywhere in the window. Otherwise a near miss makes the browser open the file.
  useEffect(() => {
    const handle = (event: DragEvent) => {
      event.preventDefault();
      setOver(event.type === "dragover");
      if (event.type === "drop" && event.dataTransfer) accept(event.dataTransfer);
    };
    window.ondragover = window.ondragleave = window.ondrop = handle;
    return () => void (window.ondragover = window.ondragleave = window.ondrop = null);
  });
  return (
    <>
      <div class={`drop${compact ? " compact" : ""}${isOver ? " over" : ""}`}>
        <p class={compact ? "hint" : "verdict"} role="status">
          {!busy ? "Drop a table or folders of images here" : share < 1 ? "Uploading…" : "Parsing…"}
        </p>
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : compact ? null : (
          <div class="row">
            <FileButton main text="Choose a file" onFile={upload} />
            <FilesButton folder text="Choose a folder of images" onFiles={uploadImages} />
            <FilesButton text="Choose IDX files" onFiles={uploadImages} />
            <button onClick={openSample}>Use a sample data set</button>
          </div>
        )}
        <p class="hint" hidden={compact}>
          Tables can be CSV (also compressed), xlsx, JSON Lines, Parquet or Arrow, with one row per example.
          <br />
          Numbers, categories, dates, text and missing values are supported.
          <br />
          For images, use one folder per class, or IDX files of images and labels, as in MNIST.
        </p>
      </div>
      <ErrorMessage error={error} />
      {held && (
        <Card
          title="No images were uploaded yet"
          hint="Training on a frozen backbone, which is the default, works without this extra."
        >
          <div role="alert">
            {held.limits.map((limit) => (
              <Warning text={limit} />
            ))}
          </div>
          <button class="main" onClick={() => uploadImages(held.files, held.limits)}>
            Upload anyway
          </button>
        </Card>
      )}
    </>
  );
}
