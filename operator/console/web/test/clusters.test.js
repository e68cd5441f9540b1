// The operator's side, on a real control plane. ClusterConsoleIT has prepared the cluster "shown".
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { after, before, test } from "node:test";
import { folder, open, startConsole, stopAll, until } from "./setup.js";

const { NAMESPACE, KUBECTL } = process.env;
const cluster = NAMESPACE + "/shown";
const HEALTHY = "3 of 3 voters are healthy. The store tolerates 1 failure.";
const kubectl = (...words) => execFileSync(KUBECTL, ["-n", NAMESPACE, ...words], { encoding: "utf8" });
const get = (name) => JSON.parse(kubectl("get", name, "-o", "json"));
const pidOf = (pod) => Number(get("pod/" + pod).status.containerStatuses[0].containerID.match(/\d+$/)[0]);
let served;

before(async () => (served = await startConsole()));
after(stopAll);

async function openCluster(t, link = served.link) {
  const page = await open(t, link);
  page.setDefaultTimeout(240_000);
  await page.visit({ cluster });
  await page.see(HEALTHY);
  return page;
}

const card = (page, name) => page.locator(".members li", { has: page.getByText(name, { exact: true }) });

test("the list leads to a cluster with its members, plots and backups", async (t) => {
  const page = await open(t, served.link);
  const row = page.getByRole("row").filter({ has: page.locator(`a[href="#cluster=${cluster}"]`) });
  await row.getByText(HEALTHY).waitFor();
  await page.inspect("clusters");
  await row.getByRole("link").click();
  const leader = await until("the status names a leader", () => get("kvc/shown").status.leader);
  await card(page, leader).getByText("Leader", { exact: true }).waitFor();
  await page.see("Up to date");
  await page.see(new RegExp(`^https://shown.*\\.${NAMESPACE}\\.svc:2379$`), ".access");
  await page.see(/^node-\d|\/ node-\d/, ".members");
  await page.locator(".plots canvas").first().waitFor();
  await page.see("Size, of a quota of");
  await until("the console has reached the store", async () => !(await page.api("store", { cluster })).error);
  assert.equal((await page.api("save", { cluster, key: "/team/plan", value: "ship it" })).saved, true);
  await page.press("Back up now");
  await page.see("A StoreBackup is created");
  await page.press("Apply");
  await until(
    "it has succeeded",
    () =>
      get("kvb").items.some(
        (each) => each.metadata.name.startsWith("shown-backup-") && each.status.phase === "Succeeded",
      ),
    600_000,
  );
  await page.locator(".strip .span").waitFor();
  await page.inspect("overview");
});

test("the leader is moved, after a look at the plan", async (t) => {
  const page = await openCluster(t);
  const next = get("kvc/shown").status.members.find((each) => each.role === "Voter").name;
  await card(page, next).getByRole("button", { name: "Make leader" }).click();
  await page.see("MoveLeader", "dialog");
  assert.equal(get("kvo").items.length, 0);
  await page.press("Apply");
  await card(page, next).getByText("Leader", { exact: true }).waitFor();
  assert.equal(get("kvo").items[0].spec.moveLeader.to, next);
});

test("a lost member is seen down, and then replaced", async (t) => {
  const page = await openCluster(t);
  kubectl("patch", "kvc/shown", "--type=merge", "-p", '{"spec":{"failurePolicy":{"replaceAfter":"1h"}}}');
  const lost = get("kvc/shown").status.members.find((each) => each.role === "Voter").name;
  const pid = pidOf(lost);
  process.kill(pid, "SIGSTOP");
  await page.see("2 of 3 voters are healthy. The next failure would stop the store.");
  await card(page, lost).getByText("Down").waitFor();
  await page.inspect("degraded");
  await card(page, lost).getByRole("button", { name: "Replace" }).click();
  await page.see("RemoveMember", "dialog");
  await page.inspect("plan");
  await page.press("Apply");
  const shown = Promise.all([
    page.see(/Replacing a member|Adding a member/),
    page.locator(".members .joining").waitFor(),
  ]);
  // The new member is held, or it could join between two polls of the page.
  let isShown = false;
  let held;
  await Promise.all([
    shown.then(() => (isShown = true)),
    until("it is held", () => isShown || ((held = pidOf("shown-4")) && process.kill(held, "SIGSTOP")), 240_000),
  ]);
  if (process.env.SCREENSHOTS) await page.inspect("healing");
  if (held) process.kill(held, "SIGCONT");
  // The kubelet may have killed it already.
  spawnSync("kill", ["-KILL", String(pid)]);
  await page.see(HEALTHY);
  await card(page, lost).waitFor({ state: "detached" });
  const read = async () => (await page.api("key", { cluster, key: "/team/plan" })).value;
  assert.equal(await until("the console has reached the new members", read), "ship it");
});

test("the chart's console admits the store's users", async (t) => {
  const address = await until(
    "it is ready",
    () =>
      get("pods").items.find(
        (pod) => pod.metadata.name.startsWith("shown-console") && pod.status.containerStatuses[0].ready,
      ).status.podIP,
  );
  const secret = await until("the user has a Secret", () => get("secret/team-credentials").data);
  const page = await open(t, `http://${address}:8080/#view=keys&key=/team/plan`);
  await page.logIn(atob(secret.username), atob(secret.password));
  await page.see("ship it");
});

test("it has the caller's permissions and no others, and says when Kubernetes is unreachable", async (t) => {
  kubectl("create", "serviceaccount", "viewer");
  kubectl("create", "role", "viewer", "--verb=get,list", "--resource=storeclusters,pods");
  kubectl("create", "rolebinding", "viewer", "--role=viewer", `--serviceaccount=${NAMESPACE}:viewer`);
  const [entry] = JSON.parse(kubectl("config", "view", "--raw", "--flatten", "-o", "json")).clusters;
  const server = new URL(entry.cluster.server);
  const sockets = [];
  const relay = createServer((socket) => {
    const onward = connect(server.port, server.hostname);
    for (const each of [socket, onward]) sockets.push(each.on("error", () => {}));
    socket.pipe(onward).pipe(socket);
  }).listen(0, server.hostname);
  t.after(() => relay.close());
  await once(relay, "listening");
  entry.cluster.server = `https://${server.hostname}:${relay.address().port}`;
  const users = [{ name: "viewer", user: { token: kubectl("create", "token", "viewer").trim() } }];
  const contexts = [{ name: "viewer", context: { cluster: entry.name, user: "viewer", namespace: NAMESPACE } }];
  writeFileSync(
    folder + "/viewer",
    JSON.stringify({ clusters: [entry], users, contexts, "current-context": "viewer" }),
  );

  const page = await openCluster(t, (await startConsole("--kubeconfig", folder + "/viewer")).link);
  assert.equal((await page.api("clusters")).length, 1);
  assert.equal((await page.api("key", { cluster, key: "/team/plan" })).error, "DENIED");
  assert.equal((await page.api("plan", { cluster, action: "scale", replicas: 5 })).error, "DENIED");
  relay.close();
  sockets.forEach((each) => each.destroy());
  await page.see("Kubernetes does not answer");
  await page.see(HEALTHY);
});

test("scaling shows its plan, and edits spec.replicas", async (t) => {
  const page = await openCluster(t);
  await page.press("Scale");
  await page.locator("dialog").getByLabel("Members").fill("1");
  await page.see("These volumes are deleted");
  assert.equal(get("kvc/shown").spec.replicas, 3);
  await page.press("Apply");
  await page.see("1 of 1 voters is healthy");
  assert.equal(get("kvc/shown").spec.replicas, 1);
});
