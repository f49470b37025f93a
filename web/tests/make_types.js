// Generates src/api/schema.d.ts from the coordinator's OpenAPI document.
import { writeFileSync } from "node:fs";
import openapiTS, { astToString } from "openapi-typescript";
import { Cluster, ROOT } from "./cluster.js";

const cluster = new Cluster();
try {
  await cluster.startCoordinator();
  const description = await (await fetch(`${cluster.url}/openapi.json`)).json();
  writeFileSync(
    `${ROOT}/web/src/api/schema.d.ts`,
    astToString(await openapiTS(description, { defaultNonNullable: false })),
  );
} finally {
  await cluster.stop();
}
