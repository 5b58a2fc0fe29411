import { IMPORT_BYTES_MAX } from './import-file.ts';
import type { Format } from './import-file.ts';
import type { Values } from './store.ts';

/** A secret as a file. */
export interface Exported {
  readonly text: string;
  /** What an import of the text would not restore, as sentences without values. Empty if it restores everything. */
  readonly losses: readonly string[];
}

const ENV_NAME = /^[\p{L}\p{N}_.-]+$/u;

/** Single quotes mean the same to shells and loaders. In double quotes, all that a shell would expand is escaped. */
const envString = (text: string): string =>
  /['\r]/.test(text) ? `"${text.replaceAll(/[\\"$`]/g, '\\$&').replaceAll('\r', '\\r')}"` : `'${text}'`;

function writeDotenv(values: Values): Exported {
  const lines: string[] = [];
  const losses: string[] = [];
  for (const [key, value] of Object.entries(values)) {
    const name = JSON.stringify(key);
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    if (!ENV_NAME.test(key)) {
      losses.push(`${name} is left out: a name in .env has only letters, digits, "_", "." and "-".`);
    } else if (text.includes('\0') || /\p{Surrogate}/u.test(text)) {
      losses.push(`${name} is left out: .env cannot hold a NUL character or invalid Unicode.`);
    } else {
      if (typeof value !== 'string') losses.push(`${name} becomes a string: .env has no other types.`);
      lines.push(`${key}=${envString(text)}\n`);
    }
  }
  return { text: lines.join(''), losses };
}

/** JSON that is valid YAML too, which rejects these characters or reads them as line breaks. */
const jsonOf = (value: unknown): string =>
  JSON.stringify(value, undefined, 2).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

const PLAIN_KEY = /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z_][\w.-]*$/i;
/** YAML allows 1,024 characters in a key that has no "?" before it. */
const IMPLICIT_KEY_MAX = 1000;

/** Values are written as JSON: no YAML version reads a string as another type, and numbers keep their digits. */
function writeYaml(values: Values): Exported {
  const lines = Object.entries(values).map(([key, value]) => {
    const name = PLAIN_KEY.test(key) ? key : jsonOf(key);
    return `${name.length > IMPLICIT_KEY_MAX ? `? ${name}\n` : name}: ${jsonOf(value).replaceAll('\n', '\n  ')}\n`;
  });
  return { text: `---\n${lines.join('')}`, losses: [] };
}

const writeJson = (values: Values): Exported => ({ text: `${jsonOf(values)}\n`, losses: [] });

/** The inverse of `parseImport`. */
export function exportValues(values: Values, format: Format): Exported {
  const { text, losses } = { '.env': writeDotenv, JSON: writeJson, YAML: writeYaml }[format](values);
  const limits = [
    Object.keys(values).length === 0 && 'The secret has no keys, so there is nothing to import.',
    format !== '.env' && Object.hasOwn(values, '') && 'A key has an empty name, which the import rejects.',
    new Blob([text]).size > IMPORT_BYTES_MAX && 'The file is larger than the 1 MiB that the import accepts.',
  ];
  return { text, losses: [...losses, ...limits.filter((limit) => limit !== false)] };
}
