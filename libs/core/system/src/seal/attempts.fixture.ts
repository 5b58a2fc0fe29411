import { systemClock, systemRandom } from '@coffer/kernel';
import type { Secret } from '@coffer/kernel';
import { split } from '@coffer/barrier';
import type { PreparedShares, SealStatus } from '@coffer/barrier';
import type { RekeyTarget } from './rekey-target.ts';
import { badRequest } from '@coffer/sdk';
import { GenerateRoot } from './generate-root.ts';
import { generateRootPaths } from './generate-root.path.ts';
import { Rekey } from './rekey.ts';
import { rekeyPaths } from './rekey.path.ts';
import { caller } from '../test-world.fixture.ts';

/** A seal of 3 shares, 2 of which unseal. */
export class FakeSeal {
  key = systemRandom.bytes(32);
  shares = 3;
  threshold = 2;
  recoverySeal = false;
  /** Its key has no holders yet. */
  unheld = false;
  failure: Error | undefined;
  readonly kind = 'barrier';
  given = split(this.key, 3, 2, systemRandom);

  status(): SealStatus {
    const { shares, threshold } = this;
    return {
      type: 'shamir',
      initialized: true,
      sealed: false,
      shares,
      threshold,
      progress: 0,
      nonce: '',
      recoverySeal: this.recoverySeal,
      migration: false,
    };
  }

  isUnheld(): Promise<boolean> {
    return Promise.resolve(this.unheld);
  }

  verifyKey(key: Secret<Uint8Array>): Promise<boolean> {
    return Promise.resolve(Buffer.from(key.reveal()).equals(this.key));
  }

  prepare({ shares, threshold }: Parameters<RekeyTarget['prepare']>[0]): Promise<PreparedShares> {
    const key = systemRandom.bytes(32);
    const pieces = shares === 1 ? [key] : split(key, shares, threshold, systemRandom);
    return Promise.resolve({
      result: {
        keys: pieces.map((piece) => Buffer.from(piece).toString('hex')),
        keysBase64: pieces.map((piece) => Buffer.from(piece).toString('base64')),
      },
      fits: (other) => Buffer.from(other.reveal()).equals(key),
      commit: () => {
        if (this.failure) return Promise.reject(this.failure);
        Object.assign(this, { key, shares, threshold, given: pieces, unheld: false });
        return Promise.resolve();
      },
      discard: () => undefined,
    });
  }

  share(index: number): string {
    return Buffer.from(this.given[index] ?? []).toString('hex');
  }
}

const methodsOf = (seal: FakeSeal): Omit<RekeyTarget, 'kind'> => ({
  status: () => seal.status(),
  verifyKey: (key) => seal.verifyKey(key),
  isUnheld: () => seal.isUnheld(),
  prepare: (wanted) => seal.prepare(wanted),
});

/** Attempts of key holders on such a seal, and what reaches them. */
export function attemptsWorld() {
  const seal = new FakeSeal();
  const rekey = new Rekey(seal, systemRandom, systemClock);
  const recovery = new Rekey({ ...methodsOf(seal), kind: 'recovery' }, systemRandom, systemClock);
  const created: string[] = [];
  const generateRoot = new GenerateRoot({
    seal,
    random: systemRandom,
    clock: systemClock,
    createRootToken: (id) => {
      created.push(id);
      return Promise.resolve();
    },
  });
  const paths = [
    ...rekeyPaths({
      rekey: () => rekey,
      recovery: () => {
        if (!seal.recoverySeal) throw badRequest('recovery keys not supported');
        return recovery;
      },
    }),
    ...generateRootPaths({ generateRoot: () => generateRoot }),
  ];
  return { seal, created, paths, ...caller(paths) };
}
