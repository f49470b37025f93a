// Signing in, tokens, users, and who did what.
import { useContext, useState } from "preact/hooks";
import { api, got, type Api } from "../api/client";
import { Session, useAction, usePages } from "../api/hooks";
import { Card, Code, Fold, Form, Pager, Select, Table, Title, Trouble } from "../parts/basics";
import { date } from "../text";

const ROLES = ["viewer", "operator", "admin"] as const;
type Role = (typeof ROLES)[number];

const signIn = (name: string, password: string) => got(api.POST("/api/v1/session", { body: { name, password } }));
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
          There is no user yet. Whoever runs this coordinator makes the first with <code>gradmill user add NAME</code>.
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
      <Trouble error={error} />
    </div>
  );
}

function Users() {
  const { has_users, user } = useContext(Session);
  const pages = usePages((query) => got(api.GET("/api/v1/users", { params: { query } })));
  const { act, error } = useAction();
  const [role, setRole] = useState<Role>("viewer");
  const of = (name: string) => ({ params: { path: { name } } });
  const add = async ({ name, password }: Record<string, string>, form: HTMLFormElement) => {
    await got(api.POST("/api/v1/users", { body: { name, password, role: has_users ? role : "admin" } }));
    form.reset();
    if (!has_users) await signIn(name, password);
  };
  return (
    <Card
      title="Who may sign in"
      hint={
        has_users
          ? "Viewers look and predict. Operators also train, change things and read data. Admins also manage users."
          : "The first user is an admin. From then on, everybody has to sign in."
      }
    >
      <Table<Api["User"]>
        name="Users"
        rows={pages.data?.users}
        id={(one) => one.name}
        columns={{
          User: (one) => one.name,
          Role: ({ name, role }) => (
            <Select<Role>
              bare
              name={`Role of ${name}`}
              value={role}
              options={ROLES}
              onChange={(role) => act(() => got(api.PATCH("/api/v1/users/{name}", { ...of(name), body: { role } })))}
            />
          ),
          Since: (one) => date(one.created),
          "#Action": ({ name }) =>
            name !== user && (
              <button
                onClick={() =>
                  confirm(`Delete ${name}, with all sessions and tokens?`) &&
                  act(() => got(api.DELETE("/api/v1/users/{name}", of(name))))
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
      <Trouble error={error} />
    </Card>
  );
}

function Tokens() {
  const pages = usePages((query) => got(api.GET("/api/v1/tokens", { params: { query } })));
  const { act, error } = useAction();
  const [role, setRole] = useState<Role>("viewer");
  const [made, setMade] = useState<Api["NewToken"]>();
  const revoke = (token_id: string) =>
    got(api.DELETE("/api/v1/tokens/{token_id}", { params: { path: { token_id } } })).then(() => setMade(undefined));
  return (
    <Card title="API tokens" hint="Programs show one instead of a password.">
      <Table
        name="Tokens"
        rows={pages.data?.tokens}
        id={(one) => one.token_id}
        columns={{
          For: (one) => one.name,
          User: (one) => one.user,
          Role: (one) => one.role,
          Until: (one) => date(one.expires),
          "#Action": (one) => (
            <button onClick={() => confirm(`Revoke the token for ${one.name}?`) && act(() => revoke(one.token_id))}>
              Revoke
            </button>
          ),
        }}
      />
      <Pager {...pages} />
      <Form
        onSubmit={({ name, days }) =>
          act(async () =>
            setMade(await got(api.POST("/api/v1/tokens", { body: { name, role, seconds: 86400 * +days } }))),
          )
        }
      >
        <label>
          What it is for
          <input name="name" autocomplete="off" required />
        </label>
        <label>
          Days
          <input name="days" type="number" defaultValue="90" min={1} max={3650} required />
        </label>
        <Select<Role>
          name="It may act as"
          value={role}
          options={ROLES.slice(0, ROLES.indexOf(useContext(Session).role!) + 1)}
          onChange={setRole}
        />
        <button>Make token</button>
      </Form>
      <Trouble error={error} />
      {made && (
        <>
          <p class="notice good">Copy it now: it is shown this once.</p>
          <Code text={made.secret} />
        </>
      )}
    </Card>
  );
}

function Password() {
  const { act, error } = useAction();
  const [isDone, setDone] = useState(false);
  if (isDone)
    return (
      <p class="notice good" role="status">
        It is changed, and your other sessions have ended.
      </p>
    );
  return (
    <>
      <Form
        onSubmit={(body) => act(() => got(api.PUT("/api/v1/session/password", { body })).then(() => setDone(true)))}
      >
        <label>
          Present password
          <input name="old_password" type="password" autocomplete="current-password" required />
        </label>
        <NewPassword text="New password" />
        <button>Change</button>
      </Form>
      <Trouble error={error} />
    </>
  );
}

function Audit() {
  const pages = usePages((query) => got(api.GET("/api/v1/audit", { params: { query } })));
  return (
    <>
      <Table
        name="Audit log"
        rows={pages.data?.entries}
        empty="Nothing yet."
        columns={{
          When: (one) => date(one.time),
          Who: (one) => (
            <>
              {one.user || "–"}
              <small>{one.address}</small>
            </>
          ),
          Did: (one) => one.action,
          To: (one) => <span class="cut">{one.subject}</span>,
          Outcome: (one) => one.failure || "done",
        }}
      />
      <Pager {...pages} />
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
          <Fold title="Change your password">
            <Password />
          </Fold>
        </>
      )}
      {role === "admin" && (
        <Fold title="Who did what">
          <Audit />
        </Fold>
      )}
    </>
  );
}
