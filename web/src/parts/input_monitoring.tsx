// Compares the inputs and predicted classes of a served model with its training rows.
import { api, unwrap, type Api } from "../api/client";
import { useQuery } from "../api/hooks";
import { number, percent } from "../text";
import { Card, Pager, Table, Warning, useSlice } from "./basics";

/** Formats a share so that a rare event does not look like none. */
const shareText = (share: number) => (share === 0 ? "0%" : share < 0.001 ? "<0.1%" : percent(share));

const shares = (of: Api["MonitoredShare"] | null) =>
  of ? (
    <span title={`Rows: ${number(of.count)}`}>
      {shareText(of.share)} {of.training_share != null && <span class="hint">({shareText(of.training_share)})</span>}
    </span>
  ) : (
    "–"
  );

function Shares({ of }: { of: Api["InputStatistics"] }) {
  const isFlagged = (name: string) => of.warnings.some(({ column }) => column === name);
  const columns = useSlice(
    [...of.columns].sort((a, b) => +isFlagged(b.name) - +isFlagged(a.name)),
    15,
  );
  const classes = useSlice(
    [...of.classes].sort((a, b) => b.predicted.count - a.predicted.count),
    10,
  );
  const hasTraining = (of.columns[0]?.missing ?? of.classes[0]?.predicted)?.training_share != null;
  return (
    <>
      <p class="hint">
        Shares of {number(of.rows)} predicted {of.rows === 1 ? "row" : "rows"}
        {hasTraining ? ", with the training shares in parentheses." : ". The model file has no training shares."}
      </p>
      {of.warnings.map((warning) => (
        <Warning text={warning} />
      ))}
      <Table
        name="Monitored columns"
        rows={columns.some}
        columns={{
          Column: ({ name }) => <span class={isFlagged(name) ? "cut warning" : "cut"}>{name}</span>,
          "#Missing": (column) => shares(column.missing),
          "#Unknown": (column) => shares(column.unknown),
          "#Out of range": (column) => shares(column.out_of_range),
          "#Training range": (column) =>
            column.out_of_range ? `${number(column.training_minimum)} to ${number(column.training_maximum)}` : "–",
        }}
      />
      <Pager {...columns} of="columns" />
      {of.classes.length > 0 && <h3>Predicted classes</h3>}
      <Table
        name="Predicted classes"
        rows={classes.some}
        columns={{
          Class: ({ label }) => <span class="cut">{label}</span>,
          "#Rows": ({ predicted }) => number(predicted.count),
          "#Share": ({ predicted }) => shares(predicted),
        }}
      />
      <Pager {...classes} of="classes" />
    </>
  );
}

export const InputMonitoring = ({ of, hint }: { of?: Api["InputStatistics"] | null; hint?: string }) => (
  <Card title="Input monitoring" hint={hint}>
    {of?.rows ? <Shares of={of} /> : <p class="hint">No predictions yet.</p>}
  </Card>
);

/** Polls the statistics of a registered model version. */
export function ModelInputs({ reference }: { reference: string }) {
  const { data } = useQuery(
    () => unwrap(api.GET("/api/v1/models/{reference}/statistics", { params: { path: { reference } } })),
    [reference],
    { always: true, pause: 2000 },
  );
  return data ? (
    <InputMonitoring of={data.inputs} hint="Requests to gradmill serve are not included; see that server's own page." />
  ) : null;
}
