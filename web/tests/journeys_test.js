// Goes from upload to prediction in Chromium, as a new user of `gradmill up` does: with the forms' default values and
// real models from Hugging Face. Only the data is small. These tests never intercept a request or call the API
// themselves. GRADMILL_BIN must have a gradmill with the extras pretrained and finetune. The tests run in order.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { after, afterEach, before, describe, it } from "node:test";
import { deflateSync, gunzipSync, gzipSync } from "node:zlib";
import {
  card,
  cluster,
  download,
  dropPaths,
  expand,
  follow,
  page,
  press,
  problems,
  row,
  screenshot,
  see,
  startBrowser,
  stopAll,
  upload,
} from "./browser.js";
import { ROOT } from "./cluster.js";

const JOB_TIMEOUT = 600_000;
const SIDE = 28;
const CLASSES = { 1: "trouser", 7: "sneaker", 8: "bag" }; // By their labels in Fashion-MNIST.

const local = (name) => `${cluster.directory}/${name}`;
const readIdx = (name) => gunzipSync(readFileSync(`/usr/share/datasets/fashion-mnist/t10k-${name}-ubyte.gz`));
const PIXELS = readIdx("images-idx3").subarray(16);
const LABELS = readIdx("labels-idx1").subarray(8);
const pixelsOf = (n) => PIXELS.subarray(n * SIDE * SIDE, (n + 1) * SIDE * SIDE);

/** Returns the numbers of `count` images of each class, after skipping `first` of each. */
const imageNumbers = (first, count) =>
  Object.keys(CLASSES).flatMap((label) =>
    [...LABELS.keys()].filter((n) => LABELS[n] === +label).slice(first, first + count),
  );

/** Encodes big-endian 32-bit integers. */
const words = (...values) => Buffer.from(Uint32Array.from(values).buffer).swap32();

function png(pixels) {
  const crc = (bytes) => Buffer.from(gzipSync(bytes).subarray(-8, -4)).swap32(); // PNG and gzip share CRC-32.
  const chunk = (type, ...parts) => {
    const body = Buffer.concat([Buffer.from(type), ...parts]);
    return Buffer.concat([words(body.length - 4), body, crc(body)]);
  };
  const lines = Array.from({ length: SIDE }, (_, y) => [0, ...pixels.subarray(y * SIDE, (y + 1) * SIDE)]);
  return Buffer.concat([
    Buffer.from("\x89PNG\r\n\x1a\n", "latin1"),
    chunk("IHDR", words(SIDE, SIDE), Buffer.from([8, 0, 0, 0, 0])),
    chunk("IDAT", deflateSync(Buffer.from(lines.flat()))),
    chunk("IEND"),
  ]);
}

/** Writes the images as FOLDER/CLASS/NUMBER.png, and returns the folder's path. */
function writeImages(folder, numbers) {
  for (const name of Object.values(CLASSES)) mkdirSync(local(`${folder}/${name}`), { recursive: true });
  for (const n of numbers) writeFileSync(local(`${folder}/${CLASSES[LABELS[n]]}/${n}.png`), png(pixelsOf(n)));
  return local(folder);
}

function writeIdx(prefix, numbers) {
  const write = (name, ...parts) => writeFileSync(local(`${prefix}-${name}-ubyte.gz`), gzipSync(Buffer.concat(parts)));
  write("images-idx3", words(0x803, numbers.length, SIDE, SIDE), ...numbers.map(pixelsOf));
  write("labels-idx1", words(0x801, numbers.length), Buffer.from(numbers.map((n) => LABELS[n])));
}

/** Records the console's errors, server errors, and any progress or chart label above 100%. */
async function watch(tab) {
  tab.on("console", (line) => line.type() === "error" && problems.push(`${line.text()} ${line.location().url}`));
  tab.on("response", (response) => response.status() >= 500 && problems.push(`${response.status()} ${response.url()}`));
  await tab.addInitScript(() => {
    const check = (text) => text.match(/[\d.]+(?=\s?%)/g)?.some((share) => share > 100) && console.error(text);
    new MutationObserver(() => {
      for (const bar of document.querySelectorAll("progress")) {
        const text = bar.parentElement.textContent.replaceAll(",", "");
        const [, done, all] = text.match(/(\d+) of (\d+)/) ?? [];
        if (+done > +all) console.error(text);
        check(text);
      }
    }).observe(document, { subtree: true, childList: true, characterData: true });
    const { fillText } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.fillText = function (text, ...position) {
      check(String(text));
      fillText.call(this, text, ...position);
    };
  });
}

