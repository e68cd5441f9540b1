// Who sees what, and what happens when something goes away. ConsoleServerTest has the rules that need no store.
import assert from "node:assert/strict";
import { after, describe, before, test } from "node:test";
import { base64, folder, open, startConsole, startStore, stopAll, until } from "./setup.js";

after(stopAll);

async function enableUsers(store) {
  for (const name of ["root", "team", "guessed"]) {
    await store.call("auth/user/add", { name, password: name + "-password" });
    await store.call("auth/role/add", { name });
    await store.call("auth/user/grant", { user: name, role: name });
  }
  for (const [permType, key, end] of [
    ["READ", "/teams/a/", "/teams/a0"],
    ["READWRITE", "/teams/a/own/", "/teams/a/own0"],
    ["READ", "motto", ""],
  ]) {
    await store.call("auth/role/grant", { name: "team", perm: { permType, key: base64(key), range_end: base64(end) } });
  }
  await store.call("auth/enable");
  store.token = (await store.call("auth/authenticate", { name: "root", password: "root-password" })).token;
}

for (const [product, program] of [
  ["Kvorum", undefined],
  ["etcd", ["etcd"]],
]) {
  describe(product + " with users", () => {
    let store, served;

    before(async () => {
      store = await startStore({ program });
      // The chart starts it like this for a cluster whose values are silent about TLS.
      const certs = ["--optional-certs", "--cacert", folder + "/none"];
      served = await startConsole("--endpoints", store.url, "--store-login", ...certs);
    });

    test("nobody logs in while the store has no users", async (t) => {
      const page = await open(t, served.link);
      await page.logIn("root", "anything");
      await page.see("This store has no users");
      assert.equal((await page.api("children")).error, "LOGIN_NEEDED");
      await store.putAll(["/teams/a/plan", "/teams/a/own/note", "/teams/b/plan", "motto", "other"], "first");
      await enableUsers(store);
    });

    test("a restricted user sees their keys, their past, and no error", async (t) => {
      const page = await open(t, served.link);
      await page.inspect("login");
      await page.logIn("team", "team-password");
      await page.see("1 of 1 voters is healthy");
      await page.see("Requests per second");
      await page.visit({ view: "keys" });
      await page.see("3 keys");
      await page.visit({ view: "keys", key: "/teams/a/plan" });
      await page.see("first", ".cm-content");
      await page.row("plan").waitFor();
      assert.deepEqual(await page.locator(".tree .name").allInnerTexts(), [
        "/",
        "teams/",
        "a/",
        "own/",
        "plan",
        "motto",
      ]);
      assert.equal(await page.getByRole("button", { name: "Edit" }).count(), 0);
      assert.equal((await page.api("save", { key: "/teams/a/new", value: "" })).error, "DENIED");
      assert.equal((await page.api("key", { key: "other" })).error, "DENIED");
      await store.putAll(["/teams/a/own/note", "/teams/b/plan"], "second");
      await page.visit({ view: "changes" });
      await until("the change is listed", async () =>
        (await page.locator("tbody tr").first().innerText()).includes("Changed"),
      );
      assert.doesNotMatch(await page.locator("main").innerText(), /teams\/b/);
      assert.equal(await page.getByText("etcd does not record when").count(), program ? 1 : 0);
      await page.inspect("restricted-" + product);
      // A button that moved when the values arrive would lose a click.
      let release;
      const released = new Promise((resolve) => (release = resolve));
      await page.route("**/api/key", (route) => released.then(() => route.continue()));
      await page.press("/teams/a/own/note");
      const undo = page.getByRole("button", { name: "Undo this change" });
      const place = await undo.boundingBox();
      release();
      await page.see("second", ".cm-content");
      assert.deepEqual(await undo.boundingBox(), place);
      await page.press("Undo this change");
      await page.press("Undo");
      await page.see("1 done");
      assert.deepEqual([await store.text("/teams/a/own/note"), await store.text("/teams/b/plan")], ["first", "second"]);
      assert.equal(served.audit().at(-1).user, "team");
      await page.press("Close");
      // A busy member's listing ends after its first child.
      await page.route("**/api/children", async (route) => {
        const json = await (await route.fetch()).json();
        await route.fulfill({
          json: { ...json, children: json.children.slice(0, 1), next: json.children[1]?.key ?? json.next },
        });
      });
      for (const [view, text] of [
        ["usage", "motto"],
        ["leases", "There are no leases"],
      ]) {
        await page.visit({ view });
        await page.see(text);
        assert.equal(await page.getByRole("alert").count(), 0);
      }
    });

    test("a wrong name and a wrong password get one answer, and guessing is stopped", async (t) => {
      const page = await open(t, served.link);
      const attempt = (user, password) => page.api("login", { user, password });
      const unknown = await attempt("nobody", "x");
      for (let count = 0; count < 5; count++) assert.deepEqual(await attempt("guessed", "x"), unknown);
      await page.logIn("guessed", "guessed-password");
      await page.see("Too many attempts");
    });

    test("a session outlives a restart of the member, but not logging out", async (t) => {
      const page = await open(t, served.link);
      await page.logIn("root", "root-password");
      await page.visit({ view: "keys", key: "other" });
      await page.see("first", ".cm-content");
      await store.members[0].stop();
      await page.see("The members do not answer");
      store.restart(0);
      await until("the page recovers", async () => (await page.getByRole("alert").count()) === 0);
      assert.equal((await page.api("key", { key: "other" })).value, "first");
      assert.deepEqual(await page.evaluate(() => [document.cookie, localStorage.length, sessionStorage.length]), [
        "",
        0,
        0,
      ]);
      await page.press("Log out");
      await page.see("Log in as a user of the store");
    });
  });
}

describe("three members without an operator", () => {
  let store;
  before(async () => (store = await startStore({ size: 3 })));

  test("the overview finds all members from one, and shows one that goes away", async (t) => {
    const page = await open(t, (await startConsole("--endpoints", store.url)).link);
    await page.see("3 of 3 voters are healthy. The store tolerates 1 failure.");
    await page.see("Leader", ".members");
    await store.members[2].stop();
    await page.see("2 of 3 voters are healthy. The next failure would stop the store.");
    await page.see("It does not answer");
    await page.inspect("endpoints");
  });

  test("hidden values need a request, and a read-only console changes nothing", async (t) => {
    await until("it is written", () => store.put("/registry/secrets/db", "hunter2"));
    const served = await startConsole("--endpoints", store.url, "--read-only");
    const page = await open(t, served.link);
    assert.doesNotMatch(page.url(), /token/);
    assert.equal((await page.api("key", { key: "/registry/secrets/db" })).value, null);
    await page.visit({ view: "keys", key: "/registry/secrets/db" });
    await page.press("Show it");
    await page.see("hunter2");
    await until("it is logged", () => served.audit().some((each) => each.kind === "reveal"));
    assert.equal(await page.getByRole("button", { name: /Edit|Delete|New key/ }).count(), 0);
    for (const name of ["save", "bulkEdit", "revoke", "perform"])
      assert.equal((await page.api(name, { key: "a" })).error, "READ_ONLY");
    await page.context().clearCookies();
    await page.see("your session has ended");
    await page.goto(served.link);
    await page.see("voters are healthy");
    // The page loads the code of its plots late, and needs the console for that.
    await page.locator("figure canvas").first().waitFor();
    await served.stop();
    await page.see("The console does not answer");
  });
});
