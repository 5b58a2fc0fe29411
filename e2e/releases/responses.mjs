/** Compares this build's responses with those of a release. */
import { placeholder } from '../conformance/placeholders.mjs';

/** Not compared: a warning may go away, and the labels in `sys/metrics` depend on the last ten seconds. */
const VARYING = /\.warnings$|^body\.(Counters|Gauges|Samples)\[\]\.Labels\./;

export const typeOf = (value) => (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value);

/** @returns {Record<string, string[]>} the types by path. The items of an array, and generated keys, share a path. */
export function fieldsOf(body, variables = {}) {
  const fields = Object.create(null);
  const visit = (value, path) => {
    if (VARYING.test(path)) return;
    const type = typeOf(value);
    fields[path] = [...new Set([...(fields[path] ?? []), type])].sort();
    if (type === 'array') for (const item of value) visit(item, `${path}[]`);
    if (type !== 'object') return;
    for (const [name, member] of Object.entries(value)) visit(member, `${path}.${placeholder(name, variables)}`);
  };
  if (body !== undefined) visit(body, 'body');
  return fields;
}

const isWithin = (path, parent) => path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);

/**
 * New fields are no change, nor is a value in place of null. A value counts only where the release returned the
 * recorded one: the others may differ on every run.
 *
 * @returns {string[]} what a client of the release would notice
 */
export function changesOf(before, after) {
  if (before.status !== after.status) return [`status ${before.status} -> ${after.status}`];
  const changes = new Map();
  const add = (path, change) => {
    if (!changes.keys().some((parent) => isWithin(path, parent))) changes.set(path, `${path} ${change}`);
  };
  for (const [path, types] of Object.entries(before.fields)) {
    const now = after.fields[path];
    if (!now) add(path, 'removed');
    else if (`${types}` !== 'null' && `${types}` !== `${now}`) add(path, `${types.join('|')} -> ${now.join('|')}`);
  }
  for (const { path, expected, actual } of after.deviations) {
    if (expected === null || before.deviations.some((own) => own.path === '' || isWithin(path, own.path))) continue;
    add(`body.${path}`, `${JSON.stringify(expected)} -> ${JSON.stringify(actual)}`);
  }
  return [...changes.values()];
}
