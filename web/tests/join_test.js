// Tests the join command of the Nodes page in Chromium, against a coordinator with its own CA.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, describe, it } from "node:test";
import { card, cluster, follow, inspect, page, press, problems, see, startBrowser, stopAll } from "./browser.js";

describe("a cluster with join tokens", () => {
  after(stopAll);

  it("shows a join command that adds a node", async () => {
    await cluster.startCoordinator("--auto-tls", "--admin-token-file", "token");
    cluster.run(["login", cluster.address, "--token", readFileSync(`${cluster.directory}/token`, "utf8").trim()]);
    cluster.run(["user", "add", "ada", "--coordinator", cluster.address], "ada's password\n");
    await startBrowser();
    await page.getByLabel("Name").fill("ada");
    await page.getByLabel("Password").fill("ada's password");
    await press("Sign in");
    await follow("Nodes");
    await press("Show join command");
    const command = await card("Add a machine").locator("pre").textContent();
    const [, address, token] = command.match(/^gradmill join (\S+) --token (\S+)$/);
    await cluster.enrollNode(address, token);
    await see("alive");
    await inspect("join");
    assert.deepEqual(problems, []);
  });

  it("shows a login command for a user", async () => {
    await follow("Users");
    await page.getByText("Command-line logins").click();
    await see("no owner");
    await page.getByLabel("For user").fill("ada");
    await press("Show login command");
    const command = await page.locator("pre").textContent();
    cluster.run(command.split(" ").slice(1));
    await page.reload();
    await page.getByText("Command-line logins").click();
    await page.getByRole("row", { name: /^ada admin .*Revoke/ }).waitFor();
    await inspect("logins");
    assert.deepEqual(problems, []);
  });
});
