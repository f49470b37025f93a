// The second step of training on images: review the classes, choose an architecture and start.
import { useState } from "preact/hooks";
import { api, unwrap, type Api, type Training } from "../api/client";
import { useAction, useQuery } from "../api/hooks";
import { extendImageSet, imagesByClass, skippedFiles, storedIdxImages, type ChosenFile } from "../api/image_sets";
import { checkExtras, usePreparation } from "../api/preparations";
import { useStoredState } from "../api/storage";
import { optionCaption } from "../form_text";
import {
  Card,
  Collapsible,
  ErrorMessage,
  FilesButton,
  Form,
  Pager,
  Table,
  Title,
  useSlice,
  Warning,
} from "../parts/basics";
import { FolderSamples, IdxSamples } from "../parts/image_samples";
import { NO_RUN_TEXT, runFields, RunFields } from "../parts/run_details";
import { BackboneSelect, IMAGE_BACKBONE, PreparationProgress } from "../parts/pretrained";
import { NodeSelect, TrainingOptions } from "../parts/training_options";
import { baseName, link, number } from "../text";

/** This choice is not a valid model name, so it cannot be mistaken for a backbone. */
const SMALL_CNN = "@cnn";
const ARCHITECTURES: [string, string][] = [
  ["", "DINOv2-small"],
  ["resnet18", "ResNet-18"],
  ["resnet50", "ResNet-50"],
  ["mobilenet", "MobileNetV2"],
  ["efficientnet", "EfficientNet-B0"],
  ["inception", "Inception v3"],
  [SMALL_CNN, "Small CNN, from scratch"],
];
const NOT_TUNABLE = ["", "inception", SMALL_CNN];
const MAIN_OPTIONS = ["epochs", "batch_size", "learning_rate"] as const;

/** Returns the error that a job would get for a missing extra, if any. */
function missingExtra(check: Api["ImageTrainingCheck"] | undefined, trainsNetwork: boolean) {
  const message = trainsNetwork ? check?.finetune_message : check?.error_message;
  return message ? new Error(message) : undefined;
}

function AddImages({ prefix, labels, onChange }: { prefix: string; labels: string[]; onChange: () => void }) {
  const { act, busy, error } = useAction();
  const [label, setLabel] = useState("");
  const [share, setShare] = useState(0);
  const [result, setResult] = useState<Awaited<ReturnType<typeof extendImageSet>>>();
  const add = async (files: ChosenFile[]) => {
    setShare(0);
    setResult(undefined);
    setResult(await extendImageSet(prefix, files, setShare).finally(onChange));
  };
  const addToClass = async (files: ChosenFile[]) => {
    if (!/^[^./][^/]*$/.test(label.trim())) throw new Error("first enter a class, without a slash or a leading dot");
    await add(files.map(({ file }) => ({ path: [label.trim(), file.name], file })));
  };
  return (
    <Card title="More images" hint="Add images to an existing or a new class. Folders are named after their classes.">
      <div class="row fields">
        <label>
          Class
          <input list="classes" value={label} onInput={(event) => setLabel(event.currentTarget.value)} />
        </label>
        <datalist id="classes">
          {labels.map((name) => (
            <option value={name} />
          ))}
        </datalist>
        {busy ? (
          <progress aria-label="Upload" value={share} />
        ) : (
          <>
            <FilesButton text="Add images" onFiles={(files) => act(() => addToClass(files))} />
            <FilesButton folder text="Add a folder" onFiles={(files) => act(() => add(files))} />
          </>
        )}
      </div>
      {result && (
        <p role="status">
          Images added: {number(result.added)}.
          {result.duplicates > 0 && ` Already in the set, by name and size: ${number(result.duplicates)}.`}
          {result.skipped > 0 && ` Not images, or not in a class folder: ${number(result.skipped)}.`}
        </p>
      )}
      <ErrorMessage error={error} />
    </Card>
  );
}

