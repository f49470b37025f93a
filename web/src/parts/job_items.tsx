// The images or texts of a prediction job, with their predictions.
import { useState } from "preact/hooks";
import { api, jobParams, unwrap, type Api } from "../api/client";
import { useAction, useQuery } from "../api/hooks";
import { isIdxName, storedIdxImages } from "../api/image_sets";
import { formOf } from "../saved_form";
import { baseName, dataName, link, number, percent, sentence } from "../text";
import { Card, ErrorMessage, Form, Pager, Table, Warning } from "./basics";
import { Progress } from "./progress";

type Item = Api["JobItem"];
const PAGE_SIZE = 24;

/** Continues `before` until it has one item more than a page, which starts the next page. */
async function fillPage(job_id: string, misclassified: boolean, before: Api["JobItemPage"]) {
  let page = before;
  while (page.next_row !== null && page.items.length <= PAGE_SIZE) {
    const query = { first_row: page.next_row, limit: PAGE_SIZE + 1, misclassified };
    const more = await unwrap(api.GET("/api/v1/jobs/{job_id}/items", { params: { path: { job_id }, query } }));
    page = { ...more, items: page.items.concat(more.items) };
    if (more.next_row === query.first_row) break;
  }
  return page;
}

function Thumbnail({ job, item }: { job: string; item: Item }) {
  return (
    <figure>
      {item.error ? (
        <span class="warning">{sentence(item.error)}</span>
      ) : (
        <img loading="lazy" alt={item.name} src={`/api/v1/jobs/${encodeURIComponent(job)}/items/${item.row}/image`} />
      )}
      <figcaption>
        {item.label != null && (
          <>
            <b>{item.label}</b> {percent(item.probability)}
          </>
        )}
        {item.actual != null && item.actual !== item.label && <small class="warning">Actual: {item.actual}</small>}
        <small class="cut" title={item.name}>
          {baseName(item.name)}
        </small>
      </figcaption>
    </figure>
  );
}

/** A paged list that fills while the job runs. Give it a new key when its properties change. */
export function JobItems({ job, misclassified }: { job: string; misclassified: boolean }) {
  const [starts, setStarts] = useState([0]);
  const { data, error, stale } = useQuery<Api["JobItemPage"]>(
    (before) => fillPage(job, misclassified, before ?? { input: null, items: [], next_row: starts[0] }),
    [starts[0]],
    { topic: "jobs", key: job, pause: 500 },
  );
  if (!data) return <ErrorMessage error={error} />;
  const items = data.items.slice(0, PAGE_SIZE);
  const next = data.items.at(PAGE_SIZE);
  return (
    <>
      {data.input === "image" ? (
        <div class="gallery">
          {items.map((item) => (
            <Thumbnail key={item.row} job={job} item={item} />
          ))}
        </div>
      ) : (
        <Table<Item>
          name="Predictions"
          rows={items}
          columns={{
            Row: (item) => number(item.row + 1),
            Text: (item) => (
              <span class="cut" title={item.name}>
                {item.name}
              </span>
            ),
            Prediction: (item) => item.error ?? item.label,
            Actual: items.some((item) => item.actual != null) && ((item) => item.actual),
            "#Probability": (item) => percent(item.probability),
          }}
        />
      )}
      {misclassified && !items.length && data.next_row === null && <p class="hint">Nothing was misclassified.</p>}
      <Pager
        onPrevious={starts.length > 1 ? () => setStarts(starts.slice(1)) : undefined}
        onNext={next && (() => stale || setStarts([next.row, ...starts]))}
      />
    </>
  );
}

function Review({ id }: { id: string }) {
  const { data: job, error } = useQuery(() => unwrap(api.GET("/api/v1/jobs/{job_id}", jobParams(id))), [], {
    topic: "jobs",
    key: id,
  });
  if (!job || job.state === "failed") return <ErrorMessage error={job ?? error} />;
  return (
    <>
      <div class="row">
        <Progress job={job} />
        <b>{number(job.prediction?.misclassified ?? 0)} misclassified</b>
        <a href={link("jobs", id)}>All predictions</a>
      </div>
      <Warning text={job.notice} />
      <JobItems job={id} misclassified />
    </>
  );
}

/** Runs an image classifier on stored, labelled images, and shows its mistakes. */
export function MisclassifiedImages({ model }: { model: Api["ModelDetails"] }) {
  const { act, busy, error } = useAction();
  const [job, setJob] = useState<Api["JobAccepted"]>();
  const classifiesImages = model.backbone?.input === "image" && model.labels.length > 0;
  const trainedOn = dataName(formOf(model.data) ?? `images/${model.model}/`);
  const { data: heldOut } = useQuery(async () => {
    const idxFiles = classifiesImages && model.job_id ? await storedIdxImages(trainedOn) : [];
    if (idxFiles.length) return idxFiles.find((name) => !baseName(name).startsWith("train"));
    return model.job_id && `${trainedOn}validation/`;
  }, [trainedOn]);
  if (!classifiesImages) return null;
  const review = async (images: string) => {
    const data_id = isIdxName(images) ? images : images.replace(/\/?$/, "/");
    const body = { model: `${model.model}@${model.version}`, data_id, labelled: true };
    setJob(await unwrap(api.POST("/api/v1/jobs:predict", { body })));
  };
  return (
    <Card
      title="Misclassified images"
      hint="Classifies a stored folder that has one subfolder per class, or a stored IDX file."
    >
      <Form onSubmit={({ images }) => act(() => review(images))}>
        <label>
          Stored images
          <input name="images" required size={36} defaultValue={heldOut} />
        </label>
        <button disabled={busy}>Find mistakes</button>
      </Form>
      <ErrorMessage error={error} />
      {job?.warnings.map((text) => (
        <Warning text={text} />
      ))}
      {job && <Review key={job.job_id} id={job.job_id} />}
    </Card>
  );
}
