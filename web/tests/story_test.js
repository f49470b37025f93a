// Follows the tutorial in the web UI. With GRADMILL_SCREENSHOTS, it saves the images for docs/images.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, describe, it } from "node:test";
import {
  card,
  cluster,
  expand,
  follow,
  inspect,
  openTab,
  page,
  press,
  problems,
  screenshot,
  see,
  startBrowser,
  stopAll,
  upload,
} from "./browser.js";
import { ROOT } from "./cluster.js";

const [HEADER, ...ROWS] = readFileSync(`${ROOT}/data/penguins/penguins.csv`, "utf8").trim().split("\n");
const csv = (rows) => [HEADER, ...rows, ""].join("\n");
const TEST = ROWS.filter((_, n) => n % 3 === 1);
const KILOGRAMS = TEST.map((row) => row.replace(/\d{4}/, (grams) => grams / 1000));

async function train(sexes) {
  await follow("Train");
  await upload("Choose a file", "penguins.csv", csv(ROWS.filter((row, n) => n % 3 !== 1 && sexes.test(row))));
  await expand("More options");
  await page.getByLabel("Preset").selectOption("fast");
  await press("Train");
  await see("The model is ready");
}

describe("the tutorial's story", () => {
  before(async () => {
    await cluster.startCoordinator();
    await cluster.startNode();
    await startBrowser();
  });
  afterEach(() => assert.deepEqual(problems.splice(0), []));
  after(stopAll);

  it("trains, adds rows and retrains", async () => {
    await train(/,female/);
    await train(/,(fe)?male/);
    await see("Version 1 is still the champion");
    await inspect("retrained");
  });

  it("evaluates both versions", async () => {
    await follow("penguins@2");
    await card("Classification curves").locator("canvas").first().waitFor();
    await card("Feature importance").getByText("bill_length_mm").waitFor();
    await openTab("Predict");
    await press("Predict");
    await see(/species: \w+/);
    await openTab("Test");
    await upload("Upload a table", "test.csv", csv(TEST), card("Test on new data"));
    await page.waitForFunction((input) => input.value, await page.getByLabel("Stored data").elementHandle());
    await page.getByLabel("Compare with").fill("penguins@1");
    await press("Evaluate");
    await see("penguins@1", card("Metrics"));
    await screenshot("tutorial-evaluate", {}, card("Metrics"));
  });

  it("promotes the better version", async () => {
    await openTab("Versions");
    await card("Versions").getByRole("button", { name: "Promote" }).waitFor();
    await card("Versions").getByRole("button", { name: "Roll back" }).waitFor({ state: "detached" });
    await upload("Upload validation table", "test.csv", csv(TEST));
    await page.waitForFunction((input) => input.value, await page.getByLabel("Validation data").elementHandle());
    await press("Promote");
    await see("Version 2 is now the champion: log_loss on 115 rows");
    await card("Versions")
      .getByRole("row", { name: /penguins@2.*Roll back/ })
      .waitFor();
    await screenshot("tutorial-promote", {}, card("Versions"));
  });

  it("serves it, warns of a wrong unit, and follows a rollback", async () => {
    const served = await page.context().browser().newPage({ viewport: page.viewportSize() });
    const { address } = await cluster.serve("penguins@champion", "--coordinator", cluster.address);
    await served.goto(`http://${address}`);
    await see("penguins, version 2", served);
    await upload("Predict a whole file", "kilograms.csv", csv(KILOGRAMS), served);
    await see(/body_mass_g.*check the unit/, served.getByRole("region", { name: "Input monitoring" }));
    await screenshot("tutorial-serve", { fullPage: true }, served);
    await press("Roll back");
    await see("Version 1 is now the champion");
    await see("penguins, version 1", served);
  });

  it("promotes with a warning if the scores are not comparable", async () => {
    await page.getByLabel("Validation data").fill("");
    await press("Promote");
    await see("are not comparable");
    await inspect("promoted");
  });

  it("takes the README's picture, of a target that is harder than the species", async () => {
    await page.goto(`${cluster.url}/#/`);
    await see("Drop a table");
    const dropped = await page.evaluateHandle(
      (text) => {
        const transfer = new DataTransfer();
        transfer.items.add(new File([text], "penguin_sex.csv"));
        return transfer;
      },
      csv(ROWS.filter((row) => /male/.test(row))),
    );
    await page.dispatchEvent("main", "drop", { dataTransfer: dropped });
    await page.getByLabel("Column to predict").selectOption("sex");
    await see("2 classes in 333 rows");
    await press("Train");
    await follow("penguin_sex@1");
    await see("in the run penguin_sex-1");
    await card("Classification curves").locator("canvas").first().waitFor();
    await card("Feature importance").getByText("body_mass_g").waitFor();
    await screenshot("web-ui", { clip: { x: 0, y: 0, width: 1200, height: 676 } });
  });
});
