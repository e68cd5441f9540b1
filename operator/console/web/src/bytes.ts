// A key or value is a string with one character for each byte. Such strings sort as the store's keys do.

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const toArray = (bytes: string) => Uint8Array.from(bytes, (each) => each.charCodeAt(0));

export function encode(text: string): string {
  return Array.from(new TextEncoder().encode(text), (each) => String.fromCharCode(each)).join("");
}

/** The text of the bytes, or null if they are not UTF-8. */
export function decode(bytes: string): string | null {
  try {
    return strict.decode(toArray(bytes));
  } catch {
    return null;
  }
}

const hexOf = (byte: string) => byte.charCodeAt(0).toString(16).padStart(2, "0");

/** A key for people. Bytes that are not UTF-8, or that would hide or reorder others, are written as \xNN. */
export function show(key: string): string {
  return key.replace(
    /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|\\/g,
    (part) => {
      const text = decode(part);
      if (text === "\\") return "\\\\";
      return text === null || /[\p{C}\p{Z}]/u.test(text) ? [...part].map((byte) => "\\x" + hexOf(byte)).join("") : text;
    },
  );
}

/** The reverse of `show`. */
export function parse(shown: string): string {
  return encode(shown).replace(/\\(\\|x([0-9a-f]{2}))/gi, (_, __, hex) =>
    hex ? String.fromCharCode(parseInt(hex, 16)) : "\\",
  );
}

export function toHex(bytes: string): string {
  return Array.from(bytes, (byte, at) => (at === 0 ? "" : at % 16 ? " " : "\n") + hexOf(byte)).join("");
}

/** The reverse of `toHex`, or null if the text is not pairs of digits. */
export function fromHex(text: string): string | null {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) return null;
  return digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}

/** The first key after all that have the prefix; empty if there is none. */
export function endOfPrefix(prefix: string): string {
  const stem = prefix.replace(/\xff+$/, "");
  return stem && stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
}

/** The folders that lead to a key, from the root on. */
export function foldersOf(key: string, separator: string): string[] {
  const folders = [""];
  for (let at = separator ? key.indexOf(separator) : -1; at >= 0; at = key.indexOf(separator, at + separator.length)) {
    folders.push(key.slice(0, at + separator.length));
  }
  return folders;
}

export function isJson(text: string): boolean {
  try {
    return typeof JSON.parse(text) === "object";
  } catch {
    return false;
  }
}

/** Indents JSON without parsing its numbers, which would round the large ones. */
export function indentJson(text: string): string {
  let depth = 0;
  const line = () => "\n" + "  ".repeat(Math.min(depth, 40));
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*}|\[\s*]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return (depth++, token + line());
    if (token === "}" || token === "]") return (depth--, line() + token);
    return token === "," ? token + line() : token === ":" ? ": " : token.trim();
  });
}
