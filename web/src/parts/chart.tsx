// Line charts and scatter plots, drawn with uPlot.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { number, timeOfDay } from "../text";

const colour = (name: string) => () => getComputedStyle(document.documentElement).getPropertyValue(name);
const clockTime = (seconds: number) => timeOfDay(new Date(1000 * seconds).toISOString());
const calendarDay = (seconds: number) => new Date(1000 * seconds).toISOString().slice(0, 10);
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 7 });
/** Formats a coordinate. One with four digits has no separator, because it may be a year. */
const coordinate = (value: number) => (Math.abs(value) < 1e4 ? String(+value.toPrecision(6)) : number(value));
/** Formats the ticks of an axis. Large ones are abbreviated, so that they leave space for its label. */
const tickTexts = (all: number[], format: (value: number) => string) =>
  all.map((value) => (all.some((other) => Math.abs(other) >= 1e5) ? compact.format(value) : format(value)));
const WHOLE_STEPS = [1, 10, 100, 1e3, 1e4, 1e5].flatMap((power) => [power, 2 * power, 5 * power]);
const PALETTE = ["--accent", "--orange", "--busy", "--purple", "--ink"];
/** The number of series that can be told apart: each colour is used solid, then dashed. */
export const SERIES_MAX = 2 * PALETTE.length;

export type Point = [x: number, y: number];

export interface Series {
  name: string;
  /** Sorted by x. An x may repeat only if the chart has no other series. */
  points: Point[];
}

interface Props {
  /**
   * "steps" draws lines over epochs or rounds, "line" over any numbers, "time" and "date" over Unix seconds, and "unit"
   * with both axes from 0 to 1.
   */
  kind: "steps" | "line" | "time" | "date" | "unit" | "scatter";
  x: string;
  y: string;
  series: Series[];
  /** Thin grey lines behind the series, without legend entries. */
  background?: Point[][];
  /** The ends of a dashed reference line. */
  reference?: [Point, Point];
  /** The epoch or round that the model comes from, which a vertical line marks. */
  kept?: number | null;
  format?: (value: number) => string;
}

/** Pads like uPlot, but barely passes 1 unless the values do, so that an accuracy gets no ticks above 100%. */
function paddedRange(_: uPlot, least: number | null, most: number | null): uPlot.Range.MinMax {
  if (least === null || most === null) return [null, null];
  const [low, high] = uPlot.rangeNum(least, most, 0.1, true) as [number, number];
  return [low, most > 1 ? high : Math.min(high, 1 + 0.02 * (1 - low))];
}

const SCALES: Record<Props["kind"], uPlot.Scales> = {
  steps: { x: { time: false, range: (_, __, last) => [0.5, Math.max(last, 2) + 0.5] }, y: { range: paddedRange } },
  time: {
    x: { range: (_, first, last) => [first, Math.max(last, first + 30)] },
    y: { range: (_, __, most) => [0, 1.1 * most || 1] },
  },
  unit: { x: { time: false, range: [-0.02, 1.02] }, y: { range: [-0.02, 1.02] } },
  scatter: { x: { time: false } },
  line: { x: { time: false }, y: { range: paddedRange } },
  date: { x: { time: false }, y: { range: paddedRange } },
};

function drawReference(chart: uPlot, ends: Point[]) {
  const { ctx } = chart;
  ctx.save();
  ctx.strokeStyle = colour("--edge")();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([5 * devicePixelRatio]);
  ctx.beginPath();
  for (const [x, y] of ends) ctx.lineTo(chart.valToPos(x, "x", true), chart.valToPos(y, "y", true));
  ctx.stroke();
  ctx.restore();
}

function drawKept(chart: uPlot, { x, kept }: Props) {
  if (!kept) return;
  const { ctx, bbox } = chart;
  const left = chart.valToPos(Math.min(kept, chart.scales.x.max!), "x", true);
  ctx.save();
  ctx.fillStyle = colour("--ink")();
  ctx.fillRect(left, bbox.top, devicePixelRatio, bbox.height);
  ctx.font = `${12 * devicePixelRatio}px system-ui, sans-serif`;
  ctx.textAlign = left > bbox.left + bbox.width / 2 ? "right" : "left";
  ctx.textBaseline = "bottom";
  ctx.fillText(`kept ${x} ${kept}`, left, bbox.top - devicePixelRatio);
  ctx.restore();
}

