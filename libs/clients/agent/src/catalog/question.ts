import { TemplateError } from '@coffer/go-template';
import type { Found, Query } from '../secrets/query.ts';
import type { AgentWorld } from '../world.ts';

const PLACE = String.raw`(?:\?(?<query>[\w=&-]+))?(?:@(?<dc>[\w.-]+))?`;
const NEAR = String.raw`(?:~(?<near>[\w.-]+))?`;
const STATE = '(?:any|passing|warning|critical|maintenance)?';
const KEY = ['path?ns=name@datacenter', `/?(?<name>[^@?]*)${PLACE}`] as const;
const SERVICE = [
  'tag.name?ns=name@datacenter~node|state, with states of any, passing, warning, critical and maintenance',
  String.raw`(?:(?<tag>[\w=:.-]+)\.)?(?<name>[\w-]+)${PLACE}${NEAR}(?:\|(?<states>${STATE}(?:,${STATE})*))?`,
] as const;
const VARIABLE = [
  'path@namespace.region',
  String.raw`/*(?<name>[^@]*)(?:@(?<namespace>[\w-]+|\*)?(?:\.(?<region>[\w-]+))?)?`,
] as const;

/** How a template names what it asks for: in words, and as a pattern. */
const FORMS = {
  caLeaf: ['the name of a service', '(?<name>.+)'],
  caRoots: ['nothing', '.*'],
  connect: SERVICE,
  datacenters: ['true or false', '(?<name>true|false)'],
  key: KEY,
  keyIfAny: KEY,
  keys: KEY,
  node: ['name@datacenter', String.raw`(?<name>[\w.-]*)${PLACE}`],
  nodes: ['@datacenter~node', PLACE + NEAR],
  nomadVar: VARIABLE,
  nomadVarIfAny: VARIABLE,
  nomadVarList: VARIABLE,
  peerings: ['?partition=name', String.raw`(?:\?(?<query>[\w=&-]+))?`],
  service: SERVICE,
  services: ['?ns=name@datacenter', PLACE],
} as const;

export type Kind = keyof typeof FORMS;

/** What a template asks of Consul or Nomad. */
export interface Question {
  readonly kind: Kind;
  readonly name: string;
  /** The states of health that count. */
  readonly states: readonly string[];
  /** For the URL. */
  readonly parameters: Readonly<Record<string, string | undefined>>;
}

const OPTIONS = ['ns', 'partition', 'peer', 'sameness-group'];

function questionOf(kind: Kind, text: string): Question {
  const [form, pattern] = FORMS[kind];
  const match = new RegExp(`^${pattern}$`).exec(text);
  if (!match) throw new TemplateError(`invalid format: expected ${form}`);
  const { name = '', states, query, ...parameters } = match.groups ?? {};
  // A name may come from data, and must not lead the token to another part of the API.
  if (/(^|\/)\.\.?(\/|$)/.test(name)) throw new TemplateError('expected a name without "." or ".." segments');
  const options = Object.fromEntries(new URLSearchParams(query));
  if (Object.keys(options).some((option) => !OPTIONS.includes(option)))
    throw new TemplateError(`invalid query parameter: expected ${OPTIONS.join(', ')}`);
  return { kind, name, states: (states || 'passing').split(','), parameters: { ...parameters, ...options } };
}

/**
 * A query of Consul or Nomad. Each asking but the first waits for a change. A missing key is null.
 *
 * @throws TemplateError for a text of another form
 */
export function catalogQuery(kind: Kind, text: string, world: AgentWorld): Query {
  const question = questionOf(kind, text);
  let next: ((signal?: AbortSignal) => Promise<Found>) | undefined;
  return {
    key: `${kind} ${text}`,
    needsNoToken: true,
    ask: async (_, signal) => {
      // Few agents need it.
      next ??= (await import('./follow.ts')).follow(question, world);
      return next(signal);
    },
  };
}
