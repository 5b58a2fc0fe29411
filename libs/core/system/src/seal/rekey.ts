import { equalInConstantTime, wipe } from '@coffer/kernel';
import type { Clock, Random, Secret } from '@coffer/kernel';
import { ShareCollector, checkSealConfig } from '@coffer/barrier';
import type { InitResult, PreparedShares, SealConfig } from '@coffer/barrier';
import { JudgedTurns } from '@coffer/core-authorizer';
import { badRequest } from '@coffer/sdk';
import { isInDoubt } from '@coffer/storage';
import { AttemptOwner } from './attempt-owner.ts';
import type { Beginning, Participant } from './attempt-owner.ts';
import { asBadRequest, collect, fingerprintsOf, givePresentShare } from './present-shares.ts';
import { requestFor } from './rekey-target.ts';
import type { RekeyRequest, RekeyTarget } from './rekey-target.ts';

export interface RekeyStatus {
  readonly started: boolean;
  /** Of the present seal: shares that authorise the change. */
  readonly required: number;
  /** What follows is there while `started`. */
  readonly request?: RekeyRequest;
  readonly beginning?: Beginning;
  readonly progress?: number;
  readonly pgpFingerprints?: readonly string[];
  /** '' also for who must be told it by the holder who gave the last share. */
  readonly verificationNonce?: string;
}

export interface RekeyResult extends InitResult {
  readonly nonce: string;
  readonly pgpFingerprints: readonly string[];
  readonly backup: boolean;
  /**
   * The active node was lost while it wrote: the old shares or the new ones count. Without the new ones in somebody's
   * hands, a cluster that is sealed might never be opened again.
   */
  readonly outcomeUnknown: boolean;
  /** Names the verification that must follow; '' where none is asked for. */
  readonly verificationNonce: string;
}

export interface VerifyStatus {
  readonly nonce: string;
  readonly started: boolean;
  readonly threshold: number;
  readonly shares: number;
  readonly progress: number;
}

interface Verification {
  readonly prepared: PreparedShares;
  readonly collector: ShareCollector;
  nonce: string;
}

interface Attempt {
  readonly owner: AttemptOwner;
  readonly request: RekeyRequest;
  readonly config: SealConfig;
  readonly fingerprints: readonly string[];
  readonly collector: ShareCollector;
  verification?: Verification;
}

/**
 * Changes the shares of the unseal key, or of the recovery key: the holders of the present ones agree by giving them,
 * then new ones are handed out. One attempt at a time, in the active node's memory only: a new active node starts from
 * nothing, as in Vault. All errors are RequestErrors of status 400 unless said otherwise.
 */
export class Rekey {
  readonly #seal: RekeyTarget;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #turns = new JudgedTurns();
  #attempt: Attempt | undefined;

  constructor(seal: RekeyTarget, random: Random, clock: Clock) {
    this.#seal = seal;
    this.#random = random;
    this.#clock = clock;
  }

  /** @param by who asks: nonces are not for everybody */
  async status(by: Participant): Promise<RekeyStatus> {
    const { threshold: required } = await this.#seal.status();
    const attempt = this.#attempt;
    if (!attempt) return { started: false, required };
    return {
      started: true,
      required,
      request: attempt.request,
      beginning: attempt.owner.shownTo(by),
      progress: attempt.collector.progress,
      pgpFingerprints: attempt.fingerprints,
      verificationNonce: by.token ? (attempt.verification?.nonce ?? '') : '',
    };
  }

