// The frame of the page: logging in, the header, and which view is shown.
import { effect, signal } from "@preact/signals";
import { render } from "preact";
import { useState } from "preact/hooks";
import { call, Failure, type Store, sessionEnded, settings, useLoad } from "./api";
import { Changes } from "./Changes";
import { Cluster, Clusters } from "./Cluster";
import { Keys } from "./Keys";
import { Leases } from "./Leases";
import { Await, Dialog, Field, Icon, Problem, useAction, useShortcut } from "./parts";
import { go, link, type Route, route } from "./route";
import "./style.css";
import { language, t } from "./text";
import { Usage } from "./Usage";

const dark = signal(
  localStorage.theme ? localStorage.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches,
);
effect(() => {
  document.documentElement.dataset.theme = dark.value ? "dark" : "light";
  document.documentElement.lang = language.value;
  document.title = [route.value.cluster, "Kvorum"].filter(Boolean).join(" · ");
});

/** Trades the link's token for a cookie, and takes it out of the address bar. */
async function enter() {
  const { token, ...rest } = route.value;
  if (token) await call("login", { token }).finally(() => go(rest, true));
  settings.value = await call("session");
  sessionEnded.value = false;
  return true;
}

const VIEWS = [undefined, "keys", "changes", "usage", "leases"] as const;

function App() {
  const entered = useLoad(enter, [route.value.token], 0);
  const [help, setHelp] = useState(false);
  const { cluster, view } = route.value;
  const admitted = settings.value && !sessionEnded.value && entered.failure?.kind !== "LOGIN_NEEDED";
  const inCluster = admitted && (cluster !== undefined || !settings.value!.operated);
  useShortcut("?", () => setHelp(true));
  VIEWS.forEach((each, at) => useShortcut(String(at + 1), () => inCluster && go({ view: each })));
  return (
    <>
      <header>
        <a class="brand" href="#">
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <circle cx="8" cy="4" r="3" />
            <circle cx="3.500" cy="12" r="3" />
            <circle cx="12.500" cy="12" r="3" />
          </svg>
          Kvorum
        </a>
        {cluster && <span class="where">{cluster}</span>}
        {inCluster && (
          <nav>
            {VIEWS.map((each) => (
              <a href={link({ view: each, ...sharedWith(each) })} aria-current={each === view && "page"}>
                {t().views[each ?? "overview"]}
              </a>
            ))}
          </nav>
        )}
        <span class="gap" />
        {settings.value?.readOnly && <span class="pill">{t().readOnly}</span>}
        <button
          class="quiet"
          lang={language.value === "en" ? "zh" : "en"}
          onClick={() => (localStorage.language = language.value = language.value === "en" ? "zh" : "en")}
        >
          {language.value === "en" ? "中文" : "English"}
        </button>
        <button
          class="quiet"
          aria-label={t().darkTheme}
          aria-pressed={dark.value}
          onClick={() => (localStorage.theme = (dark.value = !dark.value) ? "dark" : "light")}
        >
          <Icon name="theme" />
        </button>
        <button class="quiet" aria-label={t().keyboard} onClick={() => setHelp(true)}>
          ?
        </button>
        {admitted && (
          <button class="quiet" onClick={() => call("logout").finally(() => location.reload())}>
            {t().logOut}
          </button>
        )}
      </header>
      <main>
        {sessionEnded.value ? (
          <Problem failure={new Failure("SESSION_ENDED")} />
        ) : entered.failure?.kind === "LOGIN_NEEDED" ? (
          <Login />
        ) : !admitted ? (
          <Problem failure={entered.failure} />
        ) : !inCluster ? (
          <Clusters />
        ) : view ? (
          <StoreViews key={cluster} />
        ) : (
          <Cluster key={cluster} login={<Login />} />
        )}
      </main>
      {help && (
        <Dialog title={t().keyboard} close={() => setHelp(false)}>
          <dl>
            {t().shortcuts.map(([keys, what]) => (
              <>
                <dt>
                  <kbd>{keys}</kbd>
                </dt>
                <dd>{what}</dd>
              </>
            ))}
          </dl>
          <a href="assets/licenses.txt">{t().licenses}</a>
        </Dialog>
      )}
    </>
  );
}

/** The views of keys keep the selected folder. */
function sharedWith(view: Route["view"]): Route {
  return view && view !== "leases" && route.value.folder !== undefined ? { folder: route.value.folder } : {};
}

function StoreViews() {
  const store = useLoad(() => call<Store>("store"), [], 1000);
  if (store.failure?.kind === "LOGIN_NEEDED" || store.failure?.kind === "LOGIN_FAILED") return <Login />;
  const View = { keys: Keys, changes: Changes, usage: Usage, leases: Leases }[route.value.view!] ?? Keys;
  return <Await on={store}>{(data) => <View store={data} />}</Await>;
}

function Login() {
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  const action = useAction();
  return (
    <form
      class="login"
      onSubmit={(event) => (event.preventDefault(), action.run(() => call("login", { user, password })))}
    >
      <h1>{t().logInTitle}</h1>
      <Field label={t().user} value={user} set={setUser} />
      <Field label={t().password} type="password" value={password} set={setPassword} />
      <Problem failure={action.failure} />
      <button class="primary" disabled={!user || action.busy}>
        {t().logIn}
      </button>
    </form>
  );
}

render(<App />, document.body);
