// Keys and their past, against a member of Kvorum.
import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { base64, open, startConsole, startStore, stopAll, until } from "./setup.js";

let store, served;

before(async () => {
  store = await startStore();
  served = await startConsole("--endpoints", store.url);
  await store.putAll(
    ["users", "orders", "search", "billing", "cart"].map((name) => `/apisix/routes/${name}`),
    '{"uri":"/api/*","upstream":{"type":"roundrobin","nodes":{"10.0.4.7:8080":1}},"timeout":30,"id":9007199254740993}',
  );
  await store.putAll(
    ["/config/gateway.yaml", "/config/logging.yaml"],
    "listen: 8080\ntls:\n  enabled: true # renewed monthly\nupstreams:\n  - orders\n  - search\n",
  );
  await store.putAll(
    Array.from({ length: 340 }, (_, at) => `/services/${["orders", "search", "users"][at % 3]}/10.0.${at}.7`),
    "up ".repeat(30),
  );
  await store.put("greeting", "hello");
});
after(stopAll);

async function openAt(t, route) {
  const page = await open(t, served.link);
  await page.visit(route);
  return page;
}

async function type(page, text, where = ".pane") {
  await page.locator(where + " .cm-content[contenteditable=true]").click();
  await page.keyboard.press("Control+End");
  await page.keyboard.type(text);
}