  /**
   * Begins an attempt. All PGP keys are tried first: else the last share would be given in vain.
   *
   * @param wouldLeak the answer is to be wrapped, and cannot be
   * @returns the new shares at once where nobody holds any, as OpenBao does: a token with `sudo` is enough
   */
  start(asked: RekeyRequest, by: Participant, wouldLeak = false): Promise<RekeyStatus | RekeyResult> {
    return this.#turns.take(async () => {
      const request = requestFor(this.#seal.kind, await this.#seal.status(), asked);
      const isFirst = await this.#seal.isUnheld();
      if (isFirst && !by.token?.hasSudo)
        throw badRequest('there are no recovery keys yet: creating them requires a token with sudo');
      if (isFirst && wouldLeak)
        throw badRequest('this path cannot wrap the first recovery keys: use sys/rotate/recovery/init');
      if (this.#attempt && !this.#attempt.owner.givesWayTo(by)) throw badRequest('rotation already in progress');
      const { shares, threshold, pgpKeys } = request;
      const config = asBadRequest(() => checkSealConfig(shares, threshold, pgpKeys.length > 0 ? pgpKeys : undefined));
      const fingerprints = await fingerprintsOf(pgpKeys);
      this.#end();
      const owner = new AttemptOwner(this.#random.uuid(), by);
      this.#attempt = { owner, request, config, fingerprints, collector: this.#newCollector() };
      if (isFirst) return this.#makeFirstShares(this.#attempt);
      return { ...(await this.status(by)), beginning: owner.toBeginner() };
    });
  }

  /**
   * Ends the attempt, whatever it has come to; new shares that were not verified are void.
   *
   * @param nonce of the attempt; needed without a token
   */
  cancel(nonce: string, by: Participant): Promise<void> {
    return this.#turns.take(async () => {
      await Promise.resolve();
      this.#attempt?.owner.checkMayEnd(nonce, by);
      this.#end();
    });
  }

  #newCollector(): ShareCollector {
    return new ShareCollector(this.#random, this.#clock);
  }

  #end(): void {
    this.#attempt?.collector.reset();
    this.#attempt?.verification?.collector.reset();
    this.#attempt?.verification?.prepared.discard();
    this.#attempt = undefined;
  }

  /** Takes a present share. @returns the new shares as soon as enough were given */
  give(nonce: string, share: Secret<Uint8Array>, by: Participant): Promise<RekeyResult | undefined> {
    return this.#turns.take(async () => {
      const attempt = this.#attempt;
      if (!attempt) throw badRequest('no rotation in progress');
      if (attempt.verification) {
        const told = by.token ? `; nonce for the verification operation is "${attempt.verification.nonce}"` : '';
        throw badRequest(`rotation already finished; verification must be performed${told}`);
      }
      attempt.owner.check(nonce, by, 'rotation');
      const unfit = (): Error => badRequest('root key verification failed: the key shares are incorrect');
      if (!(await givePresentShare(this.#seal, attempt.collector, share, 'rotation', unfit))) return undefined;
      return this.#makeShares(attempt);
    });
  }

  /** No holder could go on with an attempt that failed, and it would be in the way of the next. */
  async #makeFirstShares(attempt: Attempt): Promise<RekeyResult> {
    try {
      return await this.#makeShares(attempt);
    } catch (error) {
      this.#end();
      throw error;
    }
  }

  async #makeShares(attempt: Attempt): Promise<RekeyResult> {
    const { shares, threshold, pgpKeys, backup, requireVerification } = attempt.request;
    const prepared = await this.#seal.prepare({
      shares,
      threshold,
      pgpKeys: pgpKeys.length > 0 ? pgpKeys : undefined,
    });
    let verificationNonce = '';
    let outcomeUnknown = false;
    if (requireVerification) {
      verificationNonce = this.#random.uuid();
      attempt.verification = { prepared, collector: this.#newCollector(), nonce: verificationNonce };
    } else {
      outcomeUnknown = await isInDoubt(() => prepared.commit());
      this.#end();
    }
    return {
      ...prepared.result,
      outcomeUnknown,
      nonce: attempt.owner.nonce,
      pgpFingerprints: attempt.fingerprints,
      backup,
      verificationNonce,
    };
  }

  verifyStatus(by: Participant): VerifyStatus {
    const attempt = this.#attempt;
    if (!attempt) throw badRequest('no rotation configuration found');
    return {
      nonce: by.token ? (attempt.verification?.nonce ?? '') : '',
      started: attempt.verification !== undefined,
      threshold: attempt.config.threshold,
      shares: attempt.config.shares,
      progress: attempt.verification?.collector.progress ?? 0,
    };
  }

  /**
   * Takes a new share back.
   *
   * @returns the attempt's nonce when that proved that the new shares arrived: they count now
   */
  verify(nonce: string, share: Secret<Uint8Array>, by: Participant): Promise<string | undefined> {
    return this.#turns.take(async () => {
      const attempt = this.#attempt;
      if (!attempt) throw badRequest('no rotation in progress');
      const { verification } = attempt;
      if (!verification) throw badRequest('no rotation verification in progress');
      if (!equalInConstantTime(nonce, verification.nonce)) {
        const told = by.token ? `; nonce for this verify operation is "${verification.nonce}"` : '';
        throw badRequest(`incorrect nonce supplied${told}`);
      }
      const unfit = (): Error => badRequest('rotation verification failed; incorrect key shares supplied');
      const key = collect(verification.collector, share, attempt.config, 'verify operation', unfit);
      if (!key) return undefined;
      const isRight = verification.prepared.fits(key);
      wipe(key.reveal());
      if (!isRight) throw unfit();
      await verification.prepared.commit();
      delete attempt.verification;
      this.#end();
      return verification.nonce;
    });
  }

  /**
   * Drops the new shares that were given back so far; the verification goes on under a new nonce.
   *
   * @param nonce the verification's or the attempt's; needed without a token
   */
  restartVerification(nonce: string, by: Participant): Promise<VerifyStatus> {
    return this.#turns.take(async () => {
      await Promise.resolve();
      const attempt = this.#attempt;
      if (!attempt) throw badRequest('no rotation in progress');
      const { verification, owner } = attempt;
      if (!verification) return this.verifyStatus(by);
      if (!equalInConstantTime(nonce, verification.nonce)) owner.checkMayEnd(nonce, by);
      verification.collector.reset();
      verification.nonce = this.#random.uuid();
      return { ...this.verifyStatus(by), nonce: verification.nonce };
    });
  }
}
