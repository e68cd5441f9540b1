// The bundle is checked in, so that building Kvorum needs no Node. ConsoleIT compares it with a fresh build.
export default {
  base: "./",
  build: {
    outDir: "../src/main/resources/io/kvorum/console/page",
    emptyOutDir: true,
    modulePreload: { polyfill: false },
    license: { fileName: "assets/licenses.txt" },
  },
};
