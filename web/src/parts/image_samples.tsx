// A few images of a stored set, so that the user can check it before training.
import { downloadUrl } from "../api/files";
import { useQuery } from "../api/hooks";
import { baseName } from "../text";

const newest = (name: string) => downloadUrl({ name, version: 0 });

export const FolderSamples = ({ names = [] }: { names?: string[] }) => (
  <div class="samples">
    {names.slice(0, 5).map((name) => (
      <img key={name} loading="lazy" src={newest(name)} alt={baseName(name)} />
    ))}
  </div>
);

/** Returns the first images of an IDX file as data URLs. Only the start of the file is downloaded. */
async function firstIdxImages(name: string, wanted: number) {
  const { body, ok } = await fetch(newest(name));
  if (!ok || !body) return [];
  const reader = (name.endsWith(".gz") ? body.pipeThrough(new DecompressionStream("gzip")) : body).getReader();
  let bytes = new Uint8Array();
  const readAtLeast = async (length: number) => {
    while (bytes.length < length) {
      const { value } = await reader.read();
      if (!value) throw new Error("the file is truncated");
      bytes = new Uint8Array(await new Blob([bytes, value]).arrayBuffer());
    }
  };
  try {
    await readAtLeast(16);
    const [all, height, width] = [4, 8, 12].map((offset) => new DataView(bytes.buffer).getUint32(offset));
    const count = width * height <= 1 << 16 ? Math.min(all, wanted) : 0;
    await readAtLeast(16 + count * width * height);
    const canvas = Object.assign(document.createElement("canvas"), { width, height });
    return Array.from({ length: count }, (_, n) => {
      const image = new ImageData(width, height);
      const greys = bytes.subarray(16 + n * width * height).subarray(0, width * height);
      greys.forEach((grey, pixel) => image.data.set([grey, grey, grey, 255], 4 * pixel));
      canvas.getContext("2d")!.putImageData(image, 0, 0);
      return canvas.toDataURL();
    });
  } finally {
    reader.cancel().catch(() => {});
  }
}

/** Shows nothing if the file is malformed, because the form reports that itself. */
export function IdxSamples({ name }: { name: string }) {
  const { data = [] } = useQuery(() => firstIdxImages(name, 12), [name]);
  return (
    <div class="samples">
      {data.map((url, n) => (
        <img src={url} alt={`Example ${n + 1}`} />
      ))}
    </div>
  );
}
