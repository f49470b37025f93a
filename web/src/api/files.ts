// Calls to the versioned file store.
import { api, sendFile, unwrap, type Api } from "./client";

type FileVersion = Pick<Api["FileInfo"], "name" | "version">;

const fileUrl = (name: string) => `/api/v1/files/${encodeURIComponent(name)}`;
export const downloadUrl = ({ name, version }: FileVersion) => `${fileUrl(name)}?version=${version}`;

/** Returns the reference by which a job reads a file version. */
export const storeReference = ({ name, version }: FileVersion) => `store:${name}@${version}`;

/** Stores `file` as the next version of `name`. Throws Problem. */
export const putFile = (name: string, file: File, onProgress?: (share: number) => void) =>
  sendFile<Api["FileInfo"]>(fileUrl(name), file, { method: "PUT", type: "application/octet-stream", onProgress });

/** Makes the browser download `content` as the file `name`. */
export function saveAs(content: Blob, name: string) {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** Returns a full page of files. A filtered response can be short or empty, so this may take several requests. */
export async function listFiles(query: {
  prefix?: string;
  glob?: string;
  server?: string;
  folders?: boolean;
  cursor: string;
  limit: number;
}) {
  const files: Api["FileInfo"][] = [];
  const folders: string[] = [];
  const missing = () => query.limit - files.length - folders.length;
  let cursor: string | null = query.cursor;
  while (cursor !== null && missing() > 0) {
    const page: Api["FilePage"] = await unwrap(
      api.GET("/api/v1/files", { params: { query: { ...query, cursor, limit: missing() } } }),
    );
    files.push(...page.files);
    folders.push(...page.folders);
    cursor = page.next_cursor;
  }
  return { files, folders, next_cursor: cursor };
}

export const isInBucket = (path: string) => path.startsWith("s3://");
