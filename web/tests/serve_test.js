// Tests the home page and the API reference of `gradmill serve` in Chromium.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, describe, it } from "node:test";
import * as ui from "./browser.js";

describe("a served model", () => {
  after(ui.stopAll);

  it("asks for the token, predicts, and has an example that works", async () => {
    const rows = Array.from({ length: 60 }, (_, n) => `${(n * 7) % 40},${(n * 7) % 40 < 20 ? "no" : "yes"}\n`);
    const table = `size,ripe\n${rows.join("")}`;
    writeFileSync(`${ui.cluster.directory}/fruit.csv`, table);
    writeFileSync(`${ui.cluster.directory}/token`, "open_sesame_1001_nights");
    ui.cluster.run(["train", "fruit.csv", "--preset", "fast", "--local"]);
    ui.cluster.url = `http://${(await ui.cluster.serve("fruit", "--local", "--token-file", "token")).address}`;
    await ui.startBrowser();
    for (const [token, result] of Object.entries({
      wrong: /the token is incorrect/i,
      open_sesame_1001_nights: "fruit, version 1",
    })) {
      await ui.page.getByLabel("Token", { exact: true }).fill(token);
      await ui.press("Continue");
      await ui.see(result);
    }

    await ui.card("Try it").getByLabel("size").fill("2");
    await ui.see("ripe: no");
    const monitored = await fetch(`${ui.cluster.url}/statistics`, {
      headers: { Authorization: "Bearer open_sesame_1001_nights" },
    });
    assert.equal((await monitored.json()).rows, 1); // Opening the page has sent none.
    await ui.page.getByLabel("Threshold for yes").fill("0");
    await ui.see("ripe: yes");
    const predicted = await ui.download(() => ui.upload("Predict a whole file…", "fruit.csv", table));
    assert.match(predicted.toString(), /^7,no,no,/m);
    await ui.inspect("served");

    await ui.follow("API");
    await ui.page.locator(".opblock-summary-control").first().click();
    await ui.press("Try it out");
    await ui.press("Execute");
    await ui.see('"probabilities"', ui.page.locator(".live-responses-table"));
    await ui.screenshot("served-docs");
    assert.deepEqual(ui.problems, []);
  });
});