function optionsOf(props: Props): Omit<uPlot.Options, "width" | "height"> {
  const { kind, x, y, series, background = [], reference = [], format = number } = props;
  const timeText = kind === "time" ? clockTime : kind === "date" ? calendarDay : undefined;
  const axis: uPlot.Axis = {
    stroke: colour("--soft"),
    grid: { stroke: colour("--line"), width: 1 },
    ticks: { show: false },
    labelFont: "13px system-ui, sans-serif",
    labelSize: 18,
  };
  const line = ({ name }: Series, n: number): uPlot.Series => {
    const stroke = colour(PALETTE[n % PALETTE.length]);
    return {
      label: name,
      stroke,
      width: 2,
      dash: n < PALETTE.length ? undefined : [8, 5],
      value: (_, value) => (value == null ? "" : format(value)),
      points: { fill: stroke, size: 4, ...(kind === "scatter" && { show: true }) },
      ...(kind === "scatter" && { paths: () => null }),
    };
  };
  return {
    scales: SCALES[kind],
    cursor: { drag: { x: false }, y: false, points: { show: false } },
    legend: { markers: { dash: (chart, n) => (chart.series[n].dash ? "dashed" : "solid") } },
    hooks: { drawAxes: [(chart) => drawReference(chart, reference)], draw: [(chart) => drawKept(chart, props)] },
    axes: [
      {
        ...axis,
        label: x,
        size: 24,
        space: 50,
        values: (_, all) => tickTexts(all, coordinate),
        ...(kind === "steps" && { incrs: WHOLE_STEPS }),
        ...(timeText && { space: 100, values: (_: uPlot, all: number[]) => all.map(timeText) }),
      },
      { ...axis, label: y, size: kind === "unit" ? 34 : 60, values: (_, all) => tickTexts(all, format) },
    ],
    series: [
      {
        label: x,
        value: (_, value) => (value == null ? "" : `at ${(timeText ?? coordinate)(value)}`),
      },
      ...background.map(() => ({ class: "background", stroke: colour("--edge"), alpha: 0.4, points: { show: false } })),
      ...series.map(line),
    ],
  };
}

function aligned(lines: Point[][]): uPlot.AlignedData {
  const tables = lines.map((points): uPlot.AlignedData => [points.map(([x]) => x), points.map(([, y]) => y)]);
  return tables.length === 1 ? tables[0] : uPlot.join(tables);
}

/** Draws at least one series. */
export function Chart(props: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const { kind, x, y, series, background = [], reference, format = number } = props;
  const layout = JSON.stringify([kind, x, y, reference, props.kept, background.length, series.map(({ name }) => name)]);
  useEffect(() => {
    const element = box.current!;
    const size = () => ({ width: element.clientWidth, height: 240 });
    const chart = (plot.current = new uPlot({ ...optionsOf(props), ...size() }, [], element));
    const sizes = new ResizeObserver(() => chart.setSize(size()));
    sizes.observe(element);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => chart.redraw();
    return () => {
      scheme.onchange = null;
      sizes.disconnect();
      chart.destroy();
    };
  }, [layout]);
  useEffect(() => plot.current!.setData(aligned([...background, ...series.map(({ points }) => points)])));
  const describe = ({ name, points }: Series) =>
    `${points.length} points of ${name}${["steps", "time"].includes(kind) && points.length ? `, latest ${format(points.at(-1)![1])}` : ""}`;
  const parts = [...series.map(describe), ...(props.kept ? [`kept ${x} ${props.kept}`] : [])];
  return <div class="chart" ref={box} role="img" aria-label={`${y} by ${x}: ${parts.join("; ")}`} />;
}
