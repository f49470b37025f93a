// Tests the work around a model: options, diagnostics, comparisons and the API reference. The tests run in order.
import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import {
  card,
  cluster,
  download,
  expand,
  follow,
  inspect,
  openTab,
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

const MODEL = "penguins";
const chart = (name) => page.getByRole("img", { name }).waitFor();
const listed = () => page.locator(".run a").allTextContents();
const cells = (name) => row(name).getByRole("cell").allTextContents();
const currentJob = () => page.url().split("/").at(-1);

describe("the work around a model", () => {
  const jobs = [];
  let sample;

  async function trainWith(fields) {
    await expand("More options");
    for (const [name, value] of Object.entries(fields)) await page.getByLabel(name).fill(value);
    await press("Train");
    await see("The model is ready");
    jobs.push(currentJob());
    return (await cluster.call(`jobs/${currentJob()}/specification`)).specification.ensemble;
  }

  before(async () => {
    await cluster.startCoordinator();
    await cluster.startNode();
    await startBrowser();
  });
  afterEach(() => assert.deepEqual(problems.splice(0), []));
  after(stopAll);

  it("previews the sample data set and trains with the chosen options", async () => {
    await press("Use a sample data set");
    await see("3 classes in 344 rows");
    const text = await (await fetch(`${cluster.url}/api/v1/files/samples%2Fpenguins.csv`)).text();
    sample = text.trim().split("\n");
    assert.equal((await card("Preview").locator("tbody tr:first-child td").allTextContents()).join(), sample[1]);
    await expand("More options");
    await page.getByLabel("Metric").selectOption("log loss");
    await page.getByLabel("Epochs").fill("-1");
    await press("Train");
    await see("epochs", page.getByRole("alert"));
    await inspect("options");
    await expand("More options");
    const { metric, candidates } = await trainWith({ Epochs: "12", "Batch size": "16", "Learning rate": "0.004" });
    const { settings } = candidates[0];
    assert.deepEqual(
      [metric, settings.epochs, settings.batch_size, settings.learning_rate],
      ["log_loss", 12, 16, 0.004],
    );
    await chart(/^training loss by epoch: 12 points/);
    await follow("Edit and retrain");
    await trainWith({ Epochs: "8", "Learning rate": "0.0002" });
  });

  it("explains the model, and starts the form from a row of the data", async () => {
    await page.goto(`${cluster.url}/#/models/${MODEL}@1`);
    await see("bill_length_mm", card("Feature importance"));
    await page.getByLabel("Positive class").selectOption("Chinstrap");
    for (const name of ["true positive rate", "precision", "observed frequency"])
      await chart(new RegExp(`^${name} by .*: [1-9]\\d* points of Chinstrap`));
    await inspect("diagnostics");
    await openTab("Explain");
    await page.getByLabel("Column").selectOption("bill_length_mm");
    await chart(/^mean probability by bill_length_mm: \d\d points of Adelie; .* Chinstrap; .* Gentoo/);
    await inspect("dependence");
    await page.getByLabel("Column").selectOption("island");
    await see("Mean probability of Gentoo");
    await upload("Use another table", "few.csv", sample.slice(0, 31).join("\n"));
    await see("Averaged over 30 rows of store:to-evaluate/few.csv@1");
    await openTab("Predict");
    await see("Starts from a row of the data");
    const fields = card("Try it").getByLabel(/_(mm|g)$/);
    const values = await fields.evaluateAll((all) => all.map(({ value }) => value));
    assert.ok(values.length === 4 && sample.some((line) => line.includes(values.join())), values.join());
  });

  it("counts a prediction that the user asks for, but not the opening of the form", async () => {
    const traffic = async () => {
      const { requests, inputs } = await cluster.call(`models/${MODEL}@1/statistics`);
      return [requests.queries, inputs?.rows ?? 0];
    };
    assert.deepEqual(await traffic(), [0, 0]); // The job's page and the model's page have shown the form.
    await press("Predict");
    await see(/species: \w+/);
    assert.deepEqual(await traffic(), [1, 1]);
  });

  it("compares two versions on a table, in a report that hostile labels cannot script", async () => {
    const hostile = "</script><!--<img src=x onerror=alert(1)>";
    await openTab("Test");
    await upload("Upload a table", "test.csv", sample.join("\n").replace("Adelie", hostile).replace("Dream", hostile));
    await page.getByLabel("Compare with").fill(`${MODEL}@2`);
    await page.getByLabel("Group by").fill("island");
    await press("Evaluate");
    await see("better", card("Metrics"));
    await inspect("evaluation");
    const report = await download(() => press("Download report"));
    const modelPage = page.url();
    await page.route("**/report.html", (route) => route.fulfill({ contentType: "text/html", body: report }));
    await page.goto(`${cluster.url}/report.html`);
    await see(hostile, card("By island"));
    await chart(/^true positive rate by .*@2.*@1/);
    await see(`${new Date().getFullYear()}`);
    await see("Constant prediction");
    for (const part of ["Leaderboard", "Feature importance"]) await card(`${part} of ${MODEL}@1`).waitFor();
    assert.equal(await page.locator("img").count(), 0);
    await inspect("report");
    await page.goto(modelPage);
  });

  it("compares versions, and keeps the selection when going back", async () => {
    await openTab("Versions");
    for (const version of [1, 2]) await page.getByLabel(`Select ${MODEL}@${version}`).check();
    await press("Compare (2)");
    await chart(/^training loss by epoch: 12 points of .*@1.*; 8 points of .*@2/);
    assert.deepEqual((await cells(/^Learning rate/)).map(Number), [0.004, 0.0002]);
    assert.equal(await row(/^Batch size/).count(), 0);
    await page.getByLabel("Only differences").uncheck();
    assert.deepEqual(await cells(/^Batch size/), ["16", "16"]);
    assert.deepEqual(await cells(/^Training rows/), ["344", "344"]);
    await page.goBack();
    await see("Compare (2)");
  });

  it("predicts a file of more than 8 MB as a job", async () => {
    const lines = sample.map((line, n) => `${line},${n ? "x".repeat(3000) : "remark"}`);
    const rows = Array(10).fill(lines.slice(1)).flat();
    await openTab("Predict");
    await upload("Predict a whole file", "large.csv", [lines[0], ...rows].join("\n"));
    const output = String(await download(() => follow("Download predictions")));
    assert.equal(output.match(/x,(Adelie|Chinstrap|Gentoo),/g).length, rows.length);
    await inspect("file-prediction");
  });

  it("searches, filters and sorts jobs across pages", async () => {
    await cluster.trainTinyModels(20);
    await follow("Jobs");
    await see("23 of 23 jobs");
    const ranked = (await cluster.call("jobs")).jobs
      .filter((job) => job.registered)
      .map((job) => ({ ...job, name: job.run.name }))
      .sort((a, b) => a.metrics.log_loss - b.metrics.log_loss);
    await page.getByLabel("Sort by").selectOption("log loss");
    assert.deepEqual(
      await listed(),
      ranked.slice(0, 20).map((job) => job.name),
    );
    await page.getByLabel("Order").selectOption("descending");
    await press("Next");
    assert.equal((await listed())[1], ranked[0].name); // Only the job without metrics follows.
    await page.getByLabel("At most").fill(String(ranked[0].metrics.log_loss));
    assert.deepEqual(await listed(), [ranked[0].name]);
    await page.getByLabel("At most").fill("");
    await page.getByLabel("Preset").selectOption("fast");
    await see("20 of 23 jobs");
    await page.getByLabel("Preset").selectOption("all");
    await page.getByLabel("Search").fill("PENGUINS");
    await see("3 of 23 jobs");
    await page.getByLabel("Type").selectOption("ensemble");
    await see("2 of 23 jobs");
    for (const number of [1, 2]) await page.getByLabel(`Select ${MODEL}-${number}`).check();
    await inspect("job-search");
  });

  it("compares jobs, and models whose job was deleted", async () => {
    await press("Compare (2)");
    await chart(/^log loss by epoch: 12 points .*; 8 points/);
    assert.deepEqual(
      await row(/^log loss/)
        .locator("b")
        .allTextContents(),
      (await cells(/^log loss/)).slice(0, 1),
    );
    await inspect("compare");
    assert.ok((await fetch(`${cluster.url}/api/v1/jobs/j7`, { method: "DELETE" })).ok);
    await follow("Models");
    await see("21 of 21 models");
    for (const name of ["m7", MODEL]) {
      await page.getByLabel("Search").fill(name);
      await page.getByLabel(`Select ${name}`).check();
    }
    await press("Compare (2)");
    await see("validated on different rows");
    assert.deepEqual(await cells(/^Target/), ["y", "species"]);
    assert.deepEqual(await cells(/^Preset/), ["fast", "default"]);
    assert.deepEqual(await cells(/^Training rows/), ["4", "344"]);
    assert.equal(await card("Parameters").getByRole("cell", { name: "–" }).count(), 0);
    await inspect("compare-models");
  });

  it("says that a residual plot is a sample, and whether it has the largest errors", async () => {
    const rows = Array.from({ length: 1500 }, (_, n) => `${n % 97},${n === 1001 ? 900 : (n % 97) + (n % 13) / 4}`);
    await follow("Train");
    await upload("Choose a file", "outlier.csv", ["x,y", ...rows].join("\n"));
    await expand("More options");
    await page.getByLabel("Preset").selectOption("fast");
    await press("Train");
    await see("A sample of 1,500 rows, which includes the largest errors");
    await inspect("residuals");
    assert.ok(Math.max(...(await cluster.call("models/outlier/residuals")).actual) > 290);
    cluster.client("model", "import", `${ROOT}/tests/data/version-0.3/outlier.safetensors`, "--model", "older");
    await page.goto(`${cluster.url}/#/models/older`);
    await see("A sample of 1,500 rows, which may omit the largest errors");
  });

  it("does not invent the options of a model of version 0.3", async () => {
    await page.goto(`${cluster.url}/#/models/outlier/older`);
    await page.getByLabel("Only differences").uncheck();
    assert.deepEqual(await cells(/^Preset/), ["fast", "not recorded"]);
  });

  it("offers partial dependence for a table with a text backbone", async () => {
    cluster.client("model", "import", `${ROOT}/tests/data/models-0.3/orders-backbone.safetensors`, "--model", "orders");
    await page.goto(`${cluster.url}/#/models/orders?tab=explain`);
    await card("Partial dependence").waitFor();
  });

  it("sizes a search to a time budget", async () => {
    await page.goto(`${cluster.url}/#/jobs/${jobs[0]}`);
    await follow("Edit and retrain");
    await cluster.kill(cluster.nodes[0]); // The job only needs to be planned.
    await expand("More options");
    await page.getByLabel("Time budget").fill("3600");
    await press("Train");
    await press("Cancel");
    assert.equal((await cluster.call(`jobs/${currentJob()}`)).kind, "ensemble");
  });

  it("sends requests from Swagger UI, which only its own page loads", async () => {
    const loadsSwagger = () =>
      page.evaluate(() => performance.getEntries().some(({ name }) => name.includes("swagger")));
    assert.ok(!(await loadsSwagger()));
    await follow("API");
    await page.locator(".opblock-post [data-path='/api/v1/data:sample']").click();
    await see("uploaded", page.locator(".responses-table")); // A field of a referenced schema.
    await press("Try it out");
    await press("Execute");
    await see("store:samples/penguins.csv@1", page.locator(".live-responses-table"));
    assert.ok(await loadsSwagger());
    await screenshot("docs");
  });
});
