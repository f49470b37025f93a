// Line charts and scatter plots, drawn with uPlot.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { number } from "../text";

const colour = (name: string) => () => getComputedStyle(document.documentElement).getPropertyValue(name);
const WHOLE_STEPS = [1, 10, 100, 1e3, 1e4, 1e5].flatMap((power) => [power, 2 * power, 5 * power]);

interface Props {
  x: string;
  y: string;
  /** The [x, y] pairs, sorted by x. */
  points: [number, number][];
  format?: (value: number) => string;
  /** If set, draws a line chart with x from 1 to `steps`. Otherwise draws a scatter plot. */
  steps?: number;
}

function optionsOf({ x, y, format = number, steps }: Props): Omit<uPlot.Options, "width" | "height"> {
  const axis = { stroke: colour("--soft"), grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false } };
  const accent = colour("--accent");
  return {
    scales: {
      x: { time: false, ...(steps && { range: [0.5, steps + 0.5] as [number, number] }) },
      y: steps ? { range: (_, __, most) => [0, 1.1 * most || 1] } : {},
    },
    cursor: { drag: { x: false }, y: false },
    axes: [
      { ...axis, size: 28, space: 70, ...(steps && { incrs: WHOLE_STEPS }) },
      { ...axis, size: 68, values: (_, all) => all.map((value) => format(value)) },
    ],
    series: [
      { label: x, value: (_, value) => (value == null ? "→" : number(value)) },
      {
        label: y,
        stroke: accent,
        width: 2,
        value: (_, value) => (value == null ? "↑" : format(value)),
        points: { fill: accent, ...(!steps && { show: true, size: 4 }) },
        ...(!steps && { paths: () => null }),
      },
    ],
  };
}

export function Chart(props: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  const { x, y, points, steps, format = number } = props;
  useEffect(() => {
    const element = box.current!;
    const size = () => ({ width: element.clientWidth, height: 220 });
    const chart = (plot.current = new uPlot({ ...optionsOf(props), ...size() }, [[], []], element));
    const sizes = new ResizeObserver(() => chart.setSize(size()));
    sizes.observe(element);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => chart.redraw();
    return () => {
      scheme.onchange = null;
      sizes.disconnect();
      chart.destroy();
    };
  }, [x, y, steps]);
  useEffect(
    () => plot.current!.setData([points.map((one) => one[0]), points.map((one) => one[1])]),
    [points.length, x, y, steps],
  );
  const last = steps && points.length ? `, latest value ${format(points.at(-1)![1])}` : "";
  return <div class="chart" ref={box} role="img" aria-label={`${y} by ${x}: ${points.length} points${last}`} />;
}
