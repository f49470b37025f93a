// Sign-in, user management, API tokens, logins and the audit log.
import { useContext, useState } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { Session, useAction, usePages, useQuery } from "../api/hooks";
import { Card, Code, Collapsible, Form, Pager, Select, Table, Title, ErrorMessage } from "../parts/basics";
import { date } from "../text";

const ROLES = ["viewer", "operator", "admin"] as const;
type Role = (typeof ROLES)[number];

const signIn = (name: string, password: string) => unwrap(api.POST("/api/v1/session", { body: { name, password } }));
const NewPassword = ({ text }: { text: string }) => (
  <label>
    {text}
    <input name="password" type="password" autocomplete="new-password" minLength={8} required />
  </label>
);

export function SignInPage() {
  const { act, error } = useAction();
  return (
    <div class="card narrow">
      <Title text="Sign in" />
      {!useContext(Session).has_users && (
        <p class="notice">
          No users exist yet. The coordinator's administrator can create one with <code>gradmill user add NAME</code>.
        </p>
      )}
      <Form onSubmit={({ name, password }) => act(() => signIn(name.trim(), password))}>
        <label>
          Name
          <input name="name" autocomplete="username" autocapitalize="none" required />
        </label>
        <label>
          Password
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <button class="main">Sign in</button>
      </Form>
      <ErrorMessage error={error} />
    </div>
  );
}

function Users() {
  const { has_users, user } = useContext(Session);
  const pages = usePages((query) => unwrap(api.GET("/api/v1/users", { params: { query } })));
  const { act, error } = useAction();
  const [role, setRole] = useState<Role>("viewer");
  const of = (name: string) => ({ params: { path: { name } } });
  const add = async ({ name, password }: Record<string, string>, form: HTMLFormElement) => {
    await unwrap(api.POST("/api/v1/users", { body: { name, password, role: has_users ? role : "admin" } }));
    form.reset();
    if (!has_users) await signIn(name, password);
  };
  return (
    <Card
      title="User accounts"
      hint={
        has_users
          ? "Viewers can view status and request predictions. Operators can also train, make changes and read data. Admins can also manage users."
          : "The first user is an admin. Once a user exists, everyone must sign in."
      }
    >
      <Table<Api["User"]>
        name="Users"
        rows={pages.data?.users}
        id={(user) => user.name}
        columns={{
          User: (user) => user.name,
          Role: ({ name, role }) => (
            <Select<Role>
              bare
              name={`Role of ${name}`}
              value={role}
              options={ROLES}
              onChange={(role) => act(() => unwrap(api.PATCH("/api/v1/users/{name}", { ...of(name), body: { role } })))}
            />
          ),
          Created: (user) => date(user.created),
          "#Action": ({ name }) =>
            name !== user && (
              <button
                onClick={() =>
                  confirm(`Delete ${name} and revoke their sessions, tokens and logins?`) &&
                  act(() => unwrap(api.DELETE("/api/v1/users/{name}", of(name))))
                }
              >
                Delete
              </button>
            ),
        }}
      />
      <Pager {...pages} />
      <Form onSubmit={(values, form) => act(() => add(values, form))}>
        <label>
          Name
          <input name="name" autocomplete="off" required />
        </label>
        <NewPassword text="Password" />
        {has_users && <Select<Role> name="Role" value={role} options={ROLES} onChange={setRole} />}
        <button>Add user</button>
      </Form>
      <ErrorMessage error={error} />
    </Card>
  );
}

function Tokens() {
  const pages = usePages((query) => unwrap(api.GET("/api/v1/tokens", { params: { query } })));
  const { act, error } = useAction();
  const [role, setRole] = useState<Role>("viewer");
  const [newToken, setNewToken] = useState<Api["NewToken"]>();
  const revoke = (token_id: string) =>
    unwrap(api.DELETE("/api/v1/tokens/{token_id}", { params: { path: { token_id } } })).then(() =>
      setNewToken(undefined),
    );
  return (
    <Card title="API tokens" hint="Scripts and services authenticate with a token instead of a password.">
      <Table
        name="Tokens"
        rows={pages.data?.tokens}
        id={(token) => token.token_id}
        columns={{
          Description: (token) => token.name,
          User: (token) => token.user,
          Role: (token) => token.role,
          Expires: (token) => date(token.expires),
          "#Action": (token) => (
            <button onClick={() => confirm(`Revoke the token for ${token.name}?`) && act(() => revoke(token.token_id))}>
              Revoke
            </button>
          ),
        }}
      />
      <Pager {...pages} />
      <Form
        onSubmit={({ name, days }) =>
          act(async () =>
            setNewToken(await unwrap(api.POST("/api/v1/tokens", { body: { name, role, seconds: 86400 * +days } }))),
          )
        }
      >
        <label>
          Description
          <input name="name" autocomplete="off" required />
        </label>
        <label>
          Lifetime (days)
          <input name="days" type="number" defaultValue="90" min={1} max={3650} required />
        </label>
        <Select<Role>
          name="Token role"
          value={role}
          options={ROLES.slice(0, ROLES.indexOf(useContext(Session).role!) + 1)}
          onChange={setRole}
        />
        <button>Create token</button>
      </Form>
      <ErrorMessage error={error} />
      {newToken && (
        <>
          <p class="notice good">Copy the token now. It will not be shown again.</p>
          <Code text={newToken.secret} />
        </>
      )}
    </Card>
  );
}

