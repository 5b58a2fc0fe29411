import { ApiError } from '../api/api-error.ts';
import { resourcesOf } from './api-document.ts';
import type { ApiDocument, FieldSchema, FormField } from './api-document.ts';
import { labelOf } from './labels.ts';
import { isList } from './layouts/object-kind.ts';
import type { ObjectKind } from './layouts/object-kind.ts';
import { listItems } from './list-items.ts';
import { typedJson } from './typed-json.ts';

/** `lines` is a list with one item per line; `blocks` a list of multi-line texts, such as SQL statements. */
type Format = 'text' | 'multiline' | 'boolean' | 'number' | 'duration' | 'lines' | 'blocks' | 'json';

/** One field of an object, as a form edits it: as text. */
export interface Setting {
  readonly name: string;
  readonly label: string;
  readonly description: string;
  readonly format: Format;
  /** Write-only. */
  readonly isSecret: boolean;
  readonly isRequired: boolean;
  readonly choices: readonly string[] | undefined;
  /** The server's default, as text. */
  readonly fallback: string;
  /** What clears it. */
  readonly empty: unknown;
}

export interface SettingGroup {
  readonly title: string;
  readonly settings: readonly Setting[];
  /** Collapsed at first. */
  readonly isAdvanced: boolean;
}

/** Between the items of a `blocks` text: the ASCII record separator. */
export const BLOCK_END = '\u001e';

/** Tells a path that replaces its object to keep the secrets that the write omits. */
export const KEEP_SECRETS = 'keep_stored_secrets';

/** Strings that hold PEM, JSON, YAML or LDIF. */
const MULTILINE =
  /(certificate|_cert|_pem|_ca|(client|private|certificate)_key|pem_bundle|_json|_ldif|_document|_rules|_selector|^credentials|^bindings)$/;
const EMPTY: Readonly<Record<string, unknown>> = { boolean: false, integer: 0, number: 0, array: [], object: {} };

function formatOf(name: string, { type, format, items, 'x-vault-displayAttrs': display }: FieldSchema): Format {
  if (format === 'duration') return 'duration';
  if (type === 'boolean') return 'boolean';
  if (type === 'integer' || type === 'number') return 'number';
  if (type === 'object' || (type === 'array' && items?.type !== 'string')) return 'json';
  if (type === 'array') return display?.editType === 'textarea' ? 'blocks' : 'lines';
  return display?.editType !== undefined || MULTILINE.test(name) ? 'multiline' : 'text';
}

export function settingOf({ name, schema, isRequired }: FormField): Setting {
  const format = formatOf(name, schema);
  return {
    name,
    label: labelOf(name),
    description: schema.description ?? '',
    format,
    isSecret: schema['x-vault-displayAttrs']?.sensitive ?? false,
    isRequired,
    choices: format === 'boolean' ? ['true', 'false'] : schema.enum?.map(String),
    fallback: textOf({ format }, schema.default),
    empty: format === 'duration' ? 0 : (EMPTY[schema.type ?? ''] ?? ''),
  };
}

/** The fields that the server declares for a kind of object. */
export function declaredFields(document: ApiDocument, mount: string, kind: ObjectKind): readonly FormField[] {
  const isIt = (template: string): boolean =>
    isList(kind)
      ? /\/\{\w+\}$/.test(template) && template.replace(/\{\w+\}$/, '') === kind.path
      : template === (kind.template ?? kind.path);
  return resourcesOf(document, mount).find(({ template }) => isIt(template))?.fields ?? [];
}

/** Every declared field, in the groups of the layout. */
export function groupsOf(fields: readonly FormField[], kind: ObjectKind): readonly SettingGroup[] {
  const all = fields
    .filter(({ name }) => name !== KEEP_SECRETS && !kind.omit?.includes(name))
    .map((field) => settingOf(field))
    .map((setting) => ({
      ...setting,
      label: kind.labels?.[setting.name] ?? setting.label,
      description: kind.descriptions?.[setting.name] ?? setting.description,
      isRequired: kind.required?.includes(setting.name) ?? false,
      choices: kind.choices?.[setting.name] ?? setting.choices,
    }));
  const named = new Set(Object.values(kind.groups).flat());
  const rest = all.filter(({ name }) => !named.has(name));
  return [
    ...Object.entries(kind.groups).map(([title, names]) => ({
      title,
      settings: names.flatMap((name) => all.filter((setting) => setting.name === name)),
      isAdvanced: false,
    })),
    { title: 'Token settings', settings: rest.filter(({ name }) => name.startsWith('token_')), isAdvanced: true },
    { title: 'Advanced settings', settings: rest.filter(({ name }) => !name.startsWith('token_')), isAdvanced: true },
  ].filter(({ settings }) => settings.length > 0);
}

function durationText(seconds: number): string {
  if (seconds === 0) return '';
  if (seconds % 3600 === 0) return `${String(seconds / 3600)}h`;
  return seconds % 60 === 0 ? `${String(seconds / 60)}m` : `${String(seconds)}s`;
}

/** A stored value as the form holds it. */
export function textOf({ format }: Pick<Setting, 'format'>, value: unknown): string {
  if (value === undefined || value === null) return '';
  if (format === 'duration' && typeof value === 'number') return durationText(value);
  // Some paths return a list as one comma-separated string.
  if (format === 'lines') return (Array.isArray(value) ? value : String(value).split(',')).join('\n');
  if (format === 'blocks' && Array.isArray(value)) return value.join(BLOCK_END);
  if (typeof value === 'object') return Object.keys(value).length === 0 ? '' : JSON.stringify(value, null, 2);
  return String(value);
}

/** Typed text as the API takes it. @throws ApiError 400 that names the setting */
export function valueOf({ name, format, label, empty }: Setting, text: string, storedText = ''): unknown {
  if (text === '') return empty;
  if (format === 'boolean') return text === 'true';
  if (format === 'lines') return listItems(name, text, storedText.split('\n'));
  if (format === 'blocks') return text.split(BLOCK_END).filter((block) => block.trim() !== '');
  if (format === 'number') {
    if (!/^\s*-?\d+(\.\d+)?\s*$/.test(text)) throw new ApiError(400, `${label}: expected a number`);
    return Number(text);
  }
  return format === 'json' ? typedJson(label, text) : text;
}

/** A text of the form, for reading. */
export function displayOf({ format }: Setting, text: string): string {
  if (format === 'boolean' && text !== '') return text === 'true' ? 'Yes' : 'No';
  if (format !== 'lines') return text.replaceAll(BLOCK_END, '\n\n');
  // Quotes tell one item with a comma from two items.
  return text
    .split('\n')
    .filter(Boolean)
    .map((item) => (item.includes(',') ? `"${item}"` : item))
    .join(', ');
}
