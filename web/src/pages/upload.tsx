// The first step of training: upload or select a table.
import { useEffect, useState } from "preact/hooks";
import { sendFile, type Api } from "../api/client";
import { listFiles, storeReference } from "../api/files";
import { useAction, usePages } from "../api/hooks";
import { Card, FileButton, Pager, Table, Title, ErrorMessage } from "../parts/basics";
import { bytes, date, link } from "../text";

function StoredFiles() {
  const pages = usePages(listFiles);
  if (!pages.data?.files.length && !pages.onPrevious) return <ErrorMessage error={pages.error} />;
  return (
    <Card
      title="Stored files"
      hint={
        <>
          Choose a table to train on. To search, delete or use an earlier version, go to{" "}
          <a href={link("files")}>Files</a>.
        </>
      }
    >
      <Table
        name="Files"
        rows={pages.data?.files}
        id={(file) => file.name}
        columns={{
          File: (file) => <a href={link("train", storeReference(file))}>{file.name}</a>,
          "#Version": (file) => file.version,
          "#Size": (file) => bytes(file.bytes),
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
  const upload = (file: File) =>
    act(async () => {
      const stored = await sendFile<Api["DataFile"]>(`/api/v1/data?name=${encodeURIComponent(file.name)}`, file, {
        onProgress: setShare,
      });
      location.hash = link("train", stored.data_id);
    });
  // Accept drops anywhere in the window. Otherwise a near miss makes the browser open the file.
  useEffect(() => {
    const handle = (event: DragEvent) => {
      event.preventDefault();
      setOver(event.type === "dragover");
      if (event.type === "drop" && event.dataTransfer?.files[0]) upload(event.dataTransfer.files[0]);
    };
    window.ondragover = window.ondragleave = window.ondrop = handle;
    return () => void (window.ondragover = window.ondragleave = window.ondrop = null);
  });
  return (
    <>
      <Title text="Train a model" />
      <p class="hint">Upload a table and choose the column to predict. The other columns become the features.</p>
      <div class={isOver ? "drop over" : "drop"}>
        <p class="verdict" role="status">
          {!busy ? "Drop a table here" : share < 1 ? "Uploading…" : "Parsing…"}
        </p>
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : (
          <FileButton main text="Choose a file" onFile={upload} />
        )}
        <p class="hint">
          Use a CSV file with one row per example. Numbers, categories, dates and missing values are supported.
          <br />
          From a spreadsheet: File → Save as → CSV.
        </p>
      </div>
      <ErrorMessage error={error} />
      <StoredFiles />
    </>
  );
}