/** Waits as long as a job may take for `result`, but fails as soon as the page shows an error. */
async function outcome(result) {
  const alert = page.getByRole("alert");
  await result.or(alert).first().waitFor({ timeout: JOB_TIMEOUT });
  assert.deepEqual(await alert.allTextContents(), []);
}

const shoot = (name) => screenshot(`journey-${name}`, { fullPage: true });

/** Submits the form, and checks that the job registers `version` with at least the given accuracy in percent. */
async function train(version, accuracy) {
  await shoot(`${version}-form`);
  await press("Train");
  await outcome(page.getByRole("link", { name: version, exact: true }));
  const verdict = await card("Evaluation")
    .getByText(/^Accuracy: /)
    .textContent();
  await page.locator(".chart canvas").first().waitFor(); // The learning curves.
  assert.ok(verdict.match(/[\d.]+/)[0] >= accuracy, verdict);
}

/** Checks that "Try it" gets most of nine new images right. `nameOf` maps a label to the model's class. */
async function tryImages(nameOf = (label) => CLASSES[label]) {
  let correct = 0;
  for (const n of imageNumbers(900, 3)) {
    await upload("Choose an image", `${n}.png`, png(pixelsOf(n)));
    const verdict = card("Try it").getByText(/^Prediction: /);
    await outcome(verdict);
    correct += (await verdict.textContent()) === `Prediction: ${nameOf(LABELS[n])}`;
  }
  assert.ok(correct >= 7, `${correct} of 9`);
}

/** Waits for the open prediction job, and returns the rows of its download, without the header. */
async function predictions() {
  await outcome(page.getByRole("link", { name: "Download predictions" }));
  const csv = String(await download(() => follow("Download predictions")));
  const [header, ...rows] = csv
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(","));
  return { header, rows };
}

