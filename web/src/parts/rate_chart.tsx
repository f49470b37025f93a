// Query rates over time. The browser collects the samples while the chart is shown.
import { useEffect, useState } from "preact/hooks";
import { Chart, SERIES_MAX, type Point } from "./chart";

const WINDOW_SECONDS = 600;

type Rates = Record<string, number>;

/** Each new `rates` object adds a sample to the lines that it names. */
export function RateChart({ unit, rates }: { unit: string; rates: Rates }) {
  const [samples, setSamples] = useState<{ time: number; rates: Rates }[]>([]);
  useEffect(() => {
    const time = Date.now() / 1000;
    setSamples((earlier) => [...earlier.filter((sample) => sample.time > time - WINDOW_SECONDS), { time, rates }]);
  }, [rates]);
  const names = [...new Set(samples.flatMap((sample) => Object.keys(sample.rates)))].slice(-SERIES_MAX);
  const pointsOf = (name: string) =>
    samples.flatMap(({ time, rates }): Point[] => (Object.hasOwn(rates, name) ? [[time, rates[name]]] : []));
  if (names.length === 0) return null;
  return <Chart kind="time" x="time" y={unit} series={names.map((name) => ({ name, points: pointsOf(name) }))} />;
}
