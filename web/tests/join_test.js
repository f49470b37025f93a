// Tests the controls for administrators in Chromium, against a coordinator with its own CA.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, describe, it } from "node:test";
import { card, cluster, follow, inspect, page, press, problems, row, see, startBrowser, stopAll } from "./browser.js";

describe("a cluster with join tokens", () => {
  let node;
  after(stopAll);

  it("shows a join command that adds a node", async () => {
    await cluster.startCoordinator("--auto-tls", "--admin-token-file", "token", "--capacity-timeout", "2s");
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
    node = await cluster.enrollNode(address, token);
    await see("alive");
    await see("files", card("Space used"));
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

  it("deletes one version of a file", async () => {
    for (const content of ["first", "second"]) {
      writeFileSync(`${cluster.directory}/notes.txt`, content);
      cluster.client("file", "put", "notes.txt", "notes.txt");
    }
    await follow("Files");
    await follow("notes.txt");
    await press("Delete version 2");
    await page.getByLabel("Delete version 2").waitFor({ state: "detached" });
    cluster.client("file", "get", "notes.txt", "latest.txt");
    assert.equal(readFileSync(`${cluster.directory}/latest.txt`, "utf8"), "first");
  });

  it("resumes a failed job", async () => {
    cluster.submitEndless("stalled");
    await cluster.kill(node);
    await follow("Jobs");
    await row(/stalled.*failed/).waitFor();
    await follow("stalled");
    await see(/ by ada/);
    await cluster.enrollNode(cluster.address, JSON.parse(cluster.client("token", "create", "--format", "json")).token);
    await press("Resume");
    await see("running", page.getByRole("status"));
    cluster.client("job", "cancel", "stalled");
  });

  it("revokes a login", async () => {
    await follow("Users");
    await page.getByText("Command-line logins").click();
    const login = row(/^ada admin .*Revoke/);
    await press("Revoke", login);
    await login.waitFor({ state: "detached" });
    assert.throws(() => cluster.client("job", "list"), /revoked/);
    assert.deepEqual(problems, []);
  });
});
