// The plan is stored in the URL, so links are self-contained and the sidecar keeps no state. Long plans are compressed.
import { href } from "../address";
import type * as api from "../api";
import { Refusal } from "../server";

/** The largest plan that a sidecar accepts. */
const maxBytes = 4 << 20;
const readable = 400;
const tooLarge = () => new Refusal(413, "The plan is larger than 4 MiB; split it into smaller plans");

export async function addressOf(plan: api.Change[]): Promise<string> {
  const text = JSON.stringify(plan);
  if (text.length <= readable) return href("whatif", { plan: plan.length ? text : undefined });
  if (text.length > maxBytes) throw tooLarge();
  const packed = await new Response(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate"))).arrayBuffer();
  return href("whatif", { plan: btoa(Array.from(new Uint8Array(packed), (byte) => String.fromCharCode(byte)).join("")) });
}

export async function planOf(parameter = "[]"): Promise<api.Change[]> {
  try {
    const plan: api.Change[] = JSON.parse(parameter.startsWith("[") ? parameter : await unpack(parameter));
    if (plan.every((change) => typeof change.kind === "string")) return plan;
  } catch {} // every failure gets the same advice
  throw new Refusal(400, "This link does not contain a valid plan; it may have been truncated");
}

function unpack(text: string): Promise<string> {
  let bytes = 0;
  const limit = new TransformStream<Uint8Array>({
    transform(chunk, out) {
      bytes += chunk.length;
      if (bytes > maxBytes) throw tooLarge();
      out.enqueue(chunk);
    },
  });
  const packed = new Blob([Uint8Array.from(atob(text), (c) => c.charCodeAt(0))]);
  return new Response(packed.stream().pipeThrough(new DecompressionStream("deflate")).pipeThrough(limit)).text();
}

/** Decodes a file, which PowerShell may have written as UTF-16. The sidecar parses the text as the command line would. */
export async function reassignment(file: File): Promise<api.Change> {
  if (file.size > maxBytes) throw tooLarge();
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = bytes[0] === 0xff || bytes[1] === 0 ? "utf-16le" : bytes[0] === 0xfe || bytes[0] === 0 ? "utf-16be" : "utf-8";
  return { kind: "reassign", plan: new TextDecoder(encoding).decode(bytes) };
}
