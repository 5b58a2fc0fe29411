/** The parameter and wrapping constraints of the rules that share a path. */
import { isDeepStrictEqual } from 'node:util';

/** @import {Request, Rule} from './rules.mjs' */

/** @import {AsVault} from './differences.mjs' */

/** Of several bounds, the smallest counts. 0 is none. @param {Rule[]} merged @param {Request} request @param {AsVault} asVault */
export function meetsWrapping(merged, { wrap }, asVault) {
  const ttl = wrap === 0 && !asVault.zeroWrappingTtl ? undefined : wrap;
  const [min, max] = ['minWrap', 'maxWrap'].map((key) => merged.map((rule) => rule[key]).filter(Boolean));
  return (min.length === 0 || ttl >= Math.min(...min)) && (max.length === 0 || ttl <= Math.min(...max));
}

function isMatch(entry, value, asVault) {
  if (typeof entry === 'number' && asVault.numbers) return false;
  const isGlob = typeof entry === 'string' && entry.endsWith('*') && !(entry === '*' && asVault.loneStar);
  return isGlob ? typeof value === 'string' && value.startsWith(entry.slice(0, -1)) : isDeepStrictEqual(entry, value);
}

const itemsOf = (value) => (typeof value === 'string' ? value.split(',').filter(Boolean) : [value].flat());

function allows(entries, value, asVault) {
  const isListed = (item) => entries.some((entry) => isMatch(entry, item, asVault));
  const hasItems = asVault.allowedItems || (Array.isArray(value) && value.length > 0);
  return isListed(value) || (hasItems && itemsOf(value).every(isListed));
}

function denies(entries, value, asVault) {
  const isSpelledAs = (entry, item) =>
    !asVault.deniedSpellings && !Array.isArray(entry) && String(entry) === String(item);
  const items = [value, ...itemsOf(value).flat(asVault.deniedSpellings ? 0 : Infinity)];
  return items.some((item) => entries.some((entry) => isMatch(entry, item, asVault) || isSpelledAs(entry, item)));
}

/** @param {Rule[]} merged @param {Request} request @param {AsVault} asVault */
export function meetsParameters(merged, { operation, data = {} }, asVault) {
  if (!['read', 'create', 'update', 'patch'].includes(operation)) return true;
  const lists = (key, name) => merged.map((rule) => rule[key]?.[name]).filter(Boolean);
  const covers = (key, name, test) =>
    lists(key, name).some((list) => list.length === 0) || test(lists(key, name).flat(), data[name], asVault);
  const isDenied = (name) => lists('denied', '*').length > 0 || covers('denied', name, denies);
  const isAllowed = (name) =>
    lists('allowed', name).length > 0
      ? covers('allowed', name, allows)
      : lists('allowed', '*').length > 0 || !merged.some((rule) => rule.allowed);
  return (
    merged.flatMap((rule) => rule.required ?? []).every((name) => name in data) &&
    Object.keys(data).every((name) => isAllowed(name) && !isDenied(name))
  );
}
