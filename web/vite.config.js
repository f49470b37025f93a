import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { build } from "vite";

/** Copies Swagger UI, which is published as a bundle, beside the application. Only docs.html loads it. */
const swaggerUi = {
  name: "swagger-ui",
  generateBundle() {
    const read = (name) => readFileSync(`node_modules/swagger-ui-dist/${name}`, "utf8");
    const emit = (fileName, source) => this.emitFile({ type: "asset", fileName, source });
    emit("swagger-ui.js", read("swagger-ui-bundle.js.LICENSE.txt") + read("swagger-ui-bundle.js"));
    emit("swagger-ui.css", read("swagger-ui.css"));
  },
};

/** Builds the page of `gradmill evaluate --output` as one file. src/pipeline embeds it and inserts the data. */
const report = {
  name: "report",
  async generateBundle() {
    const lib = { entry: "src/report.tsx", formats: ["iife"], name: "report" };
    const [{ output }] = await build({ configFile: false, logLevel: "warn", build: { target: "es2022", write: false, lib } });
    const script = output[0].code;
    const style = output.find(({ fileName }) => fileName.endsWith(".css")).source;
    const hash = (text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
    const source = `<!doctype html>
<!-- With Preact (Jason Miller) and uPlot (Leon Sorokin), both under the MIT licence. -->
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>gradmill</title>
<style>${style}</style>
<main></main>
<noscript>This report requires JavaScript.</noscript>
<script type="application/json" id="content" data-created="REPORT_UNIX_TIME">REPORT_JSON</script>
<script>${script}</script>
`;
    this.emitFile({ type: "asset", fileName: "report.html", source });
  },
};

// File names have no content hash: src/serving/rest embeds the files by name and serves ETags.
export default {
  plugins: [swaggerUi, report],
  build: {
    target: "es2022",
    modulePreload: false,
    rolldownOptions: {
      output: {
        entryFileNames: "app.js",
        assetFileNames: "app[extname]",
        comments: { legal: true },
        postBanner: "/*! With Preact (Jason Miller), uPlot (Leon Sorokin) and openapi-fetch (Drew Powers), all under the MIT licence. */",
      },
    },
  },
};
