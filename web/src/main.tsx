// The application shell: session, navigation and routing.
import { render } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { api, unwrap } from "./api/client";
import { isInBucket } from "./api/files";
import { connect } from "./api/events";
import { Session, useAction, useQuery } from "./api/hooks";
import { ComparePage } from "./pages/compare";
import { FilePage, FilesPage } from "./pages/files";
import { HomePage } from "./pages/home";
import { JobPage } from "./pages/job";
import { JobsPage } from "./pages/jobs";
import { ModelPage } from "./pages/model";
import { ModelsPage } from "./pages/models";
import { NodesPage } from "./pages/nodes";
import { ServedPage } from "./pages/served";
import { TrainPage } from "./pages/train";
import { TrainImagesPage } from "./pages/train_images";
import { UploadPage } from "./pages/upload";
import { SignInPage, UsersPage } from "./pages/users";
import { useRoute } from "./route";
import { link } from "./text";
import "./style.css";

function Page({ part, ids }: { part: string; ids: string[] }) {
  const id = ids.at(0);
  const { role } = useContext(Session);
  if (!role) return <SignInPage />;
  if (ids.length > 1 && (part === "jobs" || part === "models")) return <ComparePage part={part} ids={ids} />;
  if (part === "jobs") return id ? <JobPage id={id} /> : <JobsPage />;
  if (part === "models") return id ? <ModelPage id={id} /> : <ModelsPage />;
  if (part === "files") return id && !id.endsWith("/") ? <FilePage name={id} /> : <FilesPage folder={id ?? ""} />;
  if (part === "nodes") return <NodesPage />;
  if (part === "users") return <UsersPage />;
  if (part !== "train" || role === "viewer") return <HomePage />;
  if (id?.endsWith("/") && !isInBucket(id)) return <TrainImagesPage id={id} />;
  return id ? <TrainPage id={id} /> : <UploadPage />;
}

function Header({ part }: { part: string }) {
  const { user, role } = useContext(Session);
  const { act } = useAction();
  const parts: Record<string, string> = role
    ? {
        "": "Home",
        ...(role !== "viewer" && { train: "Train" }),
        jobs: "Jobs",
        models: "Models",
        files: "Files",
        nodes: "Nodes",
        users: role === "admin" ? "Users" : "Account",
      }
    : {};
  return (
    <header>
      <a class="brand" href={link()}>
        <img src="/icon.svg" alt="" width={26} height={26} />
        gradmill
      </a>
      <nav aria-label="Main">
        {Object.entries(parts).map(([name, text]) => (
          <a href={link(name)} aria-current={name === part && "page"}>
            {text}
          </a>
        ))}
        <a href="/docs">API</a>
      </nav>
      {user ? (
        <span class="who">
          {user} ({role}) <button onClick={() => act(() => unwrap(api.DELETE("/api/v1/session")))}>Sign out</button>
        </span>
      ) : (
        role && <span class="who">No users, so there is no sign-in.</span>
      )}
    </header>
  );
}

function App() {
  const [part = "", ...segments] = useRoute().segments;
  const ids = segments.filter(Boolean);
  const [isOnline, setOnline] = useState(true);
  // Poll while disconnected, because the event stream also closes when the session ends.
  const { data: session, error } = useQuery(() => unwrap(api.GET("/api/v1/session")), [], {
    always: !isOnline,
    pause: 1000,
  });
  useEffect(() => scrollTo(0, 0), [link(part, ...ids)]);
  useEffect(() => (session?.role ? connect(setOnline) : setOnline(true)), [session?.role, session?.user]);
  return (
    <Session.Provider value={session ?? { user: null, role: null, has_users: true }}>
      <Header part={part} />
      <main>
        {(!isOnline || error) && (
          <p class="notice" role="alert">
            The coordinator is not responding. Reconnecting…
          </p>
        )}
        {session && <Page key={link(part, ...ids)} part={part} ids={ids} />}
      </main>
    </Session.Provider>
  );
}

const served = document.getElementById("served");
render(served ? <ServedPage /> : <App />, served ?? document.getElementById("app")!);
