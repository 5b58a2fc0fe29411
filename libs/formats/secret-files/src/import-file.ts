import { NotTextError, decodeText } from '@coffer/kernel/decode-text';
import { describeInvalidJson } from '@coffer/kernel/json-file';
import { NESTED_TOO_DEEPLY, isNestedTooDeeply } from '@coffer/kernel/nesting';
import { parseDocument, visit } from 'yaml';
import type { YAMLError } from 'yaml';
import { parseDotenv } from './dotenv.ts';
import { hasDuplicateKey, parseExact } from './json-values.ts';
import { ImportError } from './import-error.ts';
import type { Values } from './values.ts';

export const FORMATS = ['.env', 'JSON', 'YAML'] as const;
export type Format = (typeof FORMATS)[number];

/** The largest file that can be imported. */
export const IMPORT_BYTES_MAX = 1 << 20;

/** The text of a file in UTF-8, or in UTF-16, as PowerShell writes it. @throws ImportError */
export function decodeFile(bytes: Uint8Array): string {
  if (bytes.length > IMPORT_BYTES_MAX) throw new ImportError('The file is larger than 1 MiB.');
  try {
    return decodeText(bytes);
  } catch (error) {
    throw error instanceof NotTextError ? new ImportError(`The file cannot be read: ${error.message}.`) : error;
  }
}

/** As `decodeFile`, for an upload. @throws ImportError */
export const readTextFile = async (file: Blob): Promise<string> =>
  decodeFile(new Uint8Array(await file.slice(0, IMPORT_BYTES_MAX + 1).arrayBuffer()));

/** By the file's extension, or else by the first line that is not a comment. */
export function detectFormat(text: string, fileName = ''): Format {
  if (/\.json$/i.test(fileName)) return 'JSON';
  if (/\.ya?ml$/i.test(fileName)) return 'YAML';
  const first = /^[^\S\r\n]*([^\s#].*)/m.exec(text)?.[1] ?? '';
  if (/^[[{]/.test(first)) return 'JSON';
  return /^(export\s+)?[^\s=]+\s*=/.test(first) || !/^(---|%YAML)|:(\s|$)/.test(first) ? '.env' : 'YAML';
}

/** The keys and values in a text; at least one. @throws ImportError */
export function parseImport(source: string, format: Format): Values {
  const text = source.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const nul = text.split('\n').findIndex((line) => line.includes('\0'));
  if (nul >= 0)
    throw new ImportError(
      `Line ${String(nul + 1)} has a NUL byte. Save the file as UTF-8, with binary values in base64.`,
    );
  const parsed = { '.env': parseDotenv, JSON: parseJson, YAML: parseYaml }[format](text);
  if (typeof parsed !== 'object' || parsed === null || Object.getPrototypeOf(parsed) !== Object.prototype)
    throw new ImportError('Expected keys with values, not a list or a single value.');
  if (Object.keys(parsed).length === 0) throw new ImportError('There are no keys to import.');
  if (Object.hasOwn(parsed, '')) throw new ImportError('A key has an empty name.');
  if (isNestedTooDeeply(parsed)) throw new ImportError(`The values are ${NESTED_TOO_DEEPLY}.`);
  return parsed as Values;
}

const lineOf = ({ linePos }: YAMLError): string => `Line ${String(linePos?.[0].line ?? 1)}`;

function parseJson(text: string): unknown {
  try {
    if (!hasDuplicateKey(text)) return parseExact(text);
  } catch (error) {
    if (error instanceof RangeError) throw new ImportError(`The JSON is ${NESTED_TOO_DEEPLY}.`);
    throw new ImportError(`The text is ${describeInvalidJson(text)}.`);
  }
  // JSON.parse silently keeps the last of two equal keys. JSON is YAML too, and that parser finds the line.
  const duplicate = parseDocument(text).errors.find(({ code }) => code === 'DUPLICATE_KEY');
  throw new ImportError(duplicate ? `${lineOf(duplicate)}: a key is defined twice.` : 'A key is defined twice.');
}

const YAML_REASONS: Partial<Record<YAMLError['code'], string>> = {
  DUPLICATE_KEY: 'a key is defined twice.',
  MULTIPLE_DOCS: 'a second YAML document starts here. Import one at a time.',
  RESOURCE_EXHAUSTION: 'the values are nested too deeply.',
  TAB_AS_INDENT: 'YAML must be indented with spaces, not tabs.',
  TAG_RESOLVE_FAILED: 'YAML tags are not supported. Put a value that starts with ! in quotes.',
};

const JSON_LITERAL = /^(true|false|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)$/;

function parseYaml(text: string): unknown {
  const document = parseDocument(text, { schema: 'core', merge: true, resolveKnownTags: false, stringKeys: true });
  const [problem] = [...document.errors, ...document.warnings];
  if (problem)
    throw new ImportError(
      `${lineOf(problem)}: ${YAML_REASONS[problem.code] ?? 'invalid YAML. Check indentation and quotes.'}`,
    );
  visit(document, {
    // A PIN such as 0123 or a key such as 0x1F must keep its digits: what JSON would spell differently stays text.
    Scalar(_, scalar) {
      const { value, source = '', anchor } = scalar;
      if (anchor !== undefined && value === null)
        throw new ImportError('A YAML anchor has no value. Put a value that starts with & in quotes.');
      if (typeof value === 'number' || typeof value === 'boolean')
        scalar.value = JSON_LITERAL.test(source) ? parseExact(source) : source;
    },
  });
  try {
    return parseExact(JSON.stringify(document.toJS() ?? {}));
  } catch {
    throw new ImportError('A YAML alias cannot be resolved. Put a value that starts with * in quotes.');
  }
}
