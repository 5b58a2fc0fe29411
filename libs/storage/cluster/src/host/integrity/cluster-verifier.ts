import { messageOf, sleep, within, type Clock } from '@coffer/kernel';
import { StorageError, type ClusterVerification, type NodeAddress } from '@coffer/storage';
import type { LogIndex } from 'raft-ts';
import type { ForwardChannel } from '../../cluster.ts';
import { digestText, type Digest } from '../../disk/integrity/digest.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { readDigest } from './member-status.ts';
import { verificationOf, type MemberResult } from './verification.ts';

/** Begins a scrub; asks how the last one ended; asks for the digest at an index. */
const SCRUB = 'cluster/scrub';
const SCRUB_RESULT = 'cluster/scrub-result';
const DIGEST = 'cluster/digest';
/** How long a member may take to respond, or to reach an index, in milliseconds. */
const RESPONSE_MS_MAX = 5000;
/** A scrub may take long, so members are polled: one that hangs is then told from one that works. */
const POLL_MS = 50;
const DAMAGED_KEYS_MAX = 100;

export interface VerifierHost {
  readonly nodeId: string;
  disk(): Pick<LevelDisk, 'applied' | 'damagedKeys' | 'digests' | 'identity' | 'members'>;
  /** See `RaftNode.scrub`. */
  scrub(): Promise<void>;
}

type ScrubResult = Pick<MemberResult, 'isDamaged' | 'error' | 'damaged'>;

/** Has every member scrub itself, and compares their digests at one index. It changes nothing. */
export class ClusterVerifier {
  readonly #host: VerifierHost;
  readonly #forward: ForwardChannel;
  readonly #clock: Clock;
  #requested: { result?: ScrubResult } = { result: { isDamaged: undefined, error: 'it restarted during the scrub' } };

  constructor(host: VerifierHost, forward: ForwardChannel, clock: Clock) {
    this.#host = host;
    this.#forward = forward;
    this.#clock = clock;
    const serve = (kind: string, respond: (request: string) => unknown): void =>
      forward.serve(kind, (payload) =>
        Promise.resolve(Buffer.from(JSON.stringify(respond(Buffer.from(payload).toString()) ?? null))),
      );
    serve(SCRUB, () => {
      const requested: { result?: ScrubResult } = {};
      this.#requested = requested;
      void this.#scrubHere().then((result) => (requested.result = result));
    });
    serve(SCRUB_RESULT, () => this.#requested.result);
    serve(DIGEST, (index) => host.disk().digests.at(Number(index)));
  }

  /** See `RaftNode.verify`. */
  async verify(): Promise<ClusterVerification> {
    const { list, membership } = this.#host.disk().members;
    // A node that is getting a new peer ID is listed twice.
    const members = [...new Map(list.map((member) => [member.nodeId, member])).values()];
    const scrubbed = await Promise.all(members.map(async (member) => ({ member, ...(await this.#scrub(member)) })));
    const { applied: index, identity } = this.#host.disk();
    const results = await Promise.all(
      scrubbed.map(async ({ member, isDamaged, error, damaged }): Promise<MemberResult> => {
        const compared = isDamaged === undefined ? { digest: undefined, error } : await this.#digest(member, index);
        const isVoter = membership.voters.includes(member.peer);
        return { nodeId: member.nodeId, isVoter, isDamaged, damaged, ...compared, error: error || compared.error };
      }),
    );
    return { clusterId: identity?.clusterId ?? '', index, ...verificationOf(this.#host.nodeId, results) };
  }

  async #scrubHere(): Promise<ScrubResult> {
    try {
      await this.#host.scrub();
      return { isDamaged: false, error: '' };
    } catch (error) {
      const isDamaged = error instanceof StorageError && error.code === 'corrupt' ? true : undefined;
      return isDamaged ? this.#findRecords(messageOf(error)) : { isDamaged, error: messageOf(error) };
    }
  }

  async #findRecords(error: string): Promise<ScrubResult> {
    try {
      const keys = await this.#host.disk().damagedKeys();
      return { isDamaged: true, error, damaged: { count: keys.length, keys: keys.slice(0, DAMAGED_KEYS_MAX) } };
    } catch (cause) {
      return { isDamaged: true, error: `${error}; the damaged records are unknown: ${messageOf(cause)}` };
    }
  }

  async #scrub(member: NodeAddress): Promise<ScrubResult> {
    if (member.nodeId === this.#host.nodeId) return this.#scrubHere();
    try {
      await this.#ask(member, SCRUB);
      for (;;) {
        await sleep(this.#clock, POLL_MS);
        const result = (await this.#ask(member, SCRUB_RESULT)) as ScrubResult | null;
        if (result) return { isDamaged: result.isDamaged, error: result.error, damaged: result.damaged };
      }
    } catch (error) {
      return { isDamaged: undefined, error: noResponse(error) };
    }
  }

  async #digest(member: NodeAddress, index: LogIndex): Promise<Pick<MemberResult, 'digest' | 'error'>> {
    const read = async (): Promise<Digest | undefined> =>
      member.nodeId === this.#host.nodeId
        ? this.#host.disk().digests.at(index)
        : readDigest(await this.#ask(member, DIGEST, String(index)));
    try {
      for (const untilMs = this.#clock.monotonicMs() + RESPONSE_MS_MAX; this.#clock.monotonicMs() < untilMs;) {
        const digest = await read();
        if (digest) return { digest: digestText(digest), error: '' };
        await sleep(this.#clock, POLL_MS);
      }
      return { digest: undefined, error: 'it is too far behind to be compared' };
    } catch (error) {
      return { digest: undefined, error: noResponse(error) };
    }
  }

  async #ask(member: NodeAddress, kind: string, request = ''): Promise<unknown> {
    const response = await within(this.#clock, RESPONSE_MS_MAX, new Error('timed out'), (signal) =>
      this.#forward.call(member, kind, Buffer.from(request), signal),
    );
    return JSON.parse(Buffer.from(response).toString());
  }
}

function noResponse(error: unknown): string {
  return `it is down, sealed or unreachable (${messageOf(error)})`;
}
