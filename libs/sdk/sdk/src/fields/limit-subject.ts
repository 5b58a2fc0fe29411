/* What a limit is about, whatever it is called: `bound_audiences` and `audience` both restrict the audience. */
import { wordsOfName } from '@coffer/kernel';
import type { Field } from './field.ts';
import { protectionOf } from './protections.ts';

/** The usual word for each group of words that name the same thing. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = Object.entries({
  ttl: 'ttls|lifetime|lease|increment|duration|validity|expir(y|es?|ation)|not after|delete version after',
  max: 'maximum',
  min: 'minimum',
  cidr: 'cidrs|ips?|networks?',
  user: 'principals?',
  tls: 'ssl(mode)?',
  deny: 'denied|disallowed|excluded?|(deny|black|block)list',
  dry: 'dry run|check (mode|only)|validate only|what if|noop|preview|simulate',
}).map(([word, others]) => [new RegExp(`\\b(${others})\\b`, 'g'), word]);

/** These say that a name is a limit, or give its unit, but not what it restricts. */
const QUALIFIERS = /^(token|bound|allow(ed|list)?|whitelist|permitted|valid|default|explicit|num|list|in|sec(ond)?s?)$/;

/** A name with one of these words asks for the opposite of the name without it. */
const NEGATIONS: readonly string[] = ['min', 'deny'];

/** The words of a name that say what it restricts: in the singular, sorted, and each once. */
export function subjectOf(name: string): readonly string[] {
  const usual = SYNONYMS.reduce((text, [others, word]) => text.replace(others, word), wordsOfName(name).join(' '));
  const words = usual.split(' ').filter((word) => word !== '' && !QUALIFIERS.test(word));
  return [...new Set(words.map((word) => word.replace(/ies$/, 'y').replace(/(?<!tl|s)s$/, '')))].sort();
}

/** A field, with the subject of its name. */
export interface Limit {
  readonly name: string;
  readonly declared: Field<unknown>;
  readonly subject: readonly string[];
}

/** Those of the limits that restrict what this name does. Deprecated names count only if there is no other. */
export function sameLimits<L extends Limit>(name: string, limits: readonly L[]): readonly L[] {
  const subject = subjectOf(name);
  const isSame = (limit: L): boolean =>
    limit.subject.length === subject.length && isPart(subject, limit.subject) && restricts(limit);
  return withoutDeprecated(limits.filter((limit) => limit.name === name || isSame(limit)));
}

/** Those of the limits whose subject is a part of this name's, or the reverse, as `secret_id_ttl` for `ttl`. */
export function similarLimits<L extends Limit>(name: string, limits: readonly L[]): readonly L[] {
  const subject = subjectOf(name);
  const isSimilar = (other: readonly string[]): boolean =>
    NEGATIONS.every((word) => subject.includes(word) === other.includes(word)) &&
    (isPart(subject, other) || isPart(other, subject));
  return withoutDeprecated(limits.filter((limit) => isSimilar(limit.subject) && restricts(limit)));
}

/** Those of the limits that begin with `bound` or `allowed`, if this name does: `bound_claims` for `bound_email`. */
export function limitsOfKind<L extends Limit>(name: string, limits: readonly L[]): readonly L[] {
  const [kind] = wordsOfName(name);
  if (kind !== 'bound' && kind !== 'allowed') return [];
  return withoutDeprecated(limits.filter((limit) => limit.name.startsWith(`${kind}_`)));
}

const isPart = (part: readonly string[], whole: readonly string[]): boolean =>
  part.length > 0 && part.every((word) => whole.includes(word));

const restricts = ({ name, declared }: Limit): boolean => protectionOf(name, declared) !== 'none';

function withoutDeprecated<L extends Limit>(limits: readonly L[]): readonly L[] {
  const current = limits.filter(({ declared }) => !declared.deprecated);
  return current.length > 0 ? current : limits;
}
