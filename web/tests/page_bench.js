// Measures the first paint, how much an open web UI slows training, and page load times with thousands
// of jobs and models. Prints `key value` lines, and fails if the first paint misses its target.
// usage, after scripts/test --suite integrations -L browser: node web/tests/page_bench.js
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { launchBrowser, Cluster } from "./cluster.js";

const SAMPLE_MS = 2000;
const FIRST_PAINT_TARGET_MS = 500;
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];
const cluster = new Cluster();
const browser = await launchBrowser();

/** Returns the throughput in tasks per millisecond while `meanwhile` runs. */
async function speed(meanwhile) {
  const count = async () => [(await cluster.call("jobs")).jobs[0].tasks, performance.now()];
  const [before, , after] = [await count(), await meanwhile(), await count()];
  return (after[0] - before[0]) / (after[1] - before[1]);
}

/** Replays the web UI's requests, which is the only load that a remote browser causes. */
async function replay(requests) {
  const events = get(`${cluster.url}/api/v1/events`, (response) => response.resume());
  await Promise.all([
    sleep(SAMPLE_MS),
    ...requests.map(([at, url]) => sleep(at).then(() => get(url, (response) => response.resume()))),
  ]);
  events.destroy();
}

/** Measures the first contentful paint with an empty cache. */
async function firstPaint() {
  const times = [];
  for (let sample = 0; sample < 5; ++sample) {
    const page = await browser.newPage();
    await page.goto(cluster.url);
    const time = await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime);
    times.push(await time.jsonValue());
    await page.close();
  }
  console.log("first_paint_ms", Math.round(median(times)));
  if (median(times) >= FIRST_PAINT_TARGET_MS) {
    console.error(`the first paint misses its target of ${FIRST_PAINT_TARGET_MS} ms`);
    process.exitCode = 1;
  }
}

async function besideTraining(page) {
  cluster.submitEndless("letters");
  const [here, elsewhere] = [[], []];
  for (let sample = 0; sample < 11; ++sample) {
    await page.goto(`${cluster.url}/#/jobs/letters`);
    await page.locator(".bar").first().waitFor();
    await sleep(500);
    const [requests, start] = [[], performance.now()];
    page.on("request", (request) => requests.push([performance.now() - start, request.url()]));
    const shown = await speed(() => sleep(SAMPLE_MS));
    page.removeAllListeners("request");
    await page.goto("about:blank");
    await sleep(500);
    const alone = await speed(() => sleep(SAMPLE_MS));
    here.push(shown / alone);
    elsewhere.push((await speed(() => replay(requests))) / alone);
  }
  console.log("training_speed_beside_requests_of_a_page", median(elsewhere).toFixed(3));
  console.log("training_speed_beside_a_browser_on_its_processors", median(here).toFixed(3));
  await cluster.call("jobs/letters:cancel", "{}");
}

async function withThousands(page) {
  await cluster.trainTinyModels(2000);
  const { round } = await cluster.call("jobs/letters");
  for (const [name, route, shown] of [
    ["2000_jobs", "jobs", "td"],
    ["2000_models", "models", "td"],
    [`${round}_rounds`, "jobs/letters", "canvas"],
  ]) {
    await page.goto("about:blank");
    await page.goto(`${cluster.url}/#/${route}`);
    const time = await page.waitForFunction((shown) => document.querySelector(shown) && performance.now(), shown);
    console.log(`page_of_${name}_ms`, Math.round(await time.jsonValue()));
  }
}

try {
  await cluster.startCoordinator();
  await cluster.startNode();
  await cluster.startNode();
  await firstPaint();
  const page = await browser.newPage();
  await besideTraining(page);
  await withThousands(page);
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
