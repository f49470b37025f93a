// Offers the readings between which a file's text cannot decide, beside the message that says so.
import type { Training } from "../api/client";
import type { Diagnostic } from "../messages";
import { Select } from "./basics";

/** Names that both the engine and the browser's TextDecoder know. */
const ENCODINGS: [string, string][] = [
  ["cp1252", "Western European (cp1252)"],
  ["cp1250", "Central European (cp1250)"],
  ["cp1251", "Cyrillic (cp1251)"],
  ["cp1253", "Greek (cp1253)"],
  ["cp1254", "Turkish (cp1254)"],
  ["cp1255", "Hebrew (cp1255)"],
  ["cp1256", "Arabic (cp1256)"],
  ["macintosh", "Mac Roman"],
  ["shift_jis", "Japanese (Shift JIS)"],
  ["gb18030", "Simplified Chinese (GB 18030)"],
  ["big5", "Traditional Chinese (Big5)"],
  ["euc-kr", "Korean (EUC-KR)"],
  ["utf-8", "UTF-8"],
  ["utf-16le", "UTF-16"],
];

export const diagnosticOf = (error: unknown) => (error as { diagnostic?: Diagnostic | null } | undefined)?.diagnostic;

/** Shows nothing unless `diagnostic` says that a file is not in the expected encoding. */
export function EncodingChoice({
  diagnostic,
  onChoose,
}: {
  diagnostic?: Diagnostic | null;
  onChoose: (encoding: string) => void;
}) {
  if (diagnostic?.code !== "invalid_encoding") return null;
  return (
    <Select
      name="The file is written in"
      value=""
      options={[["", "choose an encoding"], ...ENCODINGS]}
      onChange={(encoding) => encoding && onChoose(encoding)}
    />
  );
}

/** Returns a copy of the text file in UTF-8. Its byte-order mark overrides a model's stored encoding. */
export async function inUtf8(file: File, encoding: string): Promise<File> {
  return new File(["\uFEFF", new TextDecoder(encoding, { fatal: true }).decode(await file.arrayBuffer())], file.name);
}

function readings({ code, remedy }: Diagnostic): [string, Training][] {
  if (code === "ambiguous_missing") return [["It is a class", { na_values: [] }]];
  if (code === "ambiguous_dates" && remedy?.value) {
    const format = remedy.value.replace(/^%[dm](.)%[dm]/, "%d$1%m");
    return [
      ["The day comes first", { date_format: format }],
      ["The month comes first", { date_format: format.replace(/^%d(.)%m/, "%m$1%d") }],
    ];
  }
  if (remedy?.option !== "decimal") return [];
  return [
    ["Decimals follow a comma: 1.234,5", { decimal: "," }],
    ["Decimals follow a point: 1,234.5", { decimal: "." }],
  ];
}

/** Offers the options of the training form that settle `diagnostic`. */
export function FormatChoice({
  diagnostic,
  values,
  onChange,
}: {
  diagnostic?: Diagnostic | null;
  values: Training;
  onChange: (values: Training) => void;
}) {
  if (!diagnostic) return null;
  return (
    <div class="row fields">
      <EncodingChoice diagnostic={diagnostic} onChoose={(encoding) => onChange({ ...values, encoding })} />
      {readings(diagnostic).map(([text, options]) => (
        <button key={text} type="button" onClick={() => onChange({ ...values, ...options })}>
          {text}
        </button>
      ))}
    </div>
  );
}
