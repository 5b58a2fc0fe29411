import type { LiveMount, Router } from '@coffer/core-api';
import { pauseOf } from '@coffer/core-records';
import { inParallel } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef, SessionFinding } from '@coffer/sdk';

export const HIDDEN_ROLE = 'a role that you may not see';
const ANY_USER = "A dropped user has no name, so these may be other clients' sessions";

/** Asks the engines of one incident about sessions that outlive their credentials. */
export class OpenSessions {
  /** Evidence that access may remain. */
  readonly doubts: string[] = [];
  /** What cannot be known. It does not count against containment, since no operator could resolve it. */
  readonly notes: string[] = [];
  readonly #signal: AbortSignal;
  readonly #roles = new Map<
    string,
    { namespace: NamespaceRef; path: string; wereTerminated: boolean; isHidden: boolean }
  >();

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /** @param isHidden the caller may not know of its role */
  addEndedLease(namespace: NamespaceRef, id: string, wasTerminated: boolean, isHidden = false): void {
    const path = id.slice(0, id.lastIndexOf('/'));
    const wereTerminated = wasTerminated && this.#roles.get(namespace.path + path)?.wereTerminated !== false;
    this.#roles.set(namespace.path + path, { namespace, path, wereTerminated, isHidden });
  }

  /** Asks once for each role. */
  checkLeases(router: Pick<Router, 'mount'>): Promise<void> {
    return inParallel(this.#roles, async ([wholePath, { namespace, path, wereTerminated, isHidden }]) => {
      const name = isHidden ? HIDDEN_ROLE : wholePath;
      const mount = router.mount(namespace, path);
      const sessions = mount?.type.externalSessions;
      if (!mount || !sessions) return;
      const leases = { path: path.slice(mount.prefix.length), wereTerminated };
      const found = await findingOf(mount, () => sessions.find(mount.engine, leases, this.#signal));
      if (found.remaining)
        this.doubts.push(`earlier leases of ${name} may still have sessions: ${found.remaining}. ${ANY_USER}`);
      this.note(name, found);
    });
  }

  terminate(mount: LiveMount, role: string): Promise<SessionFinding> {
    const refusal = mount.type.externalSessions && mount.context.system.takeoverRefusal?.();
    if (refusal) return Promise.resolve({ remaining: refusal.message });
    return findingOf(mount, async () => mount.type.externalSessions?.terminate(mount.engine, role, this.#signal) ?? {});
  }

  note(path: string, { unknown }: SessionFinding): void {
    if (unknown) this.notes.push(`it is unknown whether sessions of ${path} are still open: ${unknown}`);
  }
}

async function findingOf(mount: LiveMount, ask: () => Promise<SessionFinding>): Promise<SessionFinding> {
  if (mount.unavailable !== undefined || pauseOf({}, 'lease-request', mount))
    return { unknown: 'its mount is paused or unavailable' };
  return ask().catch((error: unknown) => {
    if (error instanceof RequestError) return { unknown: error.message };
    throw error;
  });
}
