// The first step of training: upload or select a table or a folder of images.
import { useEffect, useState } from "preact/hooks";
import { api, sendFile, unwrap, type Api } from "../api/client";
import { listFiles, storeReference } from "../api/files";
import { useAction, usePages } from "../api/hooks";
import { filesBelow, imageSetOf, isIdxName, isImageName, uploadImageSet, type ChosenFile } from "../api/image_sets";
import { checkExtras } from "../api/preparations";
import { loadStored, saveStored } from "../api/storage";
import { Card, FileButton, FilesButton, Form, Pager, Table, Title, ErrorMessage, Warning } from "../parts/basics";
import { bytes, date, link } from "../text";

type Source = Api["FileInfo"] & { isImageSet?: boolean };

const ACCEPTED_LIMITS = "accepted limits of image training";

/** Lists the files that are not images, and one entry per set of images. */
async function listSources({ cursor, limit }: { cursor: string; limit: number }) {
  const sources = new Map<string, Source>();
  let next: string | null = cursor;
  // Pages grow, so that thousands of images take few requests.
  for (let size = limit; next !== null && sources.size < limit; size = Math.min(4 * size, 1000)) {
    const page = await listFiles({ cursor: next, limit: size });
    for (const file of page.files) {
      const isImageSet = isImageName(file.name) || isIdxName(file.name);
      const name = isImageSet ? imageSetOf(file.name) : file.name;
      if (name) sources.set(name, { ...file, name, isImageSet });
    }
    next = page.next_cursor;
  }
  return { files: [...sources.values()], next_cursor: next };
}

function StoredFiles() {
  const pages = usePages(listSources);
  if (!pages.data?.files.length && !pages.onPrevious) return <ErrorMessage error={pages.error} />;
  return (
    <Card
      title="Stored files"
      hint={
        <>
          Choose a table or a set of images to train on. To search, delete or use an earlier version, go to{" "}
          <a href={link("files")}>Files</a>.
        </>
      }
    >
      <Table
        name="Files"
        rows={pages.data?.files}
        id={(file) => file.name}
        columns={{
          File: (file) => (
            <a href={link("train", file.isImageSet ? `store:${file.name}` : storeReference(file))}>{file.name}</a>
          ),
          "#Version": (file) => (file.isImageSet ? "–" : file.version),
          "#Size": (file) => (file.isImageSet ? "–" : bytes(file.bytes)),
          Uploaded: (file) => date(file.created),
        }}
      />
      <Pager {...pages} />
    </Card>
  );
}

export function UploadPage() {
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
      <Title text="Train a model" />
      <p class="hint">Upload a table and choose the column to predict, or upload images to train a classifier.</p>
      <div class={isOver ? "drop over" : "drop"}>
        <p class="verdict" role="status">
          {!busy ? "Drop a table or folders of images here" : share < 1 ? "Uploading…" : "Parsing…"}
        </p>
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : (
          <div class="row">
            <FileButton main text="Choose a file" onFile={upload} />
            <FilesButton folder text="Choose a folder of images" onFiles={uploadImages} />
            <FilesButton text="Choose IDX files" onFiles={uploadImages} />
            <button onClick={openSample}>Use a sample data set</button>
          </div>
        )}
        <p class="hint">
          Tables can be CSV (also compressed), xlsx, JSON Lines, Parquet or Arrow, with one row per example.
          <br />
          Numbers, categories, dates, text and missing values are supported.
          <br />
          For images, use one folder per class, or IDX files of images and labels, as in MNIST.
        </p>
      </div>
      <ErrorMessage error={error} />
      <Form onSubmit={({ url }) => (location.hash = link("train", url.trim()))}>
        <label>
          Or a table in a bucket
          <input name="url" required pattern=" *s3://.+" placeholder="s3://BUCKET/PREFIX/" />
        </label>
        <button>Open</button>
      </Form>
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
      <StoredFiles />
    </>
  );
}