/** `id` is store:PREFIX/, with IDX files, or with the folders train and, optionally, validation. */
export function TrainImagesPage({ id }: { id: string }) {
  const prefix = id.replace(/^store:/, "");
  const name = baseName(prefix.slice(0, -1));
  const [revision, setRevision] = useState(0);
  const { data, error } = useQuery(
    () =>
      Promise.all([imagesByClass(`${prefix}train/`), imagesByClass(`${prefix}validation/`), storedIdxImages(prefix)]),
    [revision],
  );
  const { data: description, error: unreadable } = useQuery(
    () => unwrap(api.POST("/api/v1/data/{data_id}:describe", { params: { path: { data_id: id } }, body: {} })),
    [revision],
  );
  const [folders, validation, idxFiles] = data ?? [];
  const isIdx = !!idxFiles?.length;
  const training = new Map(
    isIdx
      ? description?.schema?.classes.map(({ value, rows }) => [value, rows])
      : [...(folders ?? [])].map(([label, names]) => [label, names.length]),
  );
  const [run, setRun] = useState(NO_RUN_TEXT);
  const classes = useSlice([...training.keys()], 20);
  const [chosenBackbone, setBackbone] = useStoredState<string | null>(`backbone ${id}`, null);
  // IDX files have very many tiny images, for which a pretrained backbone would take hours.
  const backbone = chosenBackbone ?? (isIdx ? SMALL_CNN : "");
  const [options, setOptions] = useStoredState<Training>(`training options ${id}`, {});
  const [wantsFineTuning, setFineTuning] = useStoredState(`fine-tuning ${id}`, false);
  const isTunable = !NOT_TUNABLE.includes(backbone);
  const fineTunes = isTunable && wantsFineTuning;
  const skipped = skippedFiles(prefix);
  const action = useAction();
  const preparation = usePreparation();
  const trainsNetwork = fineTunes || backbone === SMALL_CNN;
  const extras = useQuery(checkExtras, [trainsNetwork]);
  const train = async (model: string) => {
    const source = backbone || IMAGE_BACKBONE;
    const isOnHub = backbone !== SMALL_CNN && ARCHITECTURES.some(([value]) => value === backbone);
    // A download would only delay the refusal of a job that lacks an extra.
    const mayRun = !missingExtra(await checkExtras(), trainsNetwork);
    if (isOnHub && mayRun && !(await preparation.ensureBackbone(source))) return;
    const body: Training & { data_id: string } = {
      ...options,
      ...runFields(run),
      model,
      ...(backbone === SMALL_CNN ? { architecture: "cnn" } : { backbone: source, fine_tune: fineTunes || undefined }),
      data_id: isIdx ? id : `${id}train/`,
      validation_id: validation?.size ? `${id}validation/` : "",
    };
    const job = await unwrap(api.POST("/api/v1/jobs", { body }));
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
            A pretrained backbone extracts features, and a small network learns your classes from them. Fine-tuning also
            trains a ResNet, MobileNet or EfficientNet backbone, which takes longer. Backbones are downloaded on first
            use. Import other backbones under <a href={link("models")}>Models</a>.
          </>
        }
      >
        <Form onSubmit={({ model }) => action.act(() => train(model))}>
          <div class="row fields whole">
            <BackboneSelect
              name="Architecture"
              input="image"
              standard={ARCHITECTURES}
              value={backbone}
              onChange={setBackbone}
            />
            <label class="tick">
              <input
                type="checkbox"
                disabled={!isTunable}
                checked={fineTunes}
                onChange={() => setFineTuning(!fineTunes)}
              />
              Fine-tune
            </label>
            {MAIN_OPTIONS.map((option) => (
              <label>
                {optionCaption(option)}
                <input
                  size={8}
                  placeholder="auto"
                  value={options[option] ?? ""}
                  onInput={(event) => setOptions({ ...options, [option]: event.currentTarget.value || undefined })}
                />
              </label>
            ))}
            <NodeSelect values={options} onChange={setOptions} />
          </div>
          <label>
            Model name
            <input name="model" placeholder={description?.model} />
          </label>
          <button class="main" disabled={!data || action.busy}>
            {action.busy ? "Preparing…" : "Train"}
          </button>
        </Form>
        <TrainingOptions
          trainsNetwork={trainsNetwork}
          without={[...MAIN_OPTIONS, "nodes"]}
          values={options}
          outside={["tables", "regression"]}
          onChange={setOptions}
        />
        <Collapsible plain title="Name, tags and note">
          <RunFields value={run} onChange={setRun} />
        </Collapsible>
        <PreparationProgress of={preparation.running} />
        <ErrorMessage error={error ?? action.error ?? unreadable ?? missingExtra(extras.data, trainsNetwork)} />
      </Card>
      <Card
        title="Classes"
        hint={
          <>
            The images are stored below <a href={link("files", prefix)}>{prefix}</a>
          </>
        }
      >
        {skipped && (
          <p>
            Files not uploaded because they are not images: {number(skipped.count)}, e.g. {skipped.example}
          </p>
        )}
        {description?.schema?.warnings.map((text) => (
          <Warning text={text} />
        ))}
        {isIdx && <IdxSamples name={idxFiles.at(-1)!} />}
        <Table
          name="Images per class"
          rows={classes.some}
          columns={{
            Class: (label) => label,
            "#Training": (label) => number(training.get(label)),
            "#Validation": !isIdx && ((label) => number(validation?.get(label)?.length ?? 0)),
            Examples: !isIdx && ((label) => <FolderSamples names={folders?.get(label)} />),
          }}
        />
        <Pager {...classes} />
      </Card>
      {!isIdx && <AddImages prefix={prefix} labels={[...training.keys()]} onChange={() => setRevision(revision + 1)} />}
    </>
  );
}
