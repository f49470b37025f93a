// The form for the training options. Its fields come from the coordinator's OpenAPI document.
import type { ComponentChildren } from "preact";
import type { Training } from "../api/client";
import { useQuery } from "../api/hooks";
import { useNodes } from "../api/nodes";
import { optionCaption, optionHint } from "../form_text";
import { CLASSIFICATION_METRICS, metricName, REGRESSION_METRICS } from "../metrics";
import { Collapsible, ErrorMessage, Select } from "./basics";

/** The JSON schema of an option. */
interface Option {
  name: keyof Training;
  type: string | string[];
  enum?: string[];
  examples?: string[];
  "x-group"?: string;
  "x-common": boolean;
  "x-cnn": boolean;
  "x-scopes": string[];
}

interface FormProps {
  values: Training;
  /** The scopes that the job is known not to be in, such as "regression". */
  outside?: string[];
  /** Whether the job trains a whole image network, to which few options apply. */
  trainsNetwork?: boolean;
  onChange: (values: Training) => void;
}

const FILE_FORMAT = "File format";
const ANSWERS: Record<string, string> = { true: "yes", false: "no" };
const IMAGE_NETWORKS = "fine-tuning and CNNs";

async function fetchOptions(): Promise<Option[]> {
  const { paths } = await (await fetch("/openapi.json")).json();
  const { properties } = paths["/api/v1/jobs"].post.requestBody.content["application/json"].schema;
  return Object.keys(properties).map((name) => ({ ...properties[name], name }));
}

function Field({ option, values, outside = [], trainsNetwork, onChange }: FormProps & { option: Option }) {
  const { name, type } = option;
  const value = String(values[name] ?? "");
  const applies = trainsNetwork
    ? option["x-cnn"]
    : !option["x-scopes"].some((scope) => scope === IMAGE_NETWORKS || outside.includes(scope));
  // An option that is set stays visible, so that the user can clear it.
  if (!value && !applies) return null;
  // Every field accepts text, but only a number can be a duration without a unit.
  const set = (text: string) => {
    const isSeconds = Array.isArray(type) && type.includes("number") && Number(text) > 0;
    onChange({ ...values, [name]: isSeconds ? Number(text) : text || undefined });
  };
  // A change of the file format rereads the table, so it waits for the complete value.
  const isLive = option["x-group"] !== FILE_FORMAT;
  const otherMetrics = outside.includes("classification") ? ["error", ...CLASSIFICATION_METRICS] : REGRESSION_METRICS;
  const choices = (type === "boolean" ? ["true", "false"] : option.enum)
    ?.filter((choice) => choice !== "auto" && (name !== "metric" || choice === value || !otherMetrics.includes(choice)))
    .map((choice): [string, string] => [choice, name === "metric" ? metricName(choice) : (ANSWERS[choice] ?? choice)]);
  return (
    <div>
      {choices ? (
        <Select
          name={optionCaption(name)}
          describedBy={`${name}-hint`}
          value={value}
          options={[["", "auto"], ...choices]}
          onChange={set}
        />
      ) : (
        <label>
          {optionCaption(name)}
          <input
            placeholder="auto"
            aria-describedby={`${name}-hint`}
            list={`${name}-examples`}
            defaultValue={value}
            onInput={(event) => isLive && set(event.currentTarget.value)}
            onChange={(event) => isLive || set(event.currentTarget.value)}
          />
        </label>
      )}
      <datalist id={`${name}-examples`}>
        {option.examples?.map((example) => (
          <option value={example} />
        ))}
      </datalist>
      <p class="hint" id={`${name}-hint`}>
        {optionHint(name)}
      </p>
    </div>
  );
}

function Fields({
  select,
  children,
  ...form
}: FormProps & { select: (option: Option) => boolean; children?: ComponentChildren }) {
  const { data, error } = useQuery(fetchOptions, []);
  return (
    <div class="grid options">
      <ErrorMessage error={error} />
      {children}
      {data?.filter(select).map((option) => (
        <Field key={option.name} option={option} {...form} />
      ))}
    </div>
  );
}

export const FileFormatOptions = (form: FormProps) => (
  <Collapsible plain title={FILE_FORMAT}>
    <Fields {...form} select={(option) => option["x-group"] === FILE_FORMAT} />
  </Collapsible>
);

/** Restricts the job to one node. */
export function NodeSelect({ values, onChange }: FormProps) {
  const { data = [] } = useNodes();
  const chosen = values.nodes?.[0] ?? "";
  const options = data.map(({ node, name }): [string, string] => [node, name ? `${name} (${node})` : node]);
  // A remembered node may have left the cluster.
  if (chosen && !data.some(({ node }) => node === chosen)) options.push([chosen, `${chosen} (unavailable)`]);
  return (
    <Select
      name="Node"
      value={chosen}
      options={[["", "any"], ...options]}
      onChange={(node) => onChange({ ...values, nodes: node ? [node] : undefined })}
    />
  );
}

/** Shows `children` and all options, except those for which the pages have their own controls. */
export function TrainingOptions({
  children,
  without = [],
  ...form
}: FormProps & { children?: ComponentChildren; without?: readonly string[] }) {
  const isListed = (option: Option) =>
    option["x-group"] !== FILE_FORMAT && !!optionHint(option.name) && !without.includes(option.name);
  // Options are remembered per table, so the closed section must reveal that some are set.
  const count = Object.entries(form.values).filter(([name, value]) => value && !without.includes(name)).length;
  return (
    <Collapsible plain title={`More options${count > 0 ? ` (${count} set)` : ""}`}>
      <Fields {...form} select={(option) => isListed(option) && option["x-common"]}>
        {children}
      </Fields>
      <Collapsible plain title="Advanced options">
        <Fields {...form} select={(option) => isListed(option) && !option["x-common"]} />
      </Collapsible>
    </Collapsible>
  );
}
