// Stores folders of images as images/NAME/train/CLASS/FILE and images/NAME/validation/CLASS/FILE.
import { listFiles, putFile } from "./files";
import { loadStored, saveStored } from "./storage";

/** A chosen file, with the segments of its path from the chosen folder on. */
export interface ChosenFile {
  path: string[];
  file: File;
}

const TRAINING = /^train(ing)?$/i;
const VALIDATION = /^(val|valid|validation|test)$/i;
const HOLD_OUT_EVERY = 5;
const PARALLEL_UPLOADS = 4;

const isHidden = (name: string) => /(^|\/)\./.test(name);
const isAnnotation = (name: string) => /\.(txt|md|csv|json|xml|db)$/i.test(name);
export const isImageName = (name: string) =>
  /\.(jpe?g|jfif|png|webp|avif|hei[cf]|gif|bmp|tiff?)$/i.test(name) && !isHidden(name);

/** Returns whether a file is named like an image, or the browser can decode it. */
async function isImage(file: File) {
  if (isImageName(file.name)) return true;
  try {
    (await createImageBitmap(file)).close();
    return true;
  } catch {
    return false;
  }
}

/** Returns the files that this browser left out when it uploaded the set at `prefix`. */
export const skippedFiles = (prefix: string) => loadStored<{ count: number; example: string }>(`skipped ${prefix}`);

/** Returns the prefix of the image set that a stored image belongs to. A set or a class may be named "train". */
export const imageSetOf = (name: string) =>
  (name.match(/^(images\/[^/]+\/)(train|validation)\/[^/]+\//) ??
    name.match(/^(.+?\/)train\/(?!(train|validation|valid|val|test)\/[^/]+\/)[^/]+\//))?.[1];

/** Lists the files of dropped entries recursively. */
export async function filesBelow(entries: FileSystemEntry[]): Promise<ChosenFile[]> {
  const visit = async (entry: FileSystemEntry): Promise<ChosenFile[]> => {
    if (entry.isFile) {
      const file = await new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject));
      return [{ path: entry.fullPath.split("/").slice(1), file }];
    }
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    const children: FileSystemEntry[] = [];
    for (;;) {
      const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
      if (!batch.length) return filesBelow(children);
      children.push(...batch);
    }
  };
  return (await Promise.all(entries.map(visit))).flat();
}

/** Returns the set's name and each image's path in the set. Throws unless there are two classes. */
function arrange(chosen: ChosenFile[]) {
  const found = chosen.sort((a, b) => (a.path.join("/") < b.path.join("/") ? -1 : 1));
  const roots = new Set(found.map(({ path }) => path[0]));
  const images = found.map(({ path, file }) => ({ path: roots.size === 1 ? path.slice(1) : path, file }));
  const below = (folder: RegExp) =>
    images
      .filter(({ path }) => path.length > 2 && folder.test(path[0]))
      .map(({ path: [split, label, ...rest], file }) => ({ path: [label, split, ...rest], file }));
  const validation = below(VALIDATION);
  const training =
    below(TRAINING).length || validation.length ? below(TRAINING) : images.filter(({ path }) => path.length > 1);

  const counts = new Map<string, number>();
  const files = validation.map(({ path, file }) => ({ path: ["validation", ...path], file }));
  for (const { path, file } of training) {
    const count = (counts.get(path[0]) ?? 0) + 1;
    counts.set(path[0], count);
    const isHeldOut = !validation.length && count % HOLD_OUT_EVERY === 0;
    files.push({ path: [isHeldOut ? "validation" : "train", ...path], file });
  }
  if (counts.size < 2) throw new Error("training requires at least two folders of images, one per class");
  return { name: roots.size === 1 ? found[0].path[0] : "photos", files };
}

/** Uploads the images and returns the prefix of their set. */
export async function uploadImageSet(chosen: ChosenFile[], onProgress: (share: number) => void) {
  const images: ChosenFile[] = [];
  const skipped: ChosenFile[] = [];
  for (const entry of chosen.filter(({ path }) => !isHidden(path.join("/"))))
    ((await isImage(entry.file)) ? images : skipped).push(entry);
  const { name, files } = arrange(images);
  // Merging with an earlier upload could put an image into both the training and validation sets.
  let prefix = `images/${name}/`;
  for (let n = 2; (await listFiles({ prefix, cursor: "", limit: 1 })).files.length; ++n)
    prefix = `images/${name}-${n}/`;
  saveStored(
    `skipped ${prefix}`,
    skipped.length ? { count: skipped.length, example: skipped[0].path.join("/") } : null,
  );
  const queue = [...files];
  const send = async () => {
    for (let next; (next = queue.pop());) {
      await putFile(prefix + next.path.join("/"), next.file);
      onProgress(1 - queue.length / files.length);
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_UPLOADS }, send)).finally(() => (queue.length = 0));
  return prefix;
}

/** Counts the stored images in each class folder below `prefix`. The job checks their content. */
export async function countClasses(prefix: string) {
  const counts = new Map<string, number>();
  for (let cursor: string | null = ""; cursor !== null;) {
    const page = await listFiles({ prefix, cursor, limit: 1000 });
    for (const { name } of page.files) {
      const [label, ...rest] = name.slice(prefix.length).split("/");
      if (rest.length && !isHidden(name) && !isAnnotation(name)) counts.set(label, (counts.get(label) ?? 0) + 1);
    }
    cursor = page.next_cursor;
  }
  return counts;
}
