// The node list page, with controls for the scheduling policy and fault injection.
import { useContext, useState } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { Session, useAction, useQuery, useMayOperate, usePages } from "../api/hooks";
import {
  Badge,
  Card,
  Code,
  Form,
  KeyValues,
  Pager,
  Select,
  Table,
  Title,
  ErrorMessage,
  Warning,
} from "../parts/basics";
import { Timeline } from "../parts/timeline";
import { bytes, date, duration, link, number, percent } from "../text";

type Node = Api["NodeStatus"];
const DROPS = { none: 0, low: 0.03, mid: 0.3, high: 0.9 };

function Experiments({ nodes, policy }: { nodes: string[]; policy?: string }) {
  const { act, error } = useAction();
  const [node, setNode] = useState("");
  const { data } = useQuery(() => unwrap(api.GET("/api/v1/faults")), nodes, { always: true, pause: 5000 });
  const [changed, setChanged] = useState<Api["FaultReport"][]>([]);
  const reports =
    data?.reports.filter(
      (report) => report.faults && nodes.includes(report.server) && (!node || report.server === node),
    ) ?? [];
  const applyFaultPreset = (preset: string) =>
    act(async () => setChanged((await unwrap(api.POST("/api/v1/faults:preset", { body: { node, preset } }))).reports));
  return (
    <Card
      title="Scheduling and fault injection"
      hint="Change these settings while a job runs and watch the timeline. The trained model stays bit-identical."
    >
      <div class="row" role="group" aria-label="Policy">
        <b class="lead">Policy</b>
        {["load-balancing", "round-robin", "random"].map((name) => (
          <button
            aria-pressed={policy === name}
            onClick={() => act(() => unwrap(api.PUT("/api/v1/policy", { body: { policy: name } })))}
          >
            {name}
          </button>
        ))}
      </div>
      <div class="row" role="group" aria-label="Drop rate">
        <b class="lead">Drop rate</b>
        {Object.entries(DROPS).map(([preset, share]) => (
          <button
            aria-pressed={reports.length > 0 && reports.every((report) => report.faults!.drop_requests === share)}
            onClick={() => applyFaultPreset(preset)}
          >
            {preset}
            {share > 0 && ` (${100 * share}%)`}
          </button>
        ))}
        <Select
          bare
          name="Nodes that drop RPCs"
          value={node}
          options={[["", "on all nodes"], ...nodes]}
          onChange={setNode}
        />
      </div>
      <ErrorMessage error={error} />
      {changed
        .filter((report) => report.problem && nodes.includes(report.server))
        .map((report) => (
          <Warning text={`${report.server}: ${report.problem}`} />
        ))}
    </Card>
  );
}

function JoinCommand() {
  const { act, error } = useAction();
  const [created, setCreated] = useState<Api["NewJoinToken"]>();
  const create = async () =>
    setCreated(await unwrap(api.POST("/api/v1/join-tokens", { body: { role: "node", description: "web UI" } })));
  return (
    <Card title="Add a machine" hint="Install gradmill on the machine, and run the join command there.">
      {created ? (
        <>
          <Code text={created.command} />
          <p class="hint">Anyone who has this command can add nodes until {date(created.credential.expires)}.</p>
        </>
      ) : (
        <div class="row">
          <button onClick={() => act(create)}>Show join command</button>
        </div>
      )}
      <ErrorMessage error={error} />
    </Card>
  );
}

function currentTasks(node: Node) {
  if (!node.active_tasks.length) return <span class="hint">{node.status_message || "idle"}</span>;
  return node.active_tasks.slice(0, 4).map((task) => (
    <div>
      <a href={link("jobs", task.job_id)}>{task.job_id}</a>, task {task.shard}
    </div>
  ));
}

function usage(node: Node) {
  if (node.state !== "alive") return "–";
  return (
    <>
      {Math.round(node.cpu_percent)}%&nbsp;CPU
      <small>
        {bytes(node.memory_bytes)}, {bytes(node.bytes_per_second)}/s
      </small>
    </>
  );
}

