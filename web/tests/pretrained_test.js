// Tests the web UI's image and text workflows with tiny networks. The tests must run in order.
import assert from "node:assert/strict";
import { execFileSync, execSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { after, afterEach, before, describe, it } from "node:test";
import {
  card,
  cluster,
  download,
  dropPaths,
  expand,
  follow,
  inspect,
  openTab,
  page,
  press,
  problems,
  row,
  see,
  startBrowser,
  stopAll,
  upload,
} from "./browser.js";
import { ROOT } from "./cluster.js";

const PYTHON = `${ROOT}/build/venv/bin/python`;
const local = (name) => `${cluster.directory}/${name}`;

async function seeImages(region, count) {
  await region.scrollIntoViewIfNeeded();
  await page.waitForFunction(
    ([root, count]) => [...root.querySelectorAll("img")].filter((image) => image.naturalWidth > 0).length === count,
    [await region.elementHandle(), count],
  );
}

describe("images and texts in the web UI", () => {
  before(async () => {
    Object.assign(process.env, {
      PYTHONPATH: `${ROOT}/python`,
      GRADMILL_CACHE: local("cache"),
      HF_HUB_OFFLINE: "1",
    });
    execFileSync(PYTHON, [`${ROOT}/python/tests/tiny_networks.py`, cluster.directory]);
    // The importer finds these in its cache, so the tests need no network.
    cpSync(local("text.safetensors"), local("cache/models/tiny%2Fsentiment.safetensors"));
    cpSync(local("image-backbone.safetensors"), local("cache/models/facebook%2Fdinov2-small.safetensors"));
    process.env.GRADMILL_PYTHON = "/bin/false";
    await cluster.startCoordinator();
    await startBrowser();
  });
  afterEach(() => assert.deepEqual(problems.splice(0), []));
  after(stopAll);

  it("names a missing extra before it uploads any image", async () => {
    const refuses = async (reason) => {
      await dropPaths(local("images"));
      await see(new RegExp(`${reason}.*scripts/install --extras pretrained`), page.getByRole("alert"));
      assert.deepEqual((await cluster.call("files")).files, []);
    };
    await follow("Train");
    await refuses("the coordinator lacks");
    await inspect("missing-extra");

    await cluster.startNode();
    await cluster.kill(cluster.coordinator);
    process.env.GRADMILL_PYTHON = PYTHON;
    await cluster.startCoordinator();
    await refuses("no node can run");

    // A table needs the extra only with a backbone.
    const notes = Array.from({ length: 80 }, (_, n) => `this is the note with the number ${n},${n % 2}`);
    writeFileSync(local("notes.csv"), ["note,odd", ...notes].join("\n"));
    await page.getByLabel("Choose a file").setInputFiles(local("notes.csv"));
    await page.getByLabel("Backbone for texts").selectOption({ label: "MiniLM (English)" });
    await see("--extras pretrained", page.getByRole("alert"));
    await follow("Choose another table");
    cluster.client("file", "rm", (await cluster.call("files")).files[0].name);
    await cluster.startNode();
  });

  it("imports a model by name and classifies a sentence", async () => {
    await follow("Models");
    await page.getByLabel("Repository").fill("tiny/absent");
    await press("Import");
    await see("tiny/absent", page.getByRole("alert"));
    await inspect("import");
    await page.getByLabel("Repository").fill("tiny/sentiment");
    await press("Import");
    await openTab("Predict");
    for (const [text, label] of [
      ["awful film", "NEGATIVE"],
      ["we love you", "POSITIVE"],
    ]) {
      await card("Try it").getByRole("textbox").fill(text);
      await see(`Prediction: ${label}`);
    }
    await inspect("sentence");
    await follow("Models");
    await see("No models yet");
    await see("sentiment", card("Pretrained models"));
  });

  it("trains on a dropped folder, classifies an image and finds the mistakes", async () => {
    cpSync(local("images"), local("colours"), { recursive: true });
    cpSync(local("images/blue/4.png"), local("colours/red/4.png")); // The fifth image is held out.
    cpSync(local("bad/corrupt.jpg"), local("colours/red/corrupt.jpg"));
    await follow("Train");
    await dropPaths(local("colours"));
    await see(/Fine-tuning.*scripts\/install --extras finetune/, page.getByRole("alert"));
    assert.deepEqual((await cluster.call("files")).files, []);
    await inspect("missing-finetune");
    await press("Upload anyway");
    await follow("Choose other data");
    await dropPaths(local("colours/red")); // The page asks only once.
    await see("at least two folders");
    await follow("images/colours/");
    await row("green 8 2").waitFor();
    await seeImages(row("green 8 2"), 5);
    await inspect("train-images");
    await press("Train");
    await see("Accuracy: 83.3%");
    await see("corrupt.jpg");
    await upload("Choose an image", "empty.png", "no image");
    await card("Try it").getByRole("alert").waitFor();
    await page.getByLabel("Choose an image").setInputFiles(local("images/green/0.png"));
    await see("Prediction: green");
    await seeImages(card("Try it"), 1);
    await press("Find mistakes");
    await see("Actual: red");
    await seeImages(card("Misclassified images"), 1);
    await inspect("image-result");
  });

  it("shows working code examples for an image model", async () => {
    await follow("colours@1");
    await openTab("Serve");
    await see("@photo.jpg");
    cpSync(local("images/blue/0.png"), local("photo.jpg"));
    const [curl, input] = await card("Usage").locator("pre").allTextContents();
    const options = { cwd: cluster.directory, encoding: "utf8", stdio: "pipe" };
    assert.match(execSync(curl, options), /"label": "blue"/);
    assert.match(execSync("python3", { ...options, input }), /'label': 'blue'/);
  });

  it("predicts an uploaded folder and downloads the same output as the CLI", async () => {
    await openTab("Predict");
    await page.getByLabel("Predict a folder").setInputFiles(local("images"));
    const csv = String(await download(() => follow("Download predictions")));
    assert.equal(csv.match(/^to-predict\/images\/(\w+)\/\d.png,\1,/gm).length, 30);
    cluster.client("job", "output", page.url().split("/").at(-1), "--output", "output.csv");
    assert.equal(csv, readFileSync(local("output.csv"), "utf8"));

    const { job_id } = await cluster.call("models/colours@1");
    await follow("Jobs");
    await follow("colours-1");
    cluster.client("job", "output", job_id, "--output", "output.safetensors");
    assert.ok((await download(() => follow("Download model"))).equals(readFileSync(local("output.safetensors"))));
  });

  it("adds images to a set, but not twice", async () => {
    await follow("Edit and retrain");
    await page.getByLabel("Add images").setInputFiles(local("photo.jpg"));
    await see("First enter a class");
    await page.getByLabel("Class", { exact: true }).fill("blue");
    await page.getByLabel("Add images").setInputFiles([local("photo.jpg"), local("images/blue/4.png")]);
    await see("Images added: 1. Already in the set, by name and size: 1.");
    await row("blue 9 2").waitFor();
    cpSync(local("images/green"), local("more/lime"), { recursive: true });
    await page.getByLabel("Add a folder").setInputFiles(local("more"));
    await row("lime 8 2").waitFor();
    await page.getByLabel("Add a folder").setInputFiles(local("more/lime"));
    await see("Images added: 0. Already in the set, by name and size: 10.");
  });

  it("takes the class from the right level of a nested folder", async () => {
    for (const [folder, below, expected] of [
      ["lime", "june", "lime 9 2"], // A class with a subfolder.
      ["holiday", "lime/july", "lime 10 2"], // A folder of classes.
      ["blue", "lime", "lime 11 2"], // The same, but named like a class.
    ]) {
      cpSync(local("images/green/0.png"), local(`nested/${folder}/${below}/${folder}.png`));
      await page.getByLabel("Add a folder").setInputFiles(local(`nested/${folder}`));
      await row(expected).waitFor();
    }
    assert.equal(await card("Classes").locator("tbody tr").count(), 4);
  });

  it("offers the options of fine-tuning, and names its missing extra", async () => {
    assert.ok(await page.getByLabel("Fine-tune").isDisabled());
    await page.getByLabel("Architecture").selectOption("ResNet-18");
    await page.getByLabel("Fine-tune").check();
    await see("--extras finetune", page.getByRole("alert"));
    await expand("More options");
    await expand("Advanced options");
    for (const label of ["Image size", "Weight decay"]) await page.getByLabel(label).waitFor();
    assert.equal(await page.getByLabel("Hidden layers").count(), 0);
    await inspect("fine-tune");
    await page.getByLabel("Architecture").selectOption("Small CNN, from scratch");
    await press("Train");
    await see("--extras finetune", page.getByRole("alert"));
  });

  it("pages through the thumbnails of a job", async () => {
    cluster.client(..."job submit predict --model colours@1 --data colours --id photos --no-wait".split(" "));
    await follow("Jobs");
    await follow("photos");
    await seeImages(card("Output"), 24);
    await press("Next");
    await see("corrupt.jpg");
    await seeImages(card("Output"), 6);
    await inspect("thumbnails");
    await page.getByLabel("Only misclassified").check();
    await seeImages(card("Output"), 1);
  });

  it("keeps a given split, and never merges two uploads", async () => {
    for (const split of ["train", "test"])
      cpSync(local("images"), local(`split/colours/${split}`), { recursive: true });
    await follow("Train");
    await page.getByLabel("Choose a folder").setInputFiles(local("split/colours"));
    await row("green 10 10").waitFor();
    await page.getByPlaceholder("colours", { exact: true }).waitFor(); // The same model gets a new version.
    await follow("Choose other data");
    await row("images/upload-2/colours/").waitFor();
    assert.equal(await card("Stored files").locator("tbody tr").count(), 2);
  });

  it("lists a stored folder named train with its own classes, and reports skipped files", async () => {
    cpSync(local("images"), local("train"), { recursive: true });
    cpSync(local("bad/corrupt.jpg"), local("train/red/clip.mov"));
    await follow("Train");
    await dropPaths(local("train"));
    await see("clip.mov");
    await follow("Choose other data");
    await follow("images/train/");
    await row("green 8 2").waitFor();
  });

  it("imports a short name, and trains with the chosen hyperparameters", async () => {
    cpSync(local("image.safetensors"), local("cache/models/timm%2Fresnet18.a1_in1k.safetensors"));
    await page.getByLabel("Epochs").fill("3");
    await page.getByLabel("Batch size").fill("8");
    await page.getByLabel("Learning rate").fill("0.001");
    await page.getByLabel("Architecture").selectOption("ResNet-18");
    await press("Train");
    await see("Accuracy:");
    const { specification } = await cluster.call(`jobs/${page.url().split("/").at(-1)}/specification`);
    const { settings } = specification.ensemble.candidates[0];
    assert.deepEqual([settings.epochs, settings.batch_size, settings.learning_rate], [3, 8, 0.001]);
    await follow("Train");
  });

  it("takes IDX files, and names what is wrong with them", async () => {
    const idx = (name, shape, values) => ({
      name,
      mimeType: "application/octet-stream",
      buffer: Buffer.from([0, 0, 8, shape.length, ...shape.flatMap((size) => [0, 0, 0, size]), ...values]),
    });
    const labels = Array.from({ length: 20 }, (_, n) => n % 2);
    const pixels = labels.flatMap((label, n) => Array(4).fill(200 * label + n));
    const images = idx("train-images-idx3-ubyte", [20, 2, 2], pixels);
    await page.getByLabel("Choose a file").setInputFiles(images);
    await see("together with its label file", page.getByRole("alert"));
    await page.getByLabel("Choose IDX files").setInputFiles([images, idx("train-labels-idx1-ubyte", [2], [0, 1])]);
    await see("one label for each of the 20 images", page.getByRole("alert"));
    await follow("Choose other data");
    await page.getByLabel("Choose IDX files").setInputFiles([images, idx("train-labels-idx1-ubyte", [20], labels)]);
    await follow("Choose other data");
    await follow("images/upload-2/idx/");
    await row("1 10").waitFor();
    await seeImages(card("Classes"), 12);
    await inspect("train-idx");
    await page.getByLabel("Architecture").selectOption("DINOv2-small");
    await press("Train");
    await follow("idx@1");
    await openTab("Test");
    await card("Test on new data").getByLabel("Stored data").fill(`images/upload-2/idx/${images.name}`);
    await press("Evaluate");
    await see("20 rows", card("Metrics"));
    await follow("Train");
  });

  it("trains on a table of texts and lists the texts of a job", async () => {
    const rows = Array.from(
      { length: 80 },
      (_, n) => `we ${n % 2 ? "love" : "hate"} the film number ${n},${n % 2 ? "fan" : "critic"}`,
    );
    writeFileSync(local("reviews.csv"), ["review,author", ...rows].join("\n"));
    await page.getByLabel("Choose a file").setInputFiles(local("reviews.csv"));
    await page.getByLabel("Backbone for texts").selectOption("sentiment");
    await inspect("train-texts");
    await press("Train");
    await card("Try it").getByLabel("review").fill("we love the film number one");
    await see("author: fan");
    cluster.client(..."job submit predict --model reviews --data reviews.csv --id texts --no-wait".split(" "));
    await follow("Jobs");
    await follow("texts");
    await row("we hate the film number 2 critic").waitFor();
  });
});
