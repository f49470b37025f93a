// The file list page and the file details page. Viewers can only list files and versions.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { downloadUrl, listFiles, storeReference } from "../api/files";
import { useAction, useMayOperate, usePages, useQuery } from "../api/hooks";
import { isIdxName, isImageName } from "../api/image_sets";
import { Card, ErrorMessage, Form, KeyValues, Pager, Table, Title, Warning } from "../parts/basics";
import { FileUpload } from "../parts/file_upload";
import { baseName, bytes, date, link } from "../text";

type FileInfo = Api["FileInfo"];
type Filter = { glob?: string; server?: string };

const COLUMNS = {
  "#Size": (file: FileInfo) => bytes(file.bytes),
  Uploaded: (file: FileInfo) => date(file.created),
};

const actionsOf = (file: FileInfo) => (
  <>
    <a download={baseName(file.name)} href={downloadUrl(file)}>
      Download
    </a>
    {!isImageName(file.name) && !isIdxName(file.name) && (
      <>
        {" · "}
        <a href={link("train", storeReference(file))}>Train</a>
      </>
    )}
  </>
);

/** Text without wildcards matches any part of a name. */
const globOf = (text: string) => (!text || /[*?[]/.test(text) ? text : `*${text}*`);

/** A folder's name or a file. */
type Entry = string | FileInfo;
const entryName = (entry: Entry) => (typeof entry === "string" ? entry : entry.name);
const fileCell = (cell: (file: FileInfo) => ComponentChildren) => (entry: Entry) =>
  typeof entry === "string" ? "–" : cell(entry);

/** Lists the entries of `folder` or, with a filter, the matching files at any depth. */
function FileList({ folder, filter }: { folder: string; filter: Filter }) {
  const isFiltered = !!(filter.glob || filter.server);
  const pages = usePages((query) => listFiles({ prefix: folder, folders: !isFiltered, ...filter, ...query }));
  const files = pages.data?.files;
  return (
    <>
      <ErrorMessage error={pages.error} />
      <Table<Entry>
        name="Files"
        rows={pages.data && [...pages.data.folders, ...pages.data.files]}
        id={entryName}
        empty={isFiltered ? "No files match the filter." : "No files yet."}
        columns={{
          Name: (entry) => (
            <a href={link("files", entryName(entry))}>{entryName(entry).slice(isFiltered ? 0 : folder.length)}</a>
          ),
          "#Version": fileCell((file) => file.version),
          "#Size": fileCell(COLUMNS["#Size"]),
          Uploaded: fileCell(COLUMNS.Uploaded),
          "#Actions": useMayOperate() && fileCell(actionsOf),
        }}
      />
      {!!files?.length && (
        <p class="hint">
          {files.length} {files.length === 1 ? "file" : "files"}
          {(pages.onPrevious || pages.onNext) && " on this page"},{" "}
          {bytes(files.reduce((sum, file) => sum + file.bytes, 0))}
        </p>
      )}
      <Pager {...pages} />
    </>
  );
}

function Upload({ folder }: { folder: string }) {
  const [directory, setDirectory] = useState(folder);
  const nameOf = (file: File) => [...directory.trim().split("/").filter(Boolean), file.name].join("/");
  return (
    <Card title="Upload" hint="Uploading to an existing name adds a version and keeps the earlier versions.">
      <div class="row fields">
        <label>
          Directory (optional)
          <input value={directory} onInput={(event) => setDirectory(event.currentTarget.value)} />
        </label>
        <FileUpload text="Upload a file" nameOf={nameOf} />
      </div>
    </Card>
  );
}

/** Links to the folders that contain `name`. */
function Breadcrumbs({ name }: { name: string }) {
  const parts = name.split("/").slice(0, -1);
  if (parts.length === 0) return null;
  return (
    <p role="navigation" aria-label="Folders">
      <a href={link("files")}>All files</a>
      {parts.map((part, n) => (
        <>
          {" / "}
          <a href={link("files", `${parts.slice(0, n + 1).join("/")}/`)}>{part}</a>
        </>
      ))}
    </p>
  );
}

/** `folder` is empty or ends with a slash. */
export function FilesPage({ folder }: { folder: string }) {
  const mayOperate = useMayOperate();
  const [filter, setFilter] = useState<Filter>({});
  return (
    <>
      <Title text="Files" />
      <Breadcrumbs name={folder} />
      {mayOperate && <Upload folder={folder} />}
      <Card title="Stored files">
        <Form onSubmit={({ pattern, server }) => setFilter({ glob: globOf(pattern), server })}>
          <label>
            Name or pattern
            <input name="pattern" placeholder="data/*.csv" />
          </label>
          {mayOperate && (
            <label>
              Storage server
              <input name="server" placeholder="host:port" />
            </label>
          )}
          <button>Filter</button>
        </Form>
        {/* The key makes a new filter start at the first page. */}
        <FileList key={JSON.stringify(filter)} folder={folder} filter={filter} />
      </Card>
    </>
  );
}

function Location({ name, version }: { name: string; version: number }) {
  const { data, error } = useQuery(
    () => unwrap(api.GET("/api/v1/files/{name}/location", { params: { path: { name }, query: { version } } })),
    [name, version],
  );
  return (
    <Card title={`Location of version ${data?.file.version ?? version}`}>
      <ErrorMessage error={error} />
      {data?.copies === 0 && <Warning text="Part of this version is on no live server" />}
      {data && (
        <KeyValues
          of={{
            "Back end": data.backend,
            Location: <code>{data.location}</code>,
            ...(data.copies !== null && { "Live copies": data.copies }),
          }}
        />
      )}
      <Table
        name="Servers"
        rows={data?.servers}
        columns={{ Server: (server) => server.address, "#Stored": (server) => bytes(server.bytes) }}
      />
    </Card>
  );
}

export function FilePage({ name }: { name: string }) {
  const pages = usePages((query) =>
    unwrap(api.GET("/api/v1/files/{name}/versions", { params: { path: { name }, query } })),
  );
  const mayOperate = useMayOperate();
  const action = useAction();
  const [selected, setSelected] = useState<number>();
  if (!pages.data)
    return (
      <>
        <Title text={name} />
        <ErrorMessage error={pages.error} />
      </>
    );
  const located = selected ?? pages.data.files[0]?.version;
  const remove = () =>
    confirm(`Permanently delete ${name} and all its versions? Models trained on it will be kept.`) &&
    action.act(async () => {
      await unwrap(api.DELETE("/api/v1/files/{name}", { params: { path: { name } } }));
      location.hash = link("files");
    });
  const isOnlyVersion = pages.data.files.length === 1;
  const removeVersion = (version: number) =>
    confirm(`Permanently delete version ${version} of ${name}?`) &&
    action.act(async () => {
      await unwrap(api.DELETE("/api/v1/files/{name}", { params: { path: { name }, query: { version } } }));
      setSelected(undefined);
      if (isOnlyVersion) location.hash = link("files");
    });
  const deleteButton = ({ version }: FileInfo) => (
    <button aria-label={`Delete version ${version}`} onClick={() => removeVersion(version)}>
      Delete
    </button>
  );
  const locateButton = ({ version }: FileInfo) => (
    <button aria-pressed={version === located} onClick={() => setSelected(version)}>
      Show
    </button>
  );
  return (
    <>
      <Title text={name}>
        {mayOperate && (
          <>
            <button onClick={remove}>Delete all versions</button>
            <FileUpload text="Upload a new version" nameOf={() => name} />
          </>
        )}
      </Title>
      <Breadcrumbs name={name} />
      <ErrorMessage error={action.error} />
      <Card title="Versions" hint="Commands and API requests accept a reference in place of a local file.">
        <Table<FileInfo>
          name="Versions"
          rows={pages.data.files}
          id={(file) => file.version}
          columns={{
            Version: (file) => file.version,
            Reference: (file) => <code>{storeReference(file)}</code>,
            ...COLUMNS,
            Location: mayOperate && locateButton,
            "#Actions": mayOperate && actionsOf,
            "#Delete": mayOperate && deleteButton,
          }}
        />
        <Pager {...pages} />
      </Card>
      {mayOperate && located && <Location name={name} version={located} />}
    </>
  );
}
