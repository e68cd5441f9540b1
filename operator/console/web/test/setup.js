// What the browser tests share: real members, a real console, and Chromium. ConsoleIT runs them.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const KVORUM = resolve(import.meta.dirname, "../../../../kvorum");
export const BOUND = 120_000;
export const folder = mkdtempSync(join(tmpdir(), "kvorum-console-"));

const children = [];
let browser;

export async function stopAll() {
  await browser?.close();
  await Promise.all(children.map((child) => child.stop()));
  rmSync(folder, { recursive: true, force: true });
}

export async function until(what, condition, bound = BOUND) {
  for (const end = Date.now() + bound; Date.now() < end; await new Promise((wake) => setTimeout(wake, 100))) {
    const result = await Promise.resolve()
      .then(condition)
      .catch(() => false);
    if (result) return result;
  }
  assert.fail("timed out: " + what);
}

function run(program, words) {
  const child = spawn("setpriv", ["--pdeathsig", "KILL", program, ...words], {
    env: { ...process.env, KVORUM_BUILD: "skip" },
  });
  const exited = once(child, "exit");
  const running = { output: "", stop: () => (child.kill("SIGKILL"), exited) };
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (running.output += text));
  children.push(running);
  return running;
}

export const newAddress = () => `127.${randomInt(1, 255)}.${randomInt(255)}.${randomInt(1, 255)}`;
export const base64 = (bytes) => Buffer.from(bytes).toString("base64");

/** A store, used through its JSON gateway. `program` is Kvorum's member or etcd. */
export async function startStore({ program = [KVORUM, "node"], size = 1 } = {}) {
  const hosts = Array.from({ length: size }, newAddress);
  const start = (host, at) =>
    run(program[0], [
      ...program.slice(1),
      `--name=m${at + 1}`,
      `--data-dir=${folder}/${host}`,
      "--max-txn-ops=10000",
      `--listen-client-urls=http://${host}:2379`,
      `--advertise-client-urls=http://${host}:2379`,
      `--listen-peer-urls=http://${host}:2380`,
      `--initial-advertise-peer-urls=http://${host}:2380`,
      "--initial-cluster=" + hosts.map((each, index) => `m${index + 1}=http://${each}:2380`),
    ]);
  const store = {
    url: `http://${hosts[0]}:2379`,
    members: hosts.map(start),
    token: "",
    restart: (at) => (store.members[at] = start(hosts[at], at)),
    async call(path, body = {}) {
      const response = await fetch(`${store.url}/v3/${path}`, {
        method: "POST",
        headers: store.token ? { Authorization: store.token } : {},
        body: JSON.stringify(body),
      });
      const text = await response.text();
      assert.ok(response.ok, text);
      return JSON.parse(text);
    },
    put: async (key, value, more) =>
      Number((await store.call("kv/put", { key: base64(key), value: base64(value), ...more })).header.revision),
    putAll: (keys, value) =>
      store.call("kv/txn", {
        success: keys.map((key) => ({ request_put: { key: base64(key), value: base64(value) } })),
      }),
    get: async (key) =>
      (await store.call("kv/range", { key: base64(key) })).kvs?.map((pair) => ({
        ...pair,
        value: Buffer.from(pair.value ?? "", "base64"),
      }))[0],
    text: async (key) => (await store.get(key))?.value.toString(),
    count: async (folder) =>
      Number(
        (
          await store.call("kv/range", {
            key: base64(folder),
            range_end: base64(folder.slice(0, -1) + "0"),
            count_only: true,
          })
        ).count ?? 0,
      ),
  };
  await until("the store serves", () => store.call("kv/range", { key: "AA==" }));
  return store;
}

export async function startConsole(...flags) {
  const running = run(KVORUM, ["console", ...flags]);
  await until("the console prints a line", () => running.output.includes("\n"));
  running.link = running.output.match(/^The console is at (\S+)/m)?.[1] ?? assert.fail(running.output);
  running.audit = () =>
    running.output
      .split("\n")
      .filter((line) => line.startsWith("{"))
      .map((line) => JSON.parse(line));
  return running;
}

