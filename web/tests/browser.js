// The cluster, the browser and the page actions of a test file.
import { readFileSync } from "node:fs";
import axe from "axe-core";
import { Cluster, launchBrowser, ROOT } from "./cluster.js";

const WIDE = { width: 1200, height: 800 };
export const cluster = new Cluster();
export const problems = [];
export let page;
let browser;

/** Opens a tab. `prepare` receives it before it loads the page. */
export async function open(route = "", prepare) {
  const tab = await browser.newPage({ viewport: WIDE, ignoreHTTPSErrors: true });
  tab.on("pageerror", (error) => problems.push(error.stack));
  tab.on("console", (line) => /Content.Security/.test(line.text()) && problems.push(line.text()));
  tab.on("request", (request) => request.url().includes(cluster.url) || problems.push(request.url()));
  tab.on("dialog", (dialog) => dialog.accept());
  await prepare?.(tab);
  await tab.goto(`${cluster.url}/${route}`);
  return tab;
}

export async function startBrowser(prepare) {
  browser = await launchBrowser();
  page = await open("", prepare);
}

export const stopAll = () => Promise.all([browser?.close(), cluster.stop()]);

export const press = (name, on = page) => on.getByRole("button", { name, exact: true }).first().click();
export const follow = (name, on = page) => on.getByRole("link", { name, exact: true }).first().click();
export const openTab = (name, on = page) => follow(name, on.getByRole("navigation", { name: "Sections" }));
export const see = (text, on = page) => on.getByText(text).filter({ visible: true }).first().waitFor();
export const find = (selector, on = page) => on.locator(selector).first().waitFor({ state: "attached" });
export const card = (name) => page.getByRole("region", { name });
export const expand = (title) => page.locator("summary", { hasText: title }).first().click();
export const download = async (start) =>
  readFileSync(await (await Promise.all([page.waitForEvent("download"), start()]))[0].path());
export const upload = (button, name, content, on = page) =>
  on.getByLabel(button).setInputFiles({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
export const row = (name) => page.getByRole("row", { name });

/** Drops real files or folders, which a script in the page cannot construct. */
export async function dropPaths(...files) {
  await page.waitForFunction(() => window.ondrop !== null);
  const session = await page.context().newCDPSession(page);
  for (const type of ["dragEnter", "dragOver", "drop"])
    await session.send("Input.dispatchDragEvent", {
      type,
      x: 600,
      y: 250,
      data: { items: [], files, dragOperationsMask: 1 },
    });
}

/** Saves a screenshot if GRADMILL_SCREENSHOTS is set. It is opt-in because a capture can hang a busy Chromium. */
export async function screenshot(name, options, of = page) {
  if (!process.env.GRADMILL_SCREENSHOTS) return;
  await of.screenshot({ path: `${ROOT}/build/screenshots/${name}.png`, caret: "initial", ...options });
}

/** Lists the controls that the Tab key cannot reach. */
async function unreachableControls() {
  return page.evaluate(() =>
    [...document.querySelectorAll("a, button, input, select, textarea, summary")]
      .filter((control) => control.checkVisibility() && !control.disabled)
      .filter((control) => control.tabIndex < 0 || (control.tagName === "A" && !control.href))
      .map((control) => control.outerHTML),
  );
}

/** Checks accessibility and page width, in dark mode at phone size and light mode at desktop size. */
export async function inspect(name) {
  await page.evaluate(axe.source);
  problems.push(...(await unreachableControls()));
  const texts = await page.evaluate(() => [
    document.body.innerText,
    ...[...document.querySelectorAll("input")].map(({ value }) => value),
  ]);
  const negativeZero = texts.join("\n").match(/(?<![\w.])-0(\.0*)?(?![\w.]).*/);
  if (negativeZero) problems.push(`${name} shows ${negativeZero[0]}`);
  for (const [colorScheme, size] of [
    ["dark", { width: 360, height: 740 }],
    ["light", WIDE],
  ]) {
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
    await page.evaluate(() => scrollTo(0, 0));
    await screenshot(`${name}-${colorScheme}`, { fullPage: true });
    for (const { id, nodes } of violations) problems.push(`${name}, ${colorScheme}: ${id} ${nodes[0].html}`);
    if ((await page.evaluate(() => document.documentElement.scrollWidth)) > size.width)
      problems.push(`${name} is too wide`);
  }
}
