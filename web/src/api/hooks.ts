// Hooks for fetching data and submitting changes.
import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import type { Api, Problem } from "./client";
import { listen, refreshAll, type ChangeEvent } from "./events";

export const Session = createContext<Api["Session"]>({ user: null, role: null, has_users: true });
export const useMayOperate = () => useContext(Session).role !== "viewer";

export interface QueryResult<T> {
  data?: T;
  error?: Problem;
  /** True if `data` was fetched for earlier inputs. */
  stale?: boolean;
}

/** Selects the change events that trigger a refetch. A reset event always triggers one. */
export interface RefetchOptions {
  topic?: ChangeEvent["topic"];
  key?: string;
  /** Minimum delay between a response and the next request, in milliseconds. */
  pause?: number;
  /** Poll even without change events, for data that changes with time. */
  always?: boolean;
}

/**
 * Returns the result of `fetcher`, refetching when `inputs` change or an event matches `refetch`.
 *
 * At most one request is in flight, and none starts while the page is hidden. `fetcher` receives
 * the previous result for the same inputs, if any. Network errors and 503 responses are retried.
 */
export function useQuery<T>(
  fetcher: (before?: T) => Promise<T>,
  inputs: unknown[],
  refetch?: RefetchOptions,
): QueryResult<T> {
  const key = JSON.stringify(inputs);
  const [state, setState] = useState<QueryResult<T> & { key?: string }>({});
  const latestOptions = useRef(refetch);
  latestOptions.current = refetch;
  useEffect(() => {
    let isDisposed = false;
    let isBusy = false; // True during a request and the delay after it.
    let isDue = true;
    let isUrgent = false;
    let data = state.key === key ? state.data : undefined;
    let endPause = () => {};
    const run = async () => {
      if (isDisposed || isBusy || document.hidden || !(isDue || latestOptions.current?.always)) return;
      isBusy = true;
      isDue = isUrgent = false;
      let error: Problem | undefined;
      data = await fetcher(data).catch((problem: Problem) => {
        error = problem;
        const isTransient = problem.status === 0 || problem.status === 503;
        isDue ||= isTransient;
        return isTransient ? data : undefined;
      });
      if (isDisposed) return;
      setState({ data, error: data ? undefined : error, key });
      const pause = isUrgent ? 0 : (latestOptions.current?.pause ?? 200);
      await new Promise<void>((resolve) => {
        endPause = resolve;
        setTimeout(resolve, error ? 1000 : pause);
      });
      isBusy = false;
      run();
    };
    const stop = listen((event) => {
      const wanted = latestOptions.current;
      isDue ||=
        !!wanted &&
        (event.topic === "reset" || (event.topic === wanted.topic && event.key === (wanted.key ?? event.key)));
      // Skip the delay after a reset, so that the user's own changes appear immediately.
      isUrgent ||= event.topic === "reset";
      if (isUrgent) endPause();
      run();
    });
    document.addEventListener("visibilitychange", run);
    run();
    return () => {
      isDisposed = true;
      stop();
      document.removeEventListener("visibilitychange", run);
    };
  }, [key, refetch?.always]);
  return { ...state, stale: state.key !== key };
}

/** Fetches a cursor-paginated list. Returns the current page and callbacks for a Pager. */
export function usePages<T extends { next_cursor: string | null }>(
  fetcher: (query: { cursor: string; limit: number }) => Promise<T>,
  refetch: RefetchOptions = {},
) {
  const [cursors, setCursors] = useState([""]);
  const result = useQuery(() => fetcher({ cursor: cursors[0], limit: 20 }), [cursors[0]], refetch);
  const next = result.data?.next_cursor;
  return {
    ...result,
    onPrevious: cursors.length > 1 ? () => setCursors(cursors.slice(1)) : undefined,
    onNext: next ? () => result.stale || setCursors([next, ...cursors]) : undefined,
  };
}

/** Fetches every entry of a cursor-paginated list. Long lists are refreshed less often, to limit the load. */
export function useWholeList<Page extends { next_cursor: string | null }, Entry>(
  fetcher: (query: { cursor: string; limit: number }) => Promise<Page>,
  entriesOf: (page: Page) => Entry[],
  refetch: RefetchOptions,
) {
  const length = useRef(0);
  const fetchAll = async () => {
    const entries: Entry[] = [];
    for (let cursor: string | null = ""; cursor !== null;) {
      const page = await fetcher({ cursor, limit: 1000 });
      entries.push(...entriesOf(page));
      cursor = page.next_cursor;
    }
    length.current = entries.length;
    return entries;
  };
  return useQuery(fetchAll, [], {
    ...refetch,
    get pause() {
      return 500 + 2 * length.current;
    },
  });
}

/** Tracks the progress and error of a user action. `act` ignores calls while an action is running. */
export function useAction() {
  const [state, setState] = useState<{ busy?: boolean; error?: Problem }>({});
  const act = async (change: () => Promise<unknown>) => {
    if (state.busy) return;
    setState({ busy: true });
    setState(
      await change().then(
        () => ({}),
        (error) => ({ error }),
      ),
    );
    refreshAll();
  };
  return { ...state, act };
}
