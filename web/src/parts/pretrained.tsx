// Controls for importing pretrained models and choosing a backbone.
import { api, unwrap, type Api } from "../api/client";
import { useAction, useQuery } from "../api/hooks";
import { usePreparation } from "../api/preparations";
import { link, sentence } from "../text";
import { Card, ErrorMessage, Form, Select } from "./basics";

export const IMAGE_BACKBONE = "hf:facebook/dinov2-small";
export const TEXT_BACKBONE = "hf:Xenova/all-MiniLM-L6-v2";

export function PreparationProgress({ of }: { of?: Api["Preparation"] }) {
  if (!of) return null;
  return (
    <p class="row" role="status">
      <progress aria-label="Preparation" />
      {sentence(of.message)}
    </p>
  );
}

export function ImportModel() {
  const { act, busy, error } = useAction();
  const { running, follow } = usePreparation();
  const start = async ({ repository, model }: Record<string, string>) => {
    const source = `hf:${repository.trim().replace(/^hf:/, "")}`;
    const done = await follow(await unwrap(api.POST("/api/v1/preparations:import", { body: { source, model } })));
    if (done) location.hash = link("models", done.model);
  };
  return (
    <Card
      title="Import a pretrained model"
      hint="The coordinator downloads an image or text model from the Hugging Face hub."
    >
      <Form onSubmit={(values) => act(() => start(values))}>
        <label>
          Repository
          <input name="repository" required size={36} placeholder="microsoft/resnet-50" />
        </label>
        <label>
          Model name
          <input name="model" placeholder="optional" />
        </label>
        <button class="main" disabled={busy}>
          Import
        </button>
      </Form>
      <PreparationProgress of={running} />
      <ErrorMessage error={error} />
    </Card>
  );
}

/** Offers the `standard` choices, followed by the imported models that can embed `input`. */
export function BackboneSelect(props: {
  name?: string;
  input: "image" | "text";
  standard: [string, string][];
  value: string;
  onChange: (backbone: string) => void;
}) {
  const { data } = useQuery(() => unwrap(api.GET("/api/v1/models", { params: { query: { limit: 1000 } } })), [], {
    topic: "models",
  });
  const imported = (data?.models ?? [])
    .filter(({ backbone, job_id }) => backbone?.input === props.input && backbone.embedding > 0 && !job_id)
    .map(({ model }) => model)
    .filter((model) => !props.standard.some(([value]) => value === model));
  return (
    <Select
      name={props.name ?? `Backbone for ${props.input}s`}
      value={props.value}
      options={[...props.standard, ...imported]}
      onChange={props.onChange}
    />
  );
}
