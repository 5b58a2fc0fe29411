import { onceForEach } from '@coffer/kernel';
import type { SigningHost } from '@coffer/sdk';
import type { Done, TokenAccess, Work } from './messages.ts';
import { TokenLine } from './token-line.ts';

/** Each session is a process. */
const SESSIONS_MAX = 4;

interface Session {
  readonly line: TokenLine;
  pending: number;
}

interface Pool {
  readonly sessions: Session[];
  users: number;
}

export interface TokenHandle {
  ask(work: Work, signal: AbortSignal): Promise<Done>;
  close(): void;
}

const poolsOf = onceForEach<SigningHost, Map<string, Pool>>(() => new Map());

/** The managed keys of a node share the sessions of their token. @param parallel how many of them this key may use */
export function sharedToken(host: SigningHost, access: TokenAccess, parallel: number): TokenHandle {
  const pools = poolsOf(host);
  const name = JSON.stringify({ ...access, slot: access.slot?.toString() });
  const pool = pools.get(name) ?? { sessions: [], users: 0 };
  pools.set(name, pool);
  pool.users++;
  const count = Math.min(parallel, SESSIONS_MAX);
  // A line starts its process at first use.
  while (pool.sessions.length < count)
    pool.sessions.push({ line: new TokenLine(access, host.clock, host), pending: 0 });
  const sessions = pool.sessions.slice(0, count);
  return {
    async ask(work, signal) {
      const session = sessions.reduce((best, next) => (next.pending < best.pending ? next : best));
      session.pending++;
      try {
        return await session.line.ask(work, signal);
      } finally {
        session.pending--;
      }
    },
    close() {
      if (--pool.users > 0) return;
      pools.delete(name);
      for (const { line } of pool.sessions) line.close();
    },
  };
}