function Logins() {
  const credentials = useQuery(() => unwrap(api.GET("/api/v1/credentials")), [], {});
  const { act, error } = useAction();
  const [created, setCreated] = useState<Api["NewJoinToken"]>();
  const create = async (user: string) =>
    setCreated(await unwrap(api.POST("/api/v1/join-tokens", { body: { user, description: "web UI" } })));
  const revoke = (name: string) => unwrap(api.DELETE("/api/v1/credentials/{name}", { params: { path: { name } } }));
  if (!credentials.data) return <ErrorMessage error={credentials.error} />;
  return (
    <>
      <Table
        name="Logins"
        rows={credentials.data.logins}
        id={(login) => login.name}
        columns={{
          User: (login) => login.user || "no owner",
          Role: (login) => login.role,
          Machine: (login) => login.description,
          "Token from": (login) => login.created_by || "–",
          Expires: (login) => date(login.expires),
          "#Action": ({ name, description }) => (
            <button onClick={() => confirm(`Revoke the login on ${description}?`) && act(() => revoke(name))}>
              Revoke
            </button>
          ),
        }}
      />
      <Form onSubmit={({ user }) => act(() => create(user))}>
        <label>
          For user
          <input name="user" autocomplete="off" autocapitalize="none" required />
        </label>
        <button>Show login command</button>
      </Form>
      <ErrorMessage error={error} />
      {created && (
        <>
          <Code text={created.command} />
          <p class="hint">
            Anyone who has this command can log in as {created.credential.user} until {date(created.credential.expires)}
            .
          </p>
        </>
      )}
    </>
  );
}

function Password() {
  const { act, error } = useAction();
  const [isDone, setDone] = useState(false);
  if (isDone)
    return (
      <p class="notice good" role="status">
        Your password has been changed and your other sessions have been signed out.
      </p>
    );
  return (
    <>
      <Form
        onSubmit={(body) => act(() => unwrap(api.PUT("/api/v1/session/password", { body })).then(() => setDone(true)))}
      >
        <label>
          Current password
          <input name="old_password" type="password" autocomplete="current-password" required />
        </label>
        <NewPassword text="New password" />
        <button>Change</button>
      </Form>
      <ErrorMessage error={error} />
    </>
  );
}

function Audit() {
  const pages = usePages((query) => unwrap(api.GET("/api/v1/audit", { params: { query } })));
  return (
    <>
      <Table
        name="Audit log"
        rows={pages.data?.entries}
        empty="No entries yet."
        columns={{
          Time: (entry) => date(entry.time),
          User: (entry) => (
            <>
              {entry.user || "–"}
              <small>{entry.address}</small>
            </>
          ),
          Action: (entry) => entry.action,
          Resource: (entry) => <span class="cut">{entry.subject}</span>,
          Outcome: (entry) => entry.failure || "succeeded",
        }}
      />
      <Pager {...pages} />
      <p class="hint">Anonymous calls refused since the coordinator started: {pages.data?.anonymous_refusals}</p>
    </>
  );
}

export function UsersPage() {
  const { role, user } = useContext(Session);
  return (
    <>
      <Title text={role === "admin" ? "Users" : "Account"} />
      {role === "admin" && <Users />}
      {user && (
        <>
          <Tokens />
          <Collapsible title="Change your password">
            <Password />
          </Collapsible>
        </>
      )}
      {role === "admin" && (
        <>
          <Collapsible title="Command-line logins">
            <Logins />
          </Collapsible>
          <Collapsible title="Audit log">
            <Audit />
          </Collapsible>
        </>
      )}
    </>
  );
}
