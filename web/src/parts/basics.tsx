// Basic components shared by all pages.
import type { ComponentChildren as Children } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { ChosenFile } from "../api/image_sets";
import { messageText, type Diagnostic } from "../messages";
import { tabLink, useRoute } from "../route";

/** The page heading. It takes focus so that keyboard and screen reader navigation starts there. */
export function Title({ text, children }: { text: string; children?: Children }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${text} · gradmill`;
    if (!document.activeElement?.closest("main")) heading.current?.focus({ preventScroll: true });
  }, [text]);
  return (
    <div class="row title">
      <h1 ref={heading} tabIndex={-1}>
        {text}
      </h1>
      {children}
    </div>
  );
}

export function Card({ title, hint, children }: { title: string; hint?: Children; children: Children }) {
  return (
    <section class="card" aria-label={title}>
      <h2>{title}</h2>
      {hint && <p class="hint">{hint}</p>}
      {children}
    </section>
  );
}

/** A collapsible section. Its children are unmounted while it is closed, so they make no requests. */
export function Collapsible({ title, plain, children }: { title: Children; plain?: boolean; children: Children }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class={plain ? "" : "card"} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isOpen && children}
    </details>
  );
}

/** Links to the tabs of a page, and shows the open one. The others make no requests. */
export function Tabs({ of }: { of: Record<string, Children> }) {
  const { tab } = useRoute();
  const names = Object.keys(of).filter((name) => of[name]);
  const open = names.find((name) => name.toLowerCase() === tab) ?? names[0];
  return (
    <>
      <nav class="tabs" aria-label="Sections">
        {names.map((name) => (
          <a href={tabLink(name)} aria-current={name === open && "page"}>
            {name}
          </a>
        ))}
      </nav>
      <div key={open}>{of[open]}</div>
    </>
  );
}

/** The few numbers that sum up a page. */
export function Tiles({ of }: { of: ({ name: string; value: string; detail?: Children } | false)[] }) {
  return (
    <dl class="tiles">
      {of.map(
        (tile) =>
          tile && (
            <div>
              <dt>{tile.name}</dt>
              <dd>{tile.value}</dd>
              {tile.detail && <dd class="hint">{tile.detail}</dd>}
            </div>
          ),
      )}
    </dl>
  );
}

/** A small bar chart, such as a histogram in a table cell. */
export function Sparkbars({ counts, name }: { counts: number[]; name: string }) {
  const most = Math.max(...counts);
  return (
    <svg class="sparkbars" role="img" aria-label={name} viewBox="0 0 20 1" preserveAspectRatio="none">
      {counts.map((count, n) => {
        const width = Math.min(4, 20 / counts.length);
        const height = count && Math.max(0.06, count / most);
        return <rect x={n * width} y={1 - height} width={width - 0.15} height={height} />;
      })}
    </svg>
  );
}

export const ErrorMessage = ({ error }: { error?: { message: string; diagnostic?: Diagnostic | null } }) =>
  error ? (
    <p class="notice bad" role="alert">
      {messageText(error.diagnostic ?? error.message)}
    </p>
  ) : null;
export const Warning = ({ text }: { text?: string | Diagnostic | null }) =>
  text ? <p class="notice">{messageText(text)}</p> : null;
export const Badge = ({ word }: { word: string | null }) => (
  <span class="badge" data-word={word}>
    {word}
  </span>
);

export const Tags = ({ of }: { of: string[] }) => (
  <>
    {of.map((tag) => (
      <span class="tag">{tag}</span>
    ))}
  </>
);

export function KeyValues({ of }: { of: Record<string, Children> }) {
  return (
    <dl class="figures">
      {Object.entries(of).map(([name, value]) => (
        <div>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** A data table. `columns` maps headings to cell renderers; a leading # right-aligns the column. */
export function Table<Row>(props: {
  name: string;
  rows?: Row[];
  id?: (row: Row) => unknown;
  empty?: Children;
  columns: Record<string, ((row: Row, n: number) => Children) | false>;
}) {
  if (!props.rows?.length) return props.rows && props.empty ? <p class="hint">{props.empty}</p> : null;
  const columns = Object.entries(props.columns).flatMap(([name, cell]) =>
    cell ? [{ name: name.replace(/^#/, ""), kind: name[0] === "#" ? "number" : "", cell }] : [],
  );
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={props.name}>
      <table>
        <thead>
          <tr>
            {columns.map(({ name, kind }) => (
              <th class={kind}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {props.rows.map((row, n) => (
            <tr key={props.id?.(row) ?? n}>
              {columns.map(({ cell, kind }) => (
                <td class={kind}>{cell(row, n)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Pager({ onPrevious, onNext, of = "" }: { of?: string; onPrevious?: () => void; onNext?: () => void }) {
  return onPrevious || onNext ? (
    <div class="row">
      <button disabled={!onPrevious} onClick={onPrevious}>
        Previous {of}
      </button>
      <button disabled={!onNext} onClick={onNext}>
        Next {of}
      </button>
    </div>
  ) : null;
}

/** Paginates an in-memory array. Returns the current page and callbacks for a Pager. */
export function useSlice<T>(all: T[], size: number) {
  const [first, setFirst] = useState(0);
  return {
    some: all.slice(first, first + size),
    onPrevious: first > 0 ? () => setFirst(first - size) : undefined,
    onNext: first + size < all.length ? () => setFirst(first + size) : undefined,
  };
}

/** A drop-down list. Each option is a value or a [value, label] pair; `bare` hides the caption. */
export function Select<T extends string>(props: {
  name: string;
  bare?: boolean;
  value: string | null;
  options: readonly (T | [T, string])[];
  /** The ID of an element that explains the choice. */
  describedBy?: string;
  onChange: (value: T) => void;
}) {
  const select = (
    <select
      aria-label={props.name}
      aria-describedby={props.describedBy}
      value={props.value ?? ""}
      onChange={(event) => props.onChange(event.currentTarget.value as T)}
    >
      {props.options.map((choice) =>
        Array.isArray(choice) ? (
          <option value={choice[0]}>{choice[1]}</option>
        ) : (
          <option value={choice}>{choice}</option>
        ),
      )}
    </select>
  );
  return props.bare ? (
    select
  ) : (
    <label>
      {props.name}
      {select}
    </label>
  );
}

/** A form that passes the values of its named fields to `onSubmit`. */
export function Form({
  onSubmit,
  children,
}: {
  onSubmit: (values: Record<string, string>, form: HTMLFormElement) => void;
  children: Children;
}) {
  return (
    <form
      class="row fields"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(Object.fromEntries(new FormData(event.currentTarget)) as Record<string, string>, event.currentTarget);
      }}
    >
      {children}
    </form>
  );
}

export function FileButton({ text, main, onFile }: { text: string; main?: boolean; onFile: (file: File) => void }) {
  return (
    <label class={main ? "button main" : "button"}>
      {text}
      <input
        type="file"
        class="unseen"
        onChange={({ currentTarget }) => {
          if (currentTarget.files?.[0]) onFile(currentTarget.files[0]);
          currentTarget.value = "";
        }}
      />
    </label>
  );
}

/** Lets the user choose several files or, with `folder`, all files below a folder. */
export function FilesButton(props: { text: string; folder?: boolean; onFiles: (files: ChosenFile[]) => void }) {
  const chosen = (file: File) => ({ path: (file.webkitRelativePath || file.name).split("/"), file });
  return (
    <label class="button">
      {props.text}
      <input
        type="file"
        class="unseen"
        multiple
        {...{ webkitdirectory: props.folder }}
        onChange={({ currentTarget }) => {
          props.onFiles(Array.from(currentTarget.files ?? [], chosen));
          currentTarget.value = "";
        }}
      />
    </label>
  );
}

export function Bars({ rows }: { rows: { name: string; share: number; text: string }[] }) {
  return (
    <div class="bars">
      {rows.map(({ name, share, text }) => (
        <>
          <span title={name}>{name}</span>
          <span class="track">
            <i style={{ width: `${100 * share}%` }} />
          </span>
          <span class="number">{text}</span>
        </>
      ))}
    </div>
  );
}

export function Code({ text }: { text: string }) {
  const [copied, setCopied] = useState("");
  return (
    <div class="code">
      <pre tabIndex={0}>{text}</pre>
      {navigator.clipboard && (
        <button onClick={() => navigator.clipboard.writeText(text).then(() => setCopied(text))}>
          {copied === text ? "Copied" : "Copy"}
        </button>
      )}
    </div>
  );
}
