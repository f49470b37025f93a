// The home page of `gradmill serve`.
import { useEffect, useState } from "preact/hooks";
import { api, commonHeaders, unwrap, type Api } from "../api/client";
import { Session, useQuery } from "../api/hooks";
import { Card, Code, ErrorMessage } from "../parts/basics";
import { InputMonitoring } from "../parts/input_monitoring";
import { TryIt } from "../parts/try_it";

/** Fetches a path that the coordinator's API, and therefore its generated types, lack. */
const fetchServed = <T,>(path: string) => unwrap(api.GET(path as "/v2")) as Promise<T>;

/** The token lasts as long as the tab, unless the browser blocks storage. docs.js reads it too. */
function applyToken(token?: string) {
  try {
    if (token) sessionStorage.token = token;
    token = sessionStorage.token;
  } catch {}
  if (token) commonHeaders.Authorization = `Bearer ${token}`;
  return token;
}

function TokenForm({ isWrong, onToken }: { isWrong: boolean; onToken: (token: string) => void }) {
  const [typed, setTyped] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    onToken(typed.trim());
  };
  return (
    <Card title="This server requires a token">
      <form class="row fields" onSubmit={submit}>
        <label>
          Token
          <input
            type="password"
            required
            pattern=" *[!-~]+ *"
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
        <button class="main">Continue</button>
      </form>
      {isWrong && <ErrorMessage error={{ message: "the token is incorrect" }} />}
    </Card>
  );
}

function Usage({ model, hasToken }: { model: Api["ModelColumns"]; hasToken: boolean }) {
  const { data } = useQuery(() => fetchServed<any>("/openapi.json"), []);
  const [record] = data?.paths["/predict"].post.requestBody.content["application/json"].example ?? [{}];
  const curl = `curl ${location.origin}/predict${hasToken ? ' -H "Authorization: Bearer $TOKEN"' : ""}`;
  return (
    <Card title="Call it">
      <Code
        text={
          model.backbone?.input === "image"
            ? `${curl} -F file=@first.jpg -F file=@second.jpg`
            : `${curl} -H 'Content-Type: application/json' -d '${JSON.stringify(record, null, 2).replaceAll("'", "\\u0027")}'`
        }
      />
      <p class="hint">
        The <a href="/docs">API reference</a> describes the other formats and the response.
      </p>
    </Card>
  );
}

/** Shows nothing if the server does not monitor its inputs. */
function ServedInputs() {
  const [isOff, setOff] = useState(false);
  const { data, error } = useQuery(() => fetchServed<Api["InputStatistics"]>("/statistics"), [], {
    always: !isOff,
    pause: 2000,
  });
  useEffect(() => setOff(error?.status === 404), [error]);
  return data ? <InputMonitoring of={data} /> : null;
}

export function ServedPage() {
  const [token, setToken] = useState(() => applyToken());
  const [isLocked, setLocked] = useState(false);
  // Polls, because the server may load another version.
  const { data, error, stale } = useQuery(() => fetchServed<Api["ModelColumns"]>("/model"), [token], {
    always: !isLocked,
    pause: 2000,
  });
  useEffect(() => setLocked(error?.status === 401), [error]);
  useEffect(() => void (data && (document.title = `${data.model} · gradmill`)), [data?.model]);
  return (
    <Session.Provider value={{ user: null, role: "viewer", has_users: false }}>
      <header>
        <a class="brand" href="/">
          <img src="/icon.svg" alt="" width={26} height={26} />
          gradmill
        </a>
        <nav>
          <a href="/docs">API</a>
        </nav>
      </header>
      <main>
        <h1>{data ? `${data.model}, version ${data.version}` : "Model server"}</h1>
        {error?.status === 401 ? (
          <TokenForm isWrong={!!token && !stale} onToken={(typed) => setToken(applyToken(typed))} />
        ) : (
          <ErrorMessage error={error} />
        )}
        {data && (
          <div class="pair" key={data.version}>
            <TryIt version={`${data.model}@${data.version}`} />
            <Usage model={data} hasToken={!!token} />
          </div>
        )}
        {data && <ServedInputs key={`inputs ${data.version}`} />}
      </main>
    </Session.Provider>
  );
}
