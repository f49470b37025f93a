// The first step of training: upload or select a table or a folder of images.
import type { Api } from "../api/client";
import { listFiles, storeReference } from "../api/files";
import { usePages } from "../api/hooks";
import { imageSetOf, isIdxName, isImageName } from "../api/image_sets";
import { Card, Form, Pager, Table, Title, ErrorMessage } from "../parts/basics";
import { DropZone } from "../parts/drop_zone";
import { bytes, date, link } from "../text";

type Source = Api["FileInfo"] & { isImageSet?: boolean };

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
  return (
    <>
      <Title text="Train a model" />
      <p class="hint">Upload a table and choose the column to predict, or upload images to train a classifier.</p>
      <DropZone />
      <Form onSubmit={({ url }) => (location.hash = link("train", url.trim()))}>
        <label>
          Or a table in a bucket
          <input name="url" required pattern=" *s3://.+" placeholder="s3://BUCKET/PREFIX/" />
        </label>
        <button>Open</button>
      </Form>
      <StoredFiles />
    </>
  );
}
