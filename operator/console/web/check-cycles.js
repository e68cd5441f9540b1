// Fails if the files of src import each other in a cycle. Imports of types count too, which the bundler never sees.
import { readdirSync, readFileSync } from "node:fs";
import { parse } from "node:path";

const unvisited = new Map(readdirSync("src").map((file) => [parse(file).name, readFileSync("src/" + file, "utf8")]));

function visit(name, path) {
  if (path.includes(name)) {
    console.error("import cycle: " + [...path.slice(path.indexOf(name)), name].join(" -> "));
    process.exitCode = 1;
  }
  const source = unvisited.get(name) ?? "";
  unvisited.delete(name);
  for (const [, file] of source.matchAll(/(?:from |import[ (])"\.\/(.+?)"/g)) visit(parse(file).name, [...path, name]);
}

for (const name of unvisited.keys()) visit(name, []);
