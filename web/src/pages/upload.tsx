// The first step of training: upload or select a table.
import { useEffect, useState } from "preact/hooks";
import { api, unwrap, sendFile, type Api } from "../api/client";
import { useAction, usePages } from "../api/hooks";
import { Card, FileButton, Pager, Table, Title, ErrorMessage } from "../parts/basics";
import { bytes, date, link } from "../text";

function Uploaded() {
  const pages = usePages((query) => unwrap(api.GET("/api/v1/data", { params: { query } })));
  const { act, error } = useAction();
  const remove = ({ name, data_id }: Api["DataFile"]) =>
    confirm(`Delete ${name}? Models trained on it will be kept.`) &&
    act(() => unwrap(api.DELETE("/api/v1/data/{data_id}", { params: { path: { data_id } } })));
  if (!pages.data?.data.length && !pages.onPrevious) return <ErrorMessage error={pages.error} />;
  return (
    <Card title="Uploaded tables">
      <ErrorMessage error={error} />
      <Table
        name="Tables"
        rows={pages.data?.data}
        id={(file) => file.data_id}
        columns={{
          Table: (file) => <a href={link("train", file.data_id)}>{file.name}</a>,
          "#Size": (file) => bytes(file.bytes),
          Uploaded: (file) => date(file.uploaded),
          "#Action": (file) => <button onClick={() => remove(file)}>Delete</button>,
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
      const stored = await sendFile<Api["DataFile"]>(
        `/api/v1/data?name=${encodeURIComponent(file.name)}`,
        file,
        setShare,
      );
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
      <Uploaded />
    </>
  );
}
