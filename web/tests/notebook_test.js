// Shows the HTML that a notebook gets for a model, its leaderboard and an evaluation, without any network access.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, it } from "node:test";
import { launchBrowser, ROOT } from "./cluster.js";

const CELL = `
import json, gradmill, pandas
from IPython.core.formatters import DisplayFormatter
table = pandas.read_csv("data/penguins/penguins.csv").rename(columns={"island": "</iframe>'\\"&amp;"})
model = gradmill.AutoClassifier(preset="fast").fit(table[::2].drop(columns="species"), table.species[::2])
results = model, model.leaderboard_, gradmill.evaluate(model, table[1::2])
print(json.dumps([DisplayFormatter().format(result)[0]["text/html"] for result in results]))
`;

const browser = await launchBrowser();
after(() => browser.close());

it("shows a model, a leaderboard and an evaluation in frames that fit them", async () => {
  const outputs = JSON.parse(execFileSync(process.env.GRADMILL_PYTHON, ["-c", CELL], { cwd: ROOT, encoding: "utf8" }));
  const page = await browser.newPage({ offline: true });
  const problems = [];
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("request", (request) => problems.push(request.url()));
  await page.setContent(outputs.join("\n"));
  for (const [title, texts] of Object.entries({
    AutoClassifier: ["AutoClassifier for species", "172", `</iframe>'"&amp;`, "mlp 1"],
    Leaderboard: ["mlp 1", "A constant prediction scores"],
    Evaluation: ["Tested on 172 rows", "Constant prediction", "ROC (AUC", "Feature importance"],
  })) {
    const frame = page.getByTitle(title);
    for (const text of texts) await frame.contentFrame().getByText(text).first().waitFor();
    await page.waitForFunction(
      (frame) => Math.abs(frame.contentDocument.querySelector("main").offsetHeight - frame.clientHeight) <= 1,
      await frame.elementHandle(),
    );
  }
  if (process.env.GRADMILL_SCREENSHOTS)
    await page.screenshot({ path: `${ROOT}/build/screenshots/notebook.png`, fullPage: true });
  assert.deepEqual(problems, []);
});
