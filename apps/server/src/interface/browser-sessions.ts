import { Secret, secretKeyOf } from '@coffer/kernel';
import { RequestHandler } from '@coffer/gateway';
import type { HandlerDeps, HandlerOptions, ServeClient } from '@coffer/gateway';
import type { CofferNode } from '@coffer/node';
import { SessionAnswers } from './session-answers.ts';
import { SessionCookies } from './session-cookies.ts';
import { sessionFront } from './session-front.ts';
import { SessionTracker } from './session-tracker.ts';

const KEY_BYTES = 32;

/** The sessions of people at browsers: one front for each listener, before what is not the API. */
export function browserSessions(
  { cors: _, ...deps }: HandlerDeps,
  node: CofferNode,
): (options: HandlerOptions, others: ServeClient) => ServeClient {
  void _;
  const cookies = new SessionCookies(
    () => {
      const [services, identity] = [node.services(), node.clusterIdentity()];
      if (!services || !identity) return undefined;
      const { barrier } = services;
      const key = secretKeyOf(barrier.derive('browser-session', KEY_BYTES, barrier.derivationVersion()).reveal());
      return { id: identity.id, key: new Secret(key) };
    },
    deps.clock,
    deps.random,
  );
  const answers = new SessionAnswers(deps.pipeline, cookies, new SessionTracker(deps, node));
  return (options, others) =>
    sessionFront(new RequestHandler({ ...deps, pipeline: answers }, options), cookies, deps.clock, others);
}
