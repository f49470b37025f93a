// Renders /openapi.json. Off-the-shelf viewers are several times the size of the whole web UI.
import { useQuery } from "../api/hooks";
import { Badge, Card, Code, Collapsible, Title, ErrorMessage } from "../parts/basics";

interface Schema {
  $ref?: string;
  type?: string | string[];
  format?: string;
  description?: string;
  default?: unknown;
  enum?: string[];
  anyOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | false;
}
interface Body {
  description?: string;
  content: Record<string, { schema: Schema }>;
}
interface Operation {
  summary: string;
  tags: string[];
  "x-role"?: string;
  parameters?: { name: string; schema: Schema }[];
  requestBody?: Body;
  responses: Record<string, Body>;
}
interface Description {
  info: { version: string; description: string };
  paths: Record<string, Record<string, Operation>>;
  components: { schemas: Record<string, Schema> };
}
type All = { all: Description };

function typeOf(schema: Schema): string {
  if (schema.$ref) return schema.$ref.split("/").at(-1)!;
  if (schema.items) return `array of ${typeOf(schema.items)}`;
  if (schema.additionalProperties) return `map of ${typeOf(schema.additionalProperties)}`;
  return (
    schema.anyOf?.map(typeOf) ??
    schema.enum?.map((word) => `"${word}"`) ??
    [schema.format ?? schema.type ?? "any"].flat()
  ).join(" or ");
}

/** Resolves references, arrays and unions to the underlying schema. */
function objectOf(schema: Schema, all: Description): Schema {
  const inner = schema.$ref ? all.components.schemas[typeOf(schema)] : (schema.items ?? schema.anyOf?.[0]);
  return inner ? objectOf(inner, all) : schema;
}

function Fields({ schema, all }: All & { schema: Schema }) {
  const { description, properties = {} } = objectOf(schema, all);
  return (
    <>
      {description && <p class="hint">{description}</p>}
      <ul class="schema">
        {Object.entries(properties).map(([name, field]) => {
          const line = (
            <>
              <code>{name}</code>{" "}
              <span class="hint">
                ({typeOf(field)}
                {field.default !== undefined && `, default ${field.default}`})
              </span>{" "}
              {field.description}
            </>
          );
          return (
            <li>
              {objectOf(field, all).properties ? (
                <Collapsible plain title={line}>
                  <Fields schema={field} all={all} />
                </Collapsible>
              ) : (
                line
              )}
            </li>
          );
        })}
      </ul>
    </>
  );
}

function Details({ operation, all }: All & { operation: Operation }) {
  const { 200: response, ...failures } = operation.responses;
  const body = (title: string, of?: Body) =>
    Object.entries(of?.content ?? {}).map(([type, { schema }]) => (
      <>
        <h3>
          {title}: {type}
        </h3>
        <Fields schema={schema} all={all} />
      </>
    ));
  return (
    <div class="operation">
      <p>{operation["x-role"] ? `Required role: ${operation["x-role"]}.` : "No authentication required."}</p>
      {operation.parameters && (
        <>
          <h3>Path and query parameters</h3>
          <Fields
            schema={{ properties: Object.fromEntries(operation.parameters.map(({ name, schema }) => [name, schema])) }}
            all={all}
          />
        </>
      )}
      {body("Request", operation.requestBody)}
      {body("Response", response)}
      <h3>Errors</h3>
      <ul class="schema">
        {Object.entries(failures).map(([status, { description }]) => (
          <li>
            <code>{status}</code> {description}
          </li>
        ))}
      </ul>
    </div>
  );
}

const BASE = `${location.origin}/api/v1`;
const EXAMPLE = `id=$(curl -s "${BASE}/data?name=table.csv" --data-binary @table.csv | jq -r .data_id)
curl ${BASE}/jobs --json '{"job_id": "first", "data_id": "'$id'"}'
curl -N "${BASE}/events?job_id=first"
curl "${BASE}/predictions?model=table" -H 'Content-Type: text/csv' --data-binary @new.csv`;

export function DocsPage() {
  const { data: all, error } = useQuery<Description>(async () => (await fetch("/openapi.json")).json(), []);
  if (!all) return <ErrorMessage error={error} />;
  const operations = Object.entries(all.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  );
  return (
    <>
      <Title text="API">
        <a href="/openapi.json">openapi.json</a>
      </Title>
      <p>{all.info.description}</p>
      <Code text={EXAMPLE} />
      {[...new Set(operations.map((one) => one.operation.tags[0]))].map((tag) => (
        <Card title={tag}>
          {operations
            .filter((one) => one.operation.tags[0] === tag)
            .map(({ path, method, operation }) => (
              <Collapsible
                plain
                title={
                  <>
                    <Badge word={method.toUpperCase()} /> <code>{path}</code>{" "}
                    <span class="hint">{operation.summary}</span>
                  </>
                }
              >
                <Details operation={operation} all={all} />
              </Collapsible>
            ))}
        </Card>
      ))}
    </>
  );
}