/** Debian's wrapper and font settings work only where they are installed, but the tests may have unpacked them. */
function launch() {
  const wrapper = execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
  const inner = resolve(wrapper, "../../lib/chromium/chromium");
  writeFileSync(
    `${folder}/fonts.conf`,
    `<fontconfig><dir>${resolve(wrapper, "../../share/fonts")}</dir><cachedir>${folder}</cachedir></fontconfig>`,
  );
  const fonts = existsSync("/etc/fonts/fonts.conf") ? {} : { FONTCONFIG_FILE: `${folder}/fonts.conf` };
  return chromium.launch({
    executablePath: existsSync(inner) ? inner : wrapper,
    args: ["--disable-gpu"],
    env: { ...process.env, ...fonts },
  });
}

/** Opens a link in a new browser. The test fails on an error of a script, a broken policy, or a request to elsewhere. */
export async function open(test, link, options = {}) {
  browser ??= await launch();
  const context = await browser.newContext({
    viewport: { width: 1280, height: 760 },
    locale: "en-GB",
    reducedMotion: "reduce",
    ...options,
  });
  context.setDefaultTimeout(Number(process.env.WAIT ?? BOUND));
  const page = await context.newPage();
  const faults = [];
  page.on("pageerror", (error) => faults.push(error.stack || error.message));
  page.on("console", (message) => message.text().includes("Content Security Policy") && faults.push(message.text()));
  page.on("request", (request) => new URL(request.url()).origin !== new URL(link).origin && faults.push(request.url()));
  page.on(
    "dialog",
    (dialog) => (dialog.type() !== "beforeunload" && faults.push("a script has opened a dialog"), dialog.accept()),
  );
  test.after(async () => {
    if (!test.passed) test.diagnostic(await page.locator("body").innerText());
    await context.close();
    assert.deepEqual(faults, []);
  });
  await page.goto(link);
  await page.locator("main > *").first().waitFor();
  return Object.assign(page, {
    visit: (route) => page.evaluate((hash) => (location.hash = hash), new URLSearchParams(route).toString()),
    see: (text, where = "body") => page.locator(where).getByText(text).first().waitFor(),
    press: (name) =>
      page.locator("body:not(:has(dialog)), dialog").getByRole("button", { name, exact: true }).first().click(),
    row: (name) => page.getByRole("treeitem").filter({ hasText: name }).first(),
    api: (name, body) =>
      page.evaluate(
        async ([name, body]) =>
          (
            await fetch("api/" + name, {
              method: "POST",
              headers: { "X-Kvorum-Console": "active" },
              body: JSON.stringify(body),
            })
          ).json(),
        [name, body ?? {}],
      ),
    async logIn(user, password) {
      await page.getByLabel("User").fill(user);
      await page.getByLabel("Password").fill(password);
      await page.press("Log in");
    },
    inspect: (name) => inspect(page, name),
  });
}

/** Lets axe judge the view in both themes and languages. With SCREENSHOTS=FOLDER it also saves the four pictures. */
async function inspect(page, name) {
  await page.evaluate(axe.source);
  const toggle = (selector) =>
    page.locator(selector).evaluate((button) => (button.click(), new Promise(requestAnimationFrame)));
  for (const [look, next] of [
    ["en-light", "lang"],
    ["zh-light", "aria-pressed"],
    ["zh-dark", "lang"],
    ["en-dark", "aria-pressed"],
  ]) {
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${look}.png` });
    if (look === "en-light" || look === "zh-dark") {
      const { violations } = await page.evaluate(() => axe.run({ resultTypes: ["violations"] }));
      const serious = violations.filter((each) => ["serious", "critical"].includes(each.impact));
      assert.deepEqual(
        serious.map(
          (each) => `${name} ${look} ${each.id}: ${each.nodes[0].html.slice(0, 200)} ${each.nodes[0].failureSummary}`,
        ),
        [],
      );
    }
    await toggle(`header button[${next}]`);
  }
}
