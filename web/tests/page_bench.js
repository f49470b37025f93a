// What an open page costs a training, and what thousands of jobs and models cost the page: `key value` lines.
// usage, after scripts/test --all: node web/tests/page_bench.js
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { launchBrowser, Cluster } from "./cluster.js";

const TURN = 2000;
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];
const cluster = new Cluster();
const browser = await launchBrowser();

async function ask(path, body, type = "application/json") {
  const answer = await fetch(
    `${cluster.url}/api/v1/${path}`,
    body && { method: "POST", body, headers: { "Content-Type": type } },
  );
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
}

/** Tasks a millisecond, while `meanwhile` lasts. */
async function speed(meanwhile) {
  const count = async () => [(await ask("jobs")).jobs[0].tasks, performance.now()];
  const [before, , after] = [await count(), await meanwhile(), await count()];
  return (after[0] - before[0]) / (after[1] - before[1]);
}

/** Asks as the page did: that is all that a browser on another machine costs. */
async function replay(requests) {
  const events = get(`${cluster.url}/api/v1/events`, (answer) => answer.resume());
  await Promise.all([
    sleep(TURN),
    ...requests.map(([at, url]) => sleep(at).then(() => get(url, (answer) => answer.resume()))),
  ]);
  events.destroy();
}

async function besideTraining(page) {
  cluster.submitEndless("letters");
  const [here, elsewhere] = [[], []];
  for (let turn = 0; turn < 11; ++turn) {
    await page.goto(`${cluster.url}/#/jobs/letters`);
    await page.locator(".bar").first().waitFor();
    await sleep(500);
    const [requests, start] = [[], performance.now()];
    page.on("request", (request) => requests.push([performance.now() - start, request.url()]));
    const shown = await speed(() => sleep(TURN));
    page.removeAllListeners("request");
    await page.goto("about:blank");
    await sleep(500);
    const alone = await speed(() => sleep(TURN));
    here.push(shown / alone);
    elsewhere.push((await speed(() => replay(requests))) / alone);
  }
  console.log("training_speed_beside_requests_of_a_page", median(elsewhere).toFixed(3));
  console.log("training_speed_beside_a_browser_on_its_processors", median(here).toFixed(3));
  await ask("jobs/letters:cancel", "{}");
}

async function withThousands(page) {
  const { data_id } = await ask("data", "x,y\n1,a\n3,a\n7,b\n9,b\n", "text/csv");
  for (let n = 0; n < 2000; ++n) {
    await ask("jobs", JSON.stringify({ job_id: `j${n}`, model: `m${n}`, data_id, preset: "fast" }));
    if (n % 100 === 99) await (await fetch(`${cluster.url}/api/v1/events?job_id=j${n}`)).text();
  }
  const { round } = await ask("jobs/letters");
  for (const [name, place, shown] of [
    ["2000_jobs", "jobs", "td"],
    ["2000_models", "models", "td"],
    [`${round}_rounds`, "jobs/letters", "canvas"],
  ]) {
    await page.goto("about:blank");
    await page.goto(`${cluster.url}/#/${place}`);
    const time = await page.waitForFunction((shown) => document.querySelector(shown) && performance.now(), shown);
    console.log(`page_of_${name}_ms`, Math.round(await time.jsonValue()));
  }
}

try {
  await cluster.startCoordinator();
  await cluster.startNode();
  await cluster.startNode();
  const page = await browser.newPage();
  await besideTraining(page);
  await withThousands(page);
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
