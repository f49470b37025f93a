// Tests the web UI in Chromium against a real cluster. The tests share state and must run in order.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { after, afterEach, before, describe, it } from "node:test";
import {
  card,
  cluster,
  download,
  expand,
  find,
  follow,
  inspect,
  open,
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

const MODEL = "homes";
const STORED = "data/Köln #1 + 100%.csv"; // Needs escaping in URLs.

/** Generates a CSV file as a European spreadsheet exports it: BOM, semicolons and decimal commas. */
function homes() {
  let state = 7;
  const draw = (below) => (state = (state * 48271) % 2147483647) % below;
  const rows = Array.from({ length: 600 }, (_, n) => {
    const [area, district, year] = [30 + draw(120), draw(3), 1950 + draw(70)];
    const worth = area * (3 + district) + year - 1950;
    const price = worth + draw(161) - 80;
    const sold = price + draw(40) - 20 < worth ? "yes" : "no";
    return [
      `H-${1000 + n}`,
      `${area},${draw(10)}`,
      ["Harbour", "Meadows", "Old town"][district],
      n % 17 ? year : "",
      1 + Math.floor(area / 35),
      `${10 + draw(18)}.0${1 + draw(9)}.2025`,
      price,
      sold,
    ].join(";");
  });
  return `\ufeffid;area;district;built;rooms;listed;price;sold in a month\r\n${rows.join("\r\n")}\r\n`;
}

async function drop(name, text) {
  await page.waitForFunction(() => window.ondrop !== null);
  const dataTransfer = await page.evaluateHandle(
    ([name, text]) => {
      const files = new DataTransfer();
      files.items.add(new File([text], name));
      return files;
    },
    [name, text],
  );
  await page.dispatchEvent(".drop", "drop", { dataTransfer });
}

describe("the web UI", () => {
  before(async () => {
    await cluster.startCoordinator();
    await cluster.startNode("0", "--name", "node-1");
    await cluster.startNode("0.3", "--name", "node-2");
    writeFileSync(`${cluster.directory}/homes.csv`, homes());
    await startBrowser();
  });
  afterEach(() => assert.deepEqual(problems.splice(0), []));
  after(stopAll);

  it("is small and warns that authentication is off", async () => {
    await see("No users");
    await see("Train your first model");
    await inspect("first-use");
    const fresh = await open(); // A warm browser with an empty cache.
    await see("No users", fresh);
    const bytes = await fresh.evaluate(() =>
      performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0),
    );
    await fresh.close();
    assert.ok(bytes > 10_000 && bytes < 300_000, `${bytes} bytes`);
  });

  it("trains on a dropped file and predicts as the user types", async () => {
    await drop("homes.xlsx", "PK\x03\x04\0\0\0");
    await see("homes.xlsx", page.getByRole("alert"));
    await drop("homes.csv", homes());
    await see("2 classes in 600 rows");
    await page.getByRole("checkbox", { name: "listed" }).uncheck();
    await page.getByLabel("Type of rooms").selectOption("category");
    await page
      .getByRole("row", { name: /^rooms/ })
      .getByText("auto-detect")
      .waitFor({ state: "attached" });
    await find("button.main:enabled");
    await page.getByLabel("Type of district").selectOption("number");
    await see("is not a number");
    await press("Undo change");
    await page.getByRole("alert").waitFor({ state: "detached" });
    await row(/^area/)
      .getByRole("img", { name: /^Distribution: \d+(, \d+){19} rows/ })
      .waitFor();
    await row(/^district/)
      .getByRole("img", { name: /^Distribution: \d+, \d+, \d+ rows/ })
      .waitFor();
    await expand("Name, tags and note");
    await page.getByLabel("Tags").fill("first, spring");
    await inspect("train");
    // A fit is listed as running only if it outlasts a poll.
    for (const node of ["node-1", "node-2"]) cluster.client("fault", "set", node, "--delay-ms", "700", "--slow", "40");
    await press("Train");
    await page.getByRole("img", { name: /^accuracy by epoch: [1-9]/ }).waitFor();
    await find("[data-word=running]");
    await see("The candidates so far", card("Leaderboard"));
    await card("Tasks")
      .getByRole("row", { name: /fold 1 node-\d/ })
      .first()
      .waitFor();
    await card("Tasks")
      .getByRole("row", { name: /training node-\d/ })
      .first()
      .waitFor();
    await inspect("running");
    cluster.client("fault", "clear", "all");
    await see(/Accuracy: [789]\d/);
    await page.getByRole("img", { name: /^accuracy by epoch: [1-9].*; kept epoch \d+$/ }).waitFor();
    await card("Leaderboard")
      .getByRole("cell", { name: /^mlp 1$/ })
      .waitFor();
    await card("Learning curves").getByLabel("Highlight").selectOption("fit 2");
    await page.getByRole("img", { name: /^training loss by epoch: .*; [1-9]\d* points of fit 2/ }).waitFor();
    await card("Try it").getByLabel("area").fill("90");
    await card("Try it").getByLabel("district").selectOption("Other…");
    await card("Try it").getByLabel("Other value").fill("Harbour Island");
    await see("Harbour Island", card("Try it"));
    await card("Try it").getByLabel("district").first().selectOption("Meadows");
    await card("Try it").getByLabel("rooms").selectOption("3");
    assert.equal(await card("Try it").getByLabel("listed").count(), 0);
    for (const [price, label] of [
      ["700", "no"],
      ["230,5", "yes"],
    ]) {
      await card("Try it").getByLabel("price").fill(price);
      await see(`sold in a month: ${label}`);
    }
    const confusions = await page.locator(".matrix td").allTextContents();
    assert.equal(
      confusions.reduce((sum, rows) => sum + +rows, 0),
      600,
    );
    await inspect("result");
    await card("Try it").getByLabel("area").fill("9999");
    await see("outside the training range of area");
    await upload("Predict a whole file", "homes.csv", homes());
    const predictions = await download(() => follow("Download predictions"));
    assert.equal(String(predictions).match(/;(yes|no);(0,\d+|1)\r$/gm).length, 600);
    assert.equal(String(predictions).replace(/;[^;]+;[^;]+\r/g, "\r"), homes());
    cluster.client("file", "delete", "to-predict/homes.csv");
    await page.goBack();
  });

  it("renames a run, and shows it on the home page", async () => {
    await page.getByRole("heading", { name: `${MODEL}-1` }).waitFor();
    await press("Edit name, tags and note");
    await page.getByLabel("Run name").fill("With prices");
    await page.getByLabel("Note").fill("Asking prices only.");
    await page.getByLabel("Run name").press("Enter");
    await page.getByRole("heading", { name: "With prices" }).waitFor();
    await follow("Home");
    await card("Recent runs")
      .getByRole("row", { name: /With prices.*spring.*log loss.*homes.csv.*600 rows/ })
      .waitFor();
    await see("version 1", card("Best models"));
    await see("of 2 slots busy on 2 nodes", card("Cluster load"));
    await inspect("home");
    await follow("With prices");
    await see("Asking prices only.");
  });

  it("retrains with the job's column options, also in another browser, and shows the champion", async () => {
    await page.evaluate(() => localStorage.clear());
    await follow("Edit and retrain");
    assert.equal(await page.getByRole("checkbox", { name: "listed" }).isChecked(), false);
    await page.getByRole("checkbox", { name: "price" }).uncheck();
    await press("Train");
    await see("Version 1 is still the champion");
    await press("Promote this version");
    await see(`${MODEL}@2: the model is no better than`, page.getByRole("alert"));
    await page.goto(`${cluster.url}/#/models/${MODEL}?tab=versions`);
    await card("Versions")
      .getByRole("row", { name: /With prices.*homes.csv.*default/ })
      .waitFor();
    await see("Asking prices only.");
    await page.goto(`${cluster.url}/#/models/${MODEL}@1/${MODEL}@2`);
    await row(/^Ignored columns listed listed,price/).waitFor();
  });

  it("trains a regression model on an uploaded table using only the keyboard", async () => {
    const tabTo = async (target) => {
      for (let n = 0; !(await target.evaluate((element) => element === document.activeElement)); ++n) {
        assert.ok(n < 20);
        await page.keyboard.press("Tab");
      }
    };
    await follow("Train");
    await tabTo(page.getByRole("link", { name: "homes.csv" }));
    await page.keyboard.press("Enter");
    await tabTo(page.getByLabel("Column to predict"));
    await page.keyboard.press("ArrowUp");
    await see("Target values range from");
    await tabTo(page.getByRole("button", { name: "Train" }));
    await page.keyboard.press("Enter");
    await find("[aria-label='actual minus predicted by predicted: 200 points of residuals']");
    await see("Each point is the mean of 3 similar rows");
    await press("Predict");
    await see(/price: \d+/);
    await inspect("regression");
    cluster.client("model", "delete", `${MODEL}-price`, "--yes"); // Another target gets another name.
  });

  it("promotes, rolls back, downloads, and shows working code examples", async () => {
    await follow("Models");
    await see("version 1");
    await inspect("models");
    await follow(MODEL);
    await card("Classification curves").locator("canvas").first().waitFor();
    await inspect("model");
    await openTab("Versions");
    await press("Promote");
    await press(`Promote ${MODEL}@2 anyway`);
    await see(`${MODEL}, version 2`);
    await press("Roll back");
    await see("rolled back");
    await see("homes.csv@1");
    await inspect("versions");
    await follow("Serve it");
    await see(`"model":"${MODEL}@1"`);
    const [curl, python] = await card("Usage").locator("pre").allTextContents();
    assert.match(execSync(curl, { encoding: "utf8", stdio: "pipe" }), /"probabilities"/);
    assert.match(execSync("python3", { input: python, encoding: "utf8" }), /'probabilities'/);
    cluster.client("model", "export", MODEL, "--output", "homes.onnx");
    assert.ok((await download(() => follow("onnx"))).equals(readFileSync(`${cluster.directory}/homes.onnx`)));
    await inspect("serve");
  });

  it("uploads, downloads and locates the versions of a file", async () => {
    await follow("Files");
    await see("homes.csv", card("Stored files")); // Uploaded on the Train page.
    await page.getByLabel("Directory").fill("..");
    await upload("Upload a file", "homes.csv", homes());
    await see("..", page.getByRole("alert"));
    await page.getByLabel("Directory").fill("data/");
    await upload("Upload a file", STORED.split("/")[1], homes());
    await see(`Stored ${STORED} as version 1.`);
    await row("data/").waitFor();
    await inspect("files");

    await follow("data/");
    await follow(STORED.split("/")[1], card("Stored files"));
    const binary = randomBytes(5 << 20); // More than one chunk.
    await page.route(
      "**/api/v1/files/*",
      async (route) => {
        await page.getByRole("progressbar", { name: "Upload" }).waitFor();
        await route.continue();
      },
      { times: 1 },
    );
    await upload("Upload a new version", "other.bin", binary);
    await see("directory", card("Location of version 2"));
    assert.ok((await download(() => follow("Download", row(`${STORED}@2`)))).equals(binary));
    assert.equal(String(await download(() => follow("Download", row(`${STORED}@1`)))), homes());
    await press("Show", row(`${STORED}@1`));
    await see("state", card("Location of version 1"));
    await inspect("file");
  });

  it("trains on an earlier version of a file and keeps the lineage when the file is deleted", async () => {
    await follow("Train", row(`${STORED}@1`));
    await see(`${STORED}, version 1`);
    await press("Train");
    await see(/Accuracy: \d/);
    const followLineage = async () => {
      await follow("Models");
      await follow("Köln #1 + 100%");
      await openTab("Versions");
      await follow(`${STORED}@1`);
    };
    await followLineage();
    await see(`store:${STORED}@2`);
    await press("Delete all versions");
    await see("1 file,");
    await followLineage();
    await see(STORED, page.getByRole("alert"));
  });

  it("filters and pages through files from the command line", async () => {
    const filter = async (field, text) => {
      await page.getByLabel(field).fill(text);
      await press("Filter");
    };
    mkdirSync(`${cluster.directory}/logs`);
    for (let n = 10; n < 35; ++n) writeFileSync(`${cluster.directory}/logs/${n}.txt`, "ok");
    cluster.client("file", "put", "--recursive", "logs", "logs");
    await follow("Files");
    await follow("logs/");
    await see("20 files on this page");
    await press("Next");
    await see("5 files on this page, 10 B");
    await inspect("folder");
    await follow("All files");
    await row("logs/").waitFor();
    await filter("Name or pattern", "logs/1?.txt");
    await see("10 files, 20 B");
    await filter("Name or pattern", "33");
    await see("1 file, 2 B");
    await filter("Name or pattern", "*.png");
    await see("No files match");
  });

  it("trains on free text with a group column, and shows a leak on the model's page", async () => {
    const rows = Array.from({ length: 120 }, (_, n) =>
      [
        `P${n % 20}`,
        `the pain was ${n % 3 ? "mild" : "severe"} at visit ${n}`,
        n % 3 ? "none,home" : "bed,ward",
      ].join(),
    );
    await follow("Train");
    await drop("visits.csv", ["patient,note,billed,sent", ...rows].join("\n"));
    await page.getByLabel("Group column").selectOption("patient");
    await expand("More options");
    await page.getByLabel("Preset").selectOption("fast");
    await press("Train");
    await follow("visits@1");
    await see("visits, version 1");
    await see("held-out values of patient", card("Evaluation"));
    await see("'billed'", card("Evaluation"));
    await follow("Try a prediction");
    await card("Try it").getByLabel("note").fill("the pain was severe");
    await card("Try it").getByLabel("billed").selectOption("bed");
    await see("sent: ward");
    await inspect("predict");
    await openTab("Serve");
    await see("curl");
    assert.deepEqual(await card("Usage").getByRole("link").allTextContents(), ["safetensors"]);
  });

  it("trains a multi-label classifier", async () => {
    const rows = Array.from({ length: 60 }, (_, n) => [n + 0.5, n > 10 ? "yes" : "no", n > 50 ? "yes" : "no"].join());
    await follow("Train");
    await drop("parcels.csv", ['weight,"big, heavy",late', ...rows].join("\n"));
    await expand("Predict several labels");
    await page.getByLabel("Also predict big, heavy").click();
    await see("2 targets in 60 rows");
    assert.equal(await page.getByLabel("Column to predict").inputValue(), "late");
    await press("Train");
    await see("Accuracy per label");
    await card("Try it").getByLabel("weight").fill("30");
    await see("late, big, heavy: no, yes");
  });

  it("shows the output of a prediction job", async () => {
    await follow("Jobs");
    cluster.client("fault", "set", "all", "--delay-ms", "700");
    cluster.client(
      ...`job submit predict --model ${MODEL} --data homes.csv --labelled --id answers --batch-size 20 --no-wait`.split(
        " ",
      ),
    );
    await follow("answers");
    await see("Accuracy", card("Output"));
    await find("[data-word=running]");
    cluster.client("fault", "clear", "all");
    await find("[role=status] [data-word=succeeded]");
    await press("Next");
    await card("Output").getByRole("cell", { name: "20", exact: true }).waitFor();
    await inspect("predictions");
  });

  it("shows equal query rates for prediction jobs with different batch sizes", async () => {
    const sizes = { small: 1, large: 4 };
    cluster.client("fault", "set", "all", "--delay-ms", "100");
    const submit = ([job_id, batch_size]) =>
      cluster.call("jobs:predict", JSON.stringify({ job_id, batch_size, model: MODEL, data_id: "store:homes.csv" }));
    await Promise.all(Object.entries(sizes).map(submit));
    await follow("Jobs");
    const chart = page.getByRole("img", { name: /^rows.s by time: [4-9] points .*; [4-9] points/ });
    const plotted = (await chart.getAttribute("aria-label")).match(/(?<=latest )[\d.]+/g);
    const listed = (await cluster.call("jobs")).jobs.slice(0, 2).map((job) => job.queries_per_second);
    for (const rates of [plotted, listed]) assert.ok(Math.max(...rates) / Math.min(...rates) < 1.5, String(rates));
    for (const job of Object.keys(sizes)) cluster.client("job", "cancel", job);
    cluster.client("fault", "clear", "all");
  });

  it("shows changes made in another browser", async () => {
    await follow("Jobs");
    cluster.submitEndless("letters");
    cluster.submitEndless("rival");
    await see(/\d.* left/);
    await see("rival", card("Running jobs"));
    await page.getByRole("img", { name: /^rows.s by time.* [3-9] points of rival/ }).waitFor();
    await inspect("jobs");
    const other = await open("#/jobs/rival");
    for (const [button, state] of [
      ["Pause", "paused"],
      ["Resume", "running"],
      ["Cancel", "cancelled"],
    ]) {
      await press(button, other);
      await find(`tr:has-text('rival') [data-word=${state}]`);
    }
    await other.close();
  });

  it("shows the effects of the policy and of faults in the timeline", async () => {
    await follow("Nodes");
    await find(".lanes .refused");
    await press("round-robin");
    await page.locator(".lanes .refused").first().waitFor({ state: "detached" }); // Round-robin never refuses.
    await find(".lanes .waiting");
    await press("mid (30%)");
    await find(".lanes .repeated");
    await inspect("nodes");
    await press("none");
    await find("[aria-pressed=true]:text('none')");
    await press("Leave");
    await press("Join");
    await page.locator("[data-word=alive]").nth(1).waitFor();
  });

  it("shows the task of a node that is killed", async () => {
    cluster.client("job", "cancel", "letters");
    cluster.client("fault", "set", "all", "--delay-ms", "100"); // Keeps the nodes busy almost all the time.
    cluster.submitEndless("survivor");
    await follow("Jobs");
    await follow("survivor");
    await see("node-2", card("Timeline"));
    await see(/\d+ on node-\d/, card("Rounds"));
    cluster.nodes[1].kill("SIGSTOP");
    await page.waitForFunction(() => document.querySelector(".bar[title*='running'][title*='\u00a0s\\a']"));
    await cluster.kill(cluster.nodes[1]);
    await find(".lanes .failed");
    for (const title of ["Task placement", "Statistics", "Log"]) await expand(title);
    await see("Median");
    await see("round finished");
    await inspect("job");
  });

  it("reconnects after the coordinator restarts", async () => {
    const points = async () =>
      +(await card("Validation accuracy").getByRole("img").getAttribute("aria-label")).match(/\d+/)[0];
    await cluster.kill(cluster.coordinator);
    await see("is not responding");
    const before = await points();
    await cluster.startCoordinator();
    await page.getByText("is not responding").waitFor({ state: "detached" });
    await page.waitForFunction(
      (least) => document.querySelector(".chart").ariaLabel.match(/\d+/)[0] > least,
      before + 1,
    );
    await press("Cancel");
    await find("[data-word=cancelled]");
  });

  it("creates users and signs them in and out", async () => {
    const fill = async (name, password, on = page) => {
      await on.getByLabel("Name").fill(name);
      await on.getByLabel("Password").fill(password);
    };
    const other = await open("#/nodes");
    await follow("Users");
    await fill("ada", "ada's password");
    await press("Add user");
    await see("ada (admin)");
    await fill("eve", "eve's password");
    await press("Add user");
    await page.getByLabel("Role of eve").waitFor();
    await page.getByLabel("Description").fill("<b>prometheus</b>");
    await press("Create token");
    await see("<b>prometheus</b>");
    const headers = { Authorization: `Bearer ${await card("API tokens").locator("pre").textContent()}` };
    assert.equal((await fetch(`${cluster.url}/metrics`, { headers })).status, 200);
    await expand("Audit log");
    await see("addToken");
    await inspect("users");

    await fill("eve", "eve's password", other);
    await press("Sign in", other);
    await see("alive", other);
    assert.deepEqual(await other.getByRole("button").allTextContents(), ["Sign out"]);
    await follow("Files", other);
    await see("homes.csv", other);
    assert.equal(await other.getByText(/^(Upload a|Download|Train|Storage server)/).count(), 0);
    await follow("homes.csv", other);
    await see("store:homes.csv@1", other);
    assert.equal(await other.getByText(/^(Upload a|Download|Train|Delete|Location)/).count(), 0);
    await follow("Models", other);
    await follow(MODEL, other);
    await see("ROC (AUC", other);
    await see("Feature importance", other);
    assert.equal(await other.getByRole("link", { name: /^(Test|Explain)$/ }).count(), 0);
    await openTab("Predict", other);
    await see("Starts from typical values", other);
    await other.getByLabel("Predict a whole file").setInputFiles(`${cluster.directory}/homes.csv`);
    await see("Downloaded predictions for homes.csv", other);
    await press("Delete");
    await other.getByRole("heading", { name: "Sign in", exact: true }).waitFor();
    await other.close();
    await press("Sign out");
    await page.getByRole("heading", { name: "Sign in", exact: true }).waitFor();
    await fill("ada", "a guess");
    await press("Sign in");
    await see("Incorrect user name or password");
    await inspect("sign-in");
  });

  it("shows the API reference without authentication", async () => {
    await follow("API");
    await see("Train a model on stored tables");
  });
});
