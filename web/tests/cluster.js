// Runs a test cluster of real processes on free ports.
import { execFileSync, execSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve as resolvePath } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const BIN = resolvePath(ROOT, process.env.GRADMILL_BIN ?? "build/release/bin");

export const launchBrowser = () =>
  chromium.launch({
    executablePath: execSync("command -v chromium", { encoding: "utf8" }).trim(),
    args: ["--disable-gpu"],
  });

export class Cluster {
  directory = mkdtempSync(join(tmpdir(), "gradmill-page-"));
  address = ":0";
  url = ":0";
  nodes = [];
  #all = [];
  #environment = process.env;

  /** Starts a server. Resolves to its process, with `address` and `log`, once it is listening. */
  #start(program, ...words) {
    const server = Object.assign(
      spawn(join(BIN, program), words, {
        cwd: this.directory,
        env: this.#environment,
        stdio: ["ignore", "ignore", "pipe"],
      }),
      { log: "" },
    );
    server.ended = once(server, "exit");
    this.#all.push(server);
    return new Promise((resolve, reject) => {
      server.ended.then(() => reject(new Error(server.log)), reject);
      server.stderr.on("data", (text) => {
        server.log += text;
        if ((server.address ??= server.log.match(/listening on (\S+)\n/)?.[1])) resolve(server);
      });
    });
  }

  /** Starts the coordinator, reusing its previous ports on a restart. */
  async startCoordinator(...options) {
    const port = (address) => address.split(":").at(-1);
    this.coordinator = await this.#start(
      "coordinator",
      port(this.address),
      "load-balancing",
      "--http",
      port(this.url),
      "--state-dir",
      "state",
      "--keep-jobs",
      "10000",
      ...options,
    );
    this.address = this.coordinator.address;
    this.url = this.coordinator.log.match(/web UI at (\S+)/)[1];
  }

  /** Runs `gradmill up` with two nodes, for an account without settings or downloaded models. */
  async up() {
    const inherited = Object.entries(process.env).filter(([name]) => !/^XDG_|^GRADMILL_COORDINATOR$/.test(name));
    const options = "--no-open --port 0 --http 0 --nodes 2".split(" ");
    this.#environment = { ...Object.fromEntries(inherited), HOME: this.directory };
    this.coordinator = await this.#start("gradmill", "up", ...options);
    this.coordinator.stopSignal = "SIGINT"; // It then ends its own processes.
    this.url = this.coordinator.log.match(/web UI at (\S+)/)[1];
  }

  async startNode(load = "0", ...options) {
    this.nodes.push(
      await this.#start(
        "compute_node",
        "0",
        load,
        "--slots",
        "1",
        "--load-delay",
        "100ms",
        "--enable-fault-injection",
        ...options,
      ),
    );
    this.client("node", "join", this.nodes.at(-1).address);
  }

  enrollNode(address, token) {
    return this.#start("compute_node", "0", "0", "--join", address, "--token", token);
  }

  serve(...words) {
    return this.#start("gradmill", "serve", "--port", "0", ...words);
  }

  client(...words) {
    return this.run([...words, "--coordinator", this.address]);
  }

  run(words, input) {
    return execFileSync(join(BIN, "gradmill"), words, {
      input,
      env: { ...process.env, XDG_CONFIG_HOME: this.directory },
      cwd: this.directory,
      encoding: "utf8",
      stdio: "pipe",
    });
  }

  /** Calls the HTTP API, with POST if there is a body. */
  async call(path, body, type = "application/json") {
    const response = await fetch(
      `${this.url}/api/v1/${path}`,
      body && { method: "POST", body, headers: { "Content-Type": type } },
    );
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  }

  /** Runs the jobs j0, j1, ... to completion. They register the models m0, m1, ... */
  async trainTinyModels(count) {
    const { data_id } = await this.call("data", "x,y\n1,a\n3,a\n7,b\n9,b\n", "text/csv");
    let next = 0;
    const work = async () => {
      for (let n = next++; n < count; n = next++) {
        await this.call(
          "jobs",
          JSON.stringify({ job_id: `j${n}`, model: `m${n}`, data_id, preset: "fast", epochs: 1, seed: n }),
        );
        await (await fetch(`${this.url}/api/v1/events?job_id=j${n}`)).text();
      }
    };
    await Promise.all(Array.from({ length: 4 }, work));
  }

  submitEndless(id) {
    const words = "job submit train --rounds 100000 --epochs 20 --hidden 24 --learning-rate 0.0001 --no-wait".split(
      " ",
    );
    this.client(...words, "--id", id, "--data", join(ROOT, "data/letters"));
  }

  async kill(server) {
    server.kill(server.stopSignal ?? "SIGKILL");
    await server.ended;
  }

  async stop() {
    await Promise.all(this.#all.map((server) => this.kill(server)));
    rmSync(this.directory, { recursive: true });
  }
}
