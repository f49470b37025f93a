// Formats numbers, times and server messages for display.
type Maybe = number | null | undefined;

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

export function number(value: Maybe, digits = 4): string {
  if (value == null) return "–";
  const size = Math.abs(value);
  return size >= 1000 && size < 1e15 ? whole.format(value) : String(+value.toPrecision(digits));
}

/** Like toFixed(), but a value that rounds to zero has no sign. */
export const fixed = (value: number, places: number) => (+value.toFixed(places) || 0).toFixed(places);

export const percent = (share: Maybe) => (share == null ? "–" : `${fixed(100 * share, 1)}%`);

/** Rounds the long decimals in a text from the server, such as the value of a hyperparameter. */
export const rounded = (text: string) => text.replace(/-?\d+\.\d{5,}(e[-+]?\d+)?/g, (digits) => number(+digits));

/** Formats a count with its noun, as in "1 row" or "2,000 rows". */
export const counted = (count: number, noun: string) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

export const capitalized = (text: string) => text.replace(/^./, (first) => first.toUpperCase());

function inUnits(value: number, units: [number, string][]) {
  const [size, name] = units.find(([size]) => value >= size) ?? units.at(-1)!;
  return `${number(value / size, value / size < 100 ? 2 : 3)}\u00a0${name}`;
}

// prettier-ignore
export const duration = (seconds: Maybe) =>
  seconds == null ? "–" : inUnits(seconds, [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"], [1e-3, "ms"], [1e-6, "µs"]]);
// prettier-ignore
export const bytes = (count: number) => inUnits(count, [[1e9, "GB"], [1e6, "MB"], [1e3, "kB"], [1, "B"]]);

const dates = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
const times = new Intl.DateTimeFormat(undefined, { timeStyle: "medium" });
export const date = (time: string | null) => (time ? dates.format(new Date(time)) : "–");
export const timeOfDay = (time: string | null) => (time ? times.format(new Date(time)) : "–");

/** Returns the last segment of a stored file's name. */
export const baseName = (name: string) => name.slice(name.lastIndexOf("/") + 1);

/** Shortens the name of a run's data for display. */
export const dataName = (data: string) => data.replace(/^store:/, "");

export const words = (code: string) => code.replaceAll("_", " ");

/** Formats a server message as a sentence. */
export function sentence(text: string): string {
  return `${text.replace(/^[a-z]+ /, (word) => word[0].toUpperCase() + word.slice(1))}${/[.?]$/.test(text) ? "" : "."}`;
}

/** Builds the URL fragment of a page from its path segments. */
export const link = (...parts: string[]) => `#/${parts.map(encodeURIComponent).join("/")}`;
