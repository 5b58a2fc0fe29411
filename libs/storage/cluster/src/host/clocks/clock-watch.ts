import { within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { ForwardError } from '../../cluster.ts';
import type { ForwardChannel } from '../../cluster.ts';
import { DialError } from '../../transport/dial.ts';

const CLOCK = 'cluster/clock';
const ASK_EVERY_MS = 2000;
/** While this node does not know yet whether its clock is right. */
const ASK_SOON_MS = 200;
const ANSWER_MS_MAX = 5000;
/** What another clock said counts for so long, in milliseconds. */
const FRESH_MS = 15_000;
/** A clock that is further from the others is wrong: tokens and leases would end at other times here. */
const SKEW_MS_MAX = 5000;
/** An active node whose clock is wrong tries so often to hand over, in milliseconds. */
const HAND_OVER_EVERY_MS = 60_000;
/** After so long without an answer of another clock the log says why this node does not lead, in milliseconds. */
const DOUBT_MS_MAX = 10_000;
/** After a pause, what waited in the sockets is read within this time, in milliseconds. */
const BACKLOG_MS = 1000;
/** Names of those that are no standbys among the votes; a node's id has no space. */
const LEADER = 'the leader';
const DATABASE = 'the database';

/** The node whose clock is watched, and whom it can ask. */
export interface ClockWatchHost {
  /** Whether this node leads, or would if it knew the time. */
  leads(): boolean;
  leaderAddress(): NodeAddress | undefined;
  isMember(nodeId: string): boolean;
  /** Whether there is no other clock to compare with. */
  alone(): boolean;
  handOver(): Promise<void>;
  /** The time of the database that nodes share, in milliseconds since 1970, where there is one. */
  databaseMs?(): Promise<number>;
}

interface Vote {
  /** How far that clock is ahead of this node's. */
  readonly ms: number;
  readonly atMs: number;
}

/**
 * Compares clocks, whatever the storage: tokens and leases that a wrong clock ends are gone for good. A standby tells
 * the active node its time and asks for that node's (Cristian, 1989: it counts for the middle of the exchange); the
 * active node answers with the median, too, which a minority of wrong clocks cannot move far. A database that nodes
 * share is one clock more, so that also a node that is the only one has another to compare with.
 *
 * A node knows the time (`knowsTime`) once another clock agreed with its own, until most disagree or its clock jumps. A
 * node that does not know it neither leads nor says that a token has ended.
 */
export class ClockWatch {
  readonly #host: ClockWatchHost;
  readonly #forward: ForwardChannel | undefined;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #votes = new Map<string, Vote>();
  /** The wall clock less the steady one: that changes where the wall clock is set, or the machine was suspended. */
  #aheadOfSteadyMs: number;
  /** When this node had its last turn: after a pause nobody knows what became of its clocks. */
  #tendedAtMs: number;
  /** How far this node's clock is ahead of that of the leader that was asked last. */
  #offset: { readonly of: string; readonly ms: number } | undefined;
  #agreed = false;
  #skewMs = 0;
  #wrong = false;
  /** The clock jumped, or the process was paused, and nobody was asked to lead since. */
  #jumped = false;
  #doubtSinceMs: number;
  /** When a member's certificate was last not good by this clock, by its number: no time can be asked of it then. */
  readonly #farFrom = new Map<number, number>();
  /** When this node was last seen not to lead. */
  #followedAtMs: number;
  #askAtMs = -Infinity;
  #askedOf: string | undefined;
  #handedOverAtMs = -Infinity;
  #asking = false;
  /** When this node last noticed that it had stood still. */
  #wokeAtMs = -Infinity;

  /** @param forward undefined where no other node uses the storage */
  constructor(host: ClockWatchHost, forward: ForwardChannel | undefined, clock: Clock, log: Log) {
    this.#host = host;
    this.#forward = forward;
    this.#clock = clock;
    this.#log = log;
    this.#aheadOfSteadyMs = clock.nowMs() - clock.monotonicMs();
    this.#doubtSinceMs = clock.monotonicMs();
    this.#tendedAtMs = clock.monotonicMs();
    this.#followedAtMs = clock.monotonicMs();
    forward?.serve(CLOCK, (payload, from) => Promise.resolve(this.#answer(payload, from)));
  }

  /** How far this node's clock is ahead of the median of all, in milliseconds; 0 while that is not known. */
  get skewMs(): number {
    return this.#skewMs;
  }

  /** Whether that is more than tokens and leases can bear. */
  get wrong(): boolean {
    return this.#wrong;
  }

  /**
   * Whether this node may judge by its clock that something has ended. It looks at the clock: a jump counts at once.
   */
  get knowsTime(): boolean {
    this.#noticeJump();
    if (!this.#agreed && this.#host.alone()) this.#judge();
    return this.#agreed;
  }

  /**
   * The certificate of a member has expired or is not valid yet, by this clock. This node is wrong if that is so for
   * most of the others, unless it has compared its clock since it was set.
   *
   * @param others how many there are
   */
  isFarFrom(member: number, others: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#farFrom.set(member, nowMs);
    for (const [known, atMs] of this.#farFrom) if (nowMs - atMs > FRESH_MS) this.#farFrom.delete(known);
    if (this.#farFrom.size * 2 > others) this.#accuse('the certificates of the other nodes appear');
  }

  /** Called often, while this node takes part. */
  tend(): void {
    this.#noticeJump();
    const nowMs = this.#clock.monotonicMs();
    this.#tendedAtMs = nowMs;
    if (!this.#host.leads()) this.#followedAtMs = nowMs;
    const leader = this.#host.leads() ? undefined : this.#host.leaderAddress();
    const isNewLeader = leader !== undefined && leader.nodeId !== this.#askedOf;
    if (this.#asking || (nowMs < this.#askAtMs && !isNewLeader)) return;
    // A clock that is slewed moves by little at a time.
    this.#aheadOfSteadyMs = this.#clock.nowMs() - nowMs;
    this.#askAtMs = nowMs + (this.#agreed ? ASK_EVERY_MS : ASK_SOON_MS);
    this.#askedOf = leader?.nodeId;
    this.#judge(!this.#awaitsSecondVote(nowMs));
    this.#tellDoubt(nowMs);
    if (this.#host.leads()) this.#stepAside(nowMs);
    void this.#askAll(leader);
  }

  #noticeJump(): void {
    const steadyMs = this.#clock.monotonicMs();
    const aheadMs = this.#clock.nowMs() - steadyMs;
    const jumpMs = aheadMs - this.#aheadOfSteadyMs;
    const hasJumped = Math.abs(jumpMs) > SKEW_MS_MAX;
    if (!hasJumped && steadyMs - this.#tendedAtMs <= SKEW_MS_MAX) return;
    if (hasJumped) this.#log.warn("this node's clock jumped", { jumpMs });
    else this.#wokeAtMs = steadyMs;
    this.#aheadOfSteadyMs = aheadMs;
    this.#tendedAtMs = steadyMs;
    this.#skewMs = 0;
    this.#votes.clear();
    this.#offset = undefined;
    this.#jumped ||= this.#agreed;
    this.#agreed = false;
    this.#handedOverAtMs = -Infinity;
    this.#doubtSinceMs = steadyMs;
    this.#askAtMs = -Infinity;
  }

  // ---- asking

  async #askAll(leader: NodeAddress | undefined): Promise<void> {
    const asked = [
      ...(leader ? [this.#askLeader(leader)] : []),
      ...(this.#host.databaseMs ? [this.#askDatabase()] : []),
    ];
    if (asked.length === 0) return;
    this.#asking = true;
    const failures = (await Promise.allSettled(asked)).flatMap((answer): readonly unknown[] =>
      answer.status === 'rejected' ? [answer.reason] : [],
    );
    for (const error of failures) this.#log.debug('failed to read the time of another node', { error });
    this.#asking = false;
    this.#judge();
    // The active node speaks for the others here, too: it would not lead if its clock had agreed with none.
    if (failures.some(isOfCertificate)) this.#accuse('the certificate of the active node appears');
  }

  async #askLeader(leader: NodeAddress): Promise<void> {
    const { nodeId } = leader;
    const offsetMs = this.#offset?.of === nodeId ? this.#offset.ms : undefined;
    const question = Buffer.from(JSON.stringify({ offsetMs, nowMs: this.#clock.nowMs() }));
    const { answer, aheadMs } = await within(this.#clock, ANSWER_MS_MAX, new Error('timed out'), (signal) =>
      this.#timed(
        async () => readNumbers(await this.#forward?.call(leader, CLOCK, question, signal)),
        ({ nowMs }) => nowMs,
      ),
    );
    if (aheadMs === undefined) return;
    this.#offset = { of: nodeId, ms: -aheadMs };
    // A leader that does not know the time itself speaks for nobody else.
    if (answer.sure !== 0) this.#vote(LEADER, aheadMs + (answer.medianMs ?? 0));
  }

  async #askDatabase(): Promise<void> {
    const { aheadMs } = await this.#timed(
      async () => this.#host.databaseMs?.(),
      (nowMs) => nowMs,
    );
    if (aheadMs !== undefined) this.#vote(DATABASE, aheadMs);
  }

  /**
   * Asks for a time.
   *
   * @returns how far that clock is ahead; undefined where it told none, or this one jumped meanwhile
   */
  async #timed<T>(
    ask: () => Promise<T>,
    timeOf: (answer: T) => number | undefined,
  ): Promise<{ readonly answer: T; readonly aheadMs: number | undefined }> {
    const sentMs = this.#clock.monotonicMs();
    const aheadOfSteadyMs = this.#aheadOfSteadyMs;
    const answer = await ask();
    const wayMs = this.#clock.monotonicMs() - sentMs;
    this.#noticeJump();
    const theirMs = timeOf(answer);
    const isSound = Math.abs(aheadOfSteadyMs - this.#aheadOfSteadyMs) <= SKEW_MS_MAX;
    if (theirMs === undefined || !Number.isFinite(theirMs) || !isSound) return { answer, aheadMs: undefined };
    const aheadMs = theirMs - (this.#clock.nowMs() - wayMs / 2);
    // What the way may account for counts for nothing.
    return { answer, aheadMs: Math.sign(aheadMs) * Math.max(0, Math.abs(aheadMs) - wayMs / 2) };
  }

  #answer(payload: Uint8Array, from: string): Uint8Array {
    const { offsetMs, nowMs } = readNumbers(payload);
    // Not by the offset that the other one measured earlier: this clock may have jumped since.
    const aheadMs = nowMs === undefined ? offsetMs : nowMs - this.#clock.nowMs();
    if (aheadMs !== undefined && this.#host.leads() && this.#host.isMember(from) && !this.#hasWaited(aheadMs)) {
      this.#vote(from, aheadMs);
      if (!this.#agreed) this.#judge(false);
    }
    const answer = { nowMs: this.#clock.nowMs(), medianMs: this.#medianMs(), sure: Number(this.#agreed) };
    return Buffer.from(JSON.stringify(answer));
  }

  /** Questions that waited while this node stood still tell an old time, and would have it accuse its own clock. */
  #hasWaited(aheadMs: number): boolean {
    this.#noticeJump();
    return aheadMs < -SKEW_MS_MAX && this.#clock.monotonicMs() - this.#wokeAtMs < BACKLOG_MS;
  }

  // ---- judging

  #vote(by: string, ms: number): void {
    this.#votes.set(by, { ms, atMs: this.#clock.monotonicMs() });
  }

  /** The first standby that a new leader hears may be the one whose clock is wrong. */
  #awaitsSecondVote(nowMs: number): boolean {
    return this.#host.leads() && this.#votes.size < 2 && nowMs - this.#followedAtMs < ASK_EVERY_MS;
  }

  /** @param mayAccuse false while more answers are on their way: then it can only be found right */
  #judge(mayAccuse = true): void {
    const medianMs = this.#medianMs();
    const isFar = Math.abs(medianMs) > SKEW_MS_MAX;
    const isNearAnother = [...this.#votes.values()].some(({ ms }) => Math.abs(ms) <= SKEW_MS_MAX);
    if (isFar ? !mayAccuse : !isNearAnother && !this.#agreed && !this.#host.alone()) return;
    this.#skewMs = 0 - medianMs;
    this.#agreed = !isFar;
    this.#jumped &&= isFar;
    if (isFar && !this.#wrong)
      this.#log.error(
        "this node's clock is out of sync with the cluster; it cannot be the leader until that is fixed",
        {
          aheadMs: this.#skewMs,
        },
      );
    else if (!isFar && this.#wrong) this.#log.info("this node's clock is in sync again", { aheadMs: this.#skewMs });
    this.#wrong = isFar;
  }

  /** Of the clocks that were heard lately and this one: how far the one in the middle is ahead. */
  #medianMs(): number {
    const nowMs = this.#clock.monotonicMs();
    for (const [by, { atMs }] of this.#votes) if (nowMs - atMs > FRESH_MS) this.#votes.delete(by);
    const leads = this.#host.leads();
    // It spoke for the others, who speak for themselves now.
    if (leads) this.#votes.delete(LEADER);
    const all = [0, ...[...this.#votes.values()].map(({ ms }) => ms)].sort((left, right) => left - right);
    const upper = all[all.length >> 1] as number;
    const lower = all[(all.length - 1) >> 1] as number;
    const [near, far] = Math.abs(lower) < Math.abs(upper) ? [lower, upper] : [upper, lower];
    // With two nobody knows better: who leads already goes on, everybody else has to agree with another clock first.
    return this.#agreed && leads ? near : far;
  }

  /** By certificates, which say nothing against a clock that was compared since it was set. */
  #accuse(whose: string): void {
    if (this.#agreed || this.#wrong) return;
    this.#wrong = true;
    this.#log.error(`this node's clock is out of sync: ${whose} expired or not yet valid`);
  }

  #tellDoubt(nowMs: number): void {
    const isAsked = this.#host.leads() || this.#host.databaseMs !== undefined;
    if (!isAsked || this.#agreed || this.#wrong || nowMs - this.#doubtSinceMs < DOUBT_MS_MAX) return;
    this.#doubtSinceMs = Infinity;
    this.#log.warn('no other node reports its time; this node cannot be the leader until its clock is verified');
  }

  #stepAside(nowMs: number): void {
    if (!(this.#wrong || (this.#jumped && !this.#agreed)) || nowMs - this.#handedOverAtMs < HAND_OVER_EVERY_MS) return;
    this.#handedOverAtMs = nowMs;
    this.#jumped = false;
    this.#host.handOver().catch((error: unknown) => this.#log.warn('failed to transfer leadership', { error }));
  }
}

/** Whether a node could not be asked since its certificate is not good now, by this node's clock. */
const isOfCertificate = (error: unknown): boolean =>
  error instanceof ForwardError && error.cause instanceof DialError && error.cause.failure === 'clock';

type ClockNumbers = Partial<Readonly<Record<'nowMs' | 'medianMs' | 'offsetMs' | 'sure', number>>>;

/** Leaves out what is no number, say of a later version. */
function readNumbers(payload: Uint8Array | undefined): ClockNumbers {
  try {
    const raw = JSON.parse(Buffer.from(payload ?? []).toString('utf8')) as Readonly<Record<string, unknown>> | null;
    return Object.fromEntries(Object.entries(raw ?? {}).filter(([, value]) => Number.isFinite(value)));
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}
