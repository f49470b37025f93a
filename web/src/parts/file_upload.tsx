// A button that uploads a file to the file store, with its progress bar and outcome.
import { useState } from "preact/hooks";
import type { Api } from "../api/client";
import { putFile } from "../api/files";
import { useAction } from "../api/hooks";
import { link, percent } from "../text";
import { ErrorMessage, FileButton } from "./basics";

/** `nameOf` returns the name under which to store the chosen file. */
export function FileUpload({ text, nameOf }: { text: string; nameOf: (file: File) => string }) {
  const { act, busy, error } = useAction();
  const [share, setShare] = useState(0);
  const [stored, setStored] = useState<Api["FileInfo"]>();
  const upload = (file: File) =>
    act(async () => {
      setShare(0);
      setStored(undefined);
      setStored(await putFile(nameOf(file), file, setShare));
    });
  return (
    <>
      {busy ? (
        <span class="progress">
          <progress aria-label="Upload" value={share} />
          {share < 1 ? percent(share) : "Storing…"}
        </span>
      ) : (
        <FileButton main text={text} onFile={upload} />
      )}
      {stored && (
        <p class="notice good" role="status">
          Stored <a href={link("files", stored.name)}>{stored.name}</a> as version {stored.version}.
        </p>
      )}
      <ErrorMessage error={error} />
    </>
  );
}
