// Preferences in the browser. They are only a convenience, so storage errors are ignored.
import { useState } from "preact/hooks";

export function loadStored<T>(key: string): T | undefined {
  try {
    return JSON.parse(localStorage.getItem(key)!) ?? undefined;
  } catch {
    return undefined;
  }
}

export function saveStored(key: string, value: unknown) {
  try {
    localStorage.setItem(key, JSON.stringify(value));
  } catch {}
}

/** Like useState, but persists the value in localStorage under `key`. */
export function useStoredState<T>(key: string, first: T): [T, (value: T) => void] {
  const [value, setValue] = useState(() => loadStored<T>(key) ?? first);
  return [
    value,
    (next) => {
      saveStored(key, next);
      setValue(next);
    },
  ];
}

/** Like useState, but the Back button and a reload restore the value. A page may have one such state. */
export function useHistoryState<T>(first: T): [T, (value: T) => void] {
  const [value, setValue] = useState<T>(history.state ?? first);
  return [
    value,
    (next) => {
      setValue(next);
      history.replaceState(next, "");
    },
  ];
}
