// A list of jobs or model versions that is searched, filtered and sorted in the browser.
import type { ComponentChildren as Children } from "preact";
import { useMemo } from "preact/hooks";
import { useHistoryState } from "../api/storage";
import { higherIsBetter, isPercentage, metricName, metricValue, shownMetric } from "../metrics";
import { date, link, number } from "../text";
import { Badge, Pager, Select, Table, Tags } from "./basics";
import { SERIES_MAX } from "./chart";

const PAGE_SIZE = 20;

/** What the list needs to know about a row. */
export interface RunSummary {
  /** A job ID or NAME@VERSION. */
  id: string;
  name: string;
  href: string;
  created: string | null;
  /** The user who made it; empty without authentication. */
  creator: string;
  badges: (string | null)[];
  tags?: string[];
  /** Further texts that a search matches. */
  keywords: (string | null)[];
  /** The row's values for each drop-down filter. */
  facets: Record<string, string[]>;
  /** The selection metric, if known. */
  metric: Record<string, number>;
  metrics: Record<string, number>;
}

interface View {
  search: string;
  facets: Record<string, string>;
  /** Either "created", "name" or a metric. */
  sort: string;
  descending: boolean;
  /** The worst value of the sort metric to show, as typed. */
  threshold: string;
  page: number;
  selected: string[];
}

const FIRST_VIEW: View = {
  search: "",
  facets: {},
  sort: "created",
  descending: true,
  threshold: "",
  page: 0,
  selected: [],
};

const isMetric = (sort: string) => sort !== "created" && sort !== "name";
const distinct = (values: string[]) => [...new Set(values)].sort();
const valueOf = (run: RunSummary, metric: string): number | undefined => run.metrics[metric] ?? run.metric[metric];

function filtered<T extends RunSummary>(runs: T[], { search, facets, sort, threshold }: View) {
  const terms = search.toLowerCase().split(/\s+/);
  const bound = +threshold / (isPercentage(sort) ? 100 : 1);
  const reachesBound = (value = NaN) => (higherIsBetter(sort) ? value >= bound : value <= bound);
  return runs.filter((run) => {
    const text = [run.name, ...run.badges, ...(run.tags ?? []), ...run.keywords].join(" ").toLowerCase();
    return (
      terms.every((term) => text.includes(term)) &&
      Object.entries(facets).every(([name, value]) => !value || run.facets[name].includes(value)) &&
      (!threshold || reachesBound(valueOf(run, sort)))
    );
  });
}

/** Runs that lack the metric come last in both directions. */
function sorted<T extends RunSummary>(runs: T[], { sort, descending }: View) {
  const sign = descending ? -1 : 1;
  if (sort === "name") {
    const { compare } = new Intl.Collator("en", { numeric: true });
    return [...runs].sort((a, b) => sign * compare(a.name, b.name));
  }
  const keyOf = (run: T) => (isMetric(sort) ? valueOf(run, sort) : Date.parse(run.created!));
  return runs
    .map((run) => ({ run, key: sign * (keyOf(run) ?? sign * Number.MAX_VALUE) }))
    .sort((a, b) => a.key - b.key)
    .map(({ run }) => run);
}

function Toolbar({
  runs,
  view,
  onChange,
}: {
  runs: RunSummary[];
  view: View;
  onChange: (change: Partial<View>) => void;
}) {
  const metrics = useMemo(
    () => distinct(runs.flatMap((run) => Object.keys({ ...run.metric, ...run.metrics }))),
    [runs],
  );
  const choices = useMemo(
    () => Object.keys(runs[0].facets).map((name) => [name, distinct(runs.flatMap((run) => run.facets[name]))] as const),
    [runs],
  );
  const { search, facets, sort, descending, threshold } = view;
  return (
    <div class="grid">
      <label>
        Search
        <input type="search" value={search} onInput={(event) => onChange({ search: event.currentTarget.value })} />
      </label>
      {choices
        .filter(([name, values]) => values.length > 0 || facets[name])
        .map(([name, values]) => (
          <Select
            key={name}
            name={name}
            value={facets[name]}
            options={[["", "all"], ...distinct([facets[name], ...values]).filter(Boolean)]}
            onChange={(value) => onChange({ facets: { ...facets, [name]: value } })}
          />
        ))}
      <Select
        name="Sort by"
        value={sort}
        options={[
          ["created", "date"],
          "name",
          ...metrics.map((metric): [string, string] => [metric, metricName(metric)]),
        ]}
        onChange={(sort) =>
          onChange({ sort, threshold: "", descending: isMetric(sort) ? higherIsBetter(sort) : sort === "created" })
        }
      />
      <Select
        name="Order"
        value={descending ? "descending" : "ascending"}
        options={["descending", "ascending"]}
        onChange={(order) => onChange({ descending: order === "descending" })}
      />
      {isMetric(sort) && (
        <label>
          {higherIsBetter(sort) ? "At least" : "At most"}
          {isPercentage(sort) && " (%)"}
          <input
            type="number"
            step="any"
            value={threshold}
            onInput={(event) => onChange({ threshold: event.currentTarget.value })}
          />
        </label>
      )}
    </div>
  );
}

