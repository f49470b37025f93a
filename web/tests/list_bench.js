// The browser side of bench/workflow/job_list.py. Prints durations in seconds, as JSON.
// usage: node web/tests/list_bench.js JOBS
import { Cluster, launchBrowser } from "./cluster.js";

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

const cluster = new Cluster();
const browser = await launchBrowser();
try {
  await cluster.startCoordinator();
  await cluster.startNode();
  await cluster.startNode();
  await cluster.trainTinyModels(+process.argv[2]);
  const page = await browser.newPage();
  await page.goto(`${cluster.url}/#/jobs`);
  const loaded = await page.waitForFunction(() => document.querySelector("td") && performance.now());
  const result = { load: (await loaded.jsonValue()) / 1000, sort: [], filter: [] };
  for (const key of ["log_loss", "name", "created", "accuracy", "log_loss"])
    result.sort.push(await timeChange(page.getByLabel("Sort by"), key));
  for (const text of ["j1", "m2", ""]) result.filter.push(await timeChange(page.getByLabel("Search"), text));
  for (const bound of ["-1", "99"]) result.filter.push(await timeChange(page.getByLabel("At most"), bound));
  console.log(JSON.stringify(result));
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
