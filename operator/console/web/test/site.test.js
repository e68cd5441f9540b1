// The manual's site, which `./kvorum docs` must have built. It is tested here because this is where the browser is.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createReadStream, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join, resolve } from "node:path";
import { after, test } from "node:test";
import { KVORUM, open, stopAll, until } from "./setup.js";

const SITE = resolve(KVORUM, "../target/docs");
const server = createServer((request, response) =>
  createReadStream(join(SITE, request.url))
    .on("error", () => response.writeHead(404).end())
    .pipe(response),
);
await once(server.listen(0, "127.0.0.1"), "listening");
const link = (path) => `http://127.0.0.1:${server.address().port}/${path}`;
after(() => stopAll().then(() => server.close()));

test("the copy button leaves out prompts and output", async (t) => {
  const page = await open(t, link("use/http/index.html"), { permissions: ["clipboard-read"] });
  const block = page.locator(".language-console").first();
  await block.getByTitle("Copy to clipboard").click();

  const copied = await until("the clipboard is filled", () => page.evaluate(() => navigator.clipboard.readText()));
  assert.equal(copied, await block.getAttribute("data-copy"));
  assert.ok((await block.innerText()).startsWith("$ " + copied.split("\n")[0]));
});

test("no table is cut off on a laptop's screen", async (t) => {
  const viewport = { width: 1366, height: 768 };
  const page = await open(t, link("run/resources/index.html"), { viewport });
  // All pages have one layout, so it is enough to swap the article. Loading each page would take a minute.
  const tooWide = [];
  for (const path of readdirSync(SITE, { recursive: true }).filter((path) => path.endsWith(".html"))) {
    const widths = await page.locator("article").evaluate(
      (article, html) => {
        article.innerHTML = html.match(/<table>.*?<\/table>/gs)?.join("") ?? "";
        return [...article.children].map((table) => table.scrollWidth - table.clientWidth);
      },
      readFileSync(join(SITE, path), "utf8"),
    );
    tooWide.push(...widths.filter((pixels) => pixels > 0).map((pixels) => `${path}: by ${pixels} px`));
  }
  assert.deepEqual(tooWide, []);
});