export function RunName({ of: { name, href, created, creator, badges, tags = [] } }: { of: RunSummary }) {
  return (
    <div class="run">
      <a href={href}>{name}</a>
      {badges.map((word) => (
        <Badge word={word} />
      ))}
      <Tags of={tags} />
      <small>
        {date(created)}
        {creator && ` by ${creator}`}
      </small>
    </div>
  );
}

/** Shows a selection metric with its name below it, so that it fits on a phone. */
export function Score({ of }: { of: Record<string, number> }) {
  const [metric, value] = shownMetric(of);
  return (
    <div class="score">
      {metricValue(metric, value)} <small>{metricName(metric)}</small>
    </div>
  );
}

function Selection({ part, selected, onClear }: { part: string; selected: string[]; onClear: () => void }) {
  return (
    <>
      <button disabled={selected.length < 2} onClick={() => (location.hash = link(part, ...selected))}>
        Compare{selected.length > 0 && ` (${selected.length})`}
      </button>
      {selected.length > 0 && <button onClick={onClear}>Clear selection</button>}
    </>
  );
}

interface Props<Row> {
  /** The singular name of a row, which heads the first column. */
  noun: string;
  part: "jobs" | "models";
  rows?: Row[];
  summarize: (row: Row) => RunSummary;
  /** The columns after the name and the metric, as for Table. */
  columns: Record<string, ((row: Row) => Children) | false>;
  empty?: Children;
}

export function RunList<Row>({ noun, part, rows, summarize, columns, empty }: Props<Row>) {
  const [view, setView] = useHistoryState(FIRST_VIEW);
  const runs = useMemo(() => rows?.map((row) => ({ ...summarize(row), row })), [rows]);
  if (!runs?.length) return <p class="hint">{runs ? empty : "Loading…"}</p>;
  const { sort, selected } = view;
  const matches = sorted(filtered(runs, view), view);
  const lastPage = Math.max(0, Math.ceil(matches.length / PAGE_SIZE) - 1);
  const page = Math.min(view.page, lastPage);
  const shown = matches.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE);
  const select = (selected: string[]) => setView({ ...view, selected });
  const nameCell = (run: RunSummary, { id, name } = run) => (
    <div class="tick">
      <input
        type="checkbox"
        aria-label={`Select ${name}`}
        checked={selected.includes(id)}
        disabled={selected.length >= SERIES_MAX && !selected.includes(id)}
        onChange={() => select(selected.includes(id) ? selected.filter((other) => other !== id) : [...selected, id])}
      />
      <RunName of={run} />
    </div>
  );
  return (
    <>
      {(runs.length > 1 || view !== FIRST_VIEW) && (
        <>
          <Toolbar runs={runs} view={view} onChange={(change) => setView({ ...view, ...change, page: 0 })} />
          <div class="row">
            <Selection part={part} selected={selected} onClear={() => select([])} />
            <span class="hint" role="status">
              {number(matches.length)} of {number(runs.length)} {noun.toLowerCase()}s
            </span>
          </div>
        </>
      )}
      <Table<Row>
        name={`${noun}s`}
        rows={shown.map(({ row }) => row)}
        id={(row) => summarize(row).id}
        empty="Nothing matches the search and filters."
        columns={{
          [noun]: (_, n) => nameCell(shown[n]),
          [`#${isMetric(sort) ? metricName(sort) : "Score"}`]: (_, n) =>
            isMetric(sort) ? metricValue(sort, valueOf(shown[n], sort)) : <Score of={shown[n].metric} />,
          ...columns,
        }}
      />
      <Pager
        onPrevious={page > 0 ? () => setView({ ...view, page: page - 1 }) : undefined}
        onNext={page < lastPage ? () => setView({ ...view, page: page + 1 }) : undefined}
      />
    </>
  );
}
