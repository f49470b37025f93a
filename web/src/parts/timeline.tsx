// The task timeline, with one lane per node slot and one bar per task attempt.
import { useState } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { useQuery } from "../api/hooks";
import { useNodeNames } from "../api/nodes";
import { duration, words } from "../text";
import { Card, Select, ErrorMessage } from "./basics";

type Span = Api["TaskSpan"];
const LANE = 26;
const KINDS = {
  compute: "compute",
  transfer: "transfer",
  queued: "queued",
  waiting: "load delay",
  running: "running",
  refused: "refused",
  failed: "failed",
  repeated: "retried after a failure",
  yielded: "yielded with a checkpoint",
  cancelled: "cancelled",
};

/** Returns a bar's segments from left to right, as [kind, seconds] pairs. */
function partsOf(span: Span): [string, number][] {
  if (span.outcome !== "done") return [[span.outcome!, span.seconds]];
  return [
    ["transfer", span.seconds - span.compute - span.delay],
    ["waiting", span.delay],
    ["compute", span.compute],
  ];
}

function Bar({ span, lane, from, length }: { span: Span; lane: number; from: number; length: number }) {
  const parts = partsOf(span).filter(([, seconds]) => seconds > 0);
  const text = [
    `${span.job_id}, round ${span.round}, task ${span.shard}`,
    `queued ${duration(span.queued)}`,
    ...parts.map(([kind, seconds]) => `${kind} ${duration(seconds)}`),
    words(span.reason),
  ];
  const place = {
    top: `${LANE * lane}px`,
    left: `${(100 * (span.start - from)) / length}%`,
    width: `${(100 * span.seconds) / length}%`,
  };
  return (
    <div class="bar" data-outcome={span.outcome} title={text.join("\n")} style={place}>
      <i class="queued" style={{ width: `${(100 * Math.min(span.queued, span.start - from)) / span.seconds}%` }} />
      {parts.map(([kind, seconds]) => (
        <i
          class={span.repeated && span.outcome === "done" ? "repeated" : kind}
          style={{ flexGrow: seconds / span.seconds }}
        />
      ))}
    </div>
  );
}

function NodeLanes({ node, spans, ...scale }: { node: string; spans: Span[]; from: number; length: number }) {
  const ends: number[] = [];
  const counts = new Map<string, number>();
  const bars = spans.map((span) => {
    const lane = [...ends, 0].findIndex((end) => end <= span.start);
    ends[lane] = span.start + span.seconds;
    const kind = span.outcome === "done" && span.repeated ? "repeated" : span.outcome!;
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    return <Bar span={span} lane={lane} {...scale} />;
  });
  return (
    <>
      <div>
        {node}
        <small>
          {[...counts]
            .sort()
            .map(([kind, count]) => `${count}\u00a0${kind}`)
            .join(", ")}
        </small>
      </div>
      <div class="lanes" style={{ height: `${LANE * ends.length}px` }}>
        {bars}
      </div>
    </>
  );
}

/** Returns the spans after the last ten-second idle period, which would otherwise dominate the axis. */
function lastBurst(spans: Span[]) {
  let [first, end] = [0, 0];
  spans.forEach((span, n) => {
    if (span.start > end + 10) first = n;
    end = Math.max(end, span.start + span.seconds);
  });
  return spans.slice(first);
}

/** Shows the task attempts of `job`, or of all jobs if it is omitted. */
export function Timeline({ job, isLive }: { job?: string; isLive: boolean }) {
  const [limit, setLimit] = useState("100");
  const nameOf = useNodeNames();
  const { data, error } = useQuery(
    () => unwrap(api.GET("/api/v1/timeline", { params: { query: { job_id: job, limit: +limit } } })),
    [job, limit],
    { topic: "nodes", pause: job ? 1500 : 700, always: isLive },
  );
  const spans = job ? (data?.spans ?? []) : lastBurst(data?.spans ?? []);
  const from = spans[0]?.start;
  const length = Math.max(...spans.map((span) => span.start + span.seconds)) - from;
  return (
    <Card
      title="Timeline"
      hint={
        spans.length
          ? "Each bar is a task attempt on a node."
          : "No tasks to show. The timeline covers only recent jobs since the coordinator started."
      }
    >
      <ErrorMessage error={error} />
      {spans.length > 0 && (
        <>
          <div class="timeline">
            {[...new Set(spans.map((span) => span.node))].sort().map((node) => (
              <NodeLanes
                node={nameOf(node)!}
                spans={spans.filter((span) => span.node === node)}
                from={from}
                length={length}
              />
            ))}
            <span />
            <div class="axis">
              <span>0</span>
              <span>{duration(length / 2)}</span>
              <span>{duration(length)}</span>
            </div>
          </div>
          <div class="row legend">
            {Object.entries(KINDS).map(([kind, text]) => (
              <span>
                <i class={kind} /> {text}
              </span>
            ))}
            <Select
              bare
              name="Tasks shown"
              value={limit}
              options={["30", "100", "1000"].map((n): [string, string] => [n, `last ${n} tasks`])}
              onChange={setLimit}
            />
          </div>
        </>
      )}
    </Card>
  );
}
