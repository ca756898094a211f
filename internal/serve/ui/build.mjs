// Builds the files that the binary embeds, each compressed with gzip. The output directory defaults to dist.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const outdir = process.argv[2] ?? "dist";
const { metafile, outputFiles } = await build({
  entryPoints: ["src/index.html", "src/icon.svg", { in: "src/main.tsx", out: "page" }, { in: "src/style.css", out: "page" }],
  loader: { ".html": "copy", ".svg": "copy" },
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2023",
  metafile: true,
  write: false,
  outdir,
});

mkdirSync(outdir, { recursive: true });
for (const { path, contents } of outputFiles) {
  writeFileSync(`${path}.gz`, gzipSync(contents, { level: 9 }));
}

// The libraries' licenses must be distributed with them.
const inputs = Object.values(metafile.outputs).flatMap((output) => Object.keys(output.inputs));
const libraries = new Set(inputs.flatMap((file) => file.match(/^node_modules\/((?:@[^/]+\/)?[^/]+)/)?.[1] ?? []));
const licences = [...libraries].sort().map((name) => {
  const file = readdirSync(`node_modules/${name}`).find((file) => /^licen[cs]e/i.test(file));
  return `${name}\n\n${readFileSync(`node_modules/${name}/${file}`, "utf8").trim()}\n`;
});
writeFileSync(`${outdir}/licences.txt.gz`, gzipSync(licences.join("\n\n"), { level: 9 }));