export function NodesPage() {
  const pages = usePages((query) => unwrap(api.GET("/api/v1/nodes", { params: { query } })), {
    always: true,
    pause: 1000,
  });
  const { data: status } = useQuery(() => unwrap(api.GET("/api/v1/coordinator")), [], { always: true, pause: 5000 });
  const { role } = useContext(Session);
  const mayOperate = useMayOperate();
  const { act, error } = useAction();
  const nodes = pages.data?.nodes;
  const join = (node: string) => act(() => unwrap(api.POST("/api/v1/nodes", { body: { node } })));
  const isLast = (node: string) => nodes?.every((status) => (status.node === node) === (status.state === "alive"));
  const leave = (node: string) =>
    confirm(
      (isLast(node)
        ? "Remove the last live node? Training and prediction will stop until a node joins."
        : `Remove ${node}?`) + " A node that joined with a token needs a new token to return.",
    ) && act(() => unwrap(api.DELETE("/api/v1/nodes/{node}", { params: { path: { node } } })));
  return (
    <>
      <Title text="Nodes">
        {status && (
          <span class="hint">
            gradmill {status.version} · {status.policy} · up for {duration(status.uptime_seconds)}
          </span>
        )}
      </Title>
      <div class="card">
        <Table<Node>
          name="Nodes"
          rows={nodes}
          id={(node) => node.node}
          empty="No nodes have joined. Training and prediction require at least one node."
          columns={{
            Node: (node) => (
              <>
                {node.name || node.node}
                {node.name && <small>{node.node}</small>}
                {node.runtime && <small title={node.runtime}>runs pretrained models</small>}
                {node.relay_reason && (
                  <small class="warning">the coordinator relays its data: {node.relay_reason}</small>
                )}
                {node.sandbox_missing.length > 0 && (
                  <small class="warning">incomplete sandbox: no {node.sandbox_missing.join(" or ")}</small>
                )}
              </>
            ),
            State: (node) => <Badge word={node.state} />,
            "#Slots busy": (node) => `${node.running} of ${node.slots}`,
            "Current tasks": currentTasks,
            "#Usage": usage,
            Models: (node) =>
              node.models.map((model) => (
                <div>
                  <a href={link("models", model)}>{model}</a>
                </div>
              )),
            "#Simulated load": (node) => percent(node.load_probability),
            "#Heartbeat": (node) => (
              <>
                {node.last_contact_seconds_ago == null ? "never" : `${node.last_contact_seconds_ago.toFixed(1)} s ago`}
                {node.heartbeats_missed > 0 && <small>{node.heartbeats_missed} missed</small>}
              </>
            ),
            "#Done": (node) => number(node.tasks),
            "#Refused": (node) => number(node.refused),
            "#Failed": (node) => number(node.failed),
            "#Action":
              mayOperate &&
              (({ node, state }) => (
                <button onClick={() => (state === "left" ? join : leave)(node)}>
                  {state === "left" ? "Join" : "Leave"}
                </button>
              )),
          }}
        />
        <Pager {...pages} />
        <ErrorMessage error={error ?? pages.error} />
        {mayOperate && (
          <Form onSubmit={({ node }) => join(node.trim())}>
            <label>
              Address of a running node
              <input name="node" placeholder="host:port" required />
            </label>
            <button>Add node</button>
          </Form>
        )}
      </div>
      {status && (
        <Card title="Space used" hint="The command gradmill gc deletes old jobs, old versions and unused data.">
          <KeyValues of={Object.fromEntries(Object.entries(status.space).map(([kind, size]) => [kind, bytes(size)]))} />
        </Card>
      )}
      {role === "admin" && <JoinCommand />}
      {mayOperate && nodes && (
        <Experiments
          nodes={nodes.filter((node) => node.state === "alive").map((node) => node.node)}
          policy={status?.policy}
        />
      )}
      <Timeline isLive={!!nodes?.some((node) => node.running > 0)} />
    </>
  );
}
