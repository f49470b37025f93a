// File names have no content hash: src/coordinator/api embeds the files by name and serves ETags.
export default {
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
