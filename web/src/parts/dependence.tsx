// The partial dependence of a model's predictions on a column that the user chooses.
import { useState } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { putFile, storeReference } from "../api/files";
import { useAction, useQuery } from "../api/hooks";
import { number, percent, sentence } from "../text";
import { Bars, Card, ErrorMessage, FileButton, Select } from "./basics";
import { Chart, type Point } from "./chart";
import { useImportance } from "./diagnostics";
import { useColumns } from "./try_it";

/** With more classes or targets than this, the user chooses one. */
const LINES_MAX = 5;
/** The number of values that the server tries. */
const VALUES_MAX = 20;

function Plot({ of, outputs, hasClasses }: { of: Api["PartialDependence"]; outputs: number[]; hasClasses: boolean }) {
  const format = hasClasses ? percent : number;
  if (of.type !== "category")
    return (
      <Chart
        kind={of.type === "date" ? "date" : "line"}
        x={of.column}
        y={hasClasses ? "mean probability" : "mean prediction"}
        series={outputs.map((k) => ({
          name: of.outputs[k],
          points: of.numbers.map((value, n): Point => [value, of.means[n][k]]),
        }))}
        format={format}
      />
    );
  const all = outputs.flatMap((k) => of.means.map((means) => means[k]));
  const [least, most] = [Math.min(0, ...all), hasClasses ? 1 : Math.max(0, ...all)];
  return (
    <div class="triple">
      {outputs.map((k) => (
        <div>
          <h3>{hasClasses ? `Mean probability of ${of.outputs[k]}` : `Mean predicted ${of.outputs[k]}`}</h3>
          <Bars
            rows={of.values.map((name, n) => ({
              name,
              share: (of.means[n][k] - least) / (most - least || 1),
              text: format(of.means[n][k]),
            }))}
          />
        </div>
      ))}
    </div>
  );
}

export function Dependence({ version }: { version: string }) {
  const { data: model } = useColumns(version);
  const importance = useImportance(version);
  const [chosen, setChosen] = useState<{ column?: string; output?: string; data_id?: string }>({});
  const { act, error: uploadError } = useAction();
  const usable = model?.columns.filter(({ type }) => type !== "text").map(({ name }) => name) ?? [];
  const ranked = importance.data?.columns.map(({ name }) => name).filter((name) => usable.includes(name)) ?? [];
  const columns = [...new Set([...ranked, ...usable])];
  const column = importance.stale ? undefined : (chosen.column ?? columns[0]);
  const query = { column: column!, data_id: chosen.data_id };
  const { data, error, stale } = useQuery(
    async () =>
      column && unwrap(api.GET("/api/v1/models/{model}/dependence", { params: { path: { model: version }, query } })),
    [version, query],
  );
  if (!model || !column) return null;
  const names = (data && data.outputs) || [];
  // Regression targets have different units, so they cannot share an axis.
  const hasSeveralUnits = model.labels.length === 0 && names.length > 1;
  const isSingle = model.positive_class !== null || hasSeveralUnits || names.length > LINES_MAX;
  const output = chosen.output ?? model.positive_class ?? names[0];
  const store = async (file: File) =>
    setChosen({ ...chosen, data_id: storeReference(await putFile(`to-evaluate/${file.name}`, file)) });
  return (
    <Card
      title="Partial dependence"
      hint="The mean prediction if every row gets the same value in one column. It describes the model, not cause and effect."
    >
      <div class="row fields">
        <Select
          name="Column"
          value={column}
          options={columns}
          onChange={(column) => setChosen({ ...chosen, column })}
        />
        {isSingle && names.length > 0 && (
          <Select
            name={model.labels.length > 0 ? "Class" : "Target"}
            value={output}
            options={names}
            onChange={(output) => setChosen({ ...chosen, output })}
          />
        )}
        <FileButton text="Use another table…" onFile={(file) => act(() => store(file))} />
        {stale && <progress aria-label="Computing" />}
      </div>
      {error?.status === 404 ? (
        <p class="hint">{sentence(error.message)} Upload a table with the same columns.</p>
      ) : (
        <ErrorMessage error={uploadError ?? error} />
      )}
      {data && (
        <>
          <Plot
            of={data}
            outputs={isSingle ? [names.indexOf(output)] : [...names.keys()]}
            hasClasses={model.labels.length > 0}
          />
          <p class="hint">
            Averaged over {number(data.rows)} rows of {chosen.data_id ?? "the job's data"}.
            {data.type === "category" &&
              data.values.length === VALUES_MAX &&
              ` These are its ${VALUES_MAX} most frequent categories.`}
          </p>
        </>
      )}
    </Card>
  );
}