test("the tree has every key, and the keyboard reaches it", async (t) => {
  const page = await openAt(t, { view: "keys" });
  await page.row("greeting").waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("/apis");
  await page.locator("option[value='/apisix/']").waitFor({ state: "attached" });
  await page.keyboard.press("Tab");
  await page.keyboard.type("routes/");
  await page.keyboard.press("Enter");
  await page.see("5 keys", ".pane");
  assert.match(await page.row("services/").innerText(), /340/);
  await page.inspect("folder");
  await page.row("billing").waitFor();
  await page.keyboard.press("j");
  await page.see("9007199254740993", ".cm-content");
  assert.match(page.url(), /#view=keys&key=\/apisix\/routes\/billing$/);
  await page.inspect("key");
  await page.reload();
  await page.locator("[aria-selected=true]", { hasText: "billing" }).waitFor();
  await page.press("Hex");
  await page.see("7b 22 75 72 69");
  await page.visit({ view: "keys", key: "/config/gateway.yaml" });
  await page.locator("[aria-pressed=true]", { hasText: "YAML" }).waitFor();
  await page.keyboard.press("?");
  await page.inspect("keyboard");
});

test("usage shows what fills the store", async (t) => {
  const page = await openAt(t, { view: "usage", folder: "/" });
  await page.see("/services/");
  assert.match(await page.locator("tbody tr").first().innerText(), /services.*KiB\s+340\s+340/s);
  await page.inspect("usage");
});

test("the listing of generated keys equals a model's, page by page", async (t) => {
  const page = await open(t, served.link);
  const letters = ["a", "b", "/", "/", "0", "\0", "\xff", ":"];
  const keys = [
    ...new Set(
      Array.from(
        { length: 4000 },
        () => "~" + Array.from({ length: randomInt(7) }, () => letters[randomInt(8)]).join(""),
      ),
    ),
  ].sort();
  await store.putAll(
    keys.map((key) => Buffer.from(key, "latin1")),
    "",
  );
  for (const [prefix, separator] of [
    ["~", "/"],
    ["~/", "/"],
    ["~\xff", "\xff"],
    ["~", ""],
    ["~a", "//"],
    ["~", "\0"],
  ]) {
    const model = new Map();
    for (const key of keys.filter((each) => each.startsWith(prefix))) {
      const at = separator ? key.indexOf(separator, prefix.length) : -1;
      const name = at < 0 ? key : key.slice(0, at + separator.length);
      model.set(name, (model.get(name) ?? 0) + 1);
    }
    const listed = [];
    for (let start = ""; start !== null;) {
      const { children, next } = await page.api("children", { prefix, separator, start });
      listed.push(...children.map((child) => [child.key, child.count]));
      start = next;
    }
    assert.deepEqual(listed, [...model], JSON.stringify([prefix, separator]));
  }
  await store.call("kv/deleterange", { key: base64("~"), range_end: base64("\x7f") });
});

test("hostile keys and values are only text", async (t) => {
  const script = "<img src=x onerror=alert(1)><script>alert(1)</script>";
  const large = Buffer.alloc(1 << 20, 0xfe);
  await store.put("hostile/" + script, script);
  await store.put(Buffer.from("hostile/\xff\0\xe2\x80\xae", "latin1"), large);
  const page = await openAt(t, { view: "keys", key: "hostile/" + script });
  await page.see(script, ".cm-content");
  assert.equal(await page.locator("main img, main script").count(), 0);
  await page.row("\\xff\\x00\\xe2\\x80\\xae").click();
  await page.see("Only the first 256 KiB are shown");
  await page.reload();
  await page.see("fe fe fe");
  const [download] = await Promise.all([page.waitForEvent("download"), page.press("Download")]);
  assert.ok(large.equals(readFileSync(await download.path())));
  assert.equal((await page.api("save", { key: "huge", value: "x".repeat(3 << 20) })).error, "TOO_LARGE");
});

test("a save keeps the lease and the bytes, and is logged without its value", async (t) => {
  const { ID } = await store.call("lease/grant", { TTL: 3000 });
  for (const value of ["\ufeffa: 1\r\n\tb:  2 \r\n", "a\rb\r\nc\n", '{"a": 1.0,   "b":"é"}']) {
    await store.put("exact", value, { lease: ID });
    const page = await openAt(t, { view: "keys", key: "exact" });
    await page.press("Edit");
    await type(page, "SECRET");
    await page.keyboard.press("Control+s");
    await page.see("The key keeps its lease.");
    await page.press("Save");
    await until("it is saved", async () => (await store.text("exact")) === value + "SECRET");
    assert.equal((await store.get("exact")).lease, ID);
  }
  const record = await until("it is logged", () => served.audit().findLast((each) => each.key === "exact"));
  assert.deepEqual(
    [record.kind, record.address, record.agent.includes("Chrome"), record.revision > 0],
    ["put", "127.0.0.1", true, true],
  );
  assert.ok(!served.output.includes("SECRET"));
});

test("a conflict is shown side by side, and nothing is overwritten unseen", async (t) => {
  const key = "/config/logging.yaml";
  const page = await openAt(t, { view: "keys", key });
  await page.press("Edit");
  await type(page, "level: debug");
  await store.put(key, "listen: 9090\ntls:\n  enabled: true # renewed monthly\n");
  await page.see("Somebody has changed this key since you began");
  await page.press("Review and save");
  await page.press("Save");
  await page.see("9090", "dialog .cm-merge-a");
  await page.inspect("conflict");
  assert.match(await store.text(key), /9090/);
  await type(page, " # merged", "dialog");
  await page.press("Save mine over theirs");
  await until("it is saved", async () => (await store.text(key)).endsWith("level: debug # merged"));
});

test("keys and folders are created, copied, renamed and deleted", async (t) => {
  await store.putAll(
    Array.from({ length: 2500 }, (_, at) => `work/a/${at}`),
    "v",
  );
  await store.put("work/b/7", "in the way");
  const page = await openAt(t, { view: "keys", folder: "work/a/" });
  await page.press("New key");
  await page.getByLabel("Key", { exact: true }).fill("work/a/1");
  await page.press("Create");
  await page.see("exists already");
  await page.getByLabel("Key", { exact: true }).fill("work/a/new");
  await type(page, "fresh", "dialog");
  await page.press("Create");
  await page.see("fresh", ".pane");
  await page.press("Copy");
  await page.getByLabel("New name").fill("work/single");
  await page.press("Copy");
  await until("it is copied", async () => (await store.text("work/single")) === "fresh");
  await page.locator("[aria-selected=true]", { hasText: "single" }).waitFor();
  await page.visit({ view: "keys", folder: "work/a/" });
  await page.see("2,501 keys");
  await page.press("Rename");
  await page.getByLabel("New name").fill("work/b");
  await store.put("work/a/9", "changed");
  await store.call("kv/deleterange", { key: base64("work/a/10") });
  await page.press("Rename");
  await page.see("2,498 done, 3 skipped.");
  assert.deepEqual(
    [await store.count("work/a/"), await store.count("work/b/"), await store.text("work/b/7")],
    [2, 2499, "in the way"],
  );
  await page.press("Close");
  await page.visit({ view: "keys", folder: "work/b/" });
  await page.see("2,499 keys");
  await page.press("Delete");
  assert.ok(await page.locator("dialog .danger").isDisabled());
  await store.put("work/b/8", "written after the count");
  await page.getByLabel("Type 2499 to confirm").fill("2499");
  await page.inspect("delete");
  await page.press("Delete");
  await page.see("2,498 done, 1 skipped.");
  assert.equal(await store.text("work/b/8"), "written after the count");
});

test("what is on screen follows the store", async (t) => {
  const page = await openAt(t, { view: "keys", key: "greeting" });
  await page.see("hello", ".cm-content");
  await store.put("greeting", "good day");
  await page.locator(".changed", { hasText: "greeting" }).waitFor();
  await page.see("good day", ".cm-content");
  await store.put("arrival", "");
  await page.row("arrival").waitFor();
});

test("a lease shows its keys, and is revoked", async (t) => {
  await store.call("lease/grant", { ID: "-2", TTL: 600 });
  await store.put("locks/leader", "me", { lease: "-2" });
  const page = await openAt(t, { view: "leases" });
  await page.see("fffffffffffffffe");
  await page.inspect("leases");
  await page.getByText("fffffffffffffffe").click();
  await page.see("locks/leader");
  await page.press("Revoke, and delete 1 key");
  await until("the key is gone", async () => !(await store.get("locks/leader")));
});

test("a change is found by its time, looked at, and undone", async (t) => {
  const key = "/apisix/routes/orders";
  const page = await open(t, served.link, { timezoneId: "UTC" });
  const old = await store.text(key);
  const calm = await store.put("mark", "");
  const noted = await until("the revision has a time", async () => (await page.api("times", { revisions: [calm] }))[0]);
  const moment = Math.ceil(noted / 1000) * 1000;
  await until("that second is over", () => Date.now() > moment);
  await store.put(key, old.replace("30", "3"));
  await store.call("kv/deleterange", { key: base64("/apisix/routes/cart") });
  await store.put("/apisix/routes/debug", "{}");
  const choose = async () => (
    await page
      .getByLabel("Time", { exact: true })
      .fill(new Date(moment).toISOString().slice(0, 19).replace(/:00$/, "")),
    page.press("Go")
  );

  await page.visit({ view: "keys", key });
  await page.getByRole("link", { name: "Compare" }).click();
  await page.see("30", ".cm-merge-a");
  await page.inspect("versions");
  await page.press("Go to a moment");
  await choose();
  await page.see(`As of revision ${calm}`);
  await page.row("cart").waitFor();
  assert.equal((await page.row("debug").count()) + (await page.getByRole("button", { name: "Edit" }).count()), 0);
  await page.inspect("past");

  await page.visit({ view: "changes", folder: "/apisix/" });
  await page.getByRole("button", { name: /^revision/ }).click();
  await choose();
  await until("three changes are listed", async () => (await page.locator("tbody tr").count()) === 3);
  await page.press(key);
  await page.locator(".cm-changedText").first().waitFor();
  await page.inspect("changes");
  await page.press("Undo all of these");
  await store.put("/apisix/routes/debug", "somebody needs it");
  await page.getByLabel("Type 3 to confirm").fill("3");
  await page.press("Undo");
  await page.see("2 done, 1 skipped.");
  assert.deepEqual(await Promise.all(["orders", "cart", "debug"].map((name) => store.text("/apisix/routes/" + name))), [
    old,
    old,
    "somebody needs it",
  ]);
});

test("a phone shows the whole key of a deletion, and all buttons in the first row", async (t) => {
  const key = "/checkout/sessions/7f3c9a1e-5b42-4d86-9c07-e21f6a8b3d54/cart";
  await store.put(key, "two books");
  await store.call("kv/deleterange", { key: base64(key) });
  const page = await open(t, served.link, { viewport: { width: 390, height: 760 } });
  await page.visit({ cluster: "production/checkout-orders", view: "changes", folder: "/checkout/" });
  const name = await page.getByRole("button", { name: key }).first().boundingBox();
  assert.ok(name.x + name.width <= 390, "the key is cut off");
  const brand = await page.locator(".brand").boundingBox();
  const logOut = await page.getByRole("button", { name: "Log out" }).boundingBox();
  assert.ok(logOut.y < brand.y + brand.height, "Log out has a row of its own");
  await page.press(key);
  await page.see("Deleted", ".captions");
  await page.inspect("phone");
});

test("a version is put back", async (t) => {
  const page = await openAt(t, { view: "keys", key: "greeting" });
  await page.press("Revert");
  await page.press("Save");
  await until("it is back", async () => (await store.text("greeting")) === "hello");
});

test("a compacted revision has its own words, and a way on", async (t) => {
  await store.call("kv/compaction", { revision: await store.put("mark", "") });
  const page = await openAt(t, { view: "keys", key: "greeting", at: 3 });
  await page.see("That revision has been compacted");
  await page.getByRole("link", { name: "Back to now" }).first().click();
  await page.see("Older versions have been compacted");
  await page.row("greeting").waitFor();
});

test("a folder of a million keys opens, scrolls and is measured", async (t) => {
  const name = (at) => "/million/" + String(at).padStart(7, "0");
  for (let at = 0; at < 1e6; at += 5000)
    await store.putAll(
      Array.from({ length: 5000 }, (_, index) => name(at + index)),
      "0123456789",
    );
  const page = await openAt(t, { view: "keys", folder: "/" });
  await page.see("1,000,000", ".tree");
  const began = Date.now();
  await page.row("million/").click();
  await page.row("0000000").waitFor();
  t.diagnostic(`the first row took ${Date.now() - began} ms`);
  await until(
    "a later page is loaded",
    async () => (
      await page.locator(".tree").evaluate((tree) => (tree.scrollTop += 500)),
      page.row(/00003\d\d/).count()
    ),
  );
  await page.visit({ view: "keys", key: name(987_654) });
  await page.locator("[aria-selected=true]", { hasText: "0987654" }).waitFor();
  assert.ok((await page.getByRole("treeitem").count()) < 60);
  await page.inspect("million");
  await store.put(name(987_654), "changed");
  await page.visit({ view: "changes", key: name(987_654) });
  await page.see("Changed", "tbody");
  await page.press(name(987_654));
  await page.press("Undo this change");
  await page.press("Undo");
  await page.see("1 done, 0 skipped.");
  await page.press("Close");
  await page.visit({ view: "usage", folder: "/" });
  await page.see("≈ 24.8 MiB");
});
