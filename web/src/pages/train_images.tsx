// The second step of training on images: review the classes, choose a backbone and start.
import { api, unwrap, type Training } from "../api/client";
import { useAction, useQuery } from "../api/hooks";
import { countClasses, skippedFiles } from "../api/image_sets";
import { usePreparation } from "../api/preparations";
import { saveStored, useStoredState } from "../api/storage";
import { Card, ErrorMessage, Form, Pager, Table, Title, useSlice } from "../parts/basics";
import { BackboneSelect, IMAGE_BACKBONE, PreparationProgress } from "../parts/pretrained";
import { TrainingOptions } from "../parts/training_options";
import { baseName, link, number } from "../text";

/** `id` is store:PREFIX/, with the folders train and, optionally, validation. */
export function TrainImagesPage({ id }: { id: string }) {
  const prefix = id.replace(/^store:/, "");
  const name = baseName(prefix.slice(0, -1));
  const { data, error } = useQuery(
    () => Promise.all([countClasses(`${prefix}train/`), countClasses(`${prefix}validation/`)]),
    [],
  );
  const [training, validation] = data ?? [];
  const classes = useSlice([...(training?.keys() ?? [])], 20);
  const [backbone, setBackbone] = useStoredState(`backbone ${id}`, "");
  const [options, setOptions] = useStoredState<Training>(`training options ${id}`, {});
  const skipped = skippedFiles(prefix);
  const action = useAction();
  const preparation = usePreparation();
  const train = async (model: string) => {
    const imported = await preparation.ensureBackbone(backbone || IMAGE_BACKBONE);
    if (!imported) return;
    const body = {
      ...options,
      model,
      backbone: imported,
      data_id: `${id}train/`,
      validation_id: validation?.size ? `${id}validation/` : "",
    };
    const job = await unwrap(api.POST("/api/v1/jobs", { body }));
    saveStored(`table of ${job.job_id}`, id);
    location.hash = link("jobs", job.job_id);
  };
  return (
    <>
      <Title text={name}>
        <a href={link("train")}>Choose other data</a>
      </Title>
      <Card
        title="Image classifier"
        hint={
          <>
            A pretrained backbone extracts features, and a small network learns your classes from them. Import other
            backbones under <a href={link("models")}>Models</a>.
          </>
        }
      >
        <Form onSubmit={({ model }) => action.act(() => train(model))}>
          <BackboneSelect
            input="image"
            standard={[["", "DINOv2-small (default)"]]}
            value={backbone}
            onChange={setBackbone}
          />
          <label>
            Model name
            <input name="model" required defaultValue={name.match(/[\p{L}\p{M}\p{N}]+/gu)?.join("-")} />
          </label>
          <button class="main" disabled={!data || action.busy}>
            {action.busy ? "Preparing…" : "Train"}
          </button>
        </Form>
        <TrainingOptions values={options} outside={["tables", "regression"]} onChange={setOptions} />
        <PreparationProgress of={preparation.running} />
        <ErrorMessage error={error ?? action.error} />
      </Card>
      <Card title="Classes" hint={`The images are stored below ${prefix}`}>
        {skipped && (
          <p>
            Files not uploaded because they are not images: {number(skipped.count)}, e.g. {skipped.example}
          </p>
        )}
        <Table
          name="Images per class"
          rows={classes.some}
          columns={{
            Class: (label) => label,
            "#Training": (label) => number(training?.get(label)),
            "#Validation": (label) => number(validation?.get(label) ?? 0),
          }}
        />
        <Pager {...classes} />
      </Card>
    </>
  );
}
