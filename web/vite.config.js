import { readFileSync } from "node:fs";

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

// File names have no content hash: src/rest embeds the files by name and serves ETags.
export default {
  plugins: [swaggerUi],
  esbuild: { legalComments: "inline" },
  build: {
    target: "es2022",
    modulePreload: false,
    rollupOptions: {
      output: {
        entryFileNames: "app.js",
        assetFileNames: "app[extname]",
        banner: "/*! With Preact (Jason Miller), uPlot (Leon Sorokin) and openapi-fetch (Drew Powers), all under the MIT licence. */",
      },
    },
  },
};
