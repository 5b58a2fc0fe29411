import type { Value } from '@coffer/go-template';
import { parseExactJson } from '@coffer/kernel';
import { isExpected } from '../expected-failure.ts';
import { MissingSecret } from '../secrets/query.ts';
import type { Found } from '../secrets/query.ts';
import type { AgentWorld } from '../world.ts';
import { CONSUL } from './consul.ts';
import { NOMAD } from './nomad.ts';
import type { Kind, Question } from './question.ts';
import { WAIT_SECONDS, askRemote } from './remote.ts';
import type { Program } from './remote.ts';
import type { Get, Reading } from './shapes.ts';

const READINGS: Readonly<Record<Kind, Reading>> = { ...CONSUL, ...NOMAD };

/** Pauses before the next asking, in milliseconds. The second one is for a server that does not hold a query. */
const AGAIN_MS = { changed: 100, same: 1000, withoutIndex: 15_000 };

function parsed(program: Program, body: string): unknown {
  try {
    return parseExactJson(body);
  } catch (error) {
    // The message of the parser may hold a piece of a secret.
    throw new MissingSecret(`expected JSON from ${program} (${(error as Error).name})`);
  }
}

/** Asks by blocking queries. While the answer is the same, the value is the same object. */
export function follow(question: Question, { env, log }: AgentWorld): (signal?: AbortSignal) => Promise<Found> {
  const { kind, name } = question;
  const program = kind in NOMAD ? 'Nomad' : 'Consul';
  const reading = READINGS[kind];
  let index = 0;
  let last: { readonly body: string; readonly value: Value } | undefined;

  return async (signal) => {
    const before = index;
    // After a failure the next answer is to come at once.
    index = 0;
    const get: Get = async (path, parameters = {}) =>
      parsed(program, (await askRemote(program, env, { path, parameters, signal })).body);
    const [path, own] = await reading.place(question, get);
    const waiting = before > 0 ? { index: String(before), wait: `${String(WAIT_SECONDS)}s` } : {};
    const parameters = { ...question.parameters, ...own, ...waiting };
    const answer = await askRemote(program, env, { path, parameters, signal });
    if (answer.body !== last?.body || answer.index === undefined) {
      const value = await reading.value(parsed(program, answer.body), question, (...asked) =>
        get(...asked).then(
          () => true,
          (error: unknown) => {
            if (signal?.aborted || !(isExpected(error) || error instanceof MissingSecret)) throw error;
            return false;
          },
        ),
      );
      const isLacking = value === null && reading.isNeeded === true;
      if (isLacking)
        log.warn(`a template is waiting for data that is missing in ${program}`, { query: `${kind} ${name}` });
      // The last value of a deleted key stays, so that the template's other secrets are still kept new.
      last = { body: answer.body, value: isLacking ? (last?.value ?? null) : value };
    }
    if (answer.index === undefined) return { value: last.value, answer: {}, againMs: AGAIN_MS.withoutIndex };
    // An index goes back where a snapshot was restored. With 0 a query would not block.
    index = Math.max(answer.index, 1);
    return { value: last.value, answer: {}, againMs: index === before ? AGAIN_MS.same : AGAIN_MS.changed };
  };
}
