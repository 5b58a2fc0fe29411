import { ApiError } from './api-error.ts';
import { callText } from './call.ts';
import type { CallOptions } from './call.ts';
import type { Requests } from './requests.ts';
import type { Data, Responses } from '@coffer/api-types';

/**
 * A method and a path of the API. A mount's type stands for its path: `GET {kv}/data/{path}`. After using a new one,
 * run `npm run requests -w @coffer/ui`, which generates its types from the server's declarations.
 */
export type Question = keyof Requests;

type AskOptions = Omit<CallOptions, 'body' | 'query'>;

/** Fields that the server knows, and no others, wherever they come from. */
type Known<F, Q extends Question> = F & Readonly<Record<Exclude<keyof F, keyof Requests[Q]>, never>>;

/** Fields may be left out where none is needed. */
type Asked<Q extends Question, F> =
  Record<never, never> extends Requests[Q]
    ? readonly [fields?: Known<F, Q>, options?: AskOptions]
    : readonly [fields: Known<F, Q>, options?: AskOptions];

/** Questions whose answers have `data`. */
type QuestionOfData = { [Q in Question]: [Data<Q>] extends [never] ? never : Q }[Question];

/** Questions for what is in a folder. */
type QuestionOfList = Extract<QuestionOfData, `${'LIST' | 'SCAN'} ${string}`>;

/** Methods that proxies may not know go out as a `GET` with a flag. */
const FLAGS: Readonly<Record<string, 'list' | 'scan'>> = { LIST: 'list', SCAN: 'scan' };

/** In a URL, the server takes a map as JSON. */
const inQuery = (value: unknown): string =>
  typeof value === 'object' && !Array.isArray(value) ? JSON.stringify(value) : String(value);

/** Asks the server, by the session of this browser. @returns the answer as it was sent @throws ApiError */
export function askText<Q extends Question, F extends Requests[Q]>(
  question: Q,
  ...[fields, options]: Asked<Q, F>
): Promise<string> {
  const [method = '', template = ''] = question.split(' ');
  const rest = new Map(Object.entries<unknown>(fields ?? {}));
  // Places of mounts end with a slash of their own.
  const path = template.replaceAll(/\{(\w+)\}(\/?)/g, (_, name: string, slash: string) => {
    const value = String(rest.get(name));
    rest.delete(name);
    return value.endsWith('/') ? value : value + slash;
  });
  const flag = FLAGS[method];
  if (flag) rest.set(flag, true);
  const given = rest.size === 0 ? undefined : Object.fromEntries(rest);
  if (method === 'POST' || method === 'PATCH') return callText(method, path, { body: given, template, ...options });
  const query = given && Object.fromEntries([...rest].map(([name, value]) => [name, inQuery(value)]));
  return callText(method === 'DELETE' ? method : 'GET', path, { ...(query ? { query } : {}), ...options });
}

/** As `askText`: the answer itself, undefined where it is empty. */
export async function ask<Q extends Question, F extends Requests[Q]>(
  question: Q,
  ...asked: Asked<Q, F>
): Promise<Responses[Q]> {
  const text = await askText(question, ...asked);
  return (text === '' ? undefined : JSON.parse(text)) as Responses[Q];
}

/** As `ask`: what the answer has in `data`. */
export async function askData<Q extends QuestionOfData, F extends Requests[Q]>(
  question: Q,
  ...asked: Asked<Q, F>
): Promise<Data<Q>> {
  const { data } = (await ask(question, ...asked)) as { readonly data: Data<Q> | null };
  if (data === null) throw new ApiError(202, 'The request requires approval first');
  return data;
}

/** As `askData`, of a folder: nothing is told of an empty one. */
export async function askList<Q extends QuestionOfList, F extends Requests[Q]>(
  question: Q,
  ...asked: Asked<Q, F>
): Promise<Partial<Data<Q>>> {
  try {
    return await askData(question, ...asked);
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return {};
    throw error;
  }
}

/** As `askList`: the names alone. */
export async function askNames<Q extends QuestionOfList, F extends Requests[Q]>(
  question: Q,
  ...asked: Asked<Q, F>
): Promise<readonly string[]> {
  const { keys = [] } = (await askList(question, ...asked)) as { readonly keys?: readonly string[] };
  return keys;
}