describe("a new user of the web UI", () => {
  before(async () => {
    await cluster.up();
    await startBrowser(watch);
  });
  afterEach(() => assert.deepEqual(problems.splice(0), []));
  after(stopAll);

  it("creates an account and signs in", async () => {
    const submit = async (button) => {
      await page.getByLabel("Name").fill("ada");
      await page.getByLabel("Password").fill("ada's password");
      await press(button);
      await see("ada (admin)");
    };
    await follow("Users");
    await submit("Add user");
    await press("Sign out");
    await page.getByRole("heading", { name: "Sign in", exact: true }).waitFor();
    await submit("Sign in");
    await follow("Nodes");
    await page.locator("[data-word=alive]").nth(1).waitFor();
    // Chromium logs the refusals by which the page learns that its session has ended.
    assert.deepEqual(
      problems.splice(0).filter((text) => !text.includes("status of 401")),
      [],
    );
  });

  it("trains on a table and predicts new rows", async () => {
    const [header, ...all] = readFileSync(`${ROOT}/data/penguins/penguins.csv`, "utf8").trim().split("\n");
    const isNew = (_, n) => n % 5 === 0;
    await follow("Train");
    await upload("Choose a file", "penguins.csv", [header, ...all.filter((line, n) => !isNew(line, n))].join("\n"));
    await see("3 classes in 275 rows");
    await train("penguins@1", 95);
    await press("Predict");
    await see(/^species: (Adelie|Chinstrap|Gentoo)$/);
    await shoot("table");

    const column = header.split(",").indexOf("species");
    const fresh = [header, ...all.filter(isNew)].map((line) => line.split(","));
    const species = fresh.map((cells) => cells.splice(column, 1)[0]).slice(1);
    await upload("Predict a whole file", "new.csv", fresh.join("\n"));
    const output = await predictions();
    assert.deepEqual(
      output.rows.map((cells) => cells.slice(0, fresh[0].length)),
      fresh.slice(1),
    );
    const correct = output.rows.filter((cells, n) => cells[output.header.indexOf("predicted species")] === species[n]);
    assert.ok(correct.length >= 0.95 * species.length, `${correct.length} of ${species.length}`);
    await shoot("table-predictions");
  });

  it("chooses the encoding and the decimal separator where a file does not say them", async () => {
    const lines = Array.from({ length: 60 }, (_, n) => `${1 + (n % 2) * 5}.${100 + n};${n % 2 ? "café" : "thé"}`);
    const file = Buffer.from(["Größe;y", ...lines].join("\r\n"), "latin1");
    await follow("Train");
    await upload("Choose a file", "drinks.csv", file);
    await see("line 1 is not valid UTF-8");
    await page.getByLabel("The file is written in").selectOption("cp1252");
    await see("could be 1100 or 1.1");
    await press("Decimals follow a comma: 1.234,5");
    await see("2 classes in 60 rows");
    await see("café");
    await train("drinks@1", 95);
    // Chromium logs the refusal that asks for the encoding.
    assert.deepEqual(
      problems.splice(0).filter((text) => !text.includes("status of 400")),
      [],
    );
  });

  it("trains on a frozen backbone and classifies images", async () => {
    await follow("Train");
    await page.getByLabel("Choose a folder").setInputFiles(writeImages("frozen", imageNumbers(0, 20)));
    await row("sneaker 16 4").waitFor();
    const importing = page.getByRole("progressbar", { name: "Preparation" }).waitFor();
    await Promise.all([importing, train("frozen@1", 75)]);
    await tryImages();
    await shoot("frozen");
  });

  it("fine-tunes on a chosen node and classifies images", async () => {
    await follow("Train");
    await dropPaths(writeImages("tuned", imageNumbers(20, 15)));
    await row("sneaker 12 3").waitFor();
    await page.getByLabel("Architecture").selectOption("ResNet-18");
    await page.getByLabel("Fine-tune").check();
    const node = await page.getByRole("option", { name: /^local-2/ }).getAttribute("value");
    await page.getByLabel("Node").selectOption(node);
    await train("tuned@1", 75);
    await see(/with the frozen backbone and .* after fine-tuning/);
    await expand("Task placement");
    const placement = page.getByRole("group", { name: "Placement" }).locator("tbody tr");
    await placement.first().waitFor();
    const tasks = await placement.evaluateAll((rows) =>
      rows.map(({ cells }) => [cells[0].textContent, +cells[1].textContent]),
    );
    assert.deepEqual(
      tasks.filter(([, done]) => done > 0).map(([name]) => name),
      ["local-2"],
    );
    await tryImages();
    await shoot("tuned");
  });

  it("trains the small CNN on IDX files and classifies images", async () => {
    mkdirSync(local("fashion"));
    writeIdx("fashion/train", imageNumbers(100, 100));
    writeIdx("fashion/t10k", imageNumbers(200, 20));
    await follow("Train");
    await dropPaths(local("fashion"));
    await row("7 100").waitFor();
    assert.match(await page.getByLabel("Architecture").locator(":checked").textContent(), /CNN/);
    await train("fashion@1", 85);
    await tryImages(String);
    await press("Find mistakes");
    await follow("All predictions");
    const { rows } = await predictions();
    const correct = imageNumbers(200, 20).filter((n, k) => rows[k][1] === String(LABELS[n]));
    assert.ok(rows.length === 60 && correct.length >= 50, `${correct.length} of ${rows.length}`);
    await shoot("cnn-predictions");
  });

  it("runs two prediction jobs at once", async () => {
    const jobs = [];
    for (const [model, numbers] of Object.entries({ frozen: imageNumbers(300, 70), tuned: imageNumbers(400, 50) })) {
      await follow("Models");
      await follow(model);
      await follow("Try a prediction");
      await page.getByLabel("Predict a folder").setInputFiles(writeImages(`for-${model}`, numbers));
      await outcome(card("Output"));
      jobs.push({ model, numbers });
    }
    await follow("Jobs");
    const bothAdvance = /^rows.s by time: [^;]*latest [\d.]*[1-9][^;]*; [^;]*latest [\d.]*[1-9]/;
    await card("Running jobs").getByRole("img", { name: bothAdvance }).waitFor({ timeout: 120_000 });
    await shoot("two-jobs");
    for (const { model, numbers } of jobs) {
      await follow("Jobs");
      await follow(`predict-${model}-1`);
      const { rows } = await predictions();
      const numberOf = (name) => +name.match(/(\d+)\.png$/)[1];
      assert.deepEqual(rows.map(([name]) => numberOf(name)).sort(), [...numbers].sort());
      const correct = rows.filter(([name, label]) => label === CLASSES[LABELS[numberOf(name)]]);
      assert.ok(correct.length >= 0.8 * rows.length, `${correct.length} of ${rows.length}`);
    }
    await shoot("predictions");
  });
});
