// The browser side of bench/workflow/job_list.py. Prints a JSON object with durations in seconds.
// usage: node web/tests/list_bench.js JOBS
import { Cluster, launchBrowser } from "./cluster.js";

const [COLUMNS, CLASSES, ROWS] = [500, 50, 1000];
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];
const cluster = new Cluster();
const browser = await launchBrowser();

/** Opens a page with an empty cache. Returns the median time until `selector` is painted, and the bytes loaded. */
async function load(route, selector) {
  const [times, sizes] = [[], []];
  for (let sample = 0; sample < 9; ++sample) {
    const page = await browser.newPage();
    await page.addInitScript((selector) => {
      const check = () =>
        document.querySelector(selector) && !document.body.textContent.includes("Loading…")
          ? setTimeout(() => (window.usable = performance.now()))
          : requestAnimationFrame(check);
      check();
    }, selector);
    await page.goto(`${cluster.url}/#/${route}`);
    times.push((await (await page.waitForFunction(() => window.usable)).jsonValue()) / 1000);
    sizes.push(await page.evaluate(() => performance.getEntries().reduce((sum, e) => sum + (e.transferSize ?? 0), 0)));
    await page.close();
  }
  return { seconds: median(times), bytes: median(sizes) };
}

/** Sets a control, and returns the time until the changed table has been painted. */
const timeChange = (control, value) =>
  control.evaluate(async (element, value) => {
    const table = () => document.querySelector("tbody")?.textContent;
    const before = table();
    const start = performance.now();
    element.value = value;
    element.dispatchEvent(new Event(element.tagName === "SELECT" ? "change" : "input"));
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    if (table() === before) throw new Error(`'${value}' did not change the table`);
    return (performance.now() - start) / 1000;
  }, value);

async function trainWideModel() {
  const cells = (row) =>
    Array.from({ length: COLUMNS }, (_, k) => Math.sin(k * row + (k % 7) * (row % CLASSES)).toFixed(2));
  const header = [...Array.from({ length: COLUMNS }, (_, k) => `x${k}`), "label"];
  const rows = Array.from({ length: ROWS }, (_, row) => [...cells(row + 1), `class ${row % CLASSES}`]);
  const { data_id } = await cluster.call("data?name=wide.csv", [header, ...rows].join("\n"), "text/csv");
  await cluster.call("jobs", JSON.stringify({ job_id: "wide", data_id, preset: "fast", epochs: 2 }));
  await (await fetch(`${cluster.url}/api/v1/events?job_id=wide`)).text();
}

try {
  await cluster.startCoordinator();
  await cluster.startNode();
  await cluster.startNode();
  const result = { first_use: await load("", ".drop"), empty_list: await load("jobs", ".card .hint a") };
  await trainWideModel();
  result.wide_model = await load("models/wide@1", "canvas");
  await cluster.trainTinyModels(+process.argv[2] - 1);
  result.long_list = await load("jobs", "td");
  const page = await browser.newPage();
  await page.goto(`${cluster.url}/#/jobs`);
  const changes = [];
  for (const key of ["log_loss", "name", "created", "accuracy", "log_loss"])
    changes.push(await timeChange(page.getByLabel("Sort by"), key));
  for (const text of ["j1", "m2", ""]) changes.push(await timeChange(page.getByLabel("Search"), text));
  for (const bound of ["-1", "99"]) changes.push(await timeChange(page.getByLabel("At most"), bound));
  console.log(JSON.stringify({ ...result, slowest_change: Math.max(...changes) }));
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
