import { WaitQueue, clientNetwork } from '@coffer/kernel';
import type { Clock, WaitQueueOptions } from '@coffer/kernel';
import { LOGINS_WAITING } from '@coffer/core-api';
import { overloaded } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { Rendered } from './outcome.ts';

/** What a group of requests may have in flight at the active node. */
interface Limit {
  readonly requests: number;
  /** Of bodies and expected responses. A single larger request goes alone. */
  readonly bytes: number;
}

const MIB = 1024 * 1024;
/** The connection carries 256 requests at a time: the rest is for the cluster's own calls. */
const ALL: Limit = { requests: 240, bytes: Infinity };
/** Logins and requests without a known token. They queue again at the active node, so others must get past them. */
const UNAUTHENTICATED: Limit = { requests: 192, bytes: Infinity };
/** Logins of one address, which may be an ingress with a fleet behind it. The rest is kept for other addresses. */
const LOGINS_OF_CLIENT: Limit = { requests: 160, bytes: Infinity };
/** A top-level namespace with all below it, or the root namespace by itself. */
const TENANT: Limit = { requests: 192, bytes: 32 * MIB };
const TOKEN: Limit = { requests: 64, bytes: 8 * MIB };

const QUEUE: Omit<WaitQueueOptions, 'clock'> = {
  ...LOGINS_WAITING,
  error: overloaded('too many requests are waiting to be forwarded; try again'),
};

/** The groups that a request counts in, by name. The narrowest is the first. */
type Groups = readonly (readonly [name: string, limit: Limit])[];

interface Usage {
  requests: number;
  bytes: number;
  /** The size of the group's last response, which the next ones are expected to have. */
  responseBytes: number;
}

interface Claim {
  readonly groups: Groups;
  readonly bodyBytes: number;
  /** What it is counted with while it has a slot. */
  bytes: number;
}

/** Shares the slots for forwarded requests among clients, tokens and tenants. The rest take turns on the standby. */
export class ForwardPlaces {
  /** Of groups with requests in flight. */
  readonly #usage = new Map<string, Usage>();
  /** Separate, so that a flood without tokens pushes out no request that has one. */
  readonly #byAddress: WaitQueue<undefined, Claim>;
  readonly #byToken: WaitQueue<undefined, Claim>;
  readonly #queues: WaitQueue<undefined, Claim>[];

  constructor(clock: Clock) {
    this.#byAddress = new WaitQueue({ ...QUEUE, clock });
    this.#byToken = new WaitQueue({ ...QUEUE, clock, lengthMax: 4096 });
    this.#queues = [this.#byAddress, this.#byToken];
  }

  /**
   * @throws what `forward` throws; RequestError 503 where too many wait, or for too long; 504 where the client went
   * away
   */
  async run(request: Request, isLogin: boolean, forward: () => Promise<Rendered>): Promise<Rendered> {
    const token = isLogin || request.connection.isStranger ? undefined : (request.token?.reveal() ?? '');
    const claim: Claim = {
      groups: groupsOf(request, isLogin, token),
      bodyBytes: request.rawBody?.length ?? 0,
      bytes: 0,
    };
    if (!this.#take(claim))
      await (token === undefined ? this.#byAddress : this.#byToken).wait(claim, request, { group: token });
    let response: Rendered | undefined;
    try {
      response = await forward();
      return response;
    } finally {
      this.#release(claim, response);
    }
  }

  /** @returns whether there was a slot */
  #take(claim: Claim): boolean {
    const { groups, bodyBytes } = claim;
    const bytes = bodyBytes + (this.#usage.get(groups[0]?.[0] ?? '')?.responseBytes ?? 0);
    for (const [name, limit] of groups) {
      const usage = this.#usage.get(name);
      if (usage?.requests && (usage.requests >= limit.requests || usage.bytes + bytes > limit.bytes)) return false;
    }
    claim.bytes = bytes;
    for (const [name] of groups) {
      const usage = this.#usage.get(name) ?? { requests: 0, bytes: 0, responseBytes: 0 };
      usage.requests++;
      usage.bytes += bytes;
      this.#usage.set(name, usage);
    }
    return true;
  }

  #release({ groups, bytes }: Claim, response: Rendered | undefined): void {
    for (const [name] of groups) {
      const usage = this.#usage.get(name);
      if (!usage) continue;
      usage.requests--;
      usage.bytes -= bytes;
      if (response) usage.responseBytes = sizeOf(response);
    }
    // The two queues take turns, too.
    for (const queue of this.#queues.reverse()) while (queue.grant(undefined, (next) => this.#take(next)));
    for (const [name] of groups) if (this.#usage.get(name)?.requests === 0) this.#usage.delete(name);
  }
}

/** @param token undefined for logins, and for requests without a known one */
function groupsOf({ connection, namespace }: Request, isLogin: boolean, token: string | undefined): Groups {
  if (token !== undefined)
    return [
      [`token ${token}`, TOKEN],
      [`tenant ${namespace.path.split('/', 1).join()}`, TENANT],
      ['all', ALL],
    ];
  const shared: Groups = [
    ['unauthenticated', UNAUTHENTICATED],
    ['all', ALL],
  ];
  return isLogin ? [[`login ${clientNetwork(connection.remoteAddress)}`, LOGINS_OF_CLIENT], ...shared] : shared;
}

/** A streamed body comes in calls of its own, piece by piece. */
function sizeOf({ body }: Rendered): number {
  return typeof body === 'string' || body instanceof Uint8Array ? body.length : 0;
}
