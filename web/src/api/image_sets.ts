// Stores folders of images as images/NAME/train/CLASS/FILE and images/NAME/validation/CLASS/FILE, and IDX
// files as images/NAME/FILE.
import { baseName } from "../text";
import { listFiles, putFile } from "./files";
import { loadStored, saveStored } from "./storage";

/** A chosen file, with the segments of its path from the chosen folder on. */
export interface ChosenFile {
  path: string[];
  file: File;
}

type OnProgress = (share: number) => void;

const TRAINING = /^train(ing)?$/i;
const VALIDATION = /^(val|valid|validation|test)$/i;
const HOLD_OUT_EVERY = 5;
const PARALLEL_UPLOADS = 4;

const isHidden = (name: string) => /(^|\/)\./.test(name);
const isAnnotation = (name: string) => /\.(txt|md|csv|json|xml|db)$/i.test(name);
export const isImageName = (name: string) =>
  /\.(jpe?g|jfif|png|webp|avif|hei[cf]|gif|bmp|tiff?)$/i.test(name) && !isHidden(name);
/** Returns whether a name is that of an image or label file in the format of MNIST. */
export const isIdxName = (name: string) => /idx[13]-ubyte(\.gz)?$/.test(name) && !isHidden(name);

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

/** Returns the prefix of the image set that a stored file belongs to. A set or a class may be named "train". */
export const imageSetOf = (name: string) =>
  isIdxName(name)
    ? name.match(/^.+\//)?.[0]
    : (name.match(/^(images\/(?:upload-\d+\/)?[^/]+\/)(train|validation)\/[^/]+\//) ??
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

const withoutRoot = (files: ChosenFile[]) => files.map(({ path, file }) => ({ path: path.slice(1), file }));

/** Maps paths that start with a class or a split to paths in a set. Without a given split, holds out some images. */
function arrange(images: ChosenFile[], holdsOut = true) {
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
    const isHeldOut = holdsOut && !validation.length && count % HOLD_OUT_EVERY === 0;
    files.push({ path: [isHeldOut ? "validation" : "train", ...path], file });
  }
  return { files, classes: counts.size };
}

/** Sorts the files by path, and separates the images from the others. */
async function findImages(chosen: ChosenFile[]) {
  const images: ChosenFile[] = [];
  const skipped: ChosenFile[] = [];
  const visible = chosen.filter(({ path }) => !isHidden(path.join("/")));
  for (const entry of visible.sort((a, b) => (a.path.join("/") < b.path.join("/") ? -1 : 1)))
    ((await isImage(entry.file)) ? images : skipped).push(entry);
  return { images, skipped };
}

/** Returns PARENT/NAME/, or PARENT/upload-2/NAME/ and so on if that exists. The model is named after NAME. */
async function unusedFolder(parent: string, name: string) {
  let prefix = `${parent}/${name}/`;
  for (let n = 2; (await listFiles({ prefix, cursor: "", limit: 1 })).files.length; ++n)
    prefix = `${parent}/upload-${n}/${name}/`;
  return prefix;
}

async function putFiles(prefix: string, files: ChosenFile[], onProgress: OnProgress) {
  const queue = [...files];
  const send = async () => {
    for (let next; (next = queue.pop());) {
      await putFile(prefix + next.path.join("/"), next.file);
      onProgress(1 - queue.length / files.length);
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_UPLOADS }, send)).finally(() => (queue.length = 0));
}

/** Uploads the IDX files of one folder. The coordinator decides which of them to train on, as for the CLI. */
async function uploadIdxFiles(chosen: ChosenFile[], onProgress: OnProgress) {
  const folderOf = ({ path }: ChosenFile) => path.slice(0, -1).join("/");
  if (new Set(chosen.map(folderOf)).size > 1) throw new Error("the IDX files are in several folders; choose one");
  if (!["idx3", "idx1"].every((kind) => chosen.some(({ file }) => file.name.includes(kind))))
    throw new Error(
      "choose an IDX image file together with its label file, such as train-images-idx3-ubyte and train-labels-idx1-ubyte",
    );
  const prefix = await unusedFolder("images", chosen[0].path.length > 1 ? chosen[0].path[0] : "idx");
  await putFiles(
    prefix,
    chosen.map(({ file }) => ({ path: [file.name], file })),
    onProgress,
  );
  return prefix;
}

/** Returns the names of the IDX image files directly below `prefix`. */
export async function storedIdxImages(prefix: string) {
  const { files } = await listFiles({ prefix, folders: true, cursor: "", limit: 100 });
  return files.map(({ name }) => name).filter((name) => isIdxName(name) && baseName(name).includes("idx3"));
}

/** Uploads IDX files or else images, and returns the prefix of their set. Throws if they cannot be trained on. */
export async function uploadImageSet(chosen: ChosenFile[], onProgress: OnProgress) {
  const idxFiles = chosen.filter(({ path }) => isIdxName(path.join("/")));
  if (idxFiles.length) return uploadIdxFiles(idxFiles, onProgress);
  const { images, skipped } = await findImages(chosen);
  const hasRoot = new Set(images.map(({ path }) => path[0])).size === 1;
  const { files, classes } = arrange(hasRoot ? withoutRoot(images) : images);
  if (classes < 2) throw new Error("training requires at least two folders of images, one per class");
  const arranged = new Set(files.map(({ file }) => file));
  const stray = images.find(({ file }) => !arranged.has(file));
  if (stray)
    throw new Error(
      `nothing was uploaded, because ${stray.path.join("/")} is not in a class folder of the training or validation ` +
        "set; move it",
    );
  // Merging with an earlier upload could put an image into both the training and validation sets.
  const prefix = await unusedFolder("images", hasRoot ? images[0].path[0] : "photos");
  saveStored(
    `skipped ${prefix}`,
    skipped.length ? { count: skipped.length, example: skipped[0].path.join("/") } : null,
  );
  await putFiles(prefix, files, onProgress);
  return prefix;
}

/** Lists the stored images in the class folders below `prefix`. The job checks their content. */
async function storedImages(prefix: string) {
  const images: { label: string; name: string; bytes: number }[] = [];
  for (let cursor: string | null = ""; cursor !== null;) {
    const page = await listFiles({ prefix, cursor, limit: 1000 });
    for (const { name, bytes } of page.files) {
      const [label, ...rest] = name.slice(prefix.length).split("/");
      if (rest.length && !isHidden(name) && !isAnnotation(name)) images.push({ label, name, bytes });
    }
    cursor = page.next_cursor;
  }
  return images;
}

/** Returns the names of the stored images in each class folder below `prefix`. */
export async function imagesByClass(prefix: string) {
  const classes = new Map<string, string[]>();
  for (const { label, name } of await storedImages(prefix)) {
    if (!classes.has(label)) classes.set(label, []);
    classes.get(label)!.push(name);
  }
  return classes;
}

/**
 * Adds a class folder, or a folder of them, to the set at `prefix`. An image with the class, name and size of a stored
 * image is a duplicate. It is left out, because it could end up in both the training and validation sets.
 */
export async function extendImageSet(prefix: string, chosen: ChosenFile[], onProgress: OnProgress) {
  const { images, skipped } = await findImages(chosen);
  const [training, validation] = await Promise.all([
    storedImages(`${prefix}train/`),
    storedImages(`${prefix}validation/`),
  ]);
  const known = new Set(
    [...training, ...validation].map(({ label, name, bytes }) => `${label}/${baseName(name)}/${bytes}`),
  );
  const labels = new Set(training.map(({ label }) => label));
  const isOneClass =
    images.some(({ path }) => path.length === 2 || labels.has(path[0])) &&
    !images.some(({ path }) => path.length > 2 && labels.has(path[1]));
  const { files } = arrange(isOneClass ? images : withoutRoot(images), validation.length > 0);
  // A new subfolder keeps an image from replacing another one of the same name.
  const batch = `added-${Date.now()}`;
  const added = files
    .filter(({ path: [, label], file }) => !known.has(`${label}/${file.name}/${file.size}`))
    .map(({ path: [split, label, ...rest], file }) => ({ path: [split, label, batch, ...rest], file }));
  await putFiles(prefix, added, onProgress);
  return {
    added: added.length,
    duplicates: files.length - added.length,
    skipped: skipped.length + images.length - files.length,
  };
}

/** Stores the images of one folder for a prediction job. Returns their prefix and the files that are not images. */
export async function uploadImagesToPredict(chosen: ChosenFile[], onProgress: OnProgress) {
  const { images, skipped } = await findImages(chosen);
  if (!images.length) throw new Error("the folder has no images");
  const prefix = await unusedFolder("to-predict", images[0].path[0]);
  await putFiles(prefix, withoutRoot(images), onProgress);
  return { prefix, skipped };
}
